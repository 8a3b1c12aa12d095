//! Connections to other servers, with or without TLS: for the command line, and for backups.

mod failure;
pub(crate) mod tls;

use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

pub(crate) use self::failure::CallError;
use crate::endpoint::Endpoint;

/// A connection.
pub(crate) type Sender = http1::SendRequest<Full<Bytes>>;

/// The way to one server.
pub(crate) struct Dialer {
    /// The name that requests and its certificate have.
    pub(crate) endpoint: Endpoint,
    /// Where it connects to.
    pub(crate) address: Endpoint,
    pub(crate) tls: Option<TlsConnector>,
}

impl Dialer {
    /// Connects, and sends the request.
    pub(crate) async fn exchange(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Incoming>, CallError> {
        let sent = self.connect().await?.send_request(request).await;
        sent.map_err(|error| CallError::of_http(&self.endpoint, &error))
    }

    pub(crate) async fn connect(&self) -> Result<Sender, CallError> {
        let Endpoint { host, port, .. } = &self.address;
        let stream = TcpStream::connect((host.as_str(), *port))
            .await
            .map_err(|error| CallError::Unreachable(self.address.url(), error.to_string()))?;
        // Without it, only time is lost.
        let _ = stream.set_nodelay(true);
        let Some(tls) = &self.tls else {
            return self.speak(stream).await;
        };
        let name = ServerName::try_from(self.endpoint.host.clone())
            .map_err(|error| CallError::Unreachable(self.endpoint.url(), error.to_string()))?;
        let stream = tls
            .connect(name, stream)
            .await
            .map_err(|error| CallError::of_handshake(&self.endpoint, &error))?;
        self.speak(stream).await
    }

    async fn speak(
        &self,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    ) -> Result<Sender, CallError> {
        let broken = |error| CallError::of_http(&self.endpoint, &error);
        let (sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(broken)?;
        // This task ends with the connection. Its errors also make the request fail.
        tokio::spawn(connection);
        Ok(sender)
    }
}
