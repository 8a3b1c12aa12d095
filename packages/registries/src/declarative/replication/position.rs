//! How far the logs of other repositories have been received.
//!
//! A position only saves work and exposes gaps and forks. It may lag or be forgotten, because the
//! markers of applied events prevent duplicates.

use coffer_storage_engine::object::ETag;
use serde::{Deserialize, Serialize};

use crate::failure::{Failure, Kind};
use crate::json;
use crate::store::{Expect, Reader, Stored, Writer};

const PATH: &str = ".coffer/declarative/upkeep/positions";
const FORMAT: u32 = 1;
const SOURCES_MAX: usize = 16;

/// The last event that was received from one log.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) log: String,
    pub(super) sequence: u64,
    pub(super) hash: String,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Positions {
    format: u32,
    /// The most recently advanced comes first.
    sources: Vec<Position>,
    #[serde(skip)]
    etag: Option<ETag>,
}

impl Positions {
    pub(super) async fn read(reader: &Reader) -> Result<Self, Failure> {
        let Some((stored, etag)) = reader.json::<Self>(PATH).await? else {
            return Ok(Self { format: FORMAT, sources: Vec::new(), etag: None });
        };
        if stored.format > FORMAT {
            let message = "a newer version of Coffer has replicated this repository: use that one";
            return Err(Failure::new(Kind::Internal, message));
        }
        Ok(Self { etag: Some(etag), ..stored })
    }

    /// The position in a log, which is its start if the log is unknown.
    pub(super) fn of(&self, log: &str) -> Position {
        let known = self.sources.iter().find(|position| position.log == log).cloned();
        known.unwrap_or_else(|| Position { log: log.to_owned(), ..Position::default() })
    }

    /// The sequence number reached in the most recent source.
    pub(super) fn latest(&self) -> u64 {
        self.sources.first().map_or(0, |position| position.sequence)
    }
}

/// Stores a position, unless the stored one is further already.
pub(super) async fn advance(writer: &Writer, position: Position) -> Result<(), Failure> {
    let _turn = writer.shared.turn(writer.repository(), PATH).await;
    let mut positions = Positions::read(writer).await?;
    if positions.of(&position.log).sequence >= position.sequence {
        return Ok(());
    }
    positions.sources.retain(|other| other.log != position.log);
    positions.sources.insert(0, position);
    positions.sources.truncate(SOURCES_MAX);
    let stored = Stored::json(PATH).expecting(Expect::seen(positions.etag.take()));
    let mut commit = writer.begin();
    commit.put_bytes(stored, json::bytes(&positions)).await?;
    commit.finish(&[]).await
}

pub(super) async fn forget_all(writer: &Writer) -> Result<(), Failure> {
    let _turn = writer.shared.turn(writer.repository(), PATH).await;
    if !writer.has(PATH).await? {
        return Ok(());
    }
    let mut commit = writer.begin();
    commit.delete(PATH)?;
    commit.finish(&[("replication", "restarted")]).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        let golden = r#"{"format":1,"sources":[{"log":"0a","sequence":7,"hash":"1b"}]}"#;
        let positions: Positions = serde_json::from_str(golden).expect("readable");
        assert_eq!((positions.of("0a").sequence, positions.of("0b").sequence), (7, 0));
        assert_eq!(serde_json::to_string(&positions).expect("writable"), golden);
    }
}
