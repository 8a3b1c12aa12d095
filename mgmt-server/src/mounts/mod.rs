//! Connects each endpoint to its handler, in the order of the endpoint table.

mod bucket_settings;
mod buckets;
mod community;
mod declarative;
mod identity;
mod keys;
mod limits;
mod objects;
mod openapi;
mod packages;
mod server;
mod shares;
mod sso;

use std::sync::Arc;

use axum::Router;
use axum::routing::{MethodFilter, on};
use coffer_mgmt_api::{Line, Method};

use crate::api::Api;
use crate::route::{Handled, run};

/// A router, and the endpoints that are mounted on it.
pub(crate) struct Routes {
    pub(crate) lines: Vec<Line>,
    pub(crate) router: Router<Arc<Api>>,
}

impl Routes {
    /// Mounts every endpoint.
    pub(crate) fn all() -> Self {
        let mut routes = Self { lines: Vec::new(), router: Router::new() };
        server::mount(&mut routes);
        identity::mount(&mut routes);
        buckets::mount(&mut routes);
        bucket_settings::mount(&mut routes);
        keys::mount(&mut routes);
        limits::mount(&mut routes);
        objects::mount(&mut routes);
        shares::mount(&mut routes);
        packages::mount(&mut routes);
        community::mount(&mut routes);
        declarative::mount(&mut routes);
        sso::mount(&mut routes);
        openapi::mount(&mut routes);
        routes
    }

    fn mount<E: Handled>(&mut self) {
        self.lines.push(E::LINE);
        let method = match E::LINE.method {
            Method::Get => MethodFilter::GET,
            Method::Post => MethodFilter::POST,
            Method::Put => MethodFilter::PUT,
            Method::Delete => MethodFilter::DELETE,
        };
        self.router = std::mem::take(&mut self.router).route(E::LINE.path, on(method, run::<E>));
    }
}
