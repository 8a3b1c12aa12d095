//! `user`. Version 1: name: text · account: 32 bytes · password: text, as argon2 writes it with its
//! parameters (`$argon2id$v=19$m=19456,t=2,p=1$SALT$HASH`), empty for none · created: milliseconds
//! since 1970. Version 2 adds: changed: milliseconds since 1970 · active: bool · policies: list of
//! texts · groups: list of texts. Version 3 adds: used: day since 1970, 0 for never.
//! Version 4, of self-registered users, adds: repository: text · its creation:
//! milliseconds since 1970 · email: text · status: enum · code: optional (purpose: enum · digest:
//! text · issued: milliseconds since 1970).
//!
//! Version 5 adds three options to version 3:
//! what version 4 adds · (provider: text · subject: text · policies: list of texts · valid until:
//! optional milliseconds · credential: optional text) · (TOTP secret: 20 bytes · confirmed: bool ·
//! last used time step · failures · last failure: milliseconds).
//!
//! A user of version 1 is an administrator.

use std::sync::Arc;

use coffer_types::{AccountId, GroupName, PolicyName, Timestamp, UserId, UserName};
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

use super::RecordError;
use crate::model::account::{Account, LastUse};
use crate::model::identity::{External, Registration, Totp, User};
use crate::model::secret::Secret;
use crate::policy::ready;

#[derive(Serialize, Deserialize, Zeroize, ZeroizeOnDrop)]
struct UserV1 {
    #[zeroize(skip)]
    name: UserName,
    #[zeroize(skip)]
    account: AccountId,
    password: String,
    #[zeroize(skip)]
    created: Timestamp,
}

#[derive(Serialize, Deserialize)]
struct UserV2 {
    /// Its fields come first, without anything around them.
    first: UserV1,
    changed: Timestamp,
    active: bool,
    policies: Vec<PolicyName>,
    groups: Vec<GroupName>,
}

/// A decoded user, whose account is still only an id.
#[derive(Serialize, Deserialize)]
pub struct UserV3 {
    second: UserV2,
    used: u32,
    /// Taken from version 4.
    #[serde(skip)]
    registration: Option<Registration>,
    /// Taken from version 5, like the next.
    #[serde(skip)]
    external: Option<External>,
    #[serde(skip)]
    totp: Option<Totp>,
}

#[derive(Deserialize)]
struct UserV4 {
    third: UserV3,
    registration: Registration,
}

#[derive(Serialize, Deserialize)]
struct UserV5<'a> {
    third: UserV3,
    registration: Option<Registration>,
    #[serde(borrow)]
    external: Option<ExternalV5<'a>>,
    totp: Option<Totp>,
}

/// It borrows, so that no copy of the credential is left in memory.
#[derive(Serialize, Deserialize)]
struct ExternalV5<'a> {
    provider: &'a str,
    subject: &'a str,
    policies: Vec<PolicyName>,
    valid_until: Option<Timestamp>,
    credential: Option<&'a str>,
}

/// Encodes a user.
pub fn encode_user(user: &User) -> Zeroizing<Vec<u8>> {
    let first = UserV1 {
        name: user.name.clone(),
        account: user.account.id,
        password: user.password.as_ref().map_or("", Secret::expose).to_owned(),
        created: user.created,
    };
    let (policies, groups) = (user.policies.clone(), user.groups.clone());
    let (changed, active) = (user.changed, user.active);
    let second = UserV2 { first, changed, active, policies, groups };
    let third =
        UserV3 { second, used: user.used.day(), registration: None, external: None, totp: None };
    let external = user.external.as_ref().map(|external| ExternalV5 {
        provider: &external.provider,
        subject: &external.subject,
        policies: external.policies.clone(),
        valid_until: external.valid_until,
        credential: external.credential.as_ref().map(Secret::expose),
    });
    let (registration, totp) = (user.registration.clone(), user.totp.clone());
    super::encode(5, &UserV5 { third, registration, external, totp })
}

/// Decodes a user.
pub fn decode_user(bytes: &[u8]) -> Result<UserV3, RecordError> {
    let second = match super::versioned(bytes, 5)? {
        (1, record) => {
            let first: UserV1 = super::parse(record)?;
            let policies = vec![PolicyName::parse(ready::ADMINISTRATOR.name)?];
            UserV2 { changed: first.created, first, active: true, policies, groups: vec![] }
        }
        (2, record) => super::parse(record)?,
        (3, record) => return super::parse(record),
        (4, record) => {
            let UserV4 { third, registration } = super::parse(record)?;
            return Ok(UserV3 { registration: Some(registration), ..third });
        }
        (_, record) => {
            let UserV5 { third, registration, external, totp } = super::parse(record)?;
            let external = external.map(|stored| External {
                provider: stored.provider.to_owned(),
                subject: stored.subject.to_owned(),
                policies: stored.policies,
                valid_until: stored.valid_until,
                credential: stored.credential.map(Secret::new),
            });
            return Ok(UserV3 { registration, external, totp, ..third });
        }
    };
    Ok(UserV3 { second, used: 0, registration: None, external: None, totp: None })
}

impl UserV3 {
    /// The account that it names.
    pub fn account(&self) -> AccountId {
        self.second.first.account
    }

    /// The user of this id, with the account that the record names.
    pub fn of(self, id: UserId, account: Arc<Account>) -> User {
        let UserV2 { first, changed, active, policies, groups } = self.second;
        let password = Some(first.password.as_str()).filter(|hash| !hash.is_empty());
        User {
            id,
            name: first.name.clone(),
            account,
            created: first.created,
            changed,
            active,
            policies,
            groups,
            password: password.map(Secret::new),
            used: LastUse::stored(self.used),
            registration: self.registration,
            external: self.external,
            totp: self.totp,
        }
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::{AccountName, RepositoryName, SessionId};

    use super::*;
    use crate::model::identity::{CodePurpose, EmailStatus, MailedCode};

    fn user() -> User {
        let name = AccountName::parse("ada").expect("valid");
        User {
            id: UserId::parse("CU0123456789ABCDEFGH").expect("valid"),
            name: UserName::parse("anna").expect("valid"),
            account: Arc::new(Account { id: AccountId::from_bytes([7; 32]), name, root: true }),
            created: Timestamp::from_millis(300),
            changed: Timestamp::from_millis(301),
            active: false,
            policies: vec![PolicyName::parse("readonly").expect("valid")],
            groups: vec![GroupName::parse("devs").expect("valid")],
            password: Some(Secret::new("$argon2id$")),
            used: LastUse::stored(5),
            registration: None,
            external: None,
            totp: None,
        }
    }

    /// The fields of [`user`] that version 3 has.
    fn version_3() -> Vec<u8> {
        let newest = encode_user(&user());
        newest[1..newest.len() - 3].to_vec()
    }

    #[test]
    fn golden_bytes() {
        let tail = b"\x0a$argon2id$\xac\x02\xad\x02\x00\x01\x08readonly\x01\x04devs";
        let second = [&b"\x02\x04anna"[..], &[7; 32], tail].concat();
        let older = decode_user(&second).expect("decodes").of(user().id, user().account);
        assert_eq!((older.used.day(), older), (0, user()));
        let golden = [b"\x03", &second[1..], b"\x05"].concat();
        assert_eq!(decode_user(&golden).expect("decodes").used, 5);
        assert_eq!(*encode_user(&user()), [b"\x05", &golden[1..], &[0; 3]].concat());
        let decoded = decode_user(&golden).expect("decodes");
        assert_eq!(decoded.account(), user().account.id);
        assert_eq!(decoded.of(user().id, user().account), user());
        let program = User { password: None, ..user() };
        let decoded = decode_user(&encode_user(&program)).expect("decodes");
        assert_eq!(decoded.of(user().id, user().account), program);
    }

    #[test]
    fn golden_bytes_of_a_self_registered_user() {
        let code = MailedCode {
            purpose: CodePurpose::Reset,
            digest: SessionId::parse(&"a".repeat(32)).expect("valid"),
            issued: Timestamp::from_millis(9),
        };
        let registration = Registration {
            repository: RepositoryName::parse("zig").expect("valid"),
            repository_created: Timestamp::from_millis(8),
            email: "a@b".to_owned(),
            status: EmailStatus::Verified,
            code: Some(code),
        };
        let registered = User { registration: Some(registration), ..user() };
        let added = b"\x03zig\x08\x03a@b\x02\x01\x01\x20";
        let golden = [&b"\x04"[..], &version_3()[..], added, &[b'a'; 32], b"\x09"].concat();
        let newest =
            [&b"\x05"[..], &version_3()[..], b"\x01", &golden[1 + version_3().len()..], b"\0\0"];
        assert_eq!(*encode_user(&registered), newest.concat());
        assert_eq!(
            decode_user(&golden).expect("decodes").of(user().id, user().account),
            registered
        );
    }

    #[test]
    fn golden_bytes_with_a_provider_and_totp() {
        let external = External {
            provider: "ldap".to_owned(),
            subject: "id".to_owned(),
            policies: user().policies,
            valid_until: Some(Timestamp::from_millis(9)),
            credential: Some(Secret::new("token")),
        };
        let mut totp = Totp::with_secret([6; 20]);
        totp.is_confirmed = true;
        totp.redeem(&Secret::new("wrong"), Timestamp::from_millis(7));
        let full = User { external: Some(external), totp: Some(totp), ..user() };
        let added = b"\x00\x01\x04ldap\x02id\x01\x08readonly\x01\x09\x01\x05token\x01";
        let golden =
            [&b"\x05"[..], &version_3()[..], added, &[6; 20], b"\x01\x00\x01\x07"].concat();
        assert_eq!(*encode_user(&full), golden);
        assert_eq!(decode_user(&golden).expect("decodes").of(user().id, user().account), full);
    }

    #[test]
    fn a_user_of_version_1_is_an_administrator() {
        let golden = [&b"\x01\x04anna"[..], &[7; 32], b"\x0a$argon2id$\xac\x02"].concat();
        let decoded = decode_user(&golden).expect("decodes").of(user().id, user().account);
        let policies = vec![PolicyName::parse("administrator").expect("valid")];
        let changed = user().created;
        assert_eq!(decoded, User { changed, active: true, policies, groups: vec![], ..user() });
    }
}
