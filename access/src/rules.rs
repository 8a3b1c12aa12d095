//! What a bucket itself says about who may use it: its policy, and the block of public access.
//!
//! Nobody else can be given access to a new bucket by mistake: it blocks public policies until its
//! owner says otherwise.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use coffer_storage_engine::bucket::BucketRef;
use coffer_types::{BucketId, BucketName};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::entry::{Properties, properties};
use crate::policy::{
    ActionName, Effect, Kind, Policy, PolicyError, Principal, Statement, Warning, without_bom,
};

/// The rules of all buckets that have other ones than a new bucket.
pub(crate) type AllRules = HashMap<BucketId, Arc<BucketRules>>;

/// The rules of a bucket.
#[derive(Clone, Debug, PartialEq)]
pub struct BucketRules {
    /// Its policy, if it has one.
    pub policy: Option<Arc<BucketPolicy>>,
    /// What is blocked; `None` if the block was deleted, which is the same as blocking nothing.
    pub block: Option<PublicAccessBlock>,
}

/// The policy of a bucket.
#[derive(Debug, PartialEq)]
pub struct BucketPolicy {
    /// Its text, as it was written.
    pub text: Box<str>,
    /// Whether it allows something to everybody.
    pub is_public: bool,
    pub(crate) compiled: Policy,
    pub(crate) bucket: BucketName,
}

/// Which kinds of public access are blocked. The order is on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[allow(clippy::struct_excessive_bools)] // as the protocol has them
pub struct PublicAccessBlock {
    /// Refuse access control lists that are public. There are none here.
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
    pub const NEW: Self = Self { policy: None, block: Some(PublicAccessBlock::ALL) };

    /// Whether everybody may do something in the bucket.
    pub fn is_public(&self) -> bool {
        self.policy.as_ref().is_some_and(|policy| policy.is_public) && !self.is_restricted()
    }

    /// Whether the policy counts for somebody of another account, or for everybody.
    pub(crate) fn reaches_outsiders(&self) -> bool {
        let is_public = self.policy.as_ref().is_some_and(|policy| policy.is_public);
        !is_public || !self.is_restricted()
    }

    /// Equal for equal policies. An editor sends it back, so that it overwrites nothing unseen.
    pub fn policy_tag(&self) -> Option<String> {
        let digest = Sha256::digest(self.policy.as_ref()?.text.as_bytes());
        Some(format!("\"{}\"", base64_simd::URL_SAFE_NO_PAD.encode_to_string(&digest[..15])))
    }

    /// Whom its policy allows something: accounts by their numbers or ids, users as `NUMBER/NAME`.
    pub fn shared_with(&self) -> BTreeSet<String> {
        self.allowing().flat_map(Statement::principals).map(ToString::to_string).collect()
    }

    /// Those of them whom it allows to read.
    pub(crate) fn readers(&self) -> BTreeSet<String> {
        let reads = ["s3:GetObject", "s3:GetObjectVersion"];
        let reads: Vec<_> = reads.into_iter().filter_map(ActionName::find).collect();
        let reading = self.allowing().filter(|statement| statement.has_any(&reads));
        reading.flat_map(Statement::principals).map(ToString::to_string).collect()
    }

    /// The name of the bucket, if its policy allows this principal something by name.
    pub(crate) fn bucket_shared_with(&self, who: &Principal) -> Option<&BucketName> {
        let is_named = self.allowing().any(|statement| statement.principals().contains(who));
        Some(&self.policy.as_ref().filter(|_| is_named)?.bucket)
    }

    fn allowing(&self) -> impl Iterator<Item = &Statement> {
        let statements = self.policy.iter().flat_map(|policy| policy.compiled.statements());
        statements.filter(|statement| statement.effect() == Effect::Allow)
    }

    /// What the audit says about them.
    pub(crate) fn properties(&self) -> Properties {
        let block = self.block.unwrap_or_default();
        let switches = [
            ("BlockPublicAcls", block.acls),
            ("IgnorePublicAcls", block.ignore_acls),
            ("BlockPublicPolicy", block.policy),
            ("RestrictPublicBuckets", block.restrict),
        ];
        let policy = self.policy.iter().map(|policy| ("policy", policy.text.to_string()));
        properties(policy.chain(switches.map(|(name, is_on)| (name, is_on.to_string()))))
    }

    fn is_restricted(&self) -> bool {
        self.block.is_some_and(|block| block.restrict)
    }
}

impl BucketPolicy {
    /// What may not work as its author expects.
    pub fn warnings(&self) -> &[Warning] {
        self.compiled.warnings()
    }

    /// Compiles the policy of a bucket.
    pub(crate) fn parse(text: &str, bucket: &BucketRef) -> Result<Self, PolicyError> {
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
