//! The `provision.*` settings: buckets, users and access keys that are created once.
//!
//! Messages about users and keys do not quote their entries, in which a secret may be misplaced.

mod grants;

use std::collections::BTreeMap;

use coffer_access::{Credentials, RefusedCredentials, Secret};
use coffer_control_plane::{
    IamError, Provision, ProvisionedKey, ProvisionedUser, parse_given_key_id,
};
use coffer_mgmt_api::BucketGrant;
use coffer_types::{BucketName, PolicyName, UserName};

use self::grants::{Grants, Rejection};
use super::error::ValueError;
use super::layers::{Layers, Origin, Problem};
use super::table::PROVISION_KEYS_VARIABLE;
use coffer_cli_common::text_file::read_text;

const USERS: &str = "provision.users";
pub(super) const KEYS_FILE: &str = "provision.keys_file";

/// One entry of `provision.users`.
struct UserEntry {
    name: UserName,
    policy: Option<PolicyName>,
    grant: Option<Result<BucketGrant, Rejection>>,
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
    Id(IamError),
}

/// `variable` is the value of [`PROVISION_KEYS_VARIABLE`]. A rejected grant is only a warning, since
/// an upgrade must not keep a server from starting.
pub(super) fn parse(
    layers: &mut Layers,
    variable: Option<&Secret>,
    warnings: &mut Vec<Problem>,
) -> Provision {
    let buckets = layers.each("provision.buckets", |text| Ok(BucketName::parse(text)?));
    let mut rejected = Vec::new();
    let entries = layers.each(USERS, |text| user_entry(text).ok_or(ValueError::ProvisionedUser));
    let doubtful = names_after_permissions(&entries);
    let users = users(entries, layers, &mut rejected);
    let mut provision = Provision { buckets, users, keys: Vec::new(), problems: Vec::new() };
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
    for (number, name) in doubtful {
        let origin = layers.origin(USERS);
        let has_key = provision.keys.iter().any(|it| it.user.as_str().eq_ignore_ascii_case(&name));
        // In a file, quotes show where an entry ends.
        if !has_key && !matches!(origin, Origin::File(..)) {
            let text = format!(
                "{USERS}, entry {number}: it grants nothing, and declares a user without a key: for \
                 another bucket or policy, repeat the user, as in app=write:photos,app=write:logs; \
                 for such a user, put its name first in the list"
            );
            rejected.push(Problem { origin, text });
        }
    }
    provision.problems = rejected.iter().map(ToString::to_string).collect();
    warnings.append(&mut rejected);
    provision
}

/// The numbers and names of the entries that seem to continue the one before, as in `app=read:a,b`.
fn names_after_permissions(entries: &[UserEntry]) -> Vec<(usize, String)> {
    let is_bare = |entry: &UserEntry| entry.policy.is_none() && entry.grant.is_none();
    let numbered = (1..).zip(entries).skip_while(|(_, entry)| is_bare(entry));
    let bare = numbered.filter(|(_, entry)| is_bare(entry));
    bare.map(|(number, entry)| (number, entry.name.to_string())).collect()
}

/// Adds a problem to `rejected` for each grant that is left out.
fn users(
    entries: Vec<UserEntry>,
    layers: &mut Layers,
    rejected: &mut Vec<Problem>,
) -> Vec<ProvisionedUser> {
    // User names are unique without regard to case.
    let mut by_name = BTreeMap::<String, Vec<UserEntry>>::new();
    for (number, entry) in (1..).zip(entries) {
        if let Some(Err(Rejection { error, .. })) = &entry.grant {
            let name = &entry.name;
            let text = format!("{USERS}, entry {number}: the grant for {name} is ignored: {error}");
            rejected.push(Problem { origin: layers.origin(USERS), text });
        }
        by_name.entry(entry.name.as_str().to_ascii_lowercase()).or_default().push(entry);
    }
    let mut users = Vec::new();
    for entries in by_name.into_values() {
        let name = entries[0].name.clone();
        let mut policies: Vec<_> = entries.iter().filter_map(|it| it.policy.clone()).collect();
        policies.sort();
        policies.dedup();
        let grants = Grants(entries.into_iter().filter_map(|it| it.grant).collect());
        match grants.policy() {
            Ok(bucket_access) => {
                let rejected = grants.into_rejected();
                users.push(ProvisionedUser { name, policies, bucket_access, rejected });
            }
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
    let grant = match permission.split_once(':') {
        Some(("read", path)) => grants::parse(path, BucketGrant::read_only),
        Some(("write", path)) => grants::parse(path, BucketGrant::read_write),
        Some(_) => return None,
        None => {
            return Some(UserEntry { policy: Some(PolicyName::parse(permission).ok()?), ..entry });
        }
    };
    Some(UserEntry { grant: Some(grant), ..entry })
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
