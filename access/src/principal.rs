//! Who sent a request.

use std::sync::Arc;

use coffer_storage_engine::engine::Asker;
use coffer_types::{AccessKeyId, RequestId};

use crate::account::{AccessKey, Account};
use crate::identity::{User, Who};

/// Who sent a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Principal {
    /// The request is not signed.
    Anonymous,
    /// The request is signed with this access key, on behalf of its account, or belongs to a
    /// session that began with the key.
    Holder(Arc<AccessKey>),
    /// The request belongs to a session of this user.
    User(Arc<User>),
}

impl Principal {
    /// The account, if the request is signed or belongs to a session.
    pub fn account(&self) -> Option<&Arc<Account>> {
        match self {
            Self::Anonymous => None,
            Self::Holder(key) => Some(&key.account),
            Self::User(user) => Some(&user.account),
        }
    }

    /// The access key, if the request is signed with one, or its session began with one.
    pub fn access_key(&self) -> Option<&AccessKeyId> {
        match self {
            Self::Anonymous | Self::User(_) => None,
            Self::Holder(key) => Some(&key.id),
        }
    }

    /// The user, if the request belongs to a session of one.
    pub fn user(&self) -> Option<&Arc<User>> {
        match self {
            Self::Anonymous | Self::Holder(_) => None,
            Self::User(user) => Some(user),
        }
    }

    /// Whether it is an account itself, which no policy of its own limits.
    pub(crate) fn is_account(&self) -> bool {
        matches!(self, Self::Holder(key) if key.user.is_none() && key.terms.policy.is_none())
    }

    /// How the metadata log names the sender of this request.
    pub(crate) fn asker(&self, request: RequestId) -> Asker {
        Asker {
            account: self.account().map(|account| account.id),
            access_key: self.access_key().copied(),
            request,
        }
    }
}

impl Who {
    /// Who that is; `None` for an anonymous request.
    pub(crate) fn of(principal: &Principal) -> Option<Self> {
        match principal {
            Principal::Anonymous => None,
            Principal::Holder(key) => Some(Self::Key(key.id)),
            Principal::User(user) => Some(Self::User(user.id.clone())),
        }
    }
}
