//! `coffer role`: roles and their sessions.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::span;
use coffer_mgmt_api::{
    AssumeRole, ChangeRole, CreateRole, DeleteRole, GetMe, GetRole, ListRoles, RevokeRoleSessions,
    Role, Roles, parse_role_name, trust_policy,
};
use coffer_types::quantity::parse_duration;
use coffer_types::{PolicyName, UserName, issuer_arn, issuer_name};
use serde_json::json;

use super::grants::GrantArgs;
use super::new_key::KeyPrinter;
use super::statements;
use crate::prompt::{Confirmation, read_input};
use crate::remote::dry_run;
use crate::remote::session::{Run, Session, warn_all};
use crate::table::{details, joined, table};
use crate::terminal::lines;

#[derive(Subcommand)]
pub(crate) enum RoleCommand {
    /// List roles
    List,
    /// Show a role's policies and its trust policy
    Show(RoleArg),
    /// Create a role
    Create {
        #[command(flatten)]
        settings: RoleSettings,
        /// Attach this policy; repeatable
        #[arg(long, value_parser = PolicyName::parse)]
        policy: Vec<PolicyName>,
    },
    /// Change a role; the --trust flags replace its trust policy
    Set {
        #[command(flatten)]
        settings: RoleSettings,
        /// Add to the trust policy instead of replacing it
        #[arg(long)]
        add: bool,
    },
    /// Get a temporary access key that acts as a role
    Assume(AssumeArgs),
    /// End all current sessions of a role
    #[command(arg = dry_run::flag())]
    RevokeSessions(RoleArg),
    /// Delete a role, which ends its sessions
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        role: RoleArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
pub(crate) struct RoleArg {
    /// Role name
    #[arg(value_name = "ROLE", value_parser = parse_role_name)]
    name: UserName,
}

#[derive(Args)]
pub(crate) struct RoleSettings {
    #[command(flatten)]
    role: RoleArg,
    /// Let this user assume the role; repeatable
    #[arg(long, value_name = "USER", value_parser = UserName::parse)]
    trust_user: Vec<UserName>,
    /// Let everyone in this account assume it whose policies allow sts:AssumeRole
    #[arg(long)]
    trust_account: bool,
    /// Let jobs assume it with a token of this OIDC issuer
    #[arg(long, value_name = "URL", requires = "trust_subject")]
    #[arg(conflicts_with_all = ["trust_user", "trust_account", "trust_file"])]
    trust_issuer: Option<String>,
    /// Subject that such a token must have, with * and ? as wildcards; repeatable
    #[arg(long, value_name = "SUBJECT", requires = "trust_issuer")]
    #[arg(conflicts_with_all = ["trust_user", "trust_account", "trust_file"])]
    trust_subject: Vec<String>,
    /// JSON file with the trust policy; - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["trust_user", "trust_account"])]
    trust_file: Option<PathBuf>,
    /// What the role is for
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Longest session, from 1h (for a new role, the default) to 12h
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    max_session: Option<Duration>,
}

#[derive(Args)]
pub(crate) struct AssumeArgs {
    /// Role name, or the ARN of a role in any account
    role: String,
    /// Name of the session in the audit log
    #[arg(long, value_name = "NAME", default_value = "coffer-cli")]
    session_name: String,
    /// How long the key works, at least 15min
    #[arg(long, default_value = "1h", value_parser = parse_duration)]
    duration: Duration,
    /// Value for a trust policy's condition on sts:ExternalId
    #[arg(long, value_name = "ID")]
    external_id: Option<String>,
    /// JSON file with a policy that narrows the session; - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["read", "write", "grants_file", "no_share"])]
    policy_file: Option<PathBuf>,
    #[command(flatten)]
    grants: GrantArgs,
}

impl Run for RoleCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List => list(session),
            Self::Show(RoleArg { name }) => show(session, &session.call(&name, &GetRole {})?),
            Self::Create { settings, policy } => {
                let change = settings.to_change(session)?;
                let missing = "say who may assume the role: --trust-user, --trust-account, \
                               --trust-issuer or --trust-file";
                let request = CreateRole {
                    name: settings.role.name,
                    trust_policy: change.trust_policy.ok_or_else(|| Failure::usage(missing))?,
                    description: change.description.unwrap_or_default(),
                    max_session_seconds: change.max_session_seconds,
                    policies: policy,
                };
                let role = session.call(&(), &request)?;
                warn_all(&role.warnings);
                session.report(&role, &format!("Created role {}.", role.arn))
            }
            Self::Set { settings, add } => settings.set(session, add),
            Self::Assume(args) => args.run(session),
            Self::RevokeSessions(RoleArg { name }) if session.is_dry_run() => {
                session.call(&name, &GetRole {})?;
                session.would_delete(format!("all sessions of role {name}"))
            }
            Self::RevokeSessions(RoleArg { name }) => {
                session.call(&name, &RevokeRoleSessions {})?;
                let sentence = format!("Ended all sessions of role {name}.");
                session.report(&json!({ "revoked": name }), &sentence)
            }
            Self::Delete { role: RoleArg { name }, .. } if session.is_dry_run() => {
                session.call(&name, &GetRole {})?;
                session.would_delete(format!("role {name} and its sessions"))
            }
            Self::Delete { role: RoleArg { name }, confirmation } => {
                confirmation.ask(&format!("Delete role {name} and end its sessions?"))?;
                session.call(&name, &DeleteRole {})?;
                session.report_deleted("role", name.as_str())
            }
        }
    }
}

impl RoleSettings {
    fn set(&self, session: &Session, add: bool) -> Result<(), Failure> {
        let change = self.to_change(session)?;
        session.edit(|| self.save(session, change.clone(), add))
    }

    fn save(&self, session: &Session, mut change: ChangeRole, add: bool) -> Result<(), Failure> {
        let name = &self.role.name;
        let Some(new) = &mut change.trust_policy else {
            return show(session, &session.call(name, &change)?);
        };
        let old = session.call(name, &GetRole {});
        let old = if add { Some(old?) } else { old.ok() };
        if let Some(old) = old.as_ref().filter(|_| add) {
            *new = statements::add(&old.trust_policy, new)?;
            change.seen = Some(old.changed);
        }
        let role = session.call(name, &change)?;
        statements::report_dropped(old.map(|it| it.trust_policy).as_deref(), &role.trust_policy);
        show(session, &role)
    }

    fn web_identity_trust(&self, session: &Session) -> Result<Option<String>, Failure> {
        let Some(issuer) = self.trust_issuer.as_deref().map(issuer_name) else { return Ok(None) };
        let account = session.call(&(), &GetMe {})?.account_number;
        let policy = json!({ "Version": "2012-10-17", "Statement": [{
            "Effect": "Allow",
            "Action": "sts:AssumeRoleWithWebIdentity",
            "Principal": { "Federated": issuer_arn(account, issuer) },
            "Condition": { "StringLike": { format!("{issuer}:sub"): self.trust_subject } },
        }] });
        Ok(Some(format!("{policy:#}")))
    }

    fn to_change(&self, session: &Session) -> Result<ChangeRole, Failure> {
        let mut trusted: Vec<_> =
            self.trust_user.iter().map(|name| format!("user/{name}")).collect();
        trusted.extend(self.trust_account.then(|| "root".to_owned()));
        let trust_policy = match &self.trust_file {
            Some(file) => Some(read_input(file)?.to_string()),
            None if trusted.is_empty() => self.web_identity_trust(session)?,
            None => Some(trust_policy(&session.call(&(), &GetMe {})?.account_number, &trusted)),
        };
        let seconds = |duration: Duration| duration.as_secs().try_into().unwrap_or(u32::MAX);
        Ok(ChangeRole {
            trust_policy,
            description: self.description.clone(),
            max_session_seconds: self.max_session.map(seconds),
            ..ChangeRole::default()
        })
    }
}

impl AssumeArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let mut policy = self.grants.document_or(session, self.policy_file.as_ref())?;
        if self.policy_file.is_none() {
            // Indentation would count against the size of a session policy.
            policy = policy.map(|text| text.lines().map(str::trim).collect());
        }
        let request = AssumeRole {
            role: self.role,
            session_name: self.session_name,
            duration_seconds: Some(self.duration.as_secs()),
            policy,
            external_id: self.external_id,
        };
        KeyPrinter::new(session)?.print_temporary(&session.call(&(), &request)?)
    }
}

fn list(session: &Session) -> Result<(), Failure> {
    let roles = session.all_pages(&(), ListRoles::default(), |_, Roles { roles, next }| {
        (roles, next.map(|after| ListRoles { after: Some(after) }))
    })?;
    let row = |role: &Role| {
        let policies = joined(role.policies.iter().chain(&role.inline_policies));
        [role.name.to_string(), policies, role.description.clone()]
    };
    session.print(&json!({ "roles": roles }), || {
        table(["NAME", "POLICIES", "DESCRIPTION"], roles.iter().map(row))
    })
}

fn show(session: &Session, role: &Role) -> Result<(), Failure> {
    warn_all(&role.warnings);
    let fields = details([
        ("Name", role.name.to_string()),
        ("ARN", role.arn.clone()),
        ("Description", role.description.clone()),
        ("Policies", joined(&role.policies)),
        ("Inline policies", joined(&role.inline_policies)),
        ("Longest session", span(role.max_session_seconds.into())),
    ]);
    session.print(role, || format!("{fields}\n{}\n", lines(&role.trust_policy).trim_end()))
}
