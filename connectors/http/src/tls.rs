//! Which servers a client trusts, by the certificates in a file or by those of this machine.
//!
//! A server is trusted if its certificate was issued by one of these, or is itself in the file. The
//! second case is a certificate that was made for one server with `openssl req -x509`: it is marked
//! as an authority, and by the usual rules an authority's certificate is not accepted as that of a
//! server.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use coffer_types::text_file;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    crypto,
};

/// The variable with which OpenSSL, and we, find the certificates of a machine.
const FILE_VARIABLE: &str = "SSL_CERT_FILE";
/// Far more than all public authorities together.
const FILE_MAX: u64 = 16 << 20;

/// Why there is nothing to trust.
#[derive(Debug, thiserror::Error)]
pub enum TrustError {
    /// A file cannot be read, or has no certificates.
    #[error("cannot read certificates from {} ({why})", file.display())]
    File {
        /// Which one.
        file: PathBuf,
        /// The cause.
        why: String,
    },
    /// The machine has none.
    #[error("this machine has no trusted certificates")]
    NoneInstalled,
}

/// The servers that a client accepts.
#[derive(Clone, Debug)]
pub struct Trust(Verifier);

#[derive(Clone, Debug)]
enum Verifier {
    Listed(Listed),
    /// Ignores names and issuers. It trusts the pinned certificate alone, or any if there is none.
    Unnamed(Option<CertificateDer<'static>>),
    /// Trusts the certificates of this machine, or no server if it has none.
    Deferred(Arc<OnceLock<Trust>>),
}

impl Trust {
    /// Servers whose certificate is in the PEM file, or was issued by one in it.
    pub fn file(file: &Path) -> Result<Self, TrustError> {
        let listed = Listed::new(certificates(file)?).map_err(|why| unreadable(file, &why))?;
        Ok(Self(Verifier::Listed(listed)))
    }

    /// The same for PEM text; `None` if it has no valid certificates.
    pub fn pem(text: &str) -> Option<Self> {
        let pem = text_file::normalize_pem(text);
        let all = CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<_, _>>();
        Listed::new(all.ok()?).ok().map(Verifier::Listed).map(Self)
    }

    /// The same with the certificates of this machine. Those that cannot be parsed are ignored.
    pub fn system() -> Result<Self, TrustError> {
        let mut all = rustls_native_certs::load_native_certs().certs;
        // The library skips what follows a byte order mark, and reads no UTF-16.
        if let Some(file) = std::env::var_os(FILE_VARIABLE).filter(|file| !file.is_empty()) {
            match certificates(file.as_ref()) {
                Ok(named) => all.extend(named),
                Err(error) if all.is_empty() => return Err(error),
                Err(_) => {}
            }
        }
        all.retain(|certificate| RootCertStore::empty().add(certificate.clone()).is_ok());
        let listed = Listed::new(all).map_err(|_| TrustError::NoneInstalled)?;
        Ok(Self(Verifier::Listed(listed)))
    }

    /// Like [`Self::system`], but reads the certificates only at the first handshake. Each copy is
    /// large, and plain HTTP needs one only for a redirect or a proxy with TLS.
    pub fn system_on_demand() -> Self {
        Self(Verifier::Deferred(Arc::default()))
    }

    /// The server that serves this very file, by whatever name.
    pub fn pinned(file: &Path) -> Result<Self, TrustError> {
        Ok(Self(Verifier::Unnamed(Some(certificates(file)?.remove(0)))))
    }

    /// Any server, as for the probes of Kubernetes. Only for requests without a secret: a
    /// certificate hardly ever names the loopback address.
    pub fn anybody() -> Self {
        Self(Verifier::Unnamed(None))
    }

    /// No server: none has an empty certificate.
    pub fn nobody() -> Self {
        Self(Verifier::Unnamed(Some(Vec::new().into())))
    }

    /// Expects this name in certificates, whichever address is connected to.
    #[must_use]
    pub fn for_host(mut self, host: &str) -> Self {
        if let Verifier::Listed(listed) = &mut self.0 {
            listed.name = ServerName::try_from(host.to_owned()).ok();
        }
        self
    }

    /// The TLS configuration of a client.
    pub fn into_config(self) -> ClientConfig {
        let provider = provider();
        let algorithms = provider.signature_verification_algorithms;
        let mut config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .expect("the default provider supports the default versions")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(HandshakeVerifier {
                trust: self,
                algorithms,
            }))
            .with_no_client_auth();
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        config
    }

    fn verify(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match &self.0 {
            Verifier::Listed(listed) => listed.verify(end_entity, intermediates, server_name, now),
            Verifier::Unnamed(Some(pinned)) if pinned != end_entity => {
                Err(CertificateError::UnknownIssuer.into())
            }
            Verifier::Unnamed(_) => Ok(ServerCertVerified::assertion()),
            Verifier::Deferred(loaded) => loaded
                .get_or_init(|| Self::system().unwrap_or_else(|_| Self::nobody()))
                .verify(end_entity, intermediates, server_name, now),
        }
    }
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(crypto::aws_lc_rs::default_provider())
}

/// Verifies a server's certificate and its signatures.
#[derive(Debug)]
struct HandshakeVerifier {
    trust: Trust,
    algorithms: crypto::WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for HandshakeVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.trust.verify(end_entity, intermediates, server_name, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// The certificates of a PEM file; at least one.
fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, TrustError> {
    let mut bytes = Vec::new();
    let read: io::Result<_> =
        File::open(file).and_then(|open| open.take(FILE_MAX).read_to_end(&mut bytes));
    read.map_err(|error| unreadable(file, &error))?;
    // Bundles have comments between their certificates, and those may be in any code page.
    let pem = text_file::normalize_pem(&text_file::decode_lossy(&bytes));
    let parsed = CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<Vec<_>, _>>();
    let certificates = parsed.map_err(|error| unreadable(file, &error))?;
    if certificates.is_empty() {
        return Err(unreadable(
            file,
            &"it contains none in PEM format, as UTF-8 or UTF-16 with a byte order mark",
        ));
    }
    Ok(certificates)
}

fn unreadable(file: &Path, why: &dyn std::fmt::Display) -> TrustError {
    TrustError::File { file: file.to_owned(), why: why.to_string() }
}

/// Trusts the certificates of a list, and those that they issued.
#[derive(Clone, Debug)]
struct Listed {
    certificates: Vec<CertificateDer<'static>>,
    chains: Arc<WebPkiServerVerifier>,
    /// Replaces the name that is connected to.
    name: Option<ServerName<'static>>,
}

impl Listed {
    fn new(certificates: Vec<CertificateDer<'static>>) -> Result<Self, Error> {
        let mut roots = RootCertStore::empty();
        for certificate in &certificates {
            roots.add(certificate.clone())?;
        }
        let chains =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider()).build();
        let chains = chains.map_err(|error| Error::General(error.to_string()))?;
        Ok(Self { certificates, chains, name: None })
    }

    fn verify(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let server_name = self.name.as_ref().unwrap_or(server_name);
        // This verifier ignores OCSP responses.
        let judged =
            self.chains.verify_server_cert(end_entity, intermediates, server_name, &[], now);
        let is_listed = || self.certificates.iter().any(|it| it.as_ref() == end_entity.as_ref());
        match judged {
            // The certificate was rejected for its issuer, or because it is marked as an authority.
            // Neither matters for one in the list. The dates were checked before that, but the name
            // was not, so it is checked here.
            Err(Error::InvalidCertificate(
                CertificateError::UnknownIssuer
                | CertificateError::BadSignature
                | CertificateError::Other(_),
            )) if is_listed() => {
                verify_server_name(&ParsedCertificate::try_from(end_entity)?, server_name)?;
                Ok(ServerCertVerified::assertion())
            }
            judged => judged,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair, date_time_ymd};

    use super::*;

    const NAME: &str = "coffer.test";

    /// A certificate for [`NAME`] as `openssl req -x509` makes it.
    fn parameters() -> CertificateParams {
        let mut parameters = CertificateParams::new(vec![NAME.to_owned()]).expect("a name");
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        parameters.not_before = date_time_ymd(2020, 1, 1);
        parameters.not_after = date_time_ymd(2030, 1, 1);
        parameters
    }

    fn signed_by_itself() -> CertificateDer<'static> {
        let key = KeyPair::generate().expect("a key");
        parameters().self_signed(&key).expect("a certificate").into()
    }

    /// Whether a client with these certificates in its file trusts this one.
    fn judge(
        listed: &[CertificateDer<'static>],
        shown: &CertificateDer<'_>,
        name: &'static str,
        year: u64,
    ) -> Result<(), CertificateError> {
        let listed = Listed::new(listed.to_vec()).expect("certificates");
        let now = UnixTime::since_unix_epoch(Duration::from_hours((year - 1970) * 8_766));
        let name = ServerName::try_from(name).expect("a name");
        match listed.verify(shown, &[], &name, now) {
            Ok(_) => Ok(()),
            Err(Error::InvalidCertificate(why)) => Err(why),
            Err(error) => panic!("{error}"),
        }
    }

    #[test]
    fn a_certificate_in_the_file_is_believed_for_its_name_and_time_alone() {
        let (listed, other) = (signed_by_itself(), signed_by_itself());
        let file = [other.clone(), listed.clone()];
        assert_eq!(judge(&file, &listed, NAME, 2025), Ok(()));
        let refused = judge(&file, &listed, "other.test", 2025);
        assert!(
            matches!(refused, Err(CertificateError::NotValidForNameContext { .. })),
            "{refused:?}"
        );
        let refused = judge(&file, &listed, NAME, 2035);
        assert!(matches!(refused, Err(CertificateError::ExpiredContext { .. })), "{refused:?}");
        let refused = judge(&file, &listed, NAME, 2015);
        assert!(matches!(refused, Err(CertificateError::NotValidYetContext { .. })), "{refused:?}");
        judge(&[other], &listed, NAME, 2025).expect_err("it is not in the file");
    }

    #[test]
    fn a_file_has_the_same_certificates_in_any_encoding() {
        let key = KeyPair::generate().expect("a key");
        let certificate = parameters().self_signed(&key).expect("a certificate");
        let windows = format!("\u{feff}{}", certificate.pem().replace('\n', "\r\n"));
        let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let latin1 = [b"# Z\xfcrich\n", certificate.pem().as_bytes()].concat();
        let file = tempfile::NamedTempFile::new().expect("a file");
        for bytes in [windows.into_bytes(), utf16, latin1] {
            std::fs::write(&file, bytes).expect("ours");
            assert_eq!(certificates(file.path()).expect("read"), [certificate.der().clone()]);
        }
        std::fs::write(&file, b"\xff\xfe\0\0").expect("ours");
        let error = certificates(file.path()).expect_err("not read").to_string();
        assert!(error.contains("UTF-8 or UTF-16"), "{error}");
    }

    #[test]
    fn a_pinned_certificate_is_believed_by_any_name_and_no_other_is() {
        let own = signed_by_itself();
        let verifier = Trust(Verifier::Unnamed(Some(own.clone())));
        for (shown, name, is_trusted) in
            [(own, "other.test", true), (signed_by_itself(), NAME, false)]
        {
            let name = ServerName::try_from(name).expect("a name");
            let judged = verifier.verify(&shown, &[], &name, UnixTime::now());
            assert_eq!(judged.is_ok(), is_trusted);
        }
    }

    #[test]
    fn certificates_on_demand_are_read_at_the_first_handshake() {
        let verifier = Trust::system_on_demand();
        let Verifier::Deferred(loaded) = &verifier.0 else { panic!("they were read at once") };
        assert!(loaded.get().is_none());
        let name = ServerName::try_from(NAME).expect("a name");
        let judged = verifier.verify(&signed_by_itself(), &[], &name, UnixTime::now());
        assert!(judged.is_err() && loaded.get().is_some());
    }

    #[test]
    fn what_comes_from_an_authority_in_the_file_is_believed_as_before() {
        let key = KeyPair::generate().expect("a key");
        let authority: CertificateDer<'static> =
            parameters().self_signed(&key).expect("a certificate").into();
        let issuer = Issuer::new(parameters(), key);
        let mut server = parameters();
        server.is_ca = IsCa::NoCa;
        let server = server.signed_by(&KeyPair::generate().expect("a key"), &issuer);
        let server: CertificateDer<'static> = server.expect("a certificate").into();
        assert_eq!(judge(&[authority], &server, NAME, 2025), Ok(()));
        assert_eq!(judge(std::slice::from_ref(&server), &server, NAME, 2025), Ok(()), "by itself");
        judge(&[signed_by_itself()], &server, NAME, 2025).expect_err("another authority signed it");
    }
}
