//! The requests of the scenario, and the comparison of the store with the model.

use std::cell::RefCell;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::attributes::{
    AttributeChange, Attributes, ChangeAttributes, LegalHold, Retention, RetentionMode,
};
use coffer_storage_engine::bucket::{BucketError, BucketRef, CreateBucket};
use coffer_storage_engine::lifecycle::{Expiry, Filter, LifecycleRules, NoncurrentExpiry, Rule};
use coffer_storage_engine::object::delete::DeleteObject;
use coffer_storage_engine::object::list::{ListEntry, ListVersions};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{ObjectError, VersionInfo, WriteCondition, WriteOptions};

use super::model::{CLOCK_CREDIT, Deadline, Found, Model, Now, Version};
use crate::failure::{Failure, FailureKind};
use crate::scenario::process::{Process, bucket_name, object_key};
use crate::scenario::{Checked, done, wrong};
use crate::workload::{OWNER, body};

/// Keys begin with the name of their bucket. Only this one has versions.
const LOCKED: &str = "locked";
const PLAIN: &str = "plain";

const DAY: Duration = Duration::from_secs(2);
/// After how many days the keys that contain `/short/` and `/long/` expire.
const SHORT_DAYS: u32 = 2;
const LONG_DAYS: u32 = 1_000_000;
const LONG: Duration = DAY.saturating_mul(LONG_DAYS);
const _: () = assert!(LONG.as_secs() > 2 * CLOCK_CREDIT.as_secs());

pub(super) struct Client<'a> {
    store: &'a Process,
    model: &'a RefCell<Model>,
}

fn bucket_of(key: &str) -> BucketRef {
    bucket_name(if key.starts_with(LOCKED) { LOCKED } else { PLAIN }).into()
}

impl<'a> Client<'a> {
    /// Starts the lifecycle job of this process, unless it runs already.
    pub(super) async fn start(store: &'a Process, model: &'a RefCell<Model>) -> Checked<Self> {
        done(store.engine.set_lifecycle_day(DAY).await)?;
        store.engine.start_lifecycle(Arc::new(|_, _| Vec::new()));
        Ok(Self { store, model })
    }

    pub(super) async fn create_buckets(&self) -> Checked {
        for name in [LOCKED, PLAIN] {
            let (name, object_lock) = (bucket_name(name), name == LOCKED);
            let create = CreateBucket { name, owner: OWNER, location: None, object_lock };
            done(self.store.engine.create_bucket(create).await)?;
        }
        self.set_rules().await
    }

    async fn set_rules(&self) -> Checked {
        for bucket in [LOCKED, PLAIN] {
            let rule = |(kind, days)| Rule {
                is_enabled: true,
                filter: Filter { prefix: Some(format!("{bucket}/{kind}/")), ..Filter::default() },
                expiry: Some(Expiry::Days(days)),
                noncurrent: Some(NoncurrentExpiry { days: 1, keep: None }),
                ..Rule::default()
            };
            let rules = [("short", SHORT_DAYS), ("long", LONG_DAYS)].map(rule);
            let rules = done(LifecycleRules::new(rules.to_vec()))?;
            done(self.store.engine.set_lifecycle(&bucket_of(bucket), Some(rules)).await)?;
        }
        Ok(())
    }

    fn now(&self) -> Now {
        let world = &self.store.site.world;
        Now { clock: world.ports().clock.wall(), real: world.now() }
    }

    /// A response that is produced while the power goes off reaches no client.
    fn is_acknowledged(&self) -> bool {
        !self.store.site.world.watch().is_over()
    }

    fn update<T>(&self, key: &str, change: impl FnOnce(&mut Version) -> T) -> T {
        change(self.model.borrow_mut().versions.get_mut(key).expect("keys come from the model"))
    }

    /// Sends one random request. The model loses a protection before the request that ends it, and
    /// gains one after the response.
    pub(super) async fn act(&self) -> Checked {
        let site = &self.store.site;
        site.operations.set(site.operations.get() + 1);
        match (self.some_locked_keys(1).pop(), site.between(0, 11)) {
            (Some(key), 0..=3) => self.delete(&key, site.chance(1, 3)).await,
            (Some(key), 4) => self.extend(&key).await,
            (Some(key), 5) => self.hold(&key, site.chance(1, 3)).await,
            (Some(_), 6) => self.empty().await,
            _ => self.put().await,
        }
    }

    /// Sends each kind of request that a full drive must not prevent.
    pub(super) async fn change_locks(&self) -> Checked {
        for key in self.some_locked_keys(3) {
            self.hold(&key, true).await?;
            self.extend(&key).await?;
            self.hold(&key, false).await?;
            self.delete(&key, true).await?;
        }
        self.check().await
    }

    fn some_locked_keys(&self, count: usize) -> Vec<String> {
        let model = self.model.borrow();
        let keys = model.versions.keys().filter(|key| key.starts_with(LOCKED));
        self.store.site.sample(keys.cloned().collect(), count)
    }

    fn retention_end(&self, key: &str) -> Deadline {
        if self.store.site.chance(1, 2) {
            return Deadline::after(
                self.now(),
                Duration::from_secs(self.store.site.between(1, 15)),
            );
        }
        self.model.borrow_mut().may_be_retained_long.insert(key.to_owned());
        Deadline::after(self.now(), LONG)
    }

    async fn put(&self) -> Checked {
        let site = &self.store.site;
        let (kind, days) =
            site.pick(&[("short", SHORT_DAYS), ("short", SHORT_DAYS), ("long", LONG_DAYS)]);
        let bucket = site.pick(&[LOCKED, LOCKED, PLAIN]);
        let key = format!("{bucket}/{kind}/{}", site.between(0, 1 << 40));
        let mode = site.pick(&[RetentionMode::Governance, RetentionMode::Compliance]);
        let end = (bucket == LOCKED && site.chance(3, 4)).then(|| self.retention_end(&key));
        let is_held = bucket == LOCKED && site.chance(1, 6);
        let attributes = Attributes {
            retention: end.map(|end| Retention { mode, until: end.date }),
            legal_hold: is_held.then(|| LegalHold::requested(true)),
            ..Attributes::default()
        };
        let put = PutObject {
            bucket: bucket_of(&key),
            key: object_key(&key),
            length: None,
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: WriteOptions { attributes: Some(Box::new(attributes)), encryption: None },
        };
        let expiry = Deadline::after(self.now(), DAY * days);
        let body = pin!(body::plain(site.blob(20).bytes(), Arc::clone(&self.store.runtime)));
        let id = done(self.store.engine.put_object(put, body).await)?.version;
        if self.is_acknowledged() {
            let retentions = end.into_iter().collect();
            let version = Version { id, expiry, mode, retentions, is_held, was_requested: false };
            self.model.borrow_mut().versions.insert(key, version);
        }
        Ok(())
    }

    async fn delete(&self, key: &str, bypass_governance: bool) -> Checked {
        let version = self.update(key, |version| {
            version.was_requested = true;
            if bypass_governance && version.mode == RetentionMode::Governance {
                version.retentions.clear();
            }
            version.id
        });
        let (bucket, key, condition) = (bucket_of(key), object_key(key), WriteCondition::default());
        let delete = DeleteObject { bucket, key, version, condition, bypass_governance };
        match self.store.engine.delete_object(delete).await {
            Err(ObjectError::Locked(_)) => self.store.site.count("locked version kept"),
            other => drop(done(other)?),
        }
        Ok(())
    }

    /// Returns whether the change was made and acknowledged.
    async fn change(&self, key: &str, change: AttributeChange) -> Checked<bool> {
        let version = self.update(key, |version| version.id);
        let (bucket, key) = (bucket_of(key), object_key(key));
        let request = ChangeAttributes { bucket, key, version, expected: None, change };
        match self.store.engine.change_attributes(request).await {
            Err(ObjectError::Locked(_) | ObjectError::NoSuchVersion(_)) => Ok(false),
            other => done(other).map(|_| self.is_acknowledged()),
        }
    }

    async fn extend(&self, key: &str) -> Checked {
        let (end, mode) = (self.retention_end(key), self.update(key, |version| version.mode));
        let retention = Some(Retention { mode, until: end.date });
        if self
            .change(key, AttributeChange::Retention { retention, bypass_governance: false })
            .await?
        {
            self.update(key, |version| version.retentions.push(end));
        }
        Ok(())
    }

    async fn hold(&self, key: &str, is_on: bool) -> Checked {
        self.update(key, |version| version.is_held &= is_on);
        if self.change(key, AttributeChange::LegalHold(LegalHold::requested(is_on))).await? {
            self.update(key, |version| version.is_held = is_on);
        }
        Ok(())
    }

    async fn empty(&self) -> Checked {
        let (engine, bucket) = (&self.store.engine, bucket_of(LOCKED));
        match engine.drop_prefix(&bucket, "", done(engine.moment(&bucket))?).await {
            Err(BucketError::Locked(_)) => Ok(()),
            other => done(other).and_then(|()| wrong("a bucket with object lock was emptied")),
        }
    }

    async fn list(&self) -> Checked<Vec<VersionInfo>> {
        let mut all = Vec::new();
        for bucket in [LOCKED, PLAIN].map(bucket_of) {
            let (prefix, delimiter) = (String::new(), String::new());
            let list = ListVersions { bucket, prefix, delimiter, after: None, limit: usize::MAX };
            let entries = done(self.store.engine.list_versions(list).await)?.entries;
            all.extend(entries.into_iter().filter_map(|entry| match entry {
                ListEntry::Item(version) => Some(version),
                ListEntry::CommonPrefix(_) => None,
            }));
        }
        Ok(all)
    }

    /// Checks that nothing has expired early, and that nothing locked is gone.
    pub(super) async fn check(&self) -> Checked {
        let listed = self.list().await?;
        let (now, mut model) = (self.now(), self.model.borrow_mut());
        model.observe(now.clock);
        let mut removed = Vec::new();
        for (key, version) in &model.versions {
            let found =
                match listed.iter().find(|it| it.key.as_str() == key && !it.is_delete_marker) {
                    Some(listed) if listed.is_latest => Found::Current,
                    Some(_) => Found::Hidden,
                    None => Found::Removed,
                };
            if let Some(violation) = model.violation(version, found, now) {
                let text = format!("{key} {violation}: {version:?} at {now:?}");
                return Err(Failure::new(FailureKind::Lost, text));
            }
            if found == Found::Removed {
                self.store.site.count(if version.was_requested {
                    "version deleted"
                } else {
                    "version expired"
                });
                removed.push(key.clone());
            }
        }
        model.versions.retain(|key, _| !removed.contains(key));
        Ok(())
    }

    /// With the right clock again, requires that the rules remove all that they can.
    pub(super) async fn until_all_due_is_gone(&self) -> Checked {
        // New rules must not make a version that was written under a slow clock as old as its date.
        for bucket in [LOCKED, PLAIN] {
            done(self.store.engine.set_lifecycle(&bucket_of(bucket), None).await)?;
        }
        self.set_rules().await?;
        let soon = self.now().clock.plus(Duration::from_mins(1));
        let stays = |version: &VersionInfo| {
            let attributes = version.attributes.as_deref();
            version.key.as_str().contains("/long/")
                || version.modified > soon
                || attributes.and_then(|it| it.retention).is_some_and(|it| it.until > soon)
                || attributes.and_then(|it| it.legal_hold.as_ref()).is_some_and(|it| it.is_on)
                || self.model.borrow().may_be_retained_long.contains(version.key.as_str())
        };
        let is_done = async || {
            self.check().await?;
            let listed = self.list().await?;
            let mut keys = listed.chunk_by(|one, other| one.key == other.key);
            let left = keys.find(|versions| !versions.iter().any(stays));
            tracing::debug!(?left, now = ?self.now().clock, "the first key that is due");
            Ok(left.is_none())
        };
        self.store.eventually("versions that are due are not removed", is_done).await
    }
}
