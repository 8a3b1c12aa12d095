//! HTTP serving that both ports share: sockets, TLS, connection limits, timeouts and proxy
//! headers. Routing is in [`crate::routes`].

pub(crate) mod allowed_hosts;
pub(crate) mod body;
pub(crate) mod connection_metrics;
pub(crate) mod connections;
pub(crate) mod forwarded;
pub(crate) mod listener;
pub(crate) mod response;
mod timed_io;
pub(crate) mod tls;
