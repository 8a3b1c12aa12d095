//! TLS for the load generator, which trusts only the certificate of the measured server.

use std::io;
use std::sync::Arc;

use bytes::Buf as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore};

/// A client's TLS configuration.
#[derive(Clone)]
pub struct Tls(TlsConnector);

impl Tls {
    /// Trusts this certificate. Only one cipher is offered, so that all servers use the same.
    pub fn trusting(certificate: CertificateDer<'_>) -> Result<Self, rustls::Error> {
        let mut roots = RootCertStore::empty();
        roots.add(certificate)?;
        let provider = CryptoProvider {
            cipher_suites: vec![aws_lc_rs::cipher_suite::TLS13_AES_128_GCM_SHA256],
            ..aws_lc_rs::default_provider()
        };
        let config = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_root_certificates(roots)
            .with_no_client_auth();
        Ok(Self(Arc::new(config).into()))
    }

    pub(super) async fn connect(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        self.0.connect(stream.peer_addr()?.ip().into(), stream).await
    }
}

/// Sends a whole request.
pub(super) async fn send(
    stream: &mut TlsStream<TcpStream>,
    head: &[u8],
    body: &[u8],
) -> io::Result<()> {
    stream.write_all_buf(&mut head.chain(body)).await?;
    stream.flush().await
}
