//! Reading, replacing and removing the rules of a bucket.

use coffer_types::{BucketId, GroupId};

use crate::bucket::{BucketError, BucketRef, read};
use crate::index::IndexView;
use crate::metadata::MetadataError;
use crate::metadata::command::{Command, Outcome};
use crate::metadata::command::{LifecycleCommand, RuleContext};
use crate::metadata::lifecycle::{ConfigurationRow, Source};
use crate::metadata::query;
use crate::metadata::rows::{BucketRow, BucketState};
use crate::model::LifecycleRules;
use crate::store::Store;

/// An open bucket, and its group's index at one position.
pub(super) struct OpenBucket {
    pub(super) id: BucketId,
    pub(super) group: GroupId,
    pub(super) settings: BucketRow,
    pub(super) view: IndexView,
}

impl OpenBucket {
    pub(super) fn find(store: &Store, bucket: &BucketRef) -> Result<Self, BucketError> {
        let (id, group) = read::place(store, bucket)?;
        Self::read(store, id, group)?.ok_or_else(|| BucketError::NotFound(bucket.name().clone()))
    }

    pub(super) fn read(
        store: &Store,
        id: BucketId,
        group: GroupId,
    ) -> Result<Option<Self>, MetadataError> {
        let view = store.view(group);
        let settings = query::bucket(&view, id)?.filter(|row| row.state == BucketState::Open);
        Ok(settings.map(|settings| Self { id, group, settings, view }))
    }
}

/// What the rules of a bucket depend on at the moment.
pub(super) fn context(store: &Store, bucket: &BucketRef) -> Result<RuleContext, BucketError> {
    let owner = match bucket.owner() {
        Some(owner) => owner,
        None => read::get(store, bucket.name())?.owner,
    };
    Ok(store.lifecycle().context(bucket.name(), owner))
}

pub(crate) fn get(
    store: &Store,
    bucket: &BucketRef,
) -> Result<Option<LifecycleRules>, BucketError> {
    let open = OpenBucket::find(store, bucket)?;
    Ok(open.view.row::<ConfigurationRow>(&ConfigurationRow::key(open.id))?.map(|row| row.rules))
}

/// Replaces the rules, or removes them.
pub(crate) async fn set(
    store: &Store,
    bucket: &BucketRef,
    rules: Option<LifecycleRules>,
) -> Result<(), BucketError> {
    let OpenBucket { id, group, .. } = OpenBucket::find(store, bucket)?;
    let command = match rules {
        Some(rules) => {
            LifecycleCommand::Set { bucket: id, rules, context: context(store, bucket)? }
        }
        None => LifecycleCommand::Remove { bucket: id },
    };
    // The command is applied even if the caller stops waiting for it, so a task wakes the job.
    let (answer, answered) = tokio::sync::oneshot::channel();
    let task = store.clone();
    let commit = async move {
        let outcome = task.commit(group, Command::Lifecycle(command)).await;
        task.lifecycle().changed.notify_one();
        // A caller that went away needs no answer.
        let _ = answer.send(outcome);
    };
    store.world().runtime.spawn("lifecycle-rules", Box::pin(commit));
    match answered.await.unwrap_or(Err(MetadataError::Unavailable))? {
        Outcome::NoBucket => Err(BucketError::NotFound(bucket.name().clone())),
        _ => Ok(()),
    }
}
