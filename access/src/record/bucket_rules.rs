//! `bucket_rules`, version 1: bucket: text · policy: 0, or 1 and text · block: 0, or 1 and four
//! booleans. The document is named by the id of the bucket, which no other bucket ever gets.
//!
//! Version 2 appends: ownership: 0, or 1 and its number · whether it was deleted before ACLs
//! existed: boolean · ACL: an option · the simple settings, as `setting::table` lists them.
//! Version 3 has more of those.

use std::sync::Arc;

use coffer_types::{BucketId, BucketName, WriterEpoch};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::RecordError;
use crate::acl::{Acl, Ownership};
use crate::model::rules::{BucketPolicy, BucketRules, PublicAccessBlock};
use crate::setting::SimpleSettings;

#[derive(Serialize, Deserialize)]
struct RulesV1 {
    bucket: BucketName,
    policy: Option<Box<str>>,
    block: Option<PublicAccessBlock>,
}

#[derive(Serialize, Deserialize)]
struct RulesV2 {
    first: RulesV1,
    ownership: Option<Ownership>,
    predates_acls: bool,
    acl: Option<Acl>,
}

/// The name of the document which says that a setting was deleted from a bucket.
pub fn deleted_default(id: BucketId, setting: &str) -> String {
    format!("{}/{setting}", name_of(id))
}

/// The name of a document about a bucket.
pub fn name_of(id: BucketId) -> String {
    format!("{:08x}{:016x}", id.epoch.0, id.counter)
}

/// The bucket that a document is named after; `None` if it is named after none.
pub fn bucket_of(name: &str) -> Option<BucketId> {
    let (epoch, counter) = name.split_at_checked(8)?;
    let epoch = WriterEpoch(u32::from_str_radix(epoch, 16).ok()?);
    let counter = u64::from_str_radix(counter.get(..16)?, 16).ok()?;
    Some(BucketId { epoch, counter })
}

/// Encodes the rules of a bucket.
pub fn encode_rules(bucket: &BucketName, rules: &BucketRules) -> Zeroizing<Vec<u8>> {
    let policy = rules.policy.as_ref().map(|policy| policy.text.clone());
    let first = RulesV1 { bucket: bucket.clone(), policy, block: rules.block };
    let BucketRules { ownership, predates_acls, acl, simple, .. } = rules.clone();
    let version = SimpleSettings::NEWEST_VERSION;
    let mut bytes = super::encode(version, &RulesV2 { first, ownership, predates_acls, acl });
    bytes.extend(simple.encode().expect("settings hold only plain fields"));
    bytes
}

/// Decodes them, and compiles the policy.
pub fn decode_rules(bytes: &[u8]) -> Result<BucketRules, RecordError> {
    let (version, record) = super::versioned(bytes, SimpleSettings::NEWEST_VERSION)?;
    if version == 1 {
        return compile(super::parse(record)?);
    }
    let (RulesV2 { first, ownership, predates_acls, acl }, mut rest) =
        postcard::take_from_bytes(record).map_err(RecordError::Decode)?;
    let simple = SimpleSettings::decode(version, &mut rest).map_err(RecordError::Decode)?;
    if !rest.is_empty() {
        return Err(RecordError::Trailing(rest.len()));
    }
    Ok(BucketRules { ownership, predates_acls, acl, simple, ..compile(first)? })
}

fn compile(RulesV1 { bucket, policy, block }: RulesV1) -> Result<BucketRules, RecordError> {
    let policy = policy.map(|text| BucketPolicy::parse(&text, &bucket.into())).transpose();
    Ok(BucketRules { policy: policy?.map(Arc::new), block, ..BucketRules::NEW })
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::attributes::{Tag, Tags};
    use coffer_types::AccountId;

    use super::*;
    use crate::acl::CannedAcl;
    use crate::setting::SettingField;
    use crate::setting::cors::{Cors, CorsRule};
    use crate::setting::reports::{Inventories, KeyFormat, Logging};
    use crate::setting::website::{Website, WebsiteSettings};

    const POLICY: &str = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*",
        "Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}}"#;

    #[test]
    fn golden_bytes() {
        let name = BucketName::parse("photos").expect("valid");
        let policy = BucketPolicy::parse(POLICY, &name.clone().into()).expect("valid");
        assert!(policy.is_public);
        let block = PublicAccessBlock { policy: true, ..PublicAccessBlock::default() };
        let rules =
            BucketRules { policy: Some(Arc::new(policy)), block: Some(block), ..BucketRules::NEW };
        let len = POLICY.len();
        let golden = [
            &b"\x01\x06photos\x01"[..],
            &[u8::try_from(len & 0x7f).expect("seven bits") | 0x80],
            &[u8::try_from(len >> 7).expect("short")],
            POLICY.as_bytes(),
            b"\x01\0\0\x01\0",
        ]
        .concat();
        assert_eq!(decode_rules(&encode_rules(&name, &rules)).expect("decodes"), rules);
        assert_eq!(decode_rules(&golden).expect("decodes"), rules);
        assert_eq!(decode_rules(b"\x01\x06photos\0\0").expect("decodes").block, None);
    }

    #[test]
    fn golden_bytes_of_version_2() {
        let owner = AccountId::from_bytes([7; 32]);
        let tag = Tag { key: "k".into(), value: "v".into() };
        let cors = CorsRule {
            id: None,
            origins: vec!["*".into()],
            methods: vec!["GET".into()],
            headers: Vec::new(),
            expose_headers: Vec::new(),
            max_age_seconds: Some(9),
        };
        let website = WebsiteSettings { index_document: Some("i".into()), ..Default::default() };
        let mut simple = SimpleSettings::NONE;
        Tags::set(&mut simple, Some(Tags::of_bucket(vec![tag]).expect("valid")));
        Cors::set(&mut simple, Some(Cors::new(vec![cors]).expect("valid")));
        Website::set(&mut simple, Some(Website::new(website).expect("valid")));
        let mut acl = CannedAcl::PublicRead.expand(owner, owner);
        acl.grants.reverse();
        let rules = BucketRules {
            block: None,
            ownership: Some(Ownership::ObjectWriter),
            acl: Some(acl),
            simple,
            ..BucketRules::NEW
        };
        let golden = [
            &b"\x02\x06photos\0\0\x01\x02\0"[..],
            &[&[1][..], &[7; 32], &[2, 1, 0, 0], &[7; 32], &[4]].concat(),
            b"\x01\x01\x01k\x01v",
            b"\x01\x01\0\x01\x01*\x01\x03GET\0\0\x01\x09",
            b"\x01\x01\x01i\0\0\0",
        ]
        .concat();
        let newest = [b"\x03", &golden[1..], b"\0\0"].concat();
        assert_eq!(*encode_rules(&BucketName::parse("photos").expect("valid"), &rules), newest);
        assert_eq!(decode_rules(&golden).expect("decodes"), rules);
    }

    #[test]
    fn golden_bytes_of_version_3() {
        let route = [
            &b"\x2a\x06photos\x01\x02"[..],
            &[7; 32],
            b"\x04logs\x01p\0\x01\x03",
            &[8; 32],
            b"\0\0\x7f\0\0\x01\x01",
        ]
        .concat();
        let golden = [
            &b"\x03\x06photos\0\0\0\0\0\0\0\0\x01"[..],
            &route,
            b"\x02\x01\x01",
            &route,
            b"\x01i\x01\0\x01\x01f\x01\x02",
        ]
        .concat();
        let rules = decode_rules(&golden).expect("decodes");
        let logging = rules.setting::<Logging>().expect("set");
        assert_eq!((logging.route.serial, logging.key_format), (42, KeyFormat::EventTime));
        let options = &rules.setting::<Inventories>().expect("set").0[0].options;
        assert_eq!((options.is_weekly, options.fields[0].name()), (false, "ETag"));
        assert_eq!(*encode_rules(&logging.route.source, &rules), golden);
    }

    #[test]
    fn a_document_names_its_bucket() {
        let id = BucketId { epoch: WriterEpoch(3), counter: u64::MAX };
        assert_eq!(name_of(id), "00000003ffffffffffffffff");
        assert_eq!(bucket_of(&name_of(id)), Some(id));
        assert_eq!(bucket_of("00000003ffffffffffffffff/publicAccessBlock"), Some(id));
        for other in ["", "3", "0000000g0000000000000000", "\u{e9}\u{e9}\u{e9}\u{e9}0"] {
            assert_eq!(bucket_of(other), None, "{other}");
        }
    }
}
