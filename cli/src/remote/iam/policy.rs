//! `coffer policy`: policy documents, where they are attached, and what they allow.

use std::path::{Path, PathBuf};

use clap::{ArgGroup, Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::date_time;
use coffer_mgmt_api::{
    ChangeGroup, ChangePolicy, ChangeRole, CheckPolicy, CreatePolicy, DecidingStatement,
    DeletePolicy, Endpoint, GetPolicy, GetRole, GetUser, ListPolicies, Mistake, Policy, PolicyLine,
    PolicyPlace, TryAccess, parse_role_name,
};
use coffer_types::{AccessKeyId, BucketName, GroupName, PolicyName, Timestamp, UserName};

use super::grants::GrantArgs;
use super::{group, statements, user};
use crate::prompt::{Confirmation, input_name, read_input};
use crate::remote::dry_run;
use crate::remote::session::{Run, Session, warn_all};
use crate::table::{details, joined, optional, table};
use crate::terminal::lines;

#[derive(Subcommand)]
pub(crate) enum PolicyCommand {
    /// List built-in and custom policies
    List,
    /// Show a policy and where it is attached
    Show {
        #[command(flatten)]
        policy: PolicyArg,
        /// Print only the policy document
        #[arg(long)]
        document: bool,
    },
    /// Create a policy from a JSON file, or from --read and --write
    Create(DocumentArgs),
    /// Replace the document of a policy
    Set {
        #[command(flatten)]
        document: DocumentArgs,
        /// Fail if the policy has changed since `coffer policy show` printed this revision
        #[arg(long, value_name = "REVISION")]
        if_revision: Option<u64>,
        /// Add the grants or statements to the current document
        #[arg(long)]
        add: bool,
    },
    /// Delete a policy that is not attached
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        policy: PolicyArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Attach a policy to a user, group or role
    Attach(AttachArgs),
    /// Detach a policy from a user, group or role
    #[command(arg = dry_run::flag())]
    Detach(AttachArgs),
    /// Validate a policy document; exit code 3 if it is invalid
    Check {
        /// JSON file; - reads standard input
        file: PathBuf,
        /// Validate it as the policy of this bucket
        #[arg(long, value_parser = crate::values::bucket)]
        bucket: Option<BucketName>,
    },
    /// Test whether a request would be allowed, and by which statement; exit code 3 if it is denied
    Simulate(SimulateArgs),
}

#[derive(Args)]
pub(crate) struct PolicyArg {
    /// Policy name
    #[arg(value_name = "POLICY", value_parser = PolicyName::parse)]
    name: PolicyName,
}

#[derive(Args)]
#[command(group = ArgGroup::new("source").args(["file", "read", "write", "grants_file"]).required(true).multiple(true))]
pub(crate) struct DocumentArgs {
    #[command(flatten)]
    policy: PolicyArg,
    /// JSON file with the policy document; - reads standard input
    #[arg(long, conflicts_with_all = ["read", "write", "grants_file", "no_share"])]
    file: Option<PathBuf>,
    #[command(flatten)]
    grants: GrantArgs,
}

#[derive(Args)]
#[command(group = ArgGroup::new("principal").args(["user", "group", "role"]).required(true))]
pub(crate) struct AttachArgs {
    #[command(flatten)]
    policy: PolicyArg,
    /// User name
    #[arg(long, value_parser = UserName::parse)]
    user: Option<UserName>,
    /// Group name
    #[arg(long, value_parser = GroupName::parse)]
    group: Option<GroupName>,
    /// Role name
    #[arg(long, value_parser = parse_role_name)]
    role: Option<UserName>,
}

#[derive(Args)]
#[command(group = ArgGroup::new("principal").args(["user", "key", "anonymous"]).required(true))]
pub(crate) struct SimulateArgs {
    /// Action, such as s3:GetObject
    action: String,
    /// Resource, such as BUCKET, BUCKET/KEY or user/NAME
    resource: Option<String>,
    /// Simulate a request by this user
    #[arg(long, value_parser = UserName::parse)]
    user: Option<UserName>,
    /// Simulate a request with this access key
    #[arg(long, value_name = "ID", value_parser = AccessKeyId::parse)]
    key: Option<AccessKeyId>,
    /// Simulate an unsigned request
    #[arg(long)]
    anonymous: bool,
}

impl Run for PolicyCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List => list(session),
            Self::Show { policy, document } => show(session, &policy.name, document),
            Self::Create(args) => {
                let request = CreatePolicy { text: args.text(session)?, name: args.policy.name };
                report_saved(session, &session.call(&(), &request)?, "Created")
            }
            Self::Set { document, if_revision, add } => document.set(session, if_revision, add),
            Self::Delete { policy, .. } if session.is_dry_run() => {
                preview_deletion(session, &policy.name)
            }
            Self::Delete { policy: PolicyArg { name }, confirmation } => {
                confirmation.ask(&format!("Delete policy {name}?"))?;
                session.call(&name, &DeletePolicy {})?;
                session.report_deleted("policy", name.as_str())
            }
            Self::Attach(args) => session.edit(|| args.run(session, true)),
            Self::Detach(args) => session.edit(|| args.run(session, false)),
            Self::Check { file, bucket } => check(session, &file, bucket),
            Self::Simulate(args) => simulate(session, args),
        }
    }
}

fn preview_deletion(session: &Session, name: &PolicyName) -> Result<(), Failure> {
    let Policy { about, users, groups, roles, .. } = session.call(name, &GetPolicy {})?;
    let holders = [joined(users), joined(groups), joined(roles)];
    let holders = joined(holders.iter().filter(|names| !names.is_empty()));
    let reason = match about {
        Some(_) => "is built in".to_owned(),
        None if holders.is_empty() => return session.would_delete(format!("policy {name}")),
        None => format!("is attached to {holders}"),
    };
    Err(Failure::failed(format!("policy {name} {reason}, so it would not be deleted")))
}

impl DocumentArgs {
    fn set(&self, session: &Session, if_revision: Option<u64>, add: bool) -> Result<(), Failure> {
        let (name, seen) = (&self.policy.name, if_revision.map(Timestamp::from_millis));
        let text = self.text(session)?;
        let attempt = || {
            let mut request = ChangePolicy { text: text.clone(), seen };
            let old = session.call(name, &GetPolicy {});
            let old = if add { Some(old?) } else { old.ok() };
            if let Some(old) = old.as_ref().filter(|_| add) {
                request.text = statements::add(&old.text, &request.text)?;
                request.seen = seen.or(Some(old.changed));
            }
            let saved = session.call(name, &request)?;
            statements::report_dropped(old.map(|it| it.text).as_deref(), &request.text);
            report_saved(session, &saved, "Updated")
        };
        // A revision that the user has given cannot become current again.
        if seen.is_some() { attempt() } else { session.edit(attempt) }
    }

    fn text(&self, session: &Session) -> Result<String, Failure> {
        Ok(self
            .grants
            .document_or(session, self.file.as_ref())?
            .expect("the parser requires a source"))
    }
}

impl AttachArgs {
    fn run(&self, session: &Session, attach: bool) -> Result<(), Failure> {
        if let Some(name) = &self.user {
            let mut request = user::unchanged(&session.call(name, &GetUser {})?);
            let change = self.edit(&mut request.policies, format!("user {name}"), attach)?;
            return change.save(session, name, &request);
        }
        if let Some(name) = &self.role {
            let mut role = session.call(name, &GetRole {})?;
            let change = self.edit(&mut role.policies, format!("role {name}"), attach)?;
            let request = ChangeRole {
                policies: Some(role.policies),
                seen: Some(role.changed),
                ..ChangeRole::default()
            };
            return change.save(session, name, &request);
        }
        let name = self.group.as_ref().expect("the parser requires a user or a group");
        let group = group::find(session, name)?;
        let mut request = ChangeGroup { policies: group.policies, seen: Some(group.changed) };
        let change = self.edit(&mut request.policies, format!("group {name}"), attach)?;
        change.save(session, name, &request)
    }

    fn edit(
        &self,
        policies: &mut Vec<PolicyName>,
        principal: String,
        attach: bool,
    ) -> Result<Attachment<'_>, Failure> {
        let policy = &self.policy.name;
        if !attach && !policies.contains(policy) {
            let message = format!("policy {policy} is not directly attached to {principal}");
            return Err(Failure::failed(message));
        }
        policies.retain(|attached| attached != policy);
        policies.extend(attach.then(|| policy.clone()));
        Ok(Attachment { policy, principal, attach })
    }
}

/// An attachment that is being added or removed.
struct Attachment<'a> {
    policy: &'a PolicyName,
    principal: String,
    attach: bool,
}

impl Attachment<'_> {
    fn save<E: Endpoint>(self, session: &Session, at: &E::At, request: &E) -> Result<(), Failure> {
        let Self { policy, principal, attach } = self;
        if session.is_dry_run() {
            return session
                .would_delete(format!("the attachment of policy {policy} to {principal}"));
        }
        let sentence = if attach {
            format!("Attached policy {policy} to {principal}.")
        } else {
            format!("Detached policy {policy} from {principal}.")
        };
        session.report(&session.call(at, request)?, &sentence)
    }
}

/// Only built-in policies have a description.
fn kind(description: Option<&String>) -> String {
    if description.is_some() { "Built-in" } else { "Custom" }.to_owned()
}

fn list(session: &Session) -> Result<(), Failure> {
    let all = session.call(&(), &ListPolicies {})?;
    let row = |policy: &PolicyLine| {
        let PolicyLine { name, about, users, groups, .. } = policy;
        [
            name.to_string(),
            kind(about.as_ref()),
            users.to_string(),
            groups.to_string(),
            optional(about.as_ref()),
        ]
    };
    let header = ["NAME", "TYPE", "USERS", "GROUPS", "DESCRIPTION"];
    session.print(&all, || table(header, all.policies.iter().map(row)))
}

fn show(session: &Session, name: &PolicyName, only_document: bool) -> Result<(), Failure> {
    let policy = session.call(name, &GetPolicy {})?;
    warn_all(&policy.warnings);
    let document = lines(policy.text.trim_end()) + "\n";
    if only_document {
        return crate::output::print(&document);
    }
    let mut fields = vec![("Name", name.to_string()), ("Type", kind(policy.about.as_ref()))];
    match &policy.about {
        Some(description) => fields.push(("Description", description.clone())),
        None => fields.extend([
            ("Last modified", date_time(policy.changed)),
            ("Revision", policy.changed.as_millis().to_string()),
        ]),
    }
    fields.extend([("Users", joined(&policy.users)), ("Groups", joined(&policy.groups))]);
    if !policy.roles.is_empty() {
        fields.push(("Roles", joined(&policy.roles)));
    }
    session.print(&policy, || details(fields) + "\n" + &document)
}

fn report_saved(session: &Session, policy: &Policy, verb: &str) -> Result<(), Failure> {
    warn_all(&policy.warnings);
    session.report(policy, &format!("{verb} policy {}.", policy.name))
}

fn check(session: &Session, file: &Path, bucket: Option<BucketName>) -> Result<(), Failure> {
    let text = read_input(file)?.to_string();
    let hint = if bucket.is_none() && has_principal(&text) {
        ". To check it as a bucket policy, add --bucket BUCKET"
    } else {
        ""
    };
    let checked = session.call(&(), &CheckPolicy { text, bucket })?;
    warn_all(&checked.warnings);
    let Some(Mistake { line, column, problem }) = &checked.mistake else {
        return session.report(&checked, "The policy is valid.");
    };
    session.print(&checked, String::new)?;
    let message = format!("{}:{line}:{column}: {problem}{hint}", input_name(file));
    Err(Failure::found(crate::terminal::one_line(&message)))
}

/// Whether a document is meant as a bucket policy.
fn has_principal(text: &str) -> bool {
    let Ok(document) = serde_json::from_str::<serde_json::Value>(text) else { return false };
    let statement = &document["Statement"];
    let statements = statement.as_array().map_or(std::slice::from_ref(statement), Vec::as_slice);
    statements.iter().any(|statement| statement.get("Principal").is_some())
}

fn simulate(session: &Session, args: SimulateArgs) -> Result<(), Failure> {
    let who = args.user.map_or_else(|| optional(args.key), |user| user.to_string());
    let request =
        TryAccess { who, action: args.action, resource: args.resource.unwrap_or_default() };
    let result = session.call(&(), &request)?;
    let sentence = match (&result.statement, result.allowed) {
        (Some(statement), true) => format!("Allowed by {}.", describe(statement)),
        (Some(statement), false) => format!("Denied by {}.", describe(statement)),
        (None, true) if result.by_acl => "Allowed by an ACL, or as the object's owner.".to_owned(),
        (None, true) => {
            let reason = result.reason.as_deref();
            format!("Allowed: {}.", reason.unwrap_or("the account's own keys have full access"))
        }
        (None, false) => "Denied: no statement allows this request.".to_owned(),
    };
    session.report(&result, &sentence)?;
    if result.allowed { Ok(()) } else { Err(Failure::found("the request would be denied")) }
}

pub(crate) fn describe(statement: &DecidingStatement) -> String {
    let DecidingStatement { of, policy, group, number, sid, line } = statement;
    let policy = match of {
        PolicyPlace::User => format!("policy {}", optional(policy.as_ref())),
        PolicyPlace::AccessKey => "the access key's policy".to_owned(),
        PolicyPlace::Bucket => "the bucket policy".to_owned(),
    };
    let group = optional(group.as_ref().map(|group| format!(" of group {group}")));
    let sid = optional(sid.as_ref().map(|sid| format!(" ({sid})")));
    format!("{policy}{group}, statement {number}{sid}, line {line}")
}
