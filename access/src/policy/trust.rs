//! The trust policy of a role: who may assume it.

use std::borrow::Borrow;

use super::{
    ActionName, Effect, Kind, Policies, Policy, PolicyError, Principal, Request, Statement,
    Verdict, WEB_IDENTITY_ACTION, decide, without_bom,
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

    /// Whether it may reject a caller whom `old` admitted, and whose session would go on.
    ///
    /// A session ends by itself once no Allow names its user, role or account. But it does not
    /// record what conditions saw, such as the subject of a web identity.
    pub fn is_stricter_than(&self, old: &Self) -> bool {
        let [assume, web] = ["sts:AssumeRole", WEB_IDENTITY_ACTION]
            .map(|name| ActionName::find(name).expect("it is in the table"));
        let loses_identities = old.rules(web, Effect::Allow).any(|(statement, principal)| {
            principal.issuer().is_some() && !self.covers(web, statement, principal)
        });
        let loses_callers = old.rules(assume, Effect::Allow).any(|(statement, principal)| {
            // A session is traced only to the role of its caller, not to that session's name.
            let admits = |kept: &Principal| {
                !matches!(kept, Principal::RoleSession { .. })
                    && self.covers(assume, statement, kept)
            };
            !self.covers(assume, statement, principal)
                && self.trusted().any(|kept| kept.may_overlap(principal) && !admits(kept))
        });
        let denies_more = [assume, web].into_iter().any(|action| {
            self.rules(action, Effect::Deny)
                .any(|(statement, principal)| !old.covers(action, statement, principal))
        });
        loses_identities || loses_callers || denies_more
    }

    /// Whether it certainly admits nobody whom `other` rejects.
    pub fn is_within(&self, other: &Self) -> bool {
        ["sts:AssumeRole", WEB_IDENTITY_ACTION].into_iter().all(|name| {
            let action = ActionName::find(name).expect("it is in the table");
            self.rules(action, Effect::Allow).all(|(rule, whom)| other.covers(action, rule, whom))
                && other
                    .rules(action, Effect::Deny)
                    .all(|(rule, whom)| self.covers(action, rule, whom))
        })
    }

    /// Each statement with this action and effect, once for each of its principals.
    fn rules(
        &self,
        action: ActionName,
        effect: Effect,
    ) -> impl Iterator<Item = (&Statement, &Principal)> {
        let all = self.statements().iter();
        all.filter(move |it| it.effect() == effect && it.has_any(&[action]))
            .flat_map(|it| it.principals().iter().map(move |principal| (it, principal)))
    }

    /// Whether it has the effect of `other` on a principal whenever the conditions of that hold.
    fn covers(&self, action: ActionName, other: &Statement, principal: &Principal) -> bool {
        self.rules(action, other.effect()).any(|(own, named)| {
            let given = other.conditions();
            named == principal
                && own.conditions().iter().all(|wanted| given.iter().any(|it| it.implies(wanted)))
        })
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
