//! Combines all policies that a request is subject to.
//!
//! | the bucket belongs to | who must allow the request |
//! |---|---|
//! | the caller's account | the caller's policies or the bucket's policy |
//! | another account | both |
//! | anybody, the request is not signed | the bucket's policy |
//!
//! A statement that denies wins, wherever it is. An account itself (its root) may do everything
//! that its own policies could allow. It can always read, replace and delete the policies of its
//! buckets, whatever they say, so that nobody locks themselves out. A policy of the access key only
//! narrows: it must allow the request too.

use std::borrow::Borrow;

use super::request::{Caller, Request};
use super::{ActionName, Decision, Policy, Statement};

/// The policies that a request is subject to. The caller's own ones can be [`Policy`] or pointers
/// to it.
#[derive(Clone, Copy, Debug)]
pub struct Policies<'a, P> {
    /// Those of the user and of the user's groups.
    pub identity: &'a [P],
    /// That of the access key or session, if it has one.
    pub key: Option<&'a Policy>,
    /// That of the access key which a session acts as, if it has one.
    pub parent_key: Option<&'a Policy>,
    /// That of the bucket, if it has one.
    pub bucket: Option<&'a Policy>,
}

impl<'a, P: Borrow<Policy>> Policies<'a, P> {
    /// The policies that only narrow: each must allow a request.
    pub(crate) fn limits(&self) -> impl Iterator<Item = &'a Policy> + use<'a, P> {
        self.key.into_iter().chain(self.parent_key)
    }

    /// The length of all their texts.
    pub(crate) fn bytes(&self) -> usize {
        let all = self.identity.iter().map(Borrow::borrow).chain(self.limits()).chain(self.bucket);
        all.map(Policy::bytes).sum()
    }
}

/// Where a policy comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The user or one of the user's groups: the position in [`Policies::identity`].
    Identity(usize),
    /// The access key.
    Key,
    /// The bucket.
    Bucket,
}

/// The statement that decided.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Reason<'a> {
    /// The policy that has it.
    pub side: Side,
    /// The statement.
    pub statement: &'a Statement,
}

/// Whether a request is allowed, and why.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Verdict<'a> {
    /// It is allowed; without a reason because an account may do this in its own buckets.
    Allowed(Option<Reason<'a>>),
    /// A statement denies it, or exhausted the budget.
    Denied(Reason<'a>),
    /// No statement denies it, but one that allows it is missing.
    Missing {
        /// A policy of the caller would have to allow it.
        identity: bool,
        /// The policy of the access key would have to allow it.
        key: bool,
        /// The policy of the bucket would have to allow it.
        bucket: bool,
    },
}

impl Verdict<'_> {
    /// Whether the request may go on.
    pub fn is_allowed(&self) -> bool {
        matches!(self, Self::Allowed(_))
    }
}

/// What the policies of one side say.
#[derive(Clone, Copy)]
enum Said<'a> {
    Denied(Reason<'a>),
    Allowed(Option<Reason<'a>>),
    Nothing,
}

impl<'a> Said<'a> {
    fn allows(self) -> bool {
        matches!(self, Self::Allowed(_))
    }

    fn reason(self) -> Option<Reason<'a>> {
        if let Self::Allowed(reason) = self { reason } else { None }
    }

    fn of(side: Side, policy: Option<&'a Policy>, request: &Request<'_>) -> Self {
        match policy.map_or(Decision::Nothing, |policy| policy.evaluate(request)) {
            Decision::Deny(statement) => Self::Denied(Reason { side, statement }),
            Decision::Allow(statement) => Self::Allowed(Some(Reason { side, statement })),
            Decision::Nothing => Self::Nothing,
        }
    }

    fn of_caller<P: Borrow<Policy>>(policies: &'a [P], request: &Request<'_>) -> Self {
        match request.context.caller {
            Caller::Anonymous => return Self::Nothing,
            Caller::Root(_) => return Self::Allowed(None),
            Caller::User { .. } | Caller::Role { .. } => {}
        }
        let mut said = Self::Nothing;
        for (index, policy) in policies.iter().enumerate() {
            match Self::of(Side::Identity(index), Some(policy.borrow()), request) {
                Self::Denied(reason) => return Self::Denied(reason),
                allowed @ Self::Allowed(_) if matches!(said, Self::Nothing) => said = allowed,
                _ => {}
            }
        }
        said
    }
}

/// Decides about a request.
pub fn decide<'a, P: Borrow<Policy>>(
    policies: &Policies<'a, P>,
    request: &Request<'_>,
) -> Verdict<'a> {
    let mut key = Said::Allowed(None);
    for policy in policies.limits() {
        match Said::of(Side::Key, Some(policy), request) {
            Said::Denied(reason) => return Verdict::Denied(reason),
            Said::Nothing => key = Said::Nothing,
            Said::Allowed(_) => {}
        }
    }
    let identity = Said::of_caller(policies.identity, request);
    let bucket = if opens_own_policy(request) {
        Said::Allowed(None)
    } else {
        Said::of(Side::Bucket, policies.bucket, request)
    };
    for said in [identity, bucket] {
        if let Said::Denied(reason) = said {
            return Verdict::Denied(reason);
        }
    }
    let own = request.context.is_own();
    let anonymous = request.context.caller == Caller::Anonymous;
    let one_suffices = own && (identity.allows() || bucket.allows());
    let needs_identity = !anonymous && !identity.allows() && !one_suffices;
    let needs_bucket = !own && !bucket.allows();
    if needs_identity || needs_bucket || !key.allows() {
        let (identity, bucket) = (needs_identity, needs_bucket);
        return Verdict::Missing { identity, key: !key.allows(), bucket };
    }
    // For the bucket of another account, the bucket's statement makes the difference.
    let decisive = if own && identity.allows() { identity } else { bucket };
    Verdict::Allowed(decisive.reason())
}

/// Whether an account asks for the policy of its own bucket.
fn opens_own_policy(request: &Request<'_>) -> bool {
    matches!(request.context.caller, Caller::Root(_))
        && request.context.is_own()
        && opens_policy(request.action)
}

/// Whether this is an action on the policy of a bucket.
pub(super) fn opens_policy(action: ActionName) -> bool {
    let name = action.as_str();
    matches!(name, "s3:GetBucketPolicy" | "s3:PutBucketPolicy" | "s3:DeleteBucketPolicy")
}
