//! Passes the requests of the S3 port to their protocols.
//!
//! The listeners are started from here too. Generic code is compiled in the crate that calls it, and
//! only this crate is optimised for speed.

use std::future::ready;
use std::sync::Arc;

use coffer_access::{Client, Server, action};
use coffer_environment::host::shutdown::ShutdownWatch;
use coffer_package_registries::{Outcome, Registries};
use coffer_s3_gateway::{OperationName, S3Gateway, Visitor};
use coffer_storage_engine::Engine;
use coffer_types::BucketName;
use futures::future::BoxFuture;
use http_body_util::BodyExt;
use hyper::http::request::Parts;
use hyper::{Request, Response};

use crate::http::body::{RequestBody, ResponseBody};
use crate::http::connection_metrics::ConnectionMetrics;
use crate::http::listener::Listener;
use crate::observability::access_log::{ErrorCode, Operation};
use crate::reports::logs::BucketLogs;
use crate::routes::cluster::Router;
use crate::routes::management::ManagementHandler;
use crate::routes::s3::{Backend, Details, DetailsDenied, Protocol, S3Handler};
use crate::routes::shares::ShareSite;

/// The protocols behind the S3 port.
pub struct Gateway {
    /// S3, IAM and STS.
    pub s3: S3Gateway,
    /// The package registries.
    pub registries: Registries,
    /// The pages and transfers of share links.
    pub share_site: ShareSite,
    /// The access logs of buckets.
    pub logs: Arc<BucketLogs>,
    /// Decides which node runs a request; `None` without peers.
    pub router: Option<Arc<Router>>,
    /// The open store.
    pub engine: Engine,
}

impl Backend for Gateway {
    fn has_registry_for<B>(&self, request: &Request<B>) -> bool {
        self.registries.mount(request).is_some() && request.extensions().get::<Visitor>().is_none()
    }

    fn has_bucket(&self, name: &str) -> bool {
        BucketName::parse(name).is_ok_and(|name| self.engine.bucket(&name).is_ok())
    }

    fn bucket_logs(&self) -> Option<&Arc<BucketLogs>> {
        Some(&self.logs)
    }

    fn authorize_details(
        &self,
        head: &Parts,
        client: Client,
        details: Details,
    ) -> Result<(), DetailsDenied> {
        let access = self.s3.access();
        // No read barrier: monitoring matters most when a node has no leader or its store has failed.
        _ = access.refresh();
        let (principal, sent) =
            self.registries.authenticate(head, client).ok_or(DetailsDenied::Unauthenticated)?;
        let is_allowed = match details {
            Details::Health => {
                access.if_allowed(&principal, (&sent, &()), action::GetOverview, Server).is_ok()
            }
            Details::Metrics => {
                access.if_allowed(&principal, (&sent, &()), action::ListMetrics, Server).is_ok()
            }
        };
        if is_allowed { Ok(()) } else { Err(DetailsDenied::Forbidden) }
    }

    fn router(&self) -> Option<&Router> {
        self.router.as_deref()
    }

    fn needs_leader<B: 'static>(
        &self,
        request: &Request<B>,
        protocol: Protocol,
    ) -> BoxFuture<'static, bool> {
        if protocol == Protocol::Registry
            && let Some(mount) = self.registries.mount(request)
        {
            return self.registries.needs_leader(&mount, request);
        }
        // The leader counts the uses of share links, and throttles their passwords.
        Box::pin(ready(protocol == Protocol::Share || self.s3.needs_leader(request)))
    }

    async fn call(
        &self,
        request: Request<RequestBody>,
        protocol: Protocol,
    ) -> Response<ResponseBody> {
        if protocol == Protocol::Share {
            return Box::pin(self.share_site.call(request)).await;
        }
        if protocol == Protocol::Registry
            && let Some(mount) = self.registries.mount(&request)
        {
            let mut response = self.registries.call(mount, request).await;
            if let Some(Outcome { operation, code }) = response.extensions_mut().remove() {
                response.extensions_mut().insert(Operation(operation));
                code.map(|code| response.extensions_mut().insert(ErrorCode(code)));
            }
            return response;
        }
        let mut response = self.s3.call(request).await;
        if let Some(OperationName(name)) = response.extensions_mut().remove() {
            response.extensions_mut().insert(Operation(name));
        }
        response.map(BodyExt::boxed_unsync)
    }
}

impl S3Handler<Gateway> {
    /// Serves the S3 port; see [`Listener::serve`].
    pub fn listen(
        self: Arc<Self>,
        listener: Listener,
        connections: ConnectionMetrics,
        stopping: ShutdownWatch,
    ) -> BoxFuture<'static, ()> {
        Box::pin(listener.serve(self, connections, stopping))
    }
}

impl ManagementHandler<Gateway> {
    /// Serves the management port; see [`Listener::serve`].
    pub fn listen(
        self: Arc<Self>,
        listener: Listener,
        connections: ConnectionMetrics,
        stopping: ShutdownWatch,
    ) -> BoxFuture<'static, ()> {
        Box::pin(listener.serve(self, connections, stopping))
    }

    /// Serves the requests that other nodes forward, until it is dropped.
    pub fn receive_forwarded(self: Arc<Self>, router: Arc<Router>) -> BoxFuture<'static, ()> {
        Box::pin(router.receive(self))
    }
}
