//! Sends one request on a connection of its own, with or without TLS.

use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use super::failure::CallError;
use crate::endpoint::Endpoint;

/// The way to one server.
pub(super) struct Dialer {
    /// The name that requests and its certificate have.
    pub(super) endpoint: Endpoint,
    /// Where it connects to.
    pub(super) address: Endpoint,
    pub(super) tls: Option<TlsConnector>,
}

impl Dialer {
    /// Connects, and sends the request.
    pub(super) async fn exchange(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Incoming>, CallError> {
        let Endpoint { host, port, .. } = &self.address;
        let stream = TcpStream::connect((host.as_str(), *port))
            .await
            .map_err(|error| CallError::Unreachable(self.address.url(), error.to_string()))?;
        let Some(tls) = &self.tls else {
            return self.speak(stream, request).await;
        };
        let name = ServerName::try_from(self.endpoint.host.clone())
            .map_err(|error| CallError::Unreachable(self.endpoint.url(), error.to_string()))?;
        let stream = tls
            .connect(name, stream)
            .await
            .map_err(|error| CallError::of_handshake(&self.endpoint, &error))?;
        self.speak(stream, request).await
    }

    async fn speak(
        &self,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Incoming>, CallError> {
        let broken = |error| CallError::of_http(&self.endpoint, &error);
        let (mut sender, connection) =
            http1::handshake(TokioIo::new(stream)).await.map_err(broken)?;
        // This task ends with the connection. Its errors also make the request fail.
        tokio::spawn(connection);
        sender.send_request(request).await.map_err(broken)
    }
}
