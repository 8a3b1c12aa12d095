//! The policy language of AWS IAM: policies are compiled when they change and then decide about
//! requests without any I/O.
//!
//! ```text
//! text ──Policy::parse──► Policy ─┐
//!                 Request ────────┴─► evaluate ─► Decision, with the statement that decided
//!  policies of the user, of the access key, of the bucket ─► decide ─► Verdict
//! ```
//! The text is refused if it has a word that the language does not have: a misspelt condition would
//! otherwise never hold, and a misspelt `Deny` never deny. Only unknown actions that cannot
//! widen a user's access are accepted, with a [`Warning`]. `cases/` has decisions as data, each
//! with the page of AWS's documentation that it follows.
//!
//! What one release accepted, every later one has to load. So a stricter rule never fails
//! [`Policy::parse`]: it sets [`Policy::mistake`], which only new policies are asked for.
//!
//! Nothing here knows where policies are stored, or to whom they are attached.

mod action_list;
mod budget;
mod claims;
mod condition;
mod decide;
mod effect;
mod error;
mod glob;
mod intersection;
mod json;
mod names;
mod packages;
mod pattern;
mod principal;
mod public;
mod reach;
pub mod ready;
mod request;
mod resource;
mod root_actions;
mod statement;
mod trust;
mod warning;
mod web_identity;
mod written;

#[cfg(test)]
mod tests;

pub use budget::Budget;
pub use decide::{Policies, Reason, Side, Verdict, decide};
pub use effect::Effect;
pub use error::{PolicyError, Problem};
pub use intersection::intersect;
pub(crate) use names::header_names;
pub use names::{ActionName, AttributeKey, Key};
pub(crate) use packages::allows_packages;
pub use principal::Principal;
pub(crate) use principal::Reference;
pub(crate) use reach::{allows_all_reads, is_in_buckets, may_any_beyond_public};
pub use reach::{may_any, possible_actions};
pub use request::{AccountNumber, AccountRef, Caller, Context, Facts, Request, Target, Value};
pub use resource::Area;
pub(crate) use resource::Extent;
pub use root_actions::ROOT_BY_NAME;
pub use root_actions::ROOT_BY_WILDCARD;
pub use statement::Statement;
pub use trust::TrustPolicy;
pub(crate) use warning::WARNINGS_MAX;
pub use warning::{Concern, Warning};
pub use web_identity::WEB_IDENTITY_ACTION;
pub use web_identity::{issuer_arn, issuer_name};
pub use written::WrittenPolicy;

use json::Node;
use warning::Warnings;

/// The longest policy, in bytes.
pub const BYTES_MAX: usize = 20 * 1024;

/// What a policy is attached to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind<'a> {
    /// A user, a group or an access key.
    Identity,
    /// The bucket with this name.
    Bucket(&'a str),
    /// A role, to say who may assume it.
    Trust,
}

/// A compiled policy.
#[derive(Clone, Debug, PartialEq)]
pub struct Policy {
    statements: Vec<Statement>,
    warnings: Vec<Warning>,
    mistake: Option<PolicyError>,
    /// The length of its text.
    bytes: usize,
}

/// What one policy says about a request.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Decision<'a> {
    /// This statement denies it, or exhausted the budget.
    Deny(&'a Statement),
    /// This statement allows it, and none denies it.
    Allow(&'a Statement),
    /// No statement applies.
    Nothing,
}

const ELEMENTS: [&str; 3] = ["Version", "Id", "Statement"];

impl Policy {
    /// Compiles a policy.
    pub fn parse(text: &str, kind: Kind<'_>) -> Result<Self, PolicyError> {
        let mut policy = Self::compile(text, kind)?;
        policy.require_names(ROOT_BY_NAME);
        match kind {
            Kind::Identity => policy.warn_about_root(),
            Kind::Trust => policy.warn_about_owners(),
            Kind::Bucket(_) => {}
        }
        Ok(policy)
    }

    /// Compiles a policy whose wildcards include every action.
    fn compile(text: &str, kind: Kind<'_>) -> Result<Self, PolicyError> {
        let text = without_bom(text);
        if text.len() > BYTES_MAX {
            return Err(PolicyError::at(text, 0, Problem::TooLong(text.len())));
        }
        // UTF-16 that was read as UTF-8 has a NUL beside each ASCII character.
        if let Some(offset) = text.find('\0') {
            let why = "the policy has NUL bytes, so it is probably UTF-16: save it as UTF-8";
            return Err(PolicyError::at(text, offset, Problem::refused(why)));
        }
        let policy = Node::parse(text)?;
        let (mut variables, mut statement) = (false, None);
        for field in policy.fields()? {
            match field.name.as_str() {
                "Version" => variables = has_variables(field.value)?,
                "Statement" => statement = Some(field.value),
                "Id" if kind == Kind::Identity => {
                    return Err(field
                        .key
                        .error(Problem::refused("only bucket policies have an Id")));
                }
                "Id" => drop(field.value.string()?),
                other => return Err(field.key.error(Problem::unknown("element", other, ELEMENTS))),
            }
        }
        let list = statement.ok_or_else(|| policy.error(Problem::Missing("Statement")))?;
        let mut statements: Vec<Statement> = Vec::new();
        let mut warnings = Warnings::default();
        for (index, node) in list.items()?.into_iter().enumerate() {
            let statement = Statement::parse(node, index, kind, variables, &mut warnings)?;
            warning::lookalike::check(node, variables, &mut warnings);
            // S3 does not mind, IAM does.
            if let (Kind::Identity, Some(sid)) = (kind, statement.sid())
                && statements.iter().any(|other| other.sid() == Some(sid))
            {
                let why = format!("another statement has the Sid {sid:?}");
                return Err(node.error(Problem::Refused(why)));
            }
            statements.push(statement);
        }
        let mistake = warnings.mistake.take();
        Ok(Self { statements, warnings: warnings.finish(), mistake, bytes: text.len() })
    }

    /// The first of its warnings that is certainly a mistake. New bucket and trust policies are
    /// rejected for it. Others are not, because IAM accepts them and tools rely on that.
    pub fn mistake(&self) -> Option<&PolicyError> {
        self.mistake.as_ref()
    }

    /// The length of its text.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// What may not work as its author expects.
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// What it says about a request. A statement that denies wins over all that allow.
    pub fn evaluate(&self, request: &Request<'_>) -> Decision<'_> {
        let mut decision = Decision::Nothing;
        for statement in &self.statements {
            match (statement.effect(), decision) {
                (Effect::Allow, Decision::Nothing) if statement.applies(request) => {
                    decision = Decision::Allow(statement);
                }
                (Effect::Deny, _) if statement.applies(request) => {
                    return Decision::Deny(statement);
                }
                _ => {}
            }
            if request.context.budget.is_exhausted() {
                return Decision::Deny(statement);
            }
        }
        decision
    }

    /// Whether a statement allows this action to somebody, somewhere.
    pub fn may_allow(&self, action: ActionName) -> bool {
        let allows = |one: &Statement| one.effect() == Effect::Allow && one.has_any(&[action]);
        self.statements.iter().any(allows)
    }

    /// Whether a statement denies this action everywhere, whatever the request is like.
    pub fn denies_everywhere(&self, action: ActionName) -> bool {
        let denies = |one: &Statement| one.effect() == Effect::Deny && one.is_about_all(action);
        self.statements.iter().any(denies)
    }

    /// Whether a statement denies one of these actions to somebody, somewhere.
    pub fn may_deny(&self, actions: &[ActionName]) -> bool {
        let denies = |one: &Statement| one.effect() == Effect::Deny && one.has_any(actions);
        self.statements.iter().any(denies)
    }

    /// Its statements, in order.
    pub fn statements(&self) -> &[Statement] {
        &self.statements
    }
}

/// The text without the byte order mark that some editors write. It is not stored either, because
/// JSON parsers that read the policy back would reject it.
pub(crate) fn without_bom(text: &str) -> &str {
    text.trim_start_matches('\u{feff}')
}

/// Whether a version of the language has variables. Without `Version`, a policy is an old one.
fn has_variables(node: Node<'_>) -> Result<bool, PolicyError> {
    match node.string()?.as_str() {
        "2012-10-17" => Ok(true),
        "2008-10-17" => Ok(false),
        other => {
            let problem = Problem::unknown("version", other, ["2012-10-17", "2008-10-17"]);
            Err(node.error(problem))
        }
    }
}
