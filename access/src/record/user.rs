//! `user`. Version 1: name: text · account: 32 bytes · password: text, as argon2 writes it with its
//! parameters (`$argon2id$v=19$m=19456,t=2,p=1$SALT$HASH`), empty for none · created: milliseconds
//! since 1970. Version 2 adds: changed: milliseconds since 1970 · active: bool · policies: list of
//! texts · groups: list of texts.
//!
//! A user of version 1 is an administrator.

use std::sync::Arc;

use coffer_types::{AccountId, GroupName, PolicyName, Timestamp, UserId, UserName};
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

use super::RecordError;
use crate::account::Account;
use crate::identity::User;
use crate::policy::ready;
use crate::secret::Secret;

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

/// A decoded user, whose account is still only an id.
#[derive(Serialize, Deserialize)]
pub(crate) struct UserV2 {
    /// Its fields come first, without anything around them.
    first: UserV1,
    changed: Timestamp,
    active: bool,
    policies: Vec<PolicyName>,
    groups: Vec<GroupName>,
}

/// Encodes a user.
pub(crate) fn encode_user(user: &User) -> Zeroizing<Vec<u8>> {
    let first = UserV1 {
        name: user.name.clone(),
        account: user.account.id,
        password: user.password.as_ref().map_or("", Secret::expose).to_owned(),
        created: user.created,
    };
    let (policies, groups) = (user.policies.clone(), user.groups.clone());
    let (changed, active) = (user.changed, user.active);
    super::encode(2, &UserV2 { first, changed, active, policies, groups })
}

/// Decodes a user.
pub(crate) fn decode_user(bytes: &[u8]) -> Result<UserV2, RecordError> {
    match super::versioned(bytes, 2)? {
        (1, record) => {
            let first: UserV1 = super::parse(record)?;
            let policies = vec![PolicyName::parse(ready::ADMINISTRATOR.name)?];
            Ok(UserV2 { changed: first.created, first, active: true, policies, groups: vec![] })
        }
        (_, record) => super::parse(record),
    }
}

impl UserV2 {
    /// The account that it names.
    pub(crate) fn account(&self) -> AccountId {
        self.first.account
    }

    /// The user of this id, with the account that the record names.
    pub(crate) fn of(self, id: UserId, account: Arc<Account>) -> User {
        let password = Some(self.first.password.as_str()).filter(|hash| !hash.is_empty());
        User {
            id,
            name: self.first.name.clone(),
            account,
            created: self.first.created,
            changed: self.changed,
            active: self.active,
            policies: self.policies,
            groups: self.groups,
            password: password.map(Secret::new),
        }
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::AccountName;

    use super::*;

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
        }
    }

    #[test]
    fn golden_bytes() {
        let tail = b"\x0a$argon2id$\xac\x02\xad\x02\x00\x01\x08readonly\x01\x04devs";
        let golden = [&b"\x02\x04anna"[..], &[7; 32], tail].concat();
        assert_eq!(*encode_user(&user()), golden);
        let decoded = decode_user(&golden).expect("decodes");
        assert_eq!(decoded.account(), user().account.id);
        assert_eq!(decoded.of(user().id, user().account), user());
        let program = User { password: None, ..user() };
        let decoded = decode_user(&encode_user(&program)).expect("decodes");
        assert_eq!(decoded.of(user().id, user().account), program);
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
