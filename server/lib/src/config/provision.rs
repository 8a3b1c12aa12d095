//! The `provision.*` settings: buckets, users and access keys that are created once.
//!
//! Messages about users and keys do not quote their entries, in which a secret may be misplaced.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::policy::WrittenPolicy;
use coffer_access::{
    Credentials, PeopleError, Provision, ProvisionedKey, ProvisionedUser, RefusedCredentials,
    Secret, parse_given_key_id,
};
use coffer_mgmt_api::{BucketGrant, policy_from_grants};
use coffer_types::{BucketName, PolicyName, UserName};

use super::error::ValueError;
use super::layers::{Layers, Origin};
use super::table::PROVISION_KEYS_VARIABLE;
use crate::text_file::read_text;

const USERS: &str = "provision.users";
pub(super) const KEYS_FILE: &str = "provision.keys_file";

/// One entry of `provision.users`.
struct UserEntry {
    name: UserName,
    policy: Option<PolicyName>,
    grant: Option<BucketGrant>,
}

#[derive(Debug, thiserror::Error)]
enum KeyError {
    #[error("expected USER=ACCESS-KEY-ID:SECRET")]
    Malformed,
    #[error("its user is not in {USERS}")]
    UndeclaredUser,
    #[error("its access key ID is used twice")]
    Duplicate,
    #[error("its access key ID or secret is a well-known default or example; choose your own")]
    WellKnown,
    #[error(transparent)]
    Invalid(RefusedCredentials),
    #[error(transparent)]
    Id(PeopleError),
}

/// `variable` is the value of [`PROVISION_KEYS_VARIABLE`].
pub(super) fn parse(layers: &mut Layers, variable: Option<&Secret>) -> Provision {
    let buckets = layers.each("provision.buckets", |text| Ok(BucketName::parse(text)?));
    let mut provision = Provision { buckets, users: users(layers), keys: Vec::new() };
    if let Some(value) = variable {
        let origin = Origin::Variable(PROVISION_KEYS_VARIABLE.to_owned());
        add_keys(&mut provision, value.expose().split([',', '\n']), &origin, layers);
    }
    if let Some(path) = layers.path(KEYS_FILE) {
        match read_text(&path) {
            Ok(text) => add_keys(&mut provision, text.lines(), &Origin::File(path, 0), layers),
            Err(error) => layers.problem(layers.origin(KEYS_FILE), error.describe(&path)),
        }
    }
    provision
}

fn users(layers: &mut Layers) -> Vec<ProvisionedUser> {
    // User names are unique without regard to case.
    let mut by_name = BTreeMap::<String, Vec<UserEntry>>::new();
    for entry in layers.each(USERS, |text| user_entry(text).ok_or(ValueError::ProvisionedUser)) {
        by_name.entry(entry.name.as_str().to_ascii_lowercase()).or_default().push(entry);
    }
    let mut users = Vec::new();
    for entries in by_name.into_values() {
        let name = entries[0].name.clone();
        let mut policies: Vec<_> = entries.iter().filter_map(|it| it.policy.clone()).collect();
        policies.sort();
        policies.dedup();
        let grants: Vec<_> = entries.into_iter().filter_map(|it| it.grant).collect();
        let text = (!grants.is_empty()).then(|| policy_from_grants(&grants));
        match text.map(|text| WrittenPolicy::parse(&text).map(Arc::new)).transpose() {
            Ok(bucket_access) => users.push(ProvisionedUser { name, policies, bucket_access }),
            Err(error) => {
                layers.problem(layers.origin(USERS), format!("the grants of {name}: {error}"));
            }
        }
    }
    users
}

fn user_entry(text: &str) -> Option<UserEntry> {
    let mut parts = text.splitn(2, '=');
    let name = UserName::parse(parts.next()?).ok()?;
    let entry = UserEntry { name, policy: None, grant: None };
    let Some(permission) = parts.next() else { return Some(entry) };
    Some(match permission.split_once(':') {
        Some((access, path)) => UserEntry { grant: Some(grant(access, path)?), ..entry },
        None => UserEntry { policy: Some(PolicyName::parse(permission).ok()?), ..entry },
    })
}

fn grant(access: &str, path: &str) -> Option<BucketGrant> {
    let (bucket, folder) = path.split_once('/').unwrap_or((path, ""));
    let bucket = BucketName::parse(bucket).ok().filter(|_| !folder.contains('*'))?;
    // `photos/2026` must not include `photos/2026-private/`.
    let slash = if folder.is_empty() || folder.ends_with('/') { "" } else { "/" };
    let prefix = format!("{folder}{slash}");
    match access {
        "read" => Some(BucketGrant::read_only(bucket, prefix)),
        "write" => Some(BucketGrant::read_write(bucket, prefix)),
        _ => None,
    }
}

fn add_keys<'a>(
    provision: &mut Provision,
    entries: impl Iterator<Item = &'a str>,
    origin: &Origin,
    layers: &mut Layers,
) {
    for (index, text) in entries.map(str::trim).enumerate().filter(|(_, text)| !text.is_empty()) {
        match key(text, provision) {
            Ok(key) => provision.keys.push(key),
            Err(error) => layers.problem(origin.clone(), format!("entry {}: {error}", index + 1)),
        }
    }
}

fn key(text: &str, declared: &Provision) -> Result<ProvisionedKey, KeyError> {
    let (public, secret) = text.split_once(':').ok_or(KeyError::Malformed)?;
    let (name, id) = public.split_once('=').ok_or(KeyError::Malformed)?;
    let credentials = Credentials { access_key: id.to_owned(), secret: Secret::new(secret) };
    credentials.check().map_err(|error| match error {
        // Their own messages give advice about the root key.
        RefusedCredentials::WellKnownAccessKey(_) | RefusedCredentials::WellKnownSecretKey => {
            KeyError::WellKnown
        }
        other => KeyError::Invalid(other),
    })?;
    let id = parse_given_key_id(id).map_err(KeyError::Id)?;
    if declared.keys.iter().any(|key| key.id == id) {
        return Err(KeyError::Duplicate);
    }
    let user = declared.users.iter().find(|user| user.name.as_str().eq_ignore_ascii_case(name));
    let user = user.ok_or(KeyError::UndeclaredUser)?.name.clone();
    Ok(ProvisionedKey { user, id, secret: credentials.secret })
}
