//! Decides what each user, group, policy and service account of an export becomes.

use std::collections::{BTreeMap, BTreeSet};

use coffer_access::{Attached, Credentials, KeyTerms, RefusedCredentials, Secret};
use coffer_control_plane::{
    IMPORTED_KEY, IamError, Import, ImportedGroup, ImportedKey, ImportedPolicy, ImportedUser,
    parse_given_key_id,
};
use coffer_mgmt_api::{Hidden, IamImportNote, RenamedBucket};
use coffer_types::{GroupName, PolicyName, Timestamp, UserName};

use super::export::{Document, Export, Mapping, ServiceAccount, Status};
use super::lost_rights::LostRights;
use super::names::Names;
use super::notes::{Kind, Notes, Report};
use super::policy;
use super::variables::Holders;

/// The user who owns the root user's service accounts, and the name of that user's policy. Keys of
/// the root account itself would also reach backups, packages and the store key.
const ROOT: &str = "minio-root";
const ROOT_POLICY: &str = r#"{"Statement": [
    {"Effect": "Allow", "Action": "admin:*"},
    {"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::*"}
]}"#;
/// Claims which show that a service account's parent comes from an identity provider.
const EXTERNAL_CLAIMS: [&str; 4] = ["ldapUser", "sub", "iss", "roleArn"];
const DESCRIPTION_MAX: usize = 200;

/// What an import needs to know besides the export.
#[derive(Clone, Copy)]
pub struct PlanRequest<'a> {
    /// The name of MinIO's root user.
    pub root_user: Option<&'a str>,
    /// The users and service accounts to leave out.
    pub skip: &'a [String],
    /// The buckets that policies must name differently.
    pub renamed: &'a [RenamedBucket],
    /// Keys that have expired by then are left out.
    pub now: Timestamp,
}

/// An import, and how it differs from its export.
pub struct Plan {
    /// What to store.
    pub import: Import,
    /// The differences.
    pub notes: BTreeSet<IamImportNote>,
    /// How many keys are left out.
    pub keys_left_out: usize,
    /// The entries of those that work in MinIO, and were not skipped on request.
    pub lost_keys: BTreeSet<String>,
    /// The entries of the policies that nobody has.
    pub(crate) unused_policies: BTreeSet<String>,
    /// For each thing that keys can no longer do, those keys.
    pub(crate) lost_rights: BTreeMap<String, Vec<String>>,
}

impl Plan {
    /// Translates an export.
    pub fn new(export: &Export, request: PlanRequest<'_>) -> Self {
        let mut planner = Planner {
            export,
            root_user: request.root_user,
            skip: request.skip.iter().map(String::as_str).collect(),
            renamed: request.renamed,
            now: request.now,
            lost_keys: BTreeSet::new(),
            unused_policies: BTreeSet::new(),
            lost_rights: LostRights::default(),
            import: Import::default(),
            notes: Report::default(),
            policy_names: Names::default(),
            policies: BTreeMap::new(),
            users: BTreeMap::new(),
        };
        planner.check_skipped();
        planner.add_policies();
        planner.add_users();
        planner.add_groups();
        planner.add_service_accounts();
        planner.note_external_mappings();
        let Planner {
            mut import, notes, users, skip, lost_keys, unused_policies, lost_rights, ..
        } = planner;
        let of_skipped =
            export.service_accounts.iter().filter(|(_, it)| skip.contains(&*it.parent));
        import.skipped = request.skip.iter().chain(of_skipped.map(|(id, _)| id)).cloned().collect();
        import
            .skipped
            .extend(request.root_user.filter(|it| skip.contains(it)).map(|_| ROOT.to_owned()));
        import.users = users.into_values().collect();
        let keys: usize = import.users.iter().map(|user| user.keys.len()).sum();
        let keys_left_out = export.users.len() + export.service_accounts.len() - keys;
        let lost_rights = lost_rights.by_right(&import, &notes.notes);
        Self { import, notes: notes.notes, keys_left_out, lost_keys, unused_policies, lost_rights }
    }
}

/// Why a user or a service account is not imported.
#[derive(Debug, thiserror::Error)]
enum LeftOut {
    #[error("skipped on request; if an earlier import has created it, it still works here")]
    Skipped,
    #[error(transparent)]
    Id(#[from] IamError),
    #[error("a user name has at most 64 characters")]
    LongName,
    #[error("a secret key must have 8 to 128 bytes")]
    Secret,
    #[error("it has expired")]
    Expired,
    #[error("its expiry is not an RFC 3339 time")]
    Expiry,
    #[error("its owner comes from an identity provider, and needs a new key after signing in here")]
    External,
    #[error("it has groups that its owner is not in")]
    Groups,
    #[error("its owner {0} is not imported")]
    Owner(String),
}

struct Planner<'a> {
    export: &'a Export,
    root_user: Option<&'a str>,
    skip: BTreeSet<&'a str>,
    renamed: &'a [RenamedBucket],
    now: Timestamp,
    lost_keys: BTreeSet<String>,
    unused_policies: BTreeSet<String>,
    lost_rights: LostRights,
    import: Import,
    notes: Report,
    policy_names: Names,
    /// This and `users` are keyed by the names in the export.
    policies: BTreeMap<&'a str, PolicyName>,
    users: BTreeMap<&'a str, ImportedUser>,
}

impl<'a> Planner<'a> {
    fn about(&mut self, kind: &str, name: &str) -> Notes<'_> {
        Notes::about(&mut self.notes, kind, name)
    }

    /// A typo would import a key that was meant to stay behind.
    fn check_skipped(&mut self) {
        let Export { users, service_accounts, .. } = self.export;
        let mut unknown = self.skip.clone();
        let parents = service_accounts.values().map(|account| &account.parent);
        for name in users.keys().chain(service_accounts.keys()).chain(parents) {
            unknown.remove(name.as_str());
        }
        for name in unknown {
            self.about("user", name).add(Kind::Error, "cannot be skipped: it is not in the export");
        }
    }

    fn add_policies(&mut self) {
        let export = self.export;
        let of_users = export.users.keys().filter_map(|name| export.user_mappings.get(name));
        let of_groups = export.groups.keys().filter_map(|name| export.group_mappings.get(name));
        let local: BTreeSet<_> = of_users.chain(of_groups).flat_map(Mapping::policies).collect();
        for (name, document) in &export.policies {
            let is_local = local.contains(name.as_str());
            let holders = if is_local { Holders::Local } else { Holders::External };
            self.unused_policies.extend((!is_local).then(|| format!("policy/{name}")));
            let new_name = self.add_policy(name, document, holders);
            self.policies.insert(name, new_name);
        }
    }

    fn add_policy(&mut self, name: &str, document: &Document, holders: Holders) -> PolicyName {
        let notes = &mut Notes::about(&mut self.notes, "policy", name);
        let original = name;
        let name = PolicyName::parse(&self.policy_names.policy(name, notes)).expect("sanitized");
        let written = policy::translate(document, holders, self.renamed, notes);
        self.lost_rights.add_policy(&name, original, document);
        self.import.policies.push(ImportedPolicy { name: name.clone(), written });
        name
    }

    /// A name that the export does not define must not resolve to one of our policies.
    fn attached(&mut self, kind: &str, name: &str, mapping: Option<&Mapping>) -> Vec<PolicyName> {
        let mut attached = BTreeSet::new();
        for policy in mapping.into_iter().flat_map(Mapping::policies) {
            if let Some(policy) = self.policies.get(policy) {
                attached.insert(policy.clone());
            } else {
                let message = format!("the policy {policy}, which is not in the export");
                self.about(kind, name).add(Kind::LeftOut, message);
            }
        }
        attached.into_iter().collect()
    }

    fn add_users(&mut self) {
        for (name, user) in &self.export.users {
            if let Err(reason) = self.add_user(name, &user.secret_key, user.status) {
                self.leave_out("user", name, &reason);
            }
        }
    }

    fn leave_out(&mut self, kind: &str, name: &str, reason: &LeftOut) {
        let is_wanted = match reason {
            LeftOut::Skipped | LeftOut::Expired => false,
            LeftOut::Owner(owner) => !self.skip.contains(owner.as_str()),
            _ => !self.skip.contains(name),
        };
        self.lost_keys.extend(is_wanted.then(|| format!("{kind}/{name:.200}")));
        self.about(kind, name).add(Kind::LeftOut, reason.to_string());
    }

    /// Users are never renamed: that would change what `${aws:username}` gives them.
    fn add_user(&mut self, id: &'a str, secret: &Hidden, status: Status) -> Result<(), LeftOut> {
        let keys = vec![self.key(id, secret)?];
        let name = UserName::parse(id).map_err(|_| LeftOut::LongName)?;
        let policies = self.attached("user", id, self.export.user_mappings.get(id));
        let attached = Attached { policies, groups: Vec::new() };
        let active = status == Status::Enabled;
        self.users.insert(id, ImportedUser { name, active, attached, keys });
        Ok(())
    }

    fn key(&mut self, id: &str, secret: &Hidden) -> Result<ImportedKey, LeftOut> {
        if self.skip.contains(id) {
            return Err(LeftOut::Skipped);
        }
        let (parsed, secret) = (parse_given_key_id(id)?, Secret::new(secret.expose()));
        if !(8..=128).contains(&secret.expose().len()) {
            return Err(LeftOut::Secret);
        }
        // Applications depend on the key, so one that is too weak for a new key only gets a warning.
        let strength = Credentials { access_key: id.to_owned(), secret: secret.clone() }.check();
        if strength.is_err_and(|error| error != RefusedCredentials::SecretKey) {
            self.about("key", id)
                .add(Kind::Warning, "its ID or secret is easy to guess: rotate it");
        }
        let terms = KeyTerms { about: IMPORTED_KEY.into(), ..KeyTerms::default() };
        Ok(ImportedKey { id: parsed, secret, terms })
    }

    fn add_groups(&mut self) {
        let mut names = Names::default();
        for (original, group) in &self.export.groups {
            let name = names.group(original, &mut self.about("group", original));
            let name = GroupName::parse(&name).expect("sanitized");
            let is_disabled = group.status == Status::Disabled;
            if is_disabled {
                let message = "groups cannot be disabled here, so its members are";
                self.about("group", original).add(Kind::Translated, message);
            }
            for member in &group.members.0 {
                let Some(user) = self.users.get_mut(member.as_str()) else { continue };
                user.attached.groups.push(name.clone());
                if is_disabled {
                    user.active = false;
                    let message = format!(
                        "disabled, because MinIO denies everything to members of the disabled group {name}"
                    );
                    self.about("user", member).add(Kind::Warning, message);
                }
            }
            let policies =
                self.attached("group", original, self.export.group_mappings.get(original));
            self.import.groups.push(ImportedGroup { name, policies });
        }
    }

    fn add_service_accounts(&mut self) {
        for (id, account) in &self.export.service_accounts {
            if let Err(reason) = self.add_service_account(id, account) {
                self.leave_out("key", id, &reason);
            }
        }
    }

    fn add_service_account(
        &mut self,
        id: &str,
        account: &'a ServiceAccount,
    ) -> Result<(), LeftOut> {
        let (export, parent) = (self.export, account.parent.as_str());
        if EXTERNAL_CLAIMS.iter().any(|claim| account.has_claim(claim)) {
            return Err(LeftOut::External);
        }
        let mut groups = account.groups.0.iter().filter_map(|name| export.groups.get(name));
        if groups.any(|group| !group.members.0.contains(parent)) {
            return Err(LeftOut::Groups);
        }
        let ends = expiry(account, self.now)?;
        let key = self.key(id, &account.secret_key)?;
        let is_local = export.users.contains_key(parent);
        if !is_local && !self.skip.contains(parent) && !self.users.contains_key(parent) {
            self.add_root(parent);
        }
        let owner = self.users.get_mut(parent).ok_or_else(|| LeftOut::Owner(parent.to_owned()))?;
        let empty = Document::default();
        let document = match &account.session_policy {
            Some(document) => Some(document).filter(|document| !document.is_blank()),
            None => account.has_claim("sessionPolicy").then_some(&empty),
        };
        let holders = if is_local { Holders::Local } else { Holders::Root };
        let notes = &mut Notes::about(&mut self.notes, "key", id);
        let terms = KeyTerms {
            active: account.status == Status::Enabled,
            about: description(account, notes).unwrap_or(key.terms.about),
            ends,
            policy: document.map(|it| policy::translate(it, holders, self.renamed, notes)),
        };
        if let Some(document) = document {
            self.lost_rights.add_key(id, document);
        }
        owner.keys.push(ImportedKey { terms, ..key });
        Ok(())
    }

    /// The export does not name the root user, and the service accounts of a former one, which
    /// MinIO denies everything, look the same. So the caller has to say which it is.
    fn add_root(&mut self, parent: &'a str) {
        if self.root_user != Some(parent) {
            let message = "owns service accounts, but is not in the export: name it as the root \
                           user if it is MinIO's current one, or else skip it";
            self.about("user", parent).add(Kind::Error, message);
            return;
        }
        let message = format!("its service accounts belong to the user {ROOT}");
        self.about("user", parent).add(Kind::Renamed, message);
        let document = serde_json::from_str(ROOT_POLICY).expect("it is a valid policy");
        let policies = vec![self.add_policy(ROOT, &document, Holders::Root)];
        let name = UserName::parse(ROOT).expect("it is a valid name");
        let attached = Attached { policies, groups: Vec::new() };
        self.users.insert(parent, ImportedUser { name, active: true, attached, keys: Vec::new() });
    }

    fn note_external_mappings(&mut self) {
        let export = self.export;
        let users =
            export.user_mappings.iter().filter(|(name, _)| !export.users.contains_key(*name));
        let groups =
            export.group_mappings.iter().filter(|(name, _)| !export.groups.contains_key(*name));
        for (name, Mapping { policy }) in users.chain(groups).chain(&export.external_mappings) {
            let message = format!(
                "not a local user or group: map its policies ({policy}) in the settings for LDAP \
                 or single sign-on"
            );
            self.about("mapping", name).add(Kind::LeftOut, message);
        }
    }
}

fn expiry(account: &ServiceAccount, now: Timestamp) -> Result<Option<Timestamp>, LeftOut> {
    let Some(text) = &account.expiration else { return Ok(None) };
    let time: jiff::Timestamp = text.parse().map_err(|_| LeftOut::Expiry)?;
    // MinIO writes "never" as 1970, or as Go's zero time.
    if time == jiff::Timestamp::UNIX_EPOCH || text.starts_with("0001-01-01") {
        return Ok(None);
    }
    let time = Timestamp::from_millis(u64::try_from(time.as_millisecond()).unwrap_or_default());
    if time > now { Ok(Some(time)) } else { Err(LeftOut::Expired) }
}

fn description(account: &ServiceAccount, notes: &mut Notes<'_>) -> Option<Box<str>> {
    let parts = [account.name.as_deref(), account.description.as_deref()].into_iter().flatten();
    let text = parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(": ");
    if text.chars().count() > DESCRIPTION_MAX {
        notes.add(
            Kind::Translated,
            format!("its description is cut to {DESCRIPTION_MAX} characters"),
        );
    }
    (!text.is_empty()).then(|| text.chars().take(DESCRIPTION_MAX).collect())
}
