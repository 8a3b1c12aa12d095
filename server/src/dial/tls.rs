//! Which servers a client trusts, by the certificates in a file or by those of this machine.
//!
//! A server is trusted if its certificate was issued by one of these, or is itself in the file. The
//! second case is a certificate that was made for one server with `openssl req -x509`: it is marked
//! as an authority, and by the usual rules an authority's certificate is not accepted as that of a
//! server.

use std::path::Path;
use std::sync::Arc;

use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{WebPkiServerVerifier, verify_server_name};
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    crypto,
};

use crate::failure::Failure;

/// Connects to servers whose certificate is in the file `ca`, or was issued by one in it. Without a
/// file, the certificates of this machine are used.
pub(crate) fn connector(ca: Option<&Path>) -> Result<TlsConnector, Failure> {
    let listed = match ca {
        Some(file) => {
            Listed::new(certificates(file)?).map_err(|why| no_certificates(file, &why))?
        }
        None => Listed::new(of_this_machine()).map_err(|_| {
            Failure::failed(
                "this machine has no trusted certificates: name those of the server with --ca",
            )
        })?,
    };
    verified_by(listed)
}

/// Connects to the server that serves this very file, by whatever name.
pub(crate) fn trusting_only(file: &Path) -> Result<TlsConnector, Failure> {
    let pinned = Some(certificates(file)?.remove(0));
    verified_by(Unnamed { pinned, algorithms: provider().signature_verification_algorithms })
}

/// Connects to any server, as the probes of Kubernetes do. Only for requests without a secret: a
/// certificate hardly ever names the loopback address.
pub(crate) fn trusting_anybody() -> Result<TlsConnector, Failure> {
    verified_by(Unnamed { pinned: None, algorithms: provider().signature_verification_algorithms })
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(crypto::aws_lc_rs::default_provider())
}

fn verified_by(verifier: impl ServerCertVerifier + 'static) -> Result<TlsConnector, Failure> {
    let mut config = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .map_err(|error| Failure::from_error(&error))?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(TlsConnector::from(Arc::new(config)))
}

/// Ignores names and issuers. It trusts the pinned certificate alone, or any if there is none.
#[derive(Debug)]
struct Unnamed {
    pinned: Option<CertificateDer<'static>>,
    algorithms: crypto::WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Unnamed {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let is_trusted = self.pinned.as_ref().is_none_or(|pinned| pinned == end_entity);
        is_trusted.then(ServerCertVerified::assertion).ok_or(CertificateError::UnknownIssuer.into())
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

/// Those that cannot be read or parsed are ignored.
fn of_this_machine() -> Vec<CertificateDer<'static>> {
    let mut certificates = rustls_native_certs::load_native_certs().certs;
    certificates.retain(|it| RootCertStore::empty().add(it.clone()).is_ok());
    certificates
}

fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, Failure> {
    let read = CertificateDer::pem_file_iter(file).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let certificates = read.map_err(|error| no_certificates(file, &error))?;
    if certificates.is_empty() {
        return Err(no_certificates(file, &"it contains none"));
    }
    Ok(certificates)
}

fn no_certificates(file: &Path, why: &dyn std::fmt::Display) -> Failure {
    let file = file.display();
    Failure::usage(format!("cannot read certificates from {file} ({why}): name a PEM file as --ca"))
}

/// Trusts the certificates of a list, and those that they issued.
#[derive(Debug)]
struct Listed {
    certificates: Vec<CertificateDer<'static>>,
    chains: Arc<WebPkiServerVerifier>,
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
        Ok(Self { certificates, chains })
    }
}

impl ServerCertVerifier for Listed {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let judged = self.chains.verify_server_cert(
            end_entity,
            intermediates,
            server_name,
            ocsp_response,
            now,
        );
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

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chains.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chains.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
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
        match listed.verify_server_cert(shown, &[], &name, &[], now) {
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
    fn a_pinned_certificate_is_believed_by_any_name_and_no_other_is() {
        let (own, algorithms) = (signed_by_itself(), provider().signature_verification_algorithms);
        let verifier = Unnamed { pinned: Some(own.clone()), algorithms };
        for (shown, name, is_trusted) in
            [(own, "other.test", true), (signed_by_itself(), NAME, false)]
        {
            let name = ServerName::try_from(name).expect("a name");
            let judged = verifier.verify_server_cert(&shown, &[], &name, &[], UnixTime::now());
            assert_eq!(judged.is_ok(), is_trusted);
        }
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
