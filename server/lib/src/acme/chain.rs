//! A parsed certificate chain with its key: which names it covers, and when to renew it.

use std::sync::Arc;

use coffer_types::Timestamp;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::CertifiedKey;
use x509_parser::extensions::GeneralName;
use x509_parser::time::ASN1Time;

use super::record::StoredCertificate;

pub(super) struct Chain {
    pub(super) certified: Arc<CertifiedKey>,
    pub(super) expires_at: Timestamp,
    /// After two thirds of its lifetime, which suits certificates of any length.
    pub(super) renew_at: Timestamp,
    domains: Vec<String>,
}

impl Chain {
    /// `None` unless it is a chain with the key of its first certificate.
    pub(super) fn parse(stored: &StoredCertificate) -> Option<Self> {
        let chain = CertificateDer::pem_slice_iter(stored.chain.as_bytes());
        let chain = chain.collect::<Result<Vec<_>, _>>().ok()?;
        let key = PrivateKeyDer::from_pem_slice(stored.key.as_bytes()).ok()?;
        let certified = Arc::new(CertifiedKey::from_der(chain, key, &default_provider()).ok()?);

        let (_, leaf) = x509_parser::parse_x509_certificate(certified.cert.first()?).ok()?;
        let millis = |time: ASN1Time| u64::try_from(time.timestamp()).ok()?.checked_mul(1_000);
        let start = millis(leaf.validity().not_before)?;
        let end = millis(leaf.validity().not_after)?;
        let names = &leaf.subject_alternative_name().ok()??.value.general_names;
        let domains = names.iter().filter_map(|name| match name {
            GeneralName::DNSName(name) => Some(name.to_ascii_lowercase()),
            _ => None,
        });
        Some(Self {
            certified: Arc::clone(&certified),
            expires_at: Timestamp::from_millis(end),
            renew_at: Timestamp::from_millis(end - end.checked_sub(start)? / 3),
            domains: domains.collect(),
        })
    }

    pub(super) fn covers(&self, domains: &[String]) -> bool {
        domains.iter().all(|domain| self.domains.contains(domain))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    fn ninety_days() -> StoredCertificate {
        let mut params = CertificateParams::new(["a.test".to_owned()]).expect("a name");
        params.not_before = date_time_ymd(2030, 1, 1);
        params.not_after = date_time_ymd(2030, 4, 1);
        let key = KeyPair::generate().expect("a key");
        let chain = params.self_signed(&key).expect("signed").pem();
        StoredCertificate { directory: String::new(), chain, key: key.serialize_pem() }
    }

    #[test]
    fn names_and_renewal_time_come_from_the_certificate() {
        let chain = Chain::parse(&ninety_days()).expect("valid");
        assert_eq!(chain.renew_at.plus(Duration::from_hours(30 * 24)), chain.expires_at);
        assert!(chain.covers(&["a.test".to_owned()]));
        assert!(!chain.covers(&["a.test".to_owned(), "b.test".to_owned()]));
    }

    #[test]
    fn a_chain_of_another_key_is_rejected() {
        let mut stored = ninety_days();
        for chain in [ninety_days().chain.clone(), String::new(), "<html>".to_owned()] {
            stored.chain = chain;
            assert!(Chain::parse(&stored).is_none());
        }
    }
}
