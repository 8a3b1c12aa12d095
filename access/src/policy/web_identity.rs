//! What a trust policy says about web identities.
//!
//! A public issuer, such as that of a CI service, signs tokens for all its customers and for any
//! audience. So an Allow counts only if it names the issuer and also restricts who the caller is.

pub use coffer_types::{issuer_arn, issuer_name};

use super::claims::{excludes_anyone, identifies_owner};
use super::error::Problem;
use super::warning::Concern;
use super::{
    AccountNumber, ActionName, Context, Effect, Policy, PolicyError, Principal, Statement,
    TrustPolicy,
};

/// The action that a role's trust policy allows to a web identity.
pub const WEB_IDENTITY_ACTION: &str = "sts:AssumeRoleWithWebIdentity";

impl TrustPolicy {
    /// Whether it allows an identity of this issuer, whose claims `context` has.
    pub(crate) fn allows_web_identity(
        &self,
        account: AccountNumber,
        issuer: &str,
        context: &Context<'_>,
    ) -> bool {
        let principal = Principal::Federated(issuer_arn(account, issuer).into());
        let mut is_allowed = false;
        for statement in self.about_web_identity() {
            if !statement.conditions().iter().all(|condition| condition.holds(context)) {
                continue;
            }
            let names = |principal| statement.principals().contains(principal);
            match statement.effect() {
                Effect::Deny if names(&principal) || names(&Principal::Everybody) => return false,
                Effect::Deny => {}
                Effect::Allow => {
                    is_allowed |=
                        names(&principal) && restricts(statement, issuer, excludes_anyone);
                }
            }
        }
        is_allowed && !context.budget.is_exhausted()
    }

    /// Not part of parsing, because a stored policy has to load after its issuer is removed.
    pub fn check_web_identity(
        &self,
        account: AccountNumber,
        issuers: &[String],
    ) -> Result<(), PolicyError> {
        self.about_web_identity().try_for_each(|statement| {
            check(statement, account, issuers).map_err(|problem| {
                let earlier_lines = self.text().split_inclusive('\n').take(statement.line() - 1);
                PolicyError::at(self.text(), earlier_lines.map(str::len).sum(), problem)
            })
        })
    }

    fn about_web_identity(&self) -> impl Iterator<Item = &Statement> {
        self.statements().iter().filter(|statement| is_about(statement, WEB_IDENTITY_ACTION))
    }
}

impl Policy {
    /// Marks the statements of a trust policy that admit the tokens of any owner as mistakes.
    pub(super) fn warn_about_owners(&mut self) {
        let allows =
            |it: &&Statement| it.effect() == Effect::Allow && is_about(it, WEB_IDENTITY_ACTION);
        for statement in self.statements.iter().filter(allows) {
            let mut issuers = statement.principals().iter().filter_map(Principal::issuer);
            let Some(issuer) = issuers.find(|it| !restricts(statement, it, identifies_owner))
            else {
                continue;
            };
            let message = format!(
                "this would trust every token of the issuer, or those of any owner: add a \
                 StringEquals or StringLike condition on \"{issuer}:sub\" that names your \
                 organization or workload in full before any wildcard, as in repo:acme/*, and \
                 has no ForAllValues or IfExists"
            );
            let warning = statement.warning(Concern::AnyOwner, message.clone());
            let (line, column) = (warning.line, warning.column);
            self.mistake.get_or_insert(PolicyError {
                line,
                column,
                problem: Problem::Refused(message),
            });
            self.warnings.push(warning);
        }
    }
}

fn check(statement: &Statement, account: AccountNumber, issuers: &[String]) -> Result<(), Problem> {
    let allows = statement.effect() == Effect::Allow;
    let example = issuer_arn(account, issuers.first().map_or("ISSUER", String::as_str));
    let mut names_issuer = false;
    for principal in statement.principals() {
        let Principal::Federated(arn) = principal else { continue };
        if !issuers.iter().any(|name| issuer_arn(account, name) == **arn) {
            return Err(Problem::Refused(format!(
                "{arn:?} is not an issuer in the setting web_identity.issuers, written without \
                 the scheme and a final slash, as in {example}"
            )));
        }
        names_issuer = true;
    }
    if allows && !names_issuer && !is_about(statement, "sts:AssumeRole") {
        return Err(Problem::Refused(format!(
            "{WEB_IDENTITY_ACTION} needs a principal such as {{\"Federated\": \"{example}\"}}"
        )));
    }
    Ok(())
}

fn is_about(statement: &Statement, action: &str) -> bool {
    statement.has_any(ActionName::find(action).as_slice())
}

fn restricts(statement: &Statement, issuer: &str, is_specific: fn(&str, &[u8]) -> bool) -> bool {
    statement.conditions().iter().any(|condition| condition.requires_claim(issuer, is_specific))
}
