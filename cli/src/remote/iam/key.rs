//! `coffer key`: access keys, their restrictions and their rotation.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::date_time;
use coffer_mgmt_api::{
    AccessKey, AccessKeyState, ChangeAccessKey, CreateAccessKey, DeleteAccessKey, ListAccessKeys,
    RotateAccessKey, grants_from_policy,
};
use coffer_types::quantity::parse_duration;
use coffer_types::{AccessKeyId, Timestamp, UserName};
use serde_json::json;

use super::grants::{GrantArgs, describe};
use super::new_key::KeyPrinter;
use super::{last_used, statements};
use crate::output::{note, warn};
use crate::prompt::{Confirmation, is_standard_stream, read_secret};
use crate::remote::call_error::CallError;
use crate::remote::dry_run;
use crate::remote::session::{Run, Session, warn_all};
use crate::table::{details, joined, optional, table};
use crate::terminal::lines;
use crate::values::{expiry, now};

#[derive(Subcommand)]
pub(crate) enum KeyCommand {
    /// List access keys
    List {
        /// Only the keys of this user
        #[arg(long, value_parser = UserName::parse)]
        user: Option<UserName>,
    },
    /// Show an access key, without its secret
    Show(KeyArg),
    /// Create an access key and print it as shell variables; --read, --write and --policy-file
    /// restrict it to part of its owner's permissions
    Create {
        /// Owner of the key [default: the caller]
        #[arg(long, value_parser = UserName::parse)]
        user: Option<UserName>,
        #[command(flatten)]
        given: GivenKey,
        #[command(flatten)]
        options: KeyOptions,
    },
    /// Change the description or expiry of an access key, or replace its restrictions
    Set {
        #[command(flatten)]
        key: KeyArg,
        #[command(flatten)]
        options: KeyOptions,
        /// Remove the expiry
        #[arg(long, conflicts_with = "expires")]
        never_expires: bool,
        /// Add the grants or statements to those that restrict the key now
        #[arg(long)]
        add: bool,
    },
    /// Replace an access key with a new one that has the same owner, permissions and expiry; share
    /// links created with the old key expire with it
    Rotate {
        #[command(flatten)]
        key: KeyArg,
        /// How long the old key keeps working, at most 90d; 0s ends it now
        #[arg(long, value_name = "DURATION", default_value = "24h", value_parser = parse_duration)]
        overlap: std::time::Duration,
    },
    /// Enable an access key
    Enable(KeyArg),
    /// Disable an access key and the keys that end with it, and name the other keys that it created
    Disable(KeyArg),
    /// Delete an access key and the keys that end with it
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        key: KeyArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
pub(crate) struct KeyArg {
    /// Access key ID
    #[arg(value_name = "ID", value_parser = AccessKeyId::parse)]
    id: AccessKeyId,
}

#[derive(Args)]
pub(crate) struct GivenKey {
    /// Use this ID instead of a generated one; for administrators of the root account
    #[arg(long, value_name = "ID", value_parser = AccessKeyId::parse, requires = "secret_file")]
    access_key: Option<AccessKeyId>,
    /// File with the secret for --access-key; - reads standard input
    #[arg(long, value_name = "FILE", requires = "access_key")]
    secret_file: Option<PathBuf>,
}

#[derive(Args)]
pub(crate) struct KeyOptions {
    /// What the key is used for
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// When the key expires: a duration such as 90d, or a time such as 2027-06-30 (UTC)
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expires: Option<Timestamp>,
    #[command(flatten)]
    grants: GrantArgs,
    /// JSON file with a policy that restricts the key; - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["read", "write", "grants_file", "no_share"])]
    policy_file: Option<PathBuf>,
}

impl KeyOptions {
    fn policy(&self, session: &Session) -> Result<Option<String>, Failure> {
        self.grants.document_or(session, self.policy_file.as_ref())
    }
}

impl Run for KeyCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List { user } => list(session, user),
            Self::Show(KeyArg { id }) => show(session, &find(session, id)?),
            Self::Create { user, given, options } => create(session, user, &given, options),
            Self::Set { key: KeyArg { id }, options, never_expires, add } => {
                set(session, id, &options, never_expires, add)
            }
            Self::Rotate { key: KeyArg { id }, overlap } => {
                let overlap_seconds = overlap.as_secs().try_into().unwrap_or(u32::MAX);
                let printer = KeyPrinter::new(session)?;
                let rotated = session.call(&id, &RotateAccessKey { overlap_seconds })?;
                let (new, until) = (rotated.key.access_key, date_time(rotated.old_key_expires_at));
                let expiry = rotated.expires_at.map_or_else(
                    || "never expires".to_owned(),
                    |time| format!("expires {}", date_time(time)),
                );
                let sentence = format!(
                    "Created access key {new}, which {expiry}. The old key {id} expires {until}, and \
                     share links created with it stop working then."
                );
                if rotated.expires_at == Some(rotated.old_key_expires_at) {
                    warn(&format!(
                        "the new key expires together with the old one, whose expiry it inherits; \
                         change that with `coffer key set {new}` and --expires or --never-expires"
                    ));
                }
                printer.print(&rotated.key, &rotated, &sentence)
            }
            Self::Enable(KeyArg { id }) => {
                let key = set_active(session, find(session, id)?, true)?;
                session.report(&key, &format!("Enabled access key {id}."))
            }
            Self::Disable(KeyArg { id }) => disable(session, id),
            Self::Delete { key: KeyArg { id }, .. } if session.is_dry_run() => {
                let owner = optional(find(session, id)?.user.map(|it| format!(" of user {it}")));
                let dependents = and_dependents(keys_at_deletion(session).ok().as_deref(), id);
                session.would_delete(format!("access key {id}{owner}{dependents}"))
            }
            Self::Delete { key: KeyArg { id }, confirmation } => {
                confirmation.ask_about(|| {
                    let dependents = and_dependents(keys_at_deletion(session).ok().as_deref(), id);
                    Ok(format!("Delete access key {id}{dependents}?"))
                })?;
                delete(session, id)
            }
        }
    }
}

fn create(
    session: &Session,
    user: Option<UserName>,
    given: &GivenKey,
    options: KeyOptions,
) -> Result<(), Failure> {
    let files = [&given.secret_file, &options.policy_file];
    if files.iter().all(|file| file.as_deref().is_some_and(is_standard_stream)) {
        return Err(Failure::usage(
            "--secret-file and --policy-file cannot both read standard input",
        ));
    }
    let secret = given.secret_file.as_deref().map(|file| read_secret(file, "secret key"));
    let request = CreateAccessKey {
        user,
        access_key: given.access_key,
        secret_key: secret.transpose()?,
        policy: options.policy(session)?,
        ends: options.expires,
        about: options.description.unwrap_or_default(),
        ..CreateAccessKey::default()
    };
    if let Some(id) = given.access_key {
        warn_all(&session.call(&(), &request)?.warnings);
        return session.report(&json!({ "accessKey": id }), &format!("Created access key {id}."));
    }
    let printer = KeyPrinter::new(session)?;
    let key = session.call(&(), &request)?;
    printer.print(&key, &key, &format!("Created access key {}.", key.access_key))
}

fn set(
    session: &Session,
    id: AccessKeyId,
    options: &KeyOptions,
    never_expires: bool,
    add: bool,
) -> Result<(), Failure> {
    let policy = options.policy(session)?;
    session.edit(|| {
    let old = unchanged(find(session, id)?);
    let new = match (policy.clone(), &old.policy) {
        (Some(new), Some(old)) if add => Some(statements::add(old, &new)?),
        (Some(_), None) if add => {
            return Err(Failure::failed(format!(
                "access key {id} already has all permissions of its owner; to restrict it, omit --add"
            )));
        }
        (new, _) => new,
    };
    let request = ChangeAccessKey {
        policy: new.clone().or_else(|| old.policy.clone()),
        ends: options.expires.or(old.ends).filter(|_| !never_expires),
        about: options.description.clone().unwrap_or(old.about),
        ..old
    };
    let key = session.call(&id, &request)?;
    if let Some((old, new)) = old.policy.zip(new) {
        statements::report_dropped(Some(&old), &new);
    }
    if policy.is_some() {
        report_descendants(session, id);
    }
    show(session, &key)
})
}

/// Says what a key's new policy means for the keys that came from it.
fn report_descendants(session: &Session, id: AccessKeyId) {
    let keys = match all_keys(session, None) {
        Ok(keys) => keys,
        Err(error) => return warn_unlisted(id, &error),
    };
    let (dependents, others) = (dependents(&keys, id), survivors(&keys, id));
    if !dependents.is_empty() {
        note(&format!(
            "The keys that end with {id} get its new restrictions, or are disabled if they have \
             others: {}",
            joined(&dependents)
        ));
    }
    if !others.is_empty() {
        warn(&format!("these keys came from {id} and keep their permissions: {}", joined(&others)));
    }
}

fn warn_unlisted(id: AccessKeyId, error: &CallError) {
    warn(&format!("cannot tell whether keys that came from {id} keep their access: {error}"));
}

pub(crate) fn all_keys(
    session: &Session,
    user: Option<UserName>,
) -> Result<Vec<AccessKey>, CallError> {
    session.all_pages(&(), ListAccessKeys { user, after: None }, |request, page| {
        (page.keys, page.next.map(|after| ListAccessKeys { after: Some(after), ..request }))
    })
}

fn find(session: &Session, id: AccessKeyId) -> Result<AccessKey, Failure> {
    let found = all_keys(session, None)?.into_iter().find(|key| key.id == id);
    found.ok_or_else(|| Failure::failed(format!("access key {id} does not exist, or is not yours")))
}

/// A request that changes nothing, and fails if the key has changed since it was read.
fn unchanged(key: AccessKey) -> ChangeAccessKey {
    let AccessKey { active, about, ends, policy, changed, .. } = key;
    ChangeAccessKey { active, about, ends, policy, seen: Some(changed) }
}

fn set_active(session: &Session, key: AccessKey, active: bool) -> Result<AccessKey, Failure> {
    let id = key.id;
    Ok(session.call(&id, &ChangeAccessKey { active, ..unchanged(key) })?)
}

/// After a leak, the operator has to know about every key that came from the leaked one.
fn disable(session: &Session, id: AccessKeyId) -> Result<(), Failure> {
    let before = all_keys(session, None)?;
    let key = set_active(session, find(session, id)?, false)?;
    // The caller may just have disabled its own key.
    let keys = all_keys(session, None).unwrap_or(before);
    let disabled = dependents(&keys, id);
    let active = survivors(&keys, id);
    let mut result = json!(key);
    (result["alsoDisabled"], result["stillActive"]) = (json!(disabled), json!(active));
    let mut sentences = vec![format!("Disabled access key {id}.")];
    if !disabled.is_empty() {
        sentences.push(format!("Also disabled the keys that end with it: {}.", joined(&disabled)));
    }
    sentences.extend(still_working(&active));
    session.print(&result, || sentences.join("\n") + "\n")
}

fn delete(session: &Session, id: AccessKeyId) -> Result<(), Failure> {
    // Afterwards, no key names it as its creator.
    let keys = keys_at_deletion(session);
    session.call(&id, &DeleteAccessKey {})?;
    // A revocation needs no permission to list keys, and must not wait for a listing.
    let keys = keys.inspect_err(|error| warn_unlisted(id, error)).ok();
    let active = keys.as_deref().map(|keys| survivors(keys, id));
    let mut sentences =
        vec![format!("Deleted access key {id}{}.", and_dependents(keys.as_deref(), id))];
    sentences.extend(active.as_deref().and_then(still_working));
    session.report(&json!({ "deleted": id, "stillActive": active }), &sentences.join(" "))
}

/// The key that signs a deletion replaces its creator, and so does not end with it.
fn keys_at_deletion(session: &Session) -> Result<Vec<AccessKey>, CallError> {
    let mut keys = all_keys(session, None)?;
    let own = keys.iter_mut().find(|key| key.id.as_str() == session.client().key().access_key);
    if let Some(own) = own {
        own.ends_with = None;
    }
    Ok(keys)
}

fn still_working(survivors: &[AccessKeyId]) -> Option<String> {
    (!survivors.is_empty()).then(|| {
        format!(
            "These keys replaced it, or it created them with an Allow, and they still work: {}. \
             After a leak, disable them too.",
            joined(survivors)
        )
    })
}

/// The working keys that came from `ancestor`, and do not end with it.
fn survivors(keys: &[AccessKey], ancestor: AccessKeyId) -> Vec<AccessKeyId> {
    let dependents = dependents(keys, ancestor);
    let works = |key: &AccessKey| key.active && key.ends.is_none_or(|ends| ends > now());
    let mut found = descendants(keys, ancestor, |key| [key.ends_with, key.created_by]);
    found.retain(|id| {
        !dependents.contains(id) && keys.iter().any(|key| key.id == *id && works(key))
    });
    found
}

/// The keys that end with `ancestor`.
fn dependents(keys: &[AccessKey], ancestor: AccessKeyId) -> Vec<AccessKeyId> {
    descendants(keys, ancestor, |key| [key.ends_with, None])
}

/// The keys that lead to `ancestor` through any number of `parents`.
fn descendants(
    keys: &[AccessKey],
    ancestor: AccessKeyId,
    parents: fn(&AccessKey) -> [Option<AccessKeyId>; 2],
) -> Vec<AccessKeyId> {
    let mut found = vec![ancestor];
    while let Some(key) = keys.iter().find(|key| {
        parents(key).iter().flatten().any(|id| found.contains(id)) && !found.contains(&key.id)
    }) {
        found.push(key.id);
    }
    found.split_off(1)
}

/// Continues a sentence about deleting a key. `None` means that the keys could not be listed.
fn and_dependents(keys: Option<&[AccessKey]>, id: AccessKeyId) -> String {
    let Some(keys) = keys else { return " and any keys that end with it".to_owned() };
    let dependents = dependents(keys, id);
    if dependents.is_empty() {
        return String::new();
    }
    format!(" and the keys that end with it ({})", joined(&dependents))
}

const COLUMNS: [&str; 7] =
    ["ID", "Owner", "Status", "Expires", "Last used", "Permissions", "Description"];

fn row(key: &AccessKey) -> [String; 7] {
    let status = match key.state {
        AccessKeyState::Active => "Active",
        AccessKeyState::Expired => "Expired",
        AccessKeyState::Inactive => "Inactive",
        AccessKeyState::OwnerDisabled => "Owner disabled",
    };
    let permissions = match key.policy.as_deref().map(grants_from_policy) {
        Some(Some(grants)) => describe(&grants),
        Some(None) => "Custom policy".to_owned(),
        None if key.user.is_some() => "Same as owner".to_owned(),
        None => "Full access".to_owned(),
    };
    [
        key.id.to_string(),
        key.user.as_ref().map_or_else(|| "(account)".to_owned(), UserName::to_string),
        status.to_owned(),
        key.ends.map_or_else(|| "Never".to_owned(), date_time),
        last_used(key.used),
        permissions,
        key.about.clone(),
    ]
}

fn list(session: &Session, user: Option<UserName>) -> Result<(), Failure> {
    let keys = all_keys(session, user)?;
    let header = COLUMNS.map(str::to_uppercase);
    session.print(&json!({ "keys": keys }), || {
        table(header.each_ref().map(String::as_str), keys.iter().map(row))
    })
}

fn show(session: &Session, key: &AccessKey) -> Result<(), Failure> {
    warn_all(&key.warnings);
    let fields = COLUMNS.into_iter().zip(row(key)).chain([("Created", date_time(key.created))]);
    let lineage = [("Created by", key.created_by), ("Ends with", key.ends_with)];
    let fields =
        fields.chain(lineage.into_iter().filter_map(|(name, id)| Some((name, id?.to_string()))));
    let custom = key.policy.as_ref().filter(|policy| grants_from_policy(policy).is_none());
    let document = optional(custom.map(|policy| format!("\n{}\n", lines(policy.trim_end()))));
    session.print(key, || details(fields) + &document)
}
