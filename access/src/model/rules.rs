//! The settings of a bucket that the engine does not need: its policy, the block of public access,
//! its object ownership and access control list, and its simple settings.
//!
//! Nobody else can be given access to a new bucket by mistake: it blocks public policies until its
//! owner says otherwise.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use coffer_storage_engine::bucket::BucketRef;
use coffer_types::{BucketId, BucketName};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::acl::{Acl, Grantee, Ownership};
use crate::model::entry::{Properties, properties};
use crate::policy::{
    AccountNumber, ActionName, Effect, Kind, Policy, PolicyError, Principal, Statement, without_bom,
};
use crate::setting::reports::Logging;
use crate::setting::{SimpleSetting, SimpleSettings};

/// The rules of all buckets that have other ones than a new bucket.
#[derive(Clone, Debug, Default)]
pub struct AllRules {
    by_bucket: HashMap<BucketId, Arc<BucketRules>>,
    /// How many of them have a policy.
    policies: usize,
    /// How many of them have an access log, by bucket name. The rules of a deleted bucket can
    /// outlive it, so a name can occur twice.
    logged: HashMap<String, usize>,
}

impl AllRules {
    pub fn get(&self, id: BucketId) -> Option<&Arc<BucketRules>> {
        self.by_bucket.get(&id)
    }

    pub fn values(&self) -> impl Iterator<Item = &Arc<BucketRules>> {
        self.by_bucket.values()
    }

    pub(crate) fn has_policies(&self) -> bool {
        self.policies > 0
    }

    pub fn logged(&self) -> &HashMap<String, usize> {
        &self.logged
    }

    pub fn insert(&mut self, id: BucketId, rules: Arc<BucketRules>) {
        self.remove(id);
        self.policies += usize::from(rules.policy.is_some());
        if let Some(logging) = rules.setting::<Logging>() {
            *self.logged.entry(logging.route.source.to_string()).or_default() += 1;
        }
        self.by_bucket.insert(id, rules);
    }

    pub fn remove(&mut self, id: BucketId) {
        let removed = self.by_bucket.remove(&id);
        if let Some(logging) = removed.as_ref().and_then(|rules| rules.setting::<Logging>()) {
            self.logged.entry(logging.route.source.to_string()).and_modify(|count| *count -= 1);
            self.logged.retain(|_, count| *count > 0);
        }
        self.policies -= usize::from(removed.is_some_and(|rules| rules.policy.is_some()));
    }
}

/// The rules of a bucket.
#[derive(Clone, Debug, PartialEq)]
pub struct BucketRules {
    /// Its policy, if it has one.
    pub policy: Option<Arc<BucketPolicy>>,
    /// What is blocked; `None` if the block was deleted, which is the same as blocking nothing.
    pub block: Option<PublicAccessBlock>,
    /// Its object ownership; `None` if that was deleted. See [`Self::effective_ownership`].
    pub ownership: Option<Ownership>,
    /// Whether the ownership was deleted by a release without access control lists. That enabled
    /// nothing then, and must not enable them now.
    pub predates_acls: bool,
    /// Its access control list, unless that is private.
    pub acl: Option<Acl>,
    /// Its tags, CORS rules, website and the like.
    pub simple: SimpleSettings,
}

/// The policy of a bucket.
#[derive(Debug, PartialEq)]
pub struct BucketPolicy {
    /// Its text, as it was written.
    pub text: Box<str>,
    /// Whether it allows something to everybody.
    pub is_public: bool,
    pub compiled: Policy,
    pub(crate) bucket: BucketName,
}

/// Which kinds of public access are blocked. The order is on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[allow(clippy::struct_excessive_bools)] // as the protocol has them
pub struct PublicAccessBlock {
    /// Refuse access control lists that are public.
    pub acls: bool,
    /// Ignore such lists.
    pub ignore_acls: bool,
    /// Refuse policies that are public.
    pub policy: bool,
    /// If the policy is public, only the owner's account has access.
    pub restrict: bool,
}

impl PublicAccessBlock {
    /// Everything is blocked.
    pub const ALL: Self = Self { acls: true, ignore_acls: true, policy: true, restrict: true };
}

impl BucketRules {
    /// Those of a new bucket.
    pub const NEW: Self = Self {
        policy: None,
        block: Some(PublicAccessBlock::ALL),
        ownership: Some(Ownership::BucketOwnerEnforced),
        predates_acls: false,
        acl: None,
        simple: SimpleSettings::NONE,
    };

    /// Whether its policy or its own access control list lets everybody do something. Single
    /// objects can be public without that: see [`Self::honors_public_acls`].
    pub fn is_public(&self) -> bool {
        let has_public_policy = self.policy.as_ref().is_some_and(|policy| policy.is_public);
        (has_public_policy || self.has_public_acl()) && self.reaches_outsiders()
    }

    /// The ownership that counts, also if the setting was deleted.
    pub fn effective_ownership(&self) -> Ownership {
        match self.ownership {
            Some(ownership) => ownership,
            None if self.predates_acls => Ownership::BucketOwnerEnforced,
            None => Ownership::ObjectWriter,
        }
    }

    /// Whether access control lists count.
    pub fn has_acls(&self) -> bool {
        self.effective_ownership().enables_acls()
    }

    /// Whether grants to all users and to all authenticated users count.
    pub fn honors_public_acls(&self) -> bool {
        self.has_acls() && !self.block.is_some_and(|block| block.ignore_acls)
    }

    /// Whether the bucket's own list has a public grant that counts.
    pub fn has_public_acl(&self) -> bool {
        self.honors_public_acls() && self.acl.as_ref().is_some_and(Acl::is_public)
    }

    /// A simple setting, if it is set.
    pub fn setting<S: SimpleSetting>(&self) -> Option<&Arc<S>> {
        S::get(&self.simple)
    }

    /// The same simple settings, in a bucket that is closed to everybody else.
    #[must_use]
    pub fn without_access(&self) -> Self {
        Self { simple: self.simple.clone(), ..Self::NEW }
    }

    pub fn set_acl(&mut self, acl: Acl) {
        self.acl = Some(acl).filter(|acl| *acl != Acl::private(acl.owner));
    }

    /// Applies the record by which an earlier release deleted the ownership.
    pub fn delete_ownership_without_acls(&mut self) {
        (self.ownership, self.predates_acls, self.acl) = (None, true, None);
    }

    /// Whether the policy and the lists count for somebody of another account, or for everybody.
    pub(crate) fn reaches_outsiders(&self) -> bool {
        let is_public = self.policy.as_ref().is_some_and(|policy| policy.is_public);
        !is_public || !self.is_restricted()
    }

    /// Equal for equal policies. An editor sends it back, so that it overwrites nothing unseen.
    pub fn policy_tag(&self) -> Option<String> {
        let digest = Sha256::digest(self.policy.as_ref()?.text.as_bytes());
        Some(format!("\"{}\"", base64_simd::URL_SAFE_NO_PAD.encode_to_string(&digest[..15])))
    }

    /// Whom its policy or its access control list allows something: accounts by their numbers or
    /// ids, users as `NUMBER/NAME`.
    pub fn shared_with(&self) -> BTreeSet<String> {
        let by_policy = self.allowing().flat_map(Statement::audience).map(ToString::to_string);
        let by_acl = self.acl.iter().flat_map(|acl| {
            acl.grants.iter().filter_map(|grant| match grant.grantee {
                Grantee::Account(id) if id != acl.owner => {
                    Some(AccountNumber::of(id.as_bytes()).to_string())
                }
                _ => None,
            })
        });
        by_policy.chain(by_acl).collect()
    }

    /// Whom its policy allows to read.
    pub(crate) fn readers(&self) -> BTreeSet<String> {
        let reads = ["s3:GetObject", "s3:GetObjectVersion"];
        let reads: Vec<_> = reads.into_iter().filter_map(ActionName::find).collect();
        let reading = self.allowing().filter(|statement| statement.has_any(&reads));
        reading.flat_map(Statement::audience).map(ToString::to_string).collect()
    }

    /// The name of the bucket, if its policy allows this principal something by name.
    pub fn bucket_shared_with(&self, who: &Principal) -> Option<&BucketName> {
        let is_named = self
            .allowing()
            .any(|statement| statement.principals().iter().any(|it| it.refers_to(who)));
        Some(&self.policy.as_ref().filter(|_| is_named)?.bucket)
    }

    fn allowing(&self) -> impl Iterator<Item = &Statement> {
        let statements = self.policy.iter().flat_map(|policy| policy.compiled.statements());
        statements.filter(|statement| statement.effect() == Effect::Allow)
    }

    /// What the audit says about them.
    pub fn properties(&self) -> Properties {
        let block = self.block.unwrap_or_default();
        let switches = [
            ("BlockPublicAcls", block.acls),
            ("IgnorePublicAcls", block.ignore_acls),
            ("BlockPublicPolicy", block.policy),
            ("RestrictPublicBuckets", block.restrict),
        ];
        let policy = self.policy.iter().map(|policy| ("policy", policy.text.to_string()));
        let switches = switches.map(|(name, is_on)| (name, is_on.to_string()));
        let ownership = match self.ownership {
            Some(Ownership::BucketOwnerEnforced) => "",
            Some(ownership) => ownership.name(),
            None => "deleted",
        };
        let others = [
            ("ownership", ownership.to_owned()),
            ("acl", self.acl.as_ref().map(Acl::to_string).unwrap_or_default()),
        ];
        properties(policy.chain(switches).chain(others).chain(self.simple.audit_values()))
    }

    fn is_restricted(&self) -> bool {
        self.block.is_some_and(|block| block.restrict)
    }
}

impl BucketPolicy {
    /// What it compiles to.
    pub fn compiled(&self) -> &Policy {
        &self.compiled
    }

    /// Compiles the policy of a bucket.
    pub fn parse(text: &str, bucket: &BucketRef) -> Result<Self, PolicyError> {
        let text = without_bom(text);
        let compiled = Policy::parse(text, Kind::Bucket(bucket.name().as_str()))?;
        Ok(Self {
            text: text.into(),
            is_public: compiled.is_public(),
            compiled,
            bucket: bucket.name().clone(),
        })
    }
}
