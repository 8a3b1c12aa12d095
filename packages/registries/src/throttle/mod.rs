//! Rate and bandwidth limits. Each process counts those of a repository for itself, in memory.

mod bandwidth;
pub(crate) mod callers;
mod pacer;
mod requests;

use std::sync::Arc;

pub(crate) use coffer_access::limiter::Quota;
use hyper::http::Extensions;

pub(crate) use self::bandwidth::{BANDWIDTH_MIN, limit_bandwidth};
pub(crate) use self::requests::{Budget, RequestClass, Spender, admit, spend};

pub(crate) fn add_state(states: &mut Extensions) {
    states.insert(Arc::new(requests::Counts::default()));
    states.insert(Arc::new(bandwidth::Pacers::default()));
}
