//! What draft rules would remove. It uses the evaluation of the job, and changes nothing.

use std::fmt;
use std::str::FromStr;

use coffer_types::{ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::keys;
use super::rules::{OpenBucket, context};
use crate::bucket::{BucketError, BucketRef};
use crate::format::command_header::LogTimes;
use crate::metadata::lifecycle::{ActiveRules, History, Walk};
use crate::model::{LifecycleRules, RemovalCounts, RemovalKind};
use crate::store::Store;

/// How many keys a preview names.
const SAMPLES: usize = 5;
/// How many times more rows a preview reads than a step of a sweep changes.
const STEPS: usize = 10;

/// Which rules to try.
#[derive(Clone, Debug)]
pub struct PreviewRequest {
    /// The draft.
    pub rules: LifecycleRules,
    /// On which date; `None` means the current time. The bucket is taken as it is, so versions that
    /// other removals would make noncurrent until then are not counted as such.
    pub at: Option<Timestamp>,
    /// Where an earlier call with the same rules has stopped.
    pub after: Option<PreviewCursor>,
}

/// What rules would remove among the keys that one call has evaluated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preview {
    /// What would be removed.
    pub removals: RemovalCounts,
    /// Versions that would stay because they are locked.
    pub locked: u64,
    /// The first five keys with a removal.
    pub keys: Vec<ObjectKey>,
    /// How many versions and uploads were evaluated.
    pub scanned: u64,
    /// Where to continue; `None` at the end.
    pub next: Option<PreviewCursor>,
}

/// Where a preview continues. Its text is opaque, and may have a few thousand characters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewCursor {
    key: ObjectKey,
    walk: Walk,
}

/// A text that is not a cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the cursor is not one that a preview returned")]
pub struct InvalidCursor;

impl fmt::Display for PreviewCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = crate::encoding::append(self, Vec::new()).map_err(|_| fmt::Error)?;
        f.write_str(&hex_simd::encode_to_string(bytes, hex_simd::AsciiCase::Lower))
    }
}

impl FromStr for PreviewCursor {
    type Err = InvalidCursor;

    fn from_str(text: &str) -> Result<Self, InvalidCursor> {
        let bytes = hex_simd::decode_to_vec(text).map_err(|_| InvalidCursor)?;
        postcard::from_bytes(&bytes).map_err(|_| InvalidCursor)
    }
}

/// Evaluates a bounded number of versions and uploads.
pub(crate) fn preview(
    store: &Store,
    bucket: &BucketRef,
    request: &PreviewRequest,
) -> Result<Preview, BucketError> {
    let OpenBucket { id, settings, view, .. } = OpenBucket::find(store, bucket)?;
    let packed = ActiveRules::encode(&request.rules, &context(store, bucket)?);
    let active = ActiveRules::decode(&packed)?;
    let limit = active.step_len(STEPS * store.limits().sweep_rows as usize);
    let after = request.after.as_ref().map(|cursor| &cursor.key);
    let fresh = keys::page(&view, id, &active.prefixes(), after, limit)?;
    let fresh = fresh.into_iter().map(|key| PreviewCursor { key, walk: Walk::default() });
    let (clock, residents) = (store.clock_history(), store.residents()?);
    let now = Some(times_at(super::now(store), request.at));
    let (mut preview, mut budget) = (Preview::default(), limit);
    for PreviewCursor { key, mut walk } in request.after.clone().into_iter().chain(fresh) {
        let rules = active.for_key(&key)?;
        let history = History {
            source: &view,
            bucket: id,
            settings: &settings,
            key: &key,
            rules: &rules,
            now,
            clock: Some(&clock),
        };
        walk.locked = 0;
        let found = history.advance(&mut walk, &mut budget)?;
        preview.locked += walk.locked;
        for due in &found {
            if !residents.prevents(&view, id, &key, due.removal)? {
                preview.removals.count(due.removal.kind, due.bytes);
            }
        }
        let removes = found.iter().any(|it| !matches!(it.removal.kind, RemovalKind::Transition(_)));
        if removes && preview.keys.len() < SAMPLES {
            preview.keys.push(key.clone());
        }
        // Each key costs at least one row, so a full page of keys uses up the budget.
        if budget == 0 {
            preview.next = Some(PreviewCursor { key, walk });
            break;
        }
    }
    preview.scanned = (limit - budget) as u64;
    Ok(preview)
}

/// The times on a date, if the store keeps running until then.
fn times_at(now: LogTimes, date: Option<Timestamp>) -> LogTimes {
    let clock = date.unwrap_or(now.clock);
    let ahead = clock.since(now.clock);
    LogTimes { clock, log: now.log.plus(ahead) }
}
