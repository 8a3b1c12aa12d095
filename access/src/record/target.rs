//! `target`, by name, encrypted, version 1: url · ca: optional · proxy: optional · protocol: enum.
//!
//! - S3: region · access key · secret · virtual host · bucket: optional.
//!
//! Version 2 adds these protocols. A login is user · password.
//!
//! - webhook: path · token: optional · signing secret: optional.
//! - Kafka: topic · login: optional · SASL mechanism.
//! - NATS: subject · login: optional · token: optional · jetstream.
//! - AMQP: routing key · login: optional · exchange.
//!
//! Version 3 appends concurrency: optional · timeout: optional · bandwidth: optional.
//!
//! Version 4 has the same layout, and adds the protocol of a registry: login: optional · token: optional.

use zeroize::Zeroizing;

use super::RecordError;
use crate::model::target::Target;

pub use coffer_storage_engine::documents::kinds::{IMPORT_STATE, TARGET};

pub fn encode_target(target: &Target) -> Zeroizing<Vec<u8>> {
    super::encode(4, &(target, target.limits))
}

pub fn decode_target(bytes: &[u8]) -> Result<Target, RecordError> {
    match super::versioned(bytes, 4)? {
        (3.., record) => super::parse(record).map(|(target, limits)| Target { limits, ..target }),
        (_, record) => super::parse(record),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::target::TargetLimits;

    #[test]
    fn version_3_keeps_its_bytes() {
        let bytes = b"\x03\x01a\x00\x00\x01\x01/\x00\x00\x01\x04\x01\x3c\x01\x80\x80\x01";
        let target = decode_target(bytes).unwrap();
        let TargetLimits { concurrency, timeout_seconds, bytes_per_second } = target.limits;
        assert_eq!(
            (concurrency, timeout_seconds, bytes_per_second),
            (Some(4), Some(60), Some(16_384))
        );
        assert_eq!(encode_target(&target)[1..], bytes[1..]);
    }

    #[test]
    fn version_4_keeps_its_bytes() {
        let bytes = b"\x04\x01a\x00\x00\x05\x01\x01u\x01p\x00\x01\x04\x00\x00";
        let target = decode_target(bytes).unwrap();
        assert_eq!((target.kind(), &*target.login().unwrap().user), ("registry", "u"));
        assert_eq!(*encode_target(&target), bytes);
    }

    #[test]
    fn version_1_keeps_its_bytes() {
        let bytes = b"\x01\x08http://a\x00\x01\x0chttp://u:p@b\x00\x01r\x01k\x01s\x00\x01\x03abc";
        let target = decode_target(bytes).unwrap();
        assert_eq!(target.proxy_address().unwrap(), "http://b");
        assert_eq!(target.s3().unwrap().secret.0.expose(), "s");
        assert_eq!(*encode_target(&target), [&[4], &bytes[1..], &[0; 3]].concat());
    }

    #[test]
    fn version_2_keeps_its_bytes() {
        for (kind, protocol) in [
            ("webhook", &b"\x01\x01/\x01\x01k\x00"[..]),
            ("kafka", b"\x02\x01t\x01\x01u\x01p\x05plain"),
            ("nats", b"\x03\x01t\x01\x01u\x01p\x00\x01"),
            ("amqp", b"\x04\x01t\x01\x01u\x01p\x01e"),
        ] {
            let bytes = [b"\x02\x01a\x00\x00".as_slice(), protocol].concat();
            let target = decode_target(&bytes).unwrap();
            assert_eq!(target.kind(), kind);
            assert!(target.topic().is_none_or(|topic| topic == "t"));
            assert!(target.login().is_none_or(|login| login.user == "u"));
            assert_eq!(*encode_target(&target), [&[4], &bytes[1..], &[0; 3]].concat());
        }
    }
}
