//! One HTTP exchange with the management port, with limits on its time and size.

use std::path::Path;
use std::time::Duration;

use coffer_mgmt_api::{CONSOLE_ACTS, CONSOLE_HEADER, JSON_TYPE, Method, RULES_BODY_MAX};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, COOKIE, IF_MATCH};
use hyper::{Request, Response};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};

use super::StoreError;
use crate::error::root_cause;

const TIMEOUT: Duration = Duration::from_secs(20);
/// The settings of a bucket have several lists of rules.
const RESPONSE_MAX: usize = 8 * RULES_BODY_MAX;

pub(super) struct Call {
    pub(super) method: Method,
    /// The path with its query.
    pub(super) target: String,
    pub(super) if_match: Option<String>,
    pub(super) body: Bytes,
}

pub(super) struct Http {
    client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    origin: String,
}

impl Http {
    pub(super) fn new(origin: &str, ca_file: Option<&Path>) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        if let Some(path) = ca_file {
            add_authorities(&mut roots, path)
                .map_err(|error| format!("cannot use {}: {error}", path.display()))?;
        }
        let tls = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()
            .expect("the default provider supports the default versions")
            .with_root_certificates(roots)
            .with_no_client_auth();
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http();
        let client = Client::builder(TokioExecutor::new()).build(connector.enable_http1().build());
        Ok(Self { client, origin: origin.to_owned() })
    }

    pub(super) async fn send(
        &self,
        call: &Call,
        cookie: Option<&str>,
    ) -> Result<Response<Bytes>, StoreError> {
        let mut request = Request::builder()
            .method(call.method.as_str())
            .uri(format!("{}{}", self.origin, call.target))
            .header(CONSOLE_HEADER, CONSOLE_ACTS);
        if let Some(tag) = &call.if_match {
            request = request.header(IF_MATCH, tag);
        }
        if !call.body.is_empty() {
            request = request.header(CONTENT_TYPE, JSON_TYPE);
        }
        if let Some(cookie) = cookie {
            request = request.header(COOKIE, cookie);
        }
        let exchange = async {
            let request = request.body(Full::new(call.body.clone()))?;
            let (head, body) = self.client.request(request).await?.into_parts();
            let body = Limited::new(body, RESPONSE_MAX).collect().await?.to_bytes();
            Ok::<_, Box<dyn std::error::Error + Send + Sync>>(Response::from_parts(head, body))
        };
        match tokio::time::timeout(TIMEOUT, exchange).await {
            Ok(result) => result.map_err(|error| StoreError::Unavailable(root_cause(&*error))),
            Err(_) => Err(StoreError::Unavailable(format!("no response within {TIMEOUT:?}"))),
        }
    }
}

fn add_authorities(
    roots: &mut RootCertStore,
    path: &Path,
) -> Result<(), Box<dyn std::error::Error>> {
    let before = roots.len();
    for certificate in CertificateDer::pem_file_iter(path)? {
        roots.add(certificate?)?;
    }
    if roots.len() == before { Err("it has no certificate".into()) } else { Ok(()) }
}
