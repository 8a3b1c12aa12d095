//! Shortens the day of lifecycle rules, for tests.
//!
//! A short day in a store with real data would delete it within seconds. So only the start that
//! creates a store can choose one, and records it in a document: milliseconds, 8 bytes big-endian.

use std::time::Duration;

use coffer_types::GroupId;

use crate::documents::{self, DocumentError, PutDocument};
use crate::metadata::query;
use crate::model::Day;
use crate::model::kinds::LIFECYCLE;
use crate::store::Store;

const NAME: &str = "day";

/// Why the length of a day is rejected.
#[derive(Debug, thiserror::Error)]
pub enum DayError {
    /// It is too short or too long.
    #[error("a lifecycle day must be between 1 ms and 24 h")]
    OutOfRange,
    /// The store was created with another one.
    #[error(
        "this store was created with a lifecycle day of {created:?}, and accepts no shorter or \
         other one: remove the setting, or use a new data directory"
    )]
    NotCreatedWith {
        /// The length that it was created with.
        created: Duration,
    },
    /// It could not be read or recorded.
    #[error("the lifecycle day could not be read or stored")]
    Document(#[from] DocumentError),
}

/// Uses this length from now on, if the store accepts it.
pub(crate) async fn set(store: &Store, length: Duration) -> Result<(), DayError> {
    let day = Day::new(length).ok_or(DayError::OutOfRange)?;
    if day == Day::CALENDAR {
        return Ok(());
    }
    if store.cluster().is_some() && recorded(store)?.is_none() {
        record_if_unused(store, day).await?;
    }
    match recorded(store)? {
        Some(created) if created == day => {}
        None if store.lifecycle().is_new_store => record(store, day).await?,
        other => {
            return Err(DayError::NotCreatedWith {
                created: other.unwrap_or(Day::CALENDAR).length(),
            });
        }
    }
    store.lifecycle().day.get_or_init(|| day);
    Ok(())
}

/// No single start creates a cluster, so it counts as new while it has no bucket.
async fn record_if_unused(store: &Store, day: Day) -> Result<(), DocumentError> {
    store.barrier().await?;
    if !query::bucket_names(&store.view(GroupId::SYSTEM))?.is_empty() {
        return Ok(());
    }
    match record(store, day).await {
        // Another node came first.
        Err(DocumentError::Conflict { .. }) => Ok(()),
        result => result,
    }
}

fn recorded(store: &Store) -> Result<Option<Day>, DocumentError> {
    let document = documents::access::get(store, LIFECYCLE, NAME)?;
    let millis =
        document.and_then(|it| it.bytes.as_slice().try_into().ok()).map(u64::from_be_bytes);
    Ok(millis.map(Duration::from_millis).and_then(Day::new))
}

async fn record(store: &Store, day: Day) -> Result<(), DocumentError> {
    let put = PutDocument {
        kind: LIFECYCLE,
        name: NAME.to_owned(),
        expected_revision: Some(0),
        bytes: Some(day.as_millis().to_be_bytes().to_vec().into()),
    };
    documents::access::put(store, &[put]).await.map(drop)
}
