//! `entity_details`, version 1: account: 32 bytes · entity: enum (user, group, role, policy) and
//! text · created: optional milliseconds since 1970 · path: text · description: text · tags: list of
//! key and value · inline policies: list of name and text.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_types::{AccountId, PolicyName, Timestamp};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::RecordError;
use crate::model::identity::{Entity, EntityDetails, EntityOf, InlinePolicies, Labels};
use crate::policy::WrittenPolicy;

#[derive(Serialize, Deserialize)]
struct DetailsV1 {
    account: AccountId,
    entity: Entity,
    created: Option<Timestamp>,
    path: String,
    description: String,
    tags: BTreeMap<String, String>,
    inline: Vec<(PolicyName, String)>,
}

pub fn encode_details(of: &EntityOf, details: &EntityDetails) -> Zeroizing<Vec<u8>> {
    let EntityOf { account, entity } = of.clone();
    let EntityDetails { labels: Labels { path, description, tags }, created, inline } =
        details.clone();
    let inline =
        inline.into_iter().map(|(name, policy)| (name, policy.text().to_owned())).collect();
    super::encode(1, &DetailsV1 { account, entity, created, path, description, tags, inline })
}

/// Returns an entry of the directory's map.
pub fn decode_details(bytes: &[u8]) -> Result<(EntityOf, Arc<EntityDetails>), RecordError> {
    let DetailsV1 { account, entity, created, path, description, tags, inline: texts } =
        super::decode(bytes)?;
    let mut inline = InlinePolicies::new();
    for (name, text) in texts {
        inline.insert(name, Arc::new(WrittenPolicy::parse(&text)?));
    }
    let labels = Labels { path, description, tags };
    Ok((entity.of(account), Arc::new(EntityDetails { labels, created, inline })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let policy = br#"{"Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}"#;
        let fields = b"\x01\x04devs\x01\xac\x02\x03/a/\x01d\x01\x01k\x01v\x01\x01p\x3c";
        let golden = [&b"\x01"[..], &[7; 32], fields, policy].concat();
        let (of, details) = decode_details(&golden).expect("decodes");
        assert_eq!(of.entity.to_string(), "group/devs");
        assert_eq!(details.labels.path, "/a/");
        assert_eq!(details.labels.tags["k"], "v");
        assert_eq!(details.inline.len(), 1);
        assert_eq!(*encode_details(&of, &details), golden);
    }
}
