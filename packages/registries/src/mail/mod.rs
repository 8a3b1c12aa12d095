//! Mail about new versions and to self-registered users. No request waits for the relay.

mod messages;
mod outbox;

pub(crate) use self::messages::{Channel, password_reset, published, verification};
pub(crate) use self::outbox::{add_state, relay_error};
