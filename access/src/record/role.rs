//! `role`, version 1: id: text · account: 32 bytes · name: text · created, changed: milliseconds
//! since 1970 · description: text · longest session: seconds · trust policy: text · policies: list
//! of texts · trusted IDs: list of texts · generation: integer.
//!
//! Version 2 has the same fields. Its trust policy may be about web identities.

use std::sync::Arc;

use coffer_types::{AccountId, PolicyName, Timestamp, UserId};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::RecordError;
use crate::model::identity::{Role, RoleName};
use crate::policy::TrustPolicy;

#[derive(Serialize, Deserialize)]
struct RoleV1<'a> {
    id: UserId,
    account: AccountId,
    name: RoleName,
    created: Timestamp,
    changed: Timestamp,
    description: &'a str,
    max_session_seconds: u32,
    trust: &'a str,
    policies: Vec<PolicyName>,
    trusted_ids: Vec<UserId>,
    generation: u64,
}

pub fn encode_role(role: &Role) -> Zeroizing<Vec<u8>> {
    let record = RoleV1 {
        id: role.id.clone(),
        account: role.account,
        name: role.name.clone(),
        created: role.created,
        changed: role.changed,
        description: &role.description,
        max_session_seconds: role.max_session_seconds,
        trust: role.trust.text(),
        policies: role.policies.clone(),
        trusted_ids: role.trusted_ids.clone(),
        generation: role.generation,
    };
    super::encode(2, &record)
}

pub fn decode_role(bytes: &[u8]) -> Result<Role, RecordError> {
    let record: RoleV1<'_> = super::parse(super::versioned(bytes, 2)?.1)?;
    Ok(Role {
        id: record.id,
        account: record.account,
        name: record.name,
        created: record.created,
        changed: record.changed,
        description: record.description.to_owned(),
        max_session_seconds: record.max_session_seconds,
        trust: Arc::new(TrustPolicy::parse(record.trust)?),
        policies: record.policies,
        trusted_ids: record.trusted_ids,
        generation: record.generation,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        check(1, r#"{"Statement":{"Effect":"Allow","Action":"sts:*","Principal":"*"}}"#);
        check(
            2,
            r#"{"Statement":{"Effect":"Deny","Action":"sts:*","Principal":{"Federated":"a"}}}"#,
        );
    }

    fn check(version: u8, trust: &str) {
        let golden = [
            &[version][..],
            b"\x14CU0123456789ABCDEFGH",
            &[7; 32],
            b"\x02ci\x05\x06\x04jobs\x90\x1c",
            &[u8::try_from(trust.len()).expect("short")],
            trust.as_bytes(),
            b"\x01\x08readonly\x00\x03",
        ]
        .concat();
        let role = decode_role(&golden).expect("decodes");
        assert_eq!((role.name.as_str(), role.description.as_str()), ("ci", "jobs"));
        assert_eq!((role.created.as_millis(), role.changed.as_millis()), (5, 6));
        assert_eq!((role.max_session_seconds, role.generation), (3600, 3));
        assert_eq!(*encode_role(&role), [&[2], &golden[1..]].concat());
    }
}
