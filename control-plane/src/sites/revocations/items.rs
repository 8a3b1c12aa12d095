//! Everything that can grant access, as items that are compared and revoked one by one.
//!
//! An item is as small as a revocation, so that one at the other site takes no unrelated grant with it.
//! Its state has nothing that changes by use, and is the same at both sites of a current pair.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::acl::AclGrant;
use coffer_access::directory::Directory;
use coffer_access::model::identity::Totp;
use coffer_access::policy::{Kind, WrittenPolicy, intersect};
use coffer_access::{
    AccessKey, BucketRules, Entity, EntityOf, PublicAccessBlock, Repository, Role,
};
use coffer_types::{AccountId, BucketName, GroupName, PolicyName, Timestamp, UserId};
use serde::{Deserialize, Serialize};

use crate::sites::protocol;
use crate::sites::root_keys::fingerprint;

/// Stored and sent as JSON. A merge goes through them in this order, so a group or a policy comes after
/// those who hold it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Item {
    User(UserId),
    Password(UserId),
    SecondFactor(UserId),
    /// An account is never deleted. It is closed by deleting its configured key.
    Key(String),
    Role(UserId),
    Grant(Holder, Source),
    Group(AccountId, GroupName),
    Policy(AccountId, PolicyName),
    Token(String),
    SigningKey(String),
    Share(String),
    /// With the time of its creation, like the next.
    Repository(String, Timestamp),
    EncryptionKey(AccountId, String, Timestamp),
    /// With its token.
    Bucket(BucketName, u64, Setting),
    /// By kind and name. It is never merged: its tombstone keeps the document from being put back.
    Document(String, String),
    /// The name, path and tags of a user or a role, and the policies that an identity provider maps to it.
    /// It is never merged, because a change of these may give rights as well as take them away.
    Labels(Holder),
}

/// Who has a grant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Holder {
    User(UserId),
    Role(UserId),
    Group(AccountId, GroupName),
}

/// What a grant comes from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Source {
    Inline(PolicyName),
    Policy(PolicyName),
    Group(GroupName),
}

/// A part of a bucket's rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Setting {
    Policy,
    Acl,
    Block,
}

/// What an item that exists allows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum State {
    Enabled(bool),
    /// The digest of a password's hash.
    Password(String),
    SecondFactor(Totp),
    Key {
        /// Its digest.
        secret: String,
        user: Option<UserId>,
        is_active: bool,
        ends: Option<Timestamp>,
        policy: Option<String>,
    },
    Role {
        trust: String,
        generation: u64,
        max_session_seconds: u32,
    },
    Policy(Option<String>),
    /// The Deny statements of each policy that a grant brings. Giving it is a revocation too.
    Denials(Vec<String>),
    Ends(Option<Timestamp>),
    Repository {
        is_public: bool,
        anonymous_publish: bool,
        registration: bool,
    },
    /// `None` if access control lists are disabled.
    Acl(Option<Vec<AclGrant>>),
    Block(PublicAccessBlock),
    /// Their digest.
    Labels(u64),
}

pub(super) type States = BTreeMap<Item, State>;

pub(super) fn digest(value: &impl Serialize) -> u64 {
    let hash = blake3::hash(&protocol::encode(value));
    u64::from_be_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

impl State {
    pub(super) fn digest(&self) -> u64 {
        match self {
            // Its counters change with each sign-in.
            Self::SecondFactor(totp) => digest(&totp.setup_key().expose()),
            other => digest(other),
        }
    }

    pub(super) fn of_key(key: &AccessKey) -> Self {
        Self::Key {
            secret: fingerprint(key).secret,
            user: key.user.clone(),
            is_active: key.terms.active,
            ends: key.terms.ends,
            policy: key.terms.policy.as_ref().map(|it| it.text().to_owned()),
        }
    }

    /// That of a root key, whose secret has this digest.
    pub(super) fn of_root_key(secret: String) -> Self {
        Self::Key { secret, user: None, is_active: true, ends: None, policy: None }
    }

    pub(super) fn of_role(role: &Role) -> Self {
        let Role { generation, max_session_seconds, .. } = *role;
        Self::Role { trust: role.trust.text().to_owned(), generation, max_session_seconds }
    }

    fn of_repository(Repository { terms, .. }: &Repository) -> Self {
        Self::Repository {
            is_public: terms.is_public,
            anonymous_publish: terms.settings.anonymous_publish,
            registration: terms.settings.registration,
        }
    }

    fn of_labels(directory: &Directory, of: &EntityOf, mapped: &[PolicyName]) -> Self {
        let labels = &directory.details_of(of).labels;
        Self::Labels(digest(&(of.entity.to_string(), &labels.path, &labels.tags, mapped)))
    }

    fn of_policy(policy: &WrittenPolicy) -> Self {
        Self::Policy(Some(policy.text().to_owned()))
    }
}

impl Setting {
    pub(super) const ALL: [Self; 3] = [Self::Policy, Self::Acl, Self::Block];

    pub(super) fn state(self, rules: &BucketRules) -> State {
        match self {
            Self::Policy => State::Policy(rules.policy.as_ref().map(|it| it.text.to_string())),
            Self::Acl => {
                let grants = rules.acl.iter().flat_map(|acl| acl.grants.iter().copied());
                State::Acl(rules.has_acls().then(|| grants.collect()))
            }
            Self::Block => State::Block(rules.block.unwrap_or_default()),
        }
    }

    /// A deleted bucket allows nothing, not even through the lists of its objects, and blocks nothing.
    pub(super) fn state_when_deleted(self) -> State {
        match self {
            Self::Policy => State::Policy(None),
            Self::Acl => State::Acl(None),
            Self::Block => State::Block(PublicAccessBlock::default()),
        }
    }
}

impl Holder {
    /// `None` if it does not exist.
    pub(super) fn entity(&self, directory: &Directory) -> Option<EntityOf> {
        match self {
            Self::User(id) => {
                directory.users.get(id).map(|it| Entity::User(it.name.clone()).of(it.account.id))
            }
            Self::Role(id) => role(directory, id).map(|it| Entity::Role(it.name).of(it.account)),
            Self::Group(account, name) => (directory.groups)
                .contains_key(&(*account, name.clone()))
                .then(|| Entity::Group(name.clone()).of(*account)),
        }
    }
}

pub(super) fn role(directory: &Directory, id: &UserId) -> Option<Role> {
    directory.roles.values().find(|role| role.id == *id).map(|role| Role::clone(role))
}

impl Source {
    /// The policies that it brings, unless it is an inline one.
    pub(super) fn policies(
        &self,
        directory: &Directory,
        account: AccountId,
    ) -> Vec<Arc<WrittenPolicy>> {
        let managed = |name: &PolicyName| {
            let own = || directory.policies.get(&(account, name.clone())).map(|it| &it.written);
            directory.built_in_policy(account, name).or_else(own).cloned()
        };
        match self {
            Self::Inline(_) => Vec::new(),
            Self::Policy(name) => managed(name).into_iter().collect(),
            Self::Group(name) => {
                let group = directory.groups.get(&(account, name.clone()));
                let details = directory.details_of(&Entity::Group(name.clone()).of(account));
                let attached = group.into_iter().flat_map(|it| &it.policies).filter_map(managed);
                attached.chain(details.inline.values().cloned()).collect()
            }
        }
    }
}

/// See [`State::Denials`].
pub(super) fn denials(policies: &[Arc<WrittenPolicy>]) -> Vec<String> {
    policies.iter().filter_map(|it| intersect(Some(it.text()), None, Kind::Identity)).collect()
}

/// The items that a directory has.
pub(super) fn of_directory(directory: &Directory) -> States {
    let (mut all, mut known) = (States::new(), BTreeMap::new());
    let mut add_grants = |all: &mut States,
                          (holder, of): (Holder, EntityOf),
                          policies: &[PolicyName],
                          groups: &[GroupName]| {
        let policies = policies.iter().cloned().map(Source::Policy);
        for source in policies.chain(groups.iter().cloned().map(Source::Group)) {
            let find = || State::Denials(denials(&source.policies(directory, of.account)));
            let state = known.entry((of.account, source.clone())).or_insert_with(find).clone();
            all.insert(Item::Grant(holder.clone(), source), state);
        }
        for (name, policy) in directory.details.get(&of).into_iter().flat_map(|it| &it.inline) {
            let item = Item::Grant(holder.clone(), Source::Inline(name.clone()));
            all.insert(item, State::of_policy(policy));
        }
    };
    for (id, user) in &*directory.users {
        all.insert(Item::User(id.clone()), State::Enabled(user.active));
        if let Some(hash) = &user.password {
            let state = State::Password(protocol::digest_of(hash.expose().as_bytes()));
            all.insert(Item::Password(id.clone()), state);
        }
        if let Some(totp) = user.totp.as_ref().filter(|totp| totp.is_confirmed) {
            all.insert(Item::SecondFactor(id.clone()), State::SecondFactor(totp.clone()));
        }
        let of = Entity::User(user.name.clone()).of(user.account.id);
        let mapped = user.external.as_ref().map_or(&[][..], |it| &it.policies);
        all.insert(
            Item::Labels(Holder::User(id.clone())),
            State::of_labels(directory, &of, mapped),
        );
        add_grants(&mut all, (Holder::User(id.clone()), of), &user.policies, &user.groups);
    }
    for role in directory.roles.values() {
        all.insert(Item::Role(role.id.clone()), State::of_role(role));
        let of = Entity::Role(role.name.clone()).of(role.account);
        all.insert(
            Item::Labels(Holder::Role(role.id.clone())),
            State::of_labels(directory, &of, &[]),
        );
        add_grants(&mut all, (Holder::Role(role.id.clone()), of), &role.policies, &[]);
    }
    for ((account, name), group) in &*directory.groups {
        all.insert(Item::Group(*account, name.clone()), State::Enabled(true));
        let of = Entity::Group(name.clone()).of(*account);
        add_grants(&mut all, (Holder::Group(*account, name.clone()), of), &group.policies, &[]);
    }
    for ((account, name), policy) in &*directory.policies {
        all.insert(Item::Policy(*account, name.clone()), State::of_policy(&policy.written));
    }
    all.extend(directory.keys.values().map(|it| (Item::Key(it.id.to_string()), State::of_key(it))));
    all.extend(directory.tokens.keys().map(|id| (Item::Token(id.clone()), State::Enabled(true))));
    for (id, key) in &*directory.signing_keys {
        all.insert(Item::SigningKey(id.clone()), State::Ends(key.retires));
    }
    for (name, it) in &directory.repositories.by_name {
        all.insert(Item::Repository(name.clone(), it.created), State::of_repository(it));
    }
    all
}

impl Item {
    /// Its name for an operator.
    pub(super) fn describe(&self, directory: &Directory) -> String {
        let name = |holder: &Holder| {
            holder
                .entity(directory)
                .map_or_else(|| format!("{holder:?}"), |it| it.entity.to_string())
        };
        let user = |id: &UserId| name(&Holder::User(id.clone()));
        match self {
            Self::User(id) => user(id),
            Self::Password(id) => format!("password of {}", user(id)),
            Self::SecondFactor(id) => format!("second factor of {}", user(id)),
            Self::Key(id) => format!("key/{id}"),
            Self::Role(id) => name(&Holder::Role(id.clone())),
            Self::Grant(holder, Source::Group(it)) => format!("{} in group/{it}", name(holder)),
            Self::Grant(holder, Source::Policy(it)) => format!("policy/{it} of {}", name(holder)),
            Self::Grant(holder, Source::Inline(it)) => {
                format!("inline policy {it} of {}", name(holder))
            }
            Self::Labels(holder) => format!("name or tags of {}", name(holder)),
            Self::Group(_, name) => format!("group/{name}"),
            Self::Policy(_, name) => format!("policy/{name}"),
            Self::Token(id) => format!("token/{id}"),
            Self::Document(kind, name) => format!("{kind} {name}"),
            Self::SigningKey(id) => format!("signing key {id}"),
            Self::Share(id) => format!("share link {id}"),
            Self::Repository(name, _) => format!("repository/{name}"),
            Self::EncryptionKey(_, name, _) => format!("encryption key {name}"),
            Self::Bucket(name, _, Setting::Policy) => format!("policy of bucket/{name}"),
            Self::Bucket(name, _, Setting::Acl) => format!("ACL of bucket/{name}"),
            Self::Bucket(name, _, Setting::Block) => {
                format!("public access block of bucket/{name}")
            }
        }
    }
}
