//! The trust policy of a role: who may assume it.

use std::borrow::Borrow;

use super::{
    Effect, Kind, Policies, Policy, PolicyError, Principal, Request, Statement, Verdict, decide,
    without_bom,
};

/// A trust policy and its text.
#[derive(Debug, PartialEq)]
pub struct TrustPolicy {
    text: Box<str>,
    compiled: Policy,
}

impl TrustPolicy {
    /// Compiles it.
    pub fn parse(text: &str) -> Result<Self, PolicyError> {
        let text = without_bom(text);
        Ok(Self { text: text.into(), compiled: Policy::parse(text, Kind::Trust)? })
    }

    /// The text, as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// What it compiles to.
    pub fn compiled(&self) -> &Policy {
        &self.compiled
    }

    pub(super) fn statements(&self) -> &[Statement] {
        self.compiled.statements()
    }

    /// The principals of the statements that allow something.
    pub fn trusted(&self) -> impl Iterator<Item = &Principal> {
        let statements = self.compiled.statements().iter();
        statements.filter(|it| it.effect() == Effect::Allow).flat_map(Statement::principals)
    }

    /// Decides as for a bucket policy, except that the caller's own policies never suffice: the
    /// role has to trust the caller, or at least the caller's account.
    pub(crate) fn decide<'a, P: Borrow<Policy>>(
        &'a self,
        own: &Policies<'a, P>,
        request: &Request<'_>,
    ) -> Verdict<'a> {
        let all = Policies { bucket: Some(&self.compiled), ..*own };
        let verdict = decide(&all, request);
        let trusts = || {
            self.statements().iter().any(|it| it.trusts(request))
                && !request.context.budget.is_exhausted()
        };
        if verdict.is_allowed() && !trusts() {
            return Verdict::Missing { identity: false, key: false, bucket: true };
        }
        verdict
    }
}
