//! What backups have to do with accounts: their entries in the audit, the sealed key for S3, the
//! list of people that stays readable without the store key, and whose a restored bucket is.

mod revoked;

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::sync::Arc;

use coffer_access::action::{self, Action};
use coffer_access::directory::each;
use coffer_access::model::entry::properties;
use coffer_access::policy::{AccountNumber, Effect, Principal};
use coffer_access::record::{
    self, BACKUP, BACKUP_REMOTE, BUCKET_RULES, DELETED_DEFAULT, OWNERSHIP, SETTINGS,
};
use coffer_access::{
    Access, AccessError, ActionDenied, Authorized, BucketPolicy, BucketRules, DocumentStore, Entry,
    KeyOrigin, LastBackup, Remote, Server, Store, documents,
};
use coffer_storage_engine::Engine;
use coffer_storage_engine::backup::{Backup, BackupError};
use coffer_storage_engine::bucket::{
    BucketError, BucketInfo, BucketStats, CreateBucket, Versioning,
};
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_storage_engine::object::list::ListObjects;
use coffer_types::{AuditTopic, BucketId, BucketName, TargetName, Timestamp};
use futures::future::BoxFuture;

pub use self::revoked::{LaterCredentials, Revoked};
use super::targets::{Target, TargetError, Targets};
use crate::BucketSettings;

const KEPT_TIERS: &str = "backup-kept/tiers";
/// The ID of the statement that closes a restored copy.
const CLOSING_SID: &str = "RestoredCopy";

/// The last backup to each target.
pub fn last_backups(engine: &Engine) -> Result<BTreeMap<String, LastBackup>, AccessError> {
    let mut all: BTreeMap<String, LastBackup> =
        each(engine, BACKUP, |it| Ok((it.name.clone(), record::decode_last(&it.bytes)?)))?;
    for (target, last) in &mut all {
        if let Some(details) = engine.document(SETTINGS, &details_document(target))? {
            *last = last.with_details(&details.bytes);
        }
    }
    Ok(all)
}

/// Remembers the last backup to a target for later starts.
pub fn store_last_backup<'a>(
    engine: &'a Engine,
    target: &'a str,
    last: LastBackup,
) -> BoxFuture<'a, Result<(), DocumentError>> {
    Box::pin(async move {
        let puts = [
            documents::write(BACKUP, target, record::encode_last(last)),
            documents::write(SETTINGS, details_document(target), last.encode_details()),
        ];
        engine.put_documents(&puts).await.map(drop)
    })
}

fn details_document(target: &str) -> String {
    format!("backup-key/{target}")
}

/// Where an administrator has said that something is kept which backups do not include.
#[derive(Clone, Debug, Default)]
pub struct KeptAt {
    /// A copy of the current store key.
    pub key: Option<String>,
    /// The data in tiers.
    pub tiers: Option<String>,
}

/// The policy of the bucket that a restore has used, beside that of the saved one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoredPolicy {
    /// The saved bucket had none.
    None,
    /// It has the saved one.
    Saved,
    /// It lacks the saved one.
    Other,
    /// It is a copy that only the root account and the restoring user may access.
    Closed,
}

/// The records around backups.
pub struct BackupBook {
    engine: Engine,
    access: Arc<Access>,
    bucket_settings: BucketSettings,
}

impl BackupBook {
    /// For this store.
    pub fn new(engine: Engine, access: Arc<Access>, bucket_settings: BucketSettings) -> Self {
        Self { engine, access, bucket_settings }
    }

    /// Writes to the audit who begins or stops a job.
    pub async fn audit<A: Action>(&self, proof: &Authorized<A, Server>, job: String) {
        Store::new(self.engine.clone(), Arc::clone(&self.access)).audit_job(proof, job).await;
    }

    /// Resumes what a restored store has paused.
    pub fn resume<'a>(
        &'a self,
        resume: &'a Authorized<action::RestoreBucket, Server>,
    ) -> BoxFuture<'a, Result<(), DocumentError>> {
        Box::pin(async move {
            let after = properties([("paused", false.to_string())]);
            let entry = Entry { after, ..self.access.entry(AuditTopic::Settings, resume) };
            let engine = self.engine.asked_by(resume.asker());
            engine.audited(record::encode_entry(&entry)).resume().await
        })
    }

    /// What was said last. What cannot be read counts as unsaid, so that its alert stays.
    pub fn kept_at(&self) -> KeptAt {
        let read = |name: String| {
            let document = self.engine.document(SETTINGS, &name).ok()??;
            Some(record::decode_settings(&document.bytes).ok()?.pop()?.1)
        };
        KeptAt { key: self.kept_key_document().ok().and_then(read), tiers: read(KEPT_TIERS.into()) }
    }

    /// Records the places that are given, and leaves the others.
    pub fn set_kept_at<'a>(
        &'a self,
        create: &'a Authorized<action::CreateBackup, Server>,
        kept: KeptAt,
    ) -> BoxFuture<'a, Result<(), BackupError>> {
        Box::pin(async move {
            let mut places = Vec::new();
            if let Some(place) = kept.key {
                places.push((self.kept_key_document()?, properties([("key kept at", place)])));
            }
            if let Some(place) = kept.tiers {
                places.push((KEPT_TIERS.to_owned(), properties([("tiers kept at", place)])));
            }
            for (name, after) in places {
                let put = documents::write(SETTINGS, name, record::encode_settings(&after));
                let entry = Entry { after, ..self.access.entry(AuditTopic::Settings, create) };
                self.engine
                    .asked_by(create.asker())
                    .commit(vec![put], &entry)
                    .await
                    .map_err(refused)?;
            }
            Ok(())
        })
    }

    /// It is named by the key, so what was said ends with a rotation.
    fn kept_key_document(&self) -> Result<String, BackupError> {
        Ok(format!("backup-kept/key/{}", self.engine.store_key_status().map_err(refused)?.current))
    }

    /// The target that a `target://` location names.
    pub fn target(&self, name: &TargetName) -> Result<Target, TargetError> {
        Ok(Targets::new(self.engine.clone(), Arc::clone(&self.access)).read(name)?.target)
    }

    /// Decides whether the sender of a request about backups may use a target.
    pub fn may_use(
        &self,
        proof: &Authorized<impl Action, Server>,
        name: &TargetName,
    ) -> Result<(), ActionDenied> {
        let from = (proof.sent(), proof.headers());
        self.access.require(proof.principal(), from, action::UseTarget, name).map(drop)
    }

    /// Where `s3://` targets are, if that was set.
    pub fn remote(&self) -> Result<Option<Remote>, AccessError> {
        let mut all: Vec<_> =
            each(&self.engine, BACKUP_REMOTE, |it| record::decode_remote(&it.bytes))?;
        Ok(all.pop())
    }

    /// Sets it.
    pub fn set_remote<'a>(
        &'a self,
        set: &'a Authorized<action::SetBackupRemote, Server>,
        remote: &'a Remote,
    ) -> BoxFuture<'a, Result<(), AccessError>> {
        Box::pin(async move {
            let shown = |Remote { url, key, .. }: &Remote| {
                properties([("url", url.clone()), ("access key", key.access_key.clone())])
            };
            let before = self.remote()?.as_ref().map(shown).unwrap_or_default();
            let entry = Entry {
                before,
                after: shown(remote),
                ..self.access.entry(AuditTopic::Settings, set)
            };
            let put = documents::write(BACKUP_REMOTE, "s3", record::encode_remote(remote));
            Ok(self.engine.asked_by(set.asker()).commit(vec![put], &entry).await?)
        })
    }

    /// A line for each user and access key that somebody would have to make again if the store key
    /// were lost. There is no secret in them.
    pub fn people(&self) -> Vec<String> {
        fn list(names: &[impl ToString]) -> String {
            names.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
        }
        let directory = self.access.snapshot();
        let users = directory.users.values().map(|user| {
            let (groups, policies) = (list(&user.groups), list(&user.policies));
            let (name, account) = (&user.name, &user.account.name);
            format!("user {name} of account {account}: groups [{groups}], policies [{policies}]")
        });
        let keys = directory.keys.values();
        let keys = keys.filter(|key| !matches!(key.origin, KeyOrigin::Root | KeyOrigin::Bootstrap));
        let keys = keys.map(|key| {
            let user = key.user.as_ref().and_then(|id| directory.users.get(id));
            let holder =
                user.map_or_else(|| key.account.name.to_string(), |it| it.name.to_string());
            format!("access key {} of {holder}: {:?}", key.id, key.terms.about)
        });
        let mut lines: Vec<_> = users.chain(keys).collect();
        lines.sort();
        lines
    }

    /// The bucket that objects of `saved` come back into. One that is created under its own name,
    /// which its policy names, gets all its rules before any object; under another name it is
    /// [closed](closing_policy). A bucket that exists keeps its own.
    pub fn bucket_for<'a>(
        &'a self,
        restore: &'a Authorized<action::RestoreBucket, Server>,
        (backup, saved): (&'a Backup, &'a BucketInfo),
        (name, prefix): (BucketName, &'a str),
    ) -> BoxFuture<'a, Result<(BucketInfo, RestoredPolicy), BackupError>> {
        Box::pin(async move {
            self.spare_repositories(&name, prefix).await?;
            let entry = self.access.entry(AuditTopic::Buckets, restore);
            // The backup of another store has accounts that this one lacks.
            let is_ours = self.access.account(saved.owner).is_some();
            let owner = if is_ours { saved.owner } else { entry.owner };
            let entry = Entry { owner, target: format!("bucket/{name}"), ..entry };
            let engine = self.engine.asked_by(restore.asker());
            let create = CreateBucket {
                name: name.clone(),
                owner,
                location: saved.location.clone(),
                object_lock: saved.lock.is_some(),
            };
            let rules = saved_rules(backup, saved.id).await?;
            let is_returning = is_ours && name == saved.name;
            if is_returning && engine.bucket(&name).is_err() {
                self.check_no_heir(&rules, backup.summary().time)?;
            }
            let (mut bucket, is_new) = self.ensure_bucket(&engine, create, &entry).await?;
            if bucket.owner != owner {
                return Err(BackupError::Store(format!(
                    "the bucket {name} belongs to another account than the one in the backup: restore \
                     under another name"
                )));
            }
            let is_closed =
                is_new && !is_returning && (name != saved.name || rules.policy.is_some());
            if is_new {
                let mut first = if is_returning { rules.clone() } else { rules.without_access() };
                if is_closed {
                    first.policy = Some(closing_policy(&self.access, restore, &bucket)?);
                }
                let (tag, by) = (first.policy_tag(), (restore.asker(), entry));
                self.bucket_settings
                    .initialize_rules((&bucket).into(), first, by)
                    .await
                    .map_err(refused)?;
                if is_closed && self.access.rules_of(bucket.id).policy_tag() != tag {
                    return Err(BackupError::Store(format!(
                        "the bucket {name} was changed before the restore could close it to other \
                         users: restore under another name"
                    )));
                }
                bucket = engine.restore_bucket_settings(backup, &saved.name, &bucket).await?;
            } else if name != saved.name {
                check_no_wider(&name, &self.access.rules_of(bucket.id), &rules)?;
            }
            if saved.versioning != Versioning::Off {
                enable_versioning(&engine, &mut bucket, is_new).await.map_err(refused)?;
            }
            if is_new {
                let done = documents::remove(SETTINGS, creation_document(&name));
                engine.put_documents(&[done]).await.map_err(refused)?;
            }
            let policy = match rules.policy_tag() {
                _ if is_closed => RestoredPolicy::Closed,
                None => RestoredPolicy::None,
                tag if tag == self.access.rules_of(bucket.id).policy_tag() => RestoredPolicy::Saved,
                Some(_) => RestoredPolicy::Other,
            };
            Ok((bucket, policy))
        })
    }

    /// Creates the bucket unless it exists. Also returns whether it is new: whether this restore or an
    /// interrupted one has created it, so that it may still lack settings.
    async fn ensure_bucket(
        &self,
        engine: &Engine,
        create: CreateBucket,
        entry: &Entry,
    ) -> Result<(BucketInfo, bool), BackupError> {
        let name = create.name.clone();
        let _exclusive = self.access.lock_or_repository.lock().await;
        if let Ok(bucket) = engine.bucket(&name) {
            let note = engine.document(SETTINGS, &creation_document(&name)).map_err(refused)?;
            let ids = note.map(|it| record::decode_settings(&it.bytes)).transpose();
            let own = record::name_of(bucket.id);
            let is_new = ids.map_err(refused)?.is_some_and(|ids| ids.iter().any(|it| it.1 == own));
            return Ok((bucket, is_new));
        }
        if create.object_lock {
            self.access.check_no_repository(&name, create.owner).map_err(refused)?;
        }
        let audited = engine.audited(record::encode_entry(entry));
        match audited.create_noted_bucket(create, creation_note).await {
            Ok(bucket) => Ok((bucket, true)),
            Err(BucketError::Exists { .. }) => Ok((engine.bucket(&name).map_err(refused)?, false)),
            Err(error) => Err(refused(error)),
        }
    }

    /// A restore adds what is missing. Among the objects of a repository, that would be what was deleted
    /// since, and its records would not know of it.
    async fn spare_repositories(&self, name: &BucketName, prefix: &str) -> Result<(), BackupError> {
        let Ok(bucket) = self.engine.bucket(name) else { return Ok(()) };
        for repository in self.access.repositories().iter().filter(|it| it.overlaps(name, prefix)) {
            let (bucket, prefix) = ((&bucket).into(), repository.prefix.clone());
            let first =
                ListObjects { bucket, prefix, delimiter: String::new(), after: None, limit: 1 };
            if !self.engine.list_objects(first).await.map_err(refused)?.entries.is_empty() {
                return Err(BackupError::Store(format!(
                    "{name}/{} belongs to the repository {}: restore under another name (--as), and \
                     create a repository in that bucket",
                    repository.prefix, repository.name
                )));
            }
        }
        Ok(())
    }

    /// A policy knows users by their names, and a name may be somebody else's by now.
    fn check_no_heir(&self, rules: &BucketRules, saved: Timestamp) -> Result<(), BackupError> {
        for role in self.access.snapshot().roles.values().filter(|role| role.created > saved) {
            let number = AccountNumber::of(role.account.as_bytes());
            if rules
                .bucket_shared_with(&Principal::Role(number, role.name.as_str().into()))
                .is_some()
            {
                return Err(BackupError::Store(format!(
                    "the policy of the bucket gives access to the role {}, which is newer than the \
                     backup: create the bucket first, and give it the policy that it should have",
                    role.name
                )));
            }
        }
        for user in self.access.snapshot().users.values().filter(|user| user.created > saved) {
            let named = Principal::User(user.account.number(), user.name.as_str().into());
            if rules.bucket_shared_with(&named).is_some() {
                return Err(BackupError::Store(format!(
                    "the policy of the bucket lets {} in, and the user of that name is newer than \
                     the backup: create the bucket first, and give it the policy that it should have",
                    user.name
                )));
            }
        }
        Ok(())
    }
}

/// The document that exists from before a restore creates a bucket until that has all its settings.
fn creation_document(bucket: &BucketName) -> String {
    format!("restore-creates/{bucket}")
}

/// With the ID, the document says nothing about another bucket of this name.
fn creation_note(name: &BucketName, id: BucketId) -> PutDocument {
    let note = properties([("bucket", record::name_of(id))]);
    documents::write(SETTINGS, creation_document(name), record::encode_settings(&note))
}

/// Enables it in a bucket that is new or empty. Clients that wrote to the old bucket may have written
/// to a new one by now.
async fn enable_versioning(
    engine: &Engine,
    bucket: &mut BucketInfo,
    is_new: bool,
) -> Result<(), BucketError> {
    if is_new || engine.bucket_stats(&bucket.name)? == BucketStats::default() {
        bucket.versioning = Versioning::Enabled;
        engine.set_versioning(&(&*bucket).into(), bucket.versioning).await?;
    }
    Ok(())
}

/// Fails if the rules of an existing bucket may give a copy more reach than its original had. An
/// earlier copy is closed, and a bucket without rules of access lacks only the original's denials.
fn check_no_wider(
    name: &BucketName,
    own: &BucketRules,
    saved: &BucketRules,
) -> Result<(), BackupError> {
    let is_copy = own.policy.as_ref().is_some_and(|policy| policy.text.contains(CLOSING_SID));
    let mut statements = saved.policy.iter().flat_map(|policy| policy.compiled.statements());
    let has_denials = statements.any(|it| it.effect() == Effect::Deny);
    if is_copy || (*own == own.without_access() && !has_denials) {
        return Ok(());
    }
    Err(BackupError::Store(format!(
        "the bucket {name} exists, and its rules may admit more than those of the saved bucket: \
         restore under a new name, and copy the objects from there"
    )))
}

/// Denies everything to all but the bucket's account and the restoring caller. Policies of buckets and
/// of users name buckets, so none that protects the original would protect a copy.
fn closing_policy(
    access: &Access,
    restore: &Authorized<action::RestoreBucket, Server>,
    bucket: &BucketInfo,
) -> Result<Arc<BucketPolicy>, BackupError> {
    let (caller, name) = (restore.principal(), &bucket.name);
    let root = |account| format!("arn:aws:iam::{account}:root");
    let mut exempt = BTreeSet::from([root(AccountNumber::of(bucket.owner.as_bytes()))]);
    let directory = access.snapshot();
    exempt.extend(match caller.user_id().and_then(|id| directory.users.get(id)) {
        Some(user) => Some(format!("arn:aws:iam::{}:user/{}", user.account.number(), user.name)),
        None => caller.account().map(|account| root(account.number())),
    });
    let policy = serde_json::json!({
        "Version": "2012-10-17",
        "Statement": [{
            "Sid": CLOSING_SID,
            "Effect": "Deny",
            "NotPrincipal": {"AWS": exempt},
            "Action": "s3:*",
            "Resource": [format!("arn:aws:s3:::{name}"), format!("arn:aws:s3:::{name}/*")],
        }],
    });
    BucketPolicy::parse(&format!("{policy:#}"), &bucket.into()).map(Arc::new).map_err(refused)
}

/// The rules that a bucket had in a backup.
async fn saved_rules(backup: &Backup, id: BucketId) -> Result<BucketRules, BackupError> {
    let mut rules = match backup.document(BUCKET_RULES, &record::name_of(id)).await? {
        Some(bytes) => record::decode_rules(&bytes).map_err(refused)?,
        None => BucketRules::NEW,
    };
    if backup.document(DELETED_DEFAULT, &record::deleted_default(id, OWNERSHIP)).await?.is_some() {
        rules.delete_ownership_without_acls();
    }
    Ok(rules)
}

fn refused(error: impl Error) -> BackupError {
    BackupError::Store(error.to_string())
}
