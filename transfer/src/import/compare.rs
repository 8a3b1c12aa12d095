//! Compares a version that is on both sides. Tags, ACLs and locks change without a new version, and
//! follow the source unless a client has changed them here.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use coffer_access::action::{self, ObjectSetting};
use coffer_storage_engine::attributes::{
    AttributeChange, Attributes, ChangeAttributes, LegalHold, RetentionMode,
};
use coffer_storage_engine::import::StoredVersion;
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ObjectError, ReadCondition, ReadOptions};
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};

use super::consent::{NOT_SHOWN, Removal};
use super::describe::{Description, Version};
use super::error::{ImportError, Result};
use super::report::Severity;
use crate::source::listing::bare_etag;
use crate::source::{Portion, header};

/// Whether the source has to be asked about it. Only MinIO lists tags, and no listing shows locks.
pub(super) fn is_needed(version: Version<'_>, own: &StoredVersion) -> bool {
    let Version { bucket, listed, .. } = version;
    let has_other_tags = listed.tags.as_ref().is_some_and(|query| {
        let theirs = form_urlencoded::parse(query.as_bytes());
        let ours = own.info.attributes.as_ref().map(|it| it.tags.clone()).unwrap_or_default();
        theirs.count() != ours.len() || { theirs }
            .any(|(key, value)| ours.get(&key) != Some(&value))
    });
    let is_reset = own.has_own_attributes && bucket.run.source_wins();
    !listed.is_marker
        && (bucket.run.request.verify || bucket.traits.has_lock || has_other_tags || is_reset)
}

pub(super) async fn run(version: Version<'_>, own: &StoredVersion) -> Result<()> {
    let (run, mut attempts) = (&version.bucket.run, 0);
    while let Err(error) = attempt(version, own).await {
        if let Err(error) = run.back_off(&mut attempts, error).await {
            if run.request.verify || !error.is_gone() {
                version.miss(&format!("it could not be compared: {}", run.tolerate(error)?));
            }
            return Ok(());
        }
    }
    run.failures_in_a_row.store(0, Ordering::Relaxed);
    Ok(())
}

async fn attempt(version: Version<'_>, own: &StoredVersion) -> Result<()> {
    let (bucket, run, stored) = (version.bucket, &version.bucket.run, &own.info);
    let _turn = version.turn().await;
    let portion = if run.request.verify { Portion::All } else { Portion::Headers };
    let response = bucket.source.read(version.address(), portion).await?;
    if bare_etag(header(response.headers(), "etag"))
        .is_some_and(|it| !it.is_empty() && it != stored.etag.as_str())
    {
        return Err(ImportError::Changed);
    }
    let Description { object, losses } = version.describe(response.headers()).await?;
    if run.request.verify {
        let theirs =
            digest(run.bandwidth.pieces(response).map_err(ObjectError::Body).boxed()).await?;
        let get = GetObject {
            bucket: bucket.local()?,
            key: stored.key.clone(),
            version: Some(stored.version),
            range: None,
            part: None,
            condition: ReadCondition::default(),
            options: ReadOptions { expected: Some(stored.position), customer_key: None },
        };
        let ours = bucket.store().get_object(run.caller.authorize(action::GetObject, get)?).await?;
        if digest(ours.body).await? != theirs {
            version.miss("its content differs: delete it here, and import again");
        } else if object.headers != stored.headers || object.user_metadata != stored.user_metadata {
            version.miss("its headers or metadata differ: delete it here, and import again");
        } else {
            bucket.count(|counts| counts.verified += 1);
        }
    }
    for loss in &losses {
        version.warn(loss);
    }
    follow(version, own, object.attributes).await
}

async fn digest(
    mut pieces: BoxStream<'static, Result<Bytes, ObjectError>>,
) -> Result<blake3::Hash> {
    let mut hasher = blake3::Hasher::new();
    while let Some(piece) = pieces.try_next().await? {
        hasher.update(&piece);
    }
    Ok(hasher.finalize())
}

pub(super) fn is_held(attributes: &Attributes) -> bool {
    attributes.legal_hold.as_ref().is_some_and(|hold| hold.is_on)
}

/// What makes our attributes like theirs. `hardens` says that a governance retention becomes compliance.
fn changes(
    ours: &Attributes,
    theirs: Attributes,
    hardens: bool,
) -> Vec<(ObjectSetting, AttributeChange)> {
    let hold = theirs.legal_hold.clone().unwrap_or(LegalHold::requested(false));
    let retention =
        AttributeChange::Retention { retention: theirs.retention, bypass_governance: hardens };
    let changes = [
        (
            is_held(&theirs) != is_held(ours),
            ObjectSetting::PutObjectLegalHold,
            AttributeChange::LegalHold(hold),
        ),
        (
            theirs.tags != ours.tags,
            ObjectSetting::PutObjectTagging,
            AttributeChange::Tags(theirs.tags),
        ),
        (
            theirs.access != ours.access,
            ObjectSetting::PutObjectAcl,
            AttributeChange::Access(theirs.access),
        ),
        (theirs.retention != ours.retention, ObjectSetting::PutObjectRetention, retention),
    ];
    changes
        .into_iter()
        .filter_map(|(differs, action, change)| differs.then_some((action, change)))
        .collect()
}

async fn follow(version: Version<'_>, own: &StoredVersion, theirs: Attributes) -> Result<()> {
    let (bucket, run, stored) = (version.bucket, &version.bucket.run, &own.info);
    let ours = stored.attributes.as_deref().cloned().unwrap_or_default();
    let until = |it: &Attributes| it.retention.map(|retention| retention.until);
    let mode = |it: &Attributes| it.retention.map(|retention| retention.mode);
    let hardens = [mode(&ours), mode(&theirs)]
        == [Some(RetentionMode::Governance), Some(RetentionMode::Compliance)];
    let is_stronger =
        hardens || until(&theirs) > until(&ours) || (is_held(&theirs) && !is_held(&ours));
    let changes = changes(&ours, theirs, hardens);
    if changes.is_empty() {
        return Ok(());
    }
    let is_reset = own.has_own_attributes && run.source_wins();
    if is_reset && !bucket.may_remove(|id| Removal::Attributes(id, stored)) {
        version.warn(&format!("its tags, ACL or lock were changed here: {NOT_SHOWN}"));
        return Ok(());
    }
    for (action, change) in changes {
        let (key, expected) = (stored.key.clone(), Some(stored.position));
        let change = ChangeAttributes {
            bucket: bucket.local()?,
            key,
            version: Some(stored.version),
            expected,
            change,
        };
        let allowed = run.caller.authorize(action, change.clone())?;
        if bucket.is_dry_run() {
            continue;
        }
        let mut done = bucket.store().import_attribute(&run.allowed, allowed).await;
        // A hold that somebody has placed here stays, like any lock.
        let is_release = action == ObjectSetting::PutObjectLegalHold && is_held(&ours);
        if matches!(done, Err(ObjectError::PreconditionFailed(_))) && is_reset && !is_release {
            let allowed = run.caller.authorize(action, change)?;
            done = bucket.store().change_attributes(allowed).await.map(drop);
        }
        let why = match done {
            Ok(()) => continue,
            Err(ObjectError::PreconditionFailed(_)) if is_release => {
                "it has a legal hold only here: release it, and run again"
            }
            Err(ObjectError::PreconditionFailed(_)) => {
                "its tags, ACL or lock were changed here, and no longer follow the source"
            }
            Err(ObjectError::Locked(_)) => {
                "its retention differs at the source, and an import can only extend one"
            }
            Err(error) => return Err(error.into()),
        };
        if is_stronger || run.difference() != Severity::Note {
            version.warn(why);
        } else {
            version.note(why);
        }
        return Ok(());
    }
    if run.source_wins() {
        version.note("its tags, ACL or lock become those of the source");
    }
    bucket.count(|counts| counts.updated += 1);
    Ok(())
}
