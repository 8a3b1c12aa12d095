//! What is known about the advisories of a cache, apart from their contents.

use std::collections::BTreeSet;

use coffer_package_types::{LoadedAdvisories, Sources};
use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use crate::failure::{Failure, if_readable};
use crate::json;
use crate::store::{Expect, Reader, Stored, Writer};
use crate::text::iso;

pub(crate) const STATE: &str = ".coffer/advisories/state";

/// This JSON is a stored format.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct State {
    pub(crate) loaded: Option<LoadedAdvisories>,
    /// The fingerprint of the feed's URL, to which the next four fields belong.
    pub(crate) feed: String,
    pub(crate) attempted: Timestamp,
    pub(crate) error: Option<String>,
    /// Whether every request for the feed has failed, as with a mistyped URL.
    pub(crate) has_only_failed: bool,
    /// The feed's entity tag.
    pub(crate) validator: Option<String>,
    /// The IDs of advisories that have begun to affect a held release.
    pub(crate) unacknowledged: BTreeSet<String>,
}

impl State {
    /// With the condition for replacing it. A damaged one counts as empty, so that loading repairs it.
    pub(crate) async fn read(reader: &Reader) -> Result<(Self, Expect), Failure> {
        let Some(info) = reader.head(STATE).await? else {
            return Ok((Self::default(), Expect::Nothing));
        };
        let state = if_readable(reader.json(STATE).await)?.flatten();
        Ok((state.map(|it| it.0).unwrap_or_default(), Expect::Tag(info.etag)))
    }

    /// Begins the alert about these advisories.
    pub(crate) async fn add_unacknowledged(
        writer: &Writer,
        ids: Vec<String>,
    ) -> Result<(), Failure> {
        let _turn = writer.shared.turn(writer.repository(), STATE).await;
        let (mut state, expect) = Self::read(writer).await?;
        if ids.iter().all(|it| state.unacknowledged.contains(it)) {
            return Ok(());
        }
        state.unacknowledged.extend(ids);
        let mut commit = writer.begin();
        commit.put_bytes(Stored::json(STATE).expecting(expect), json::bytes(&state)).await?;
        commit.finish(&[]).await
    }

    /// Why the advisories cannot be relied on.
    pub(crate) fn problem(&self, sources: &Sources, now: Timestamp) -> Option<String> {
        let error = self.feed_error(sources);
        let problem = match &self.loaded {
            None if sources.blocks_by_advisory() => {
                "no advisories are loaded, so none blocks anything".to_owned()
            }
            None if error.is_some() => "no advisories are loaded".to_owned(),
            Some(loaded) if loaded.time.plus(2 * sources.advisory_interval()) < now => {
                format!("the advisories are stale, from {}", iso(loaded.time, false))
            }
            Some(loaded) if loaded.time > now.plus(sources.advisory_interval()) => {
                format!(
                    "the advisories were loaded at {}, by a wrong clock",
                    iso(loaded.time, false)
                )
            }
            // It will not recover by itself, so there is no reason to wait until they are stale.
            Some(_) if self.has_only_failed && error.is_some() => {
                "the advisory feed has never worked".to_owned()
            }
            _ => return None,
        };
        Some(error.map_or_else(|| problem.clone(), |error| format!("{problem}: {error}")))
    }

    pub(crate) fn feed_error(&self, sources: &Sources) -> Option<&str> {
        self.error.as_deref().filter(|_| !sources.advisory_feed.is_empty())
    }
}
