//! The lifecycle rules of a bucket.

use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::lifecycle::{
    Expiry, LifecycleRules, LifecycleStatus, Preview, PreviewRequest, Rule,
};
use coffer_storage_engine::object::StoredHeader;
use coffer_storage_engine::tier::ResidentPrefix;
use coffer_types::{AuditTopic, PackageFormat};
use futures::future::BoxFuture;

use super::Store;
use crate::action::{self, BucketSetting};
use crate::authorize::Authorized;
use crate::model::entry::{Properties, properties};

/// How many rules an audit entry describes. It counts the others.
const AUDITED_RULES_MAX: usize = 20;

impl Store {
    /// Keeps the metadata of repositories out of tiers. `is_metadata` gets a path, and the user metadata
    /// of the object there. Call it before tiers and lifecycle rules are started.
    pub fn keep_metadata_resident(
        &self,
        is_metadata: fn(PackageFormat, &str, &[StoredHeader]) -> bool,
    ) {
        let access = Arc::downgrade(&self.access);
        self.engine.keep_resident(Arc::new(move || {
            let access = access.upgrade().filter(|access| access.refresh().is_ok())?;
            let prefixes = access.repositories().into_iter().map(|repository| {
                let format = repository.format;
                ResidentPrefix {
                    bucket: repository.bucket.clone(),
                    owner: repository.owner,
                    prefix: repository.prefix.clone(),
                    is_resident: Box::new(move |path, notes| is_metadata(format, path, notes)),
                }
            });
            Some(prefixes.collect())
        }));
    }

    /// Starts to carry out lifecycle rules. They spare the current objects and the uploads of
    /// repositories, which only their formats may remove.
    pub fn start_lifecycle(&self) {
        // Weak, because `Access` holds the engine, which must be freed when a node reopens.
        let access = Arc::downgrade(&self.access);
        self.engine.start_lifecycle(Arc::new(move |bucket, owner| {
            // A new leader may not have served a request since a repository was created. If the
            // repositories are unknown, the whole bucket is spared.
            let Some(access) = access.upgrade().filter(|access| access.refresh().is_ok()) else {
                return vec![String::new()];
            };
            let directory = access.glance();
            let repositories = directory.repositories.in_bucket(bucket).iter();
            repositories.filter(|it| it.owner == owner).map(|it| it.prefix.clone()).collect()
        }));
    }

    /// The rules of a bucket, if it has any.
    pub fn lifecycle(
        &self,
        get: &Authorized<BucketSetting, BucketRef>,
    ) -> Result<Option<LifecycleRules>, BucketError> {
        get.expect_action(BucketSetting::GetLifecycleConfiguration);
        self.engine.lifecycle(get.input())
    }

    /// How far a bucket is in carrying out its rules; `None` if it has none.
    pub fn lifecycle_status(
        &self,
        get: &Authorized<BucketSetting, BucketRef>,
    ) -> Result<Option<LifecycleStatus>, BucketError> {
        get.expect_action(BucketSetting::GetLifecycleConfiguration);
        self.engine.lifecycle_status(get.input())
    }

    /// Replaces the rules of a bucket, or removes them.
    pub fn set_lifecycle(
        &self,
        put: Authorized<BucketSetting, BucketRef>,
        rules: Option<LifecycleRules>,
    ) -> BoxFuture<'_, Result<(), BucketError>> {
        Box::pin(async move {
            put.expect_action(BucketSetting::PutLifecycleConfiguration);
            let before = self.engine.lifecycle(put.input())?;
            if before.is_none() && rules.is_none() && self.engine.is_settled() {
                return Ok(());
            }
            let mut entry = self.access.entry(AuditTopic::Buckets, &put);
            (entry.before, entry.after) = (describe(before.as_ref()), describe(rules.as_ref()));
            let engine = self.audited(&put, &entry);
            engine.set_lifecycle(put.input(), rules).await.inspect(|()| entry.log())
        })
    }

    /// What draft rules would remove. The result names keys, so it takes the right to list them.
    pub fn preview_lifecycle(
        &self,
        list: &Authorized<action::ListBucketVersions, BucketRef>,
        request: &PreviewRequest,
    ) -> Result<Preview, BucketError> {
        self.engine.preview_lifecycle(list.input(), request)
    }
}

fn describe(rules: Option<&LifecycleRules>) -> Properties {
    let Some(rules) = rules.map(LifecycleRules::rules) else { return Properties::new() };
    let mut described = properties([("lifecycle rules", rules.len().to_string())]);
    let first = rules.iter().take(AUDITED_RULES_MAX);
    described.extend(first.map(|rule| (format!("rule {}", rule.id), describe_rule(rule))));
    described
}

fn describe_rule(rule: &Rule) -> String {
    let filter = &rule.filter;
    let tags = filter.tags.iter().map(|tag| format!("tag {}={}", tag.key, tag.value));
    let conditions = [
        (!rule.is_enabled).then(|| "disabled".to_owned()),
        (!filter.key_prefix().is_empty()).then(|| format!("prefix {}", filter.key_prefix())),
        filter.larger_than.map(|bytes| format!("larger than {bytes} bytes")),
        filter.smaller_than.map(|bytes| format!("smaller than {bytes} bytes")),
    ];
    let actions = [
        rule.expiry.map(|expiry| match expiry {
            Expiry::Days(days) => format!("expire after {days} days"),
            Expiry::Date(date) => {
                let since_1970 = Duration::from_millis(date.as_millis());
                let date = jiff::Timestamp::UNIX_EPOCH.checked_add(since_1970);
                format!("expire at {}", date.unwrap_or(jiff::Timestamp::MAX))
            }
        }),
        (rule.removes_markers == Some(true)).then(|| "remove expired delete markers".to_owned()),
        rule.noncurrent.map(|it| format!("remove noncurrent versions after {} days", it.days)),
        rule.noncurrent.and_then(|it| it.keep).map(|keep| format!("keep the newest {keep}")),
        rule.abort_upload_days.map(|days| format!("abort uploads after {days} days")),
        (!rule.transitions.is_empty()).then(|| format!("transitions: {}", rule.transitions.len())),
    ];
    let parts = conditions.into_iter().flatten().chain(tags).chain(actions.into_iter().flatten());
    parts.collect::<Vec<_>>().join(", ")
}
