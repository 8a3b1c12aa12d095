//! Verifying shards on the device itself, for the scrub. Everything here blocks.
//!
//! Neighbours in a segment are read together, so that small objects do not cost a seek each. As in
//! [`super::read`], nothing is locked: bytes are damaged only if their place was the same before
//! and after they were read.

use std::collections::BTreeMap;
use std::io;

use bytes::Bytes;
use coffer_types::ExtentId;

use super::LocalDrive;
use super::read::{LOOKUPS, read_error};
use super::shards::{Location, ShardKey};
use crate::format::block_checksums;
use crate::limits::BLOCK_LEN;
use crate::ports::{Flaw, OpenMode, ReadError, ShardRange};

/// Fragments that begin within the same window of a segment may be read together.
const WINDOW: u64 = 1 << 20;

type Placed = (ShardKey, Location);

impl LocalDrive {
    /// Reads the whole shards that these runs are in. An error says nothing about them.
    pub(crate) fn verify(
        &self,
        shards: impl IntoIterator<Item = ShardRange>,
    ) -> Result<BTreeMap<ExtentId, Flaw>, ReadError> {
        let (mut flaws, mut all) = (BTreeMap::new(), Vec::new());
        for ShardRange { extent, shard, offset, len } in shards {
            let fragments = self.shards().fragments(extent, shard)?;
            if bytes(&fragments) < offset + len {
                flaws.insert(extent, Flaw::Missing);
            }
            all.extend(fragments);
        }
        all.sort_unstable_by_key(|(_, it)| (it.segment, it.offset));
        for neighbours in all.chunk_by(|(_, one), (_, next)| are_neighbours(one, next)) {
            for key in self.doubtful(neighbours) {
                if self.is_damaged(key)? {
                    flaws.entry(key.extent).or_insert(Flaw::Damaged);
                }
            }
        }
        Ok(flaws)
    }

    /// The bytes that the drive has a place for of a shard.
    pub(crate) fn stored(&self, extent: ExtentId, shard: u16) -> Result<u64, ReadError> {
        Ok(bytes(&self.shards().fragments(extent, shard)?))
    }

    /// Reads one fragment, if it still exists, and lists it if it is damaged.
    pub(crate) fn is_damaged(&self, key: ShardKey) -> Result<bool, ReadError> {
        for _ in 0..LOOKUPS {
            let Some(location) = self.shards().get(key)? else { return Ok(false) };
            let read = self.read_device(&location, &location);
            // So that the mover writes it again, and its segment can go.
            let is_doomed = self.pool().is_one_of_many()
                && self.pool().segment(location.segment).is_some_and(|it| it.header.is_err());
            match read.map_err(|error| read_error(key.extent, &error)) {
                Ok(bytes) if block_checksums(&bytes) == location.checksums && !is_doomed => {
                    return Ok(false);
                }
                Err(error @ ReadError::NotNow { .. }) => return Err(error),
                _ => {}
            }
            if self.shards().get(key)?.is_some_and(|now| now.place() == location.place()) {
                self.shards().note_damaged(key, &location)?;
                return Ok(true);
            }
        }
        Err(ReadError::NotNow { extent: key.extent, why: "it keeps moving".to_owned() })
    }

    /// The fragments that one read of them all does not prove intact.
    fn doubtful(&self, neighbours: &[Placed]) -> Vec<ShardKey> {
        let (first, last) = (&neighbours[0].1, &neighbours[neighbours.len() - 1].1);
        let bytes = self.read_device(first, last).unwrap_or_default();
        let is_intact = |it: &Location| {
            let start = usize::try_from(it.offset - first.offset).expect("within a window");
            let own = bytes.get(start..start + it.len as usize);
            own.is_some_and(|own| block_checksums(own) == it.checksums)
        };
        neighbours.iter().filter(|(_, it)| !is_intact(it)).map(|(key, _)| *key).collect()
    }

    /// The file is opened anew, which also finds one that was deleted while the pool has it open.
    fn read_device(&self, first: &Location, last: &Location) -> io::Result<Bytes> {
        let path = self.paths().segment(first.segment);
        let len = usize::try_from(end(last) - first.offset).map_err(io::Error::other)?;
        self.world.file_system.open(&path, OpenMode::Read)?.read_uncached(first.offset, len)
    }
}

fn bytes(fragments: &[Placed]) -> u64 {
    fragments.iter().map(|(_, it)| u64::from(it.len)).sum()
}

fn are_neighbours(one: &Location, next: &Location) -> bool {
    (one.segment, one.offset / WINDOW) == (next.segment, next.offset / WINDOW)
        && next.offset <= end(one) + BLOCK_LEN as u64
}

fn end(location: &Location) -> u64 {
    location.offset + u64::from(location.len)
}
