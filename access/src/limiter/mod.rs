//! The two algorithms behind all rate limits. They read no clock and know nothing about callers.

mod bucket;
mod window;

pub use self::bucket::TokenBucket;
pub use self::window::{Decision, Quota, Windows};
