//! The files of a backup target.
//!
//! ```text
//! coffer-backup          text: the format, and the store that the target belongs to
//! backups/NUMBER-HASH    a manifest: one backup. Written last, so it is the commit point
//! rows/HASH              a chunk: consecutive rows of one table, as a dump without a position;
//!                        or a delta: later changes to some chunks
//! places/HASH            for a chunk of the table `extents`: the pack and offset of each
//! packs/HASH             the bytes of extents, one after the other, and nothing else
//! unfinished/HASH        the places of one pack, until a manifest has it
//! damaged/HASH           empty: the file of this hash does not have it any more
//! locks/WRITER.lock      text: when this writer was last seen
//! ```
//!
//! HASH is the BLAKE3 of the file's content in hexadecimal. Manifests and places are four bytes of
//! magic, a version byte, and postcard of the structures below: **the order of fields is on disk**.
//!
//! Places have version 1, and manifests version 3. Version 2 of a manifest appends a list with the
//! [`Chunk::delta`] of every chunk to version 1, and version 3 appends [`Tiered`] to that.

mod delta;

use std::fmt;

use coffer_types::{ExtentId, GroupId, StoreId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use self::delta::Delta;
use super::{Fields, FormatError};

const VERSION: u8 = 1;
const VERSION_WITH_DELTAS: u8 = 2;
const VERSION_WITH_TIERS: u8 = 3;
const MANIFEST: [u8; 4] = *b"CBAK";
const PLACES: [u8; 4] = *b"CPLC";
/// Begins the note with [`Summary::unreached`]. As a field it would keep older versions from reading it.
const UNREACHED: &str = "unreached ";

/// A file, by its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Blob {
    /// BLAKE3 of its bytes.
    pub hash: [u8; 32],
    /// How many they are.
    pub len: u64,
}

impl Blob {
    /// The file with these bytes.
    pub fn of(bytes: &[u8]) -> Self {
        Self { hash: blake3::hash(bytes).into(), len: bytes.len() as u64 }
    }

    /// The file with this name and length, if the name is a hash.
    pub fn named(name: &str, len: u64) -> Option<Self> {
        let blob = Self { hash: blake3::Hash::from_hex(name).ok()?.into(), len };
        (blob.name() == name).then_some(blob)
    }

    /// Its name in its folder.
    pub fn name(&self) -> String {
        blake3::Hash::from(self.hash).to_string()
    }
}

/// One backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The marks of the drives: a program has to know them to read the rows.
    pub features: u64,
    /// The store.
    pub store: StoreId,
    /// The id of the key that has sealed its secrets.
    pub key: [u8; 8],
    /// That key under a passphrase, if it goes along.
    pub sealed_key: Option<Vec<u8>>,
    /// Which copy of the store has made it: a [`WriterId`].
    pub writer: String,
    /// The first id that no extent has. It also tells the process that made the backup.
    pub newer: ExtentId,
    /// What people want to know about it.
    pub summary: Summary,
    /// By group number.
    pub groups: Vec<Rows>,
}

/// The text in [`Manifest::writer`]: `NAME`, or `NAME CHAIN TOKEN PROTECTED` with hexadecimal numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WriterId<'a> {
    /// The id of a drive, a hyphen, and the inode number of its directory.
    pub(crate) name: &'a str,
    /// Earlier versions wrote none.
    pub(crate) link: Option<Link>,
}

/// Ties a backup to the history of the store that made it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    /// The same in all backups to a target, until it is taken over.
    pub(crate) chain: u64,
    /// A random number that the store recorded before it wrote the manifest.
    pub(crate) token: u64,
    /// Backups up to this number are not pruned: the store was on another volume then.
    pub(crate) protected: u64,
}

impl<'a> WriterId<'a> {
    pub(crate) fn parse(text: &'a str) -> Self {
        let mut words = text.split(' ');
        let name = words.next().unwrap_or_default();
        let mut number = || u64::from_str_radix(words.next()?, 16).ok();
        let mut link = || Some(Link { chain: number()?, token: number()?, protected: number()? });
        Self { name, link: link() }
    }
}

impl fmt::Display for WriterId<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)?;
        let Some(Link { chain, token, protected }) = self.link else { return Ok(()) };
        write!(f, " {chain:x} {token:x} {protected:x}")
    }
}

/// A backup in figures.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The moment that it shows.
    pub time: Timestamp,
    /// Buckets.
    pub buckets: u64,
    /// Keys with a current version.
    pub objects: u64,
    /// Logical bytes of all versions.
    pub bytes: u64,
    /// Bytes that it added to the target.
    pub written: u64,
    /// Extents that it lacks, because they were damaged in the store, on drives that were away, or
    /// [unreached](Self::unreached).
    pub lacking: u64,
    /// What the caller wants to be readable without the store key.
    pub notes: Vec<String>,
    /// What it has of the data in tiers. Stored after the manifest.
    #[serde(skip)]
    pub tiered: Tiered,
}

impl Summary {
    /// The lacking extents whose tier was unavailable. The backup refers to them, and they may be intact.
    pub fn unreached(&self) -> u64 {
        let count = |note: &String| note.strip_prefix(UNREACHED)?.parse::<u64>().ok();
        self.notes.iter().find_map(count).unwrap_or(0)
    }

    /// The other lacking extents, which a restore cannot bring back.
    pub fn lost(&self) -> u64 {
        self.lacking.saturating_sub(self.unreached())
    }

    /// The notes that the caller gave.
    pub fn given_notes(&self) -> impl Iterator<Item = &String> {
        self.notes.iter().filter(|note| !note.starts_with(UNREACHED))
    }

    pub(crate) fn set_notes(&mut self, given: Vec<String>, unreached: u64) {
        self.notes = given;
        self.notes.extend((unreached > 0).then(|| format!("{UNREACHED}{unreached}")));
    }
}

/// The data that was in tiers at a backup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tiered {
    /// Its bytes.
    pub bytes: u64,
    /// Whether the backup has them. Otherwise it only refers to the tiers.
    pub is_included: bool,
}

impl Tiered {
    /// The bytes that only the tiers have.
    pub fn left_out(self) -> u64 {
        if self.is_included { 0 } else { self.bytes }
    }
}

/// The index of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rows {
    /// The term of its last command.
    pub term: u64,
    /// The index of that command.
    pub index: u64,
    /// Table after table, in the order of their keys.
    pub chunks: Vec<Chunk>,
}

/// Consecutive rows of one table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chunk {
    /// The name of the table.
    pub table: String,
    /// The first key, which its delta may have removed.
    pub first: Vec<u8>,
    /// The last key, which its delta may have removed.
    pub last: Vec<u8>,
    /// Its file in `rows/`.
    pub rows: Blob,
    /// In the table `extents`: where their bytes are.
    pub packed: Option<Packed>,
    /// The file in `rows/` with the changes since `rows` was written. Stored after the manifest.
    #[serde(skip)]
    pub delta: Option<Blob>,
}

/// The bytes of the extents of a chunk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Packed {
    /// Its file in `places/`.
    pub places: Blob,
    /// The packs that this file names, so that pruning need not read it.
    pub packs: Vec<Blob>,
    /// Extents that have no place.
    pub lacking: u64,
}

/// Where extents of a group are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Places {
    /// The group.
    pub group: GroupId,
    /// Each pack with extents in it, and their offsets.
    pub packs: Vec<(Blob, Vec<(Extent, u64)>)>,
}

/// An extent. Copies of a store could give an id to other bytes, so all three have to match.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Extent {
    /// Its id.
    pub id: ExtentId,
    /// Its length.
    pub len: u64,
    /// Plain CRC-64/NVME of its bytes.
    pub crc64: u64,
}

impl Manifest {
    /// Its bytes.
    pub fn encode(&self) -> Vec<u8> {
        let deltas: Vec<_> = self.chunks().map(|chunk| chunk.delta).collect();
        encode(MANIFEST, VERSION_WITH_TIERS, &(self, deltas, self.summary.tiered))
    }

    /// From its bytes.
    pub fn parse(bytes: &[u8]) -> Result<Self, FormatError> {
        let manifest = match parse(MANIFEST, VERSION, bytes) {
            Err(FormatError::Version(VERSION_WITH_DELTAS)) => {
                let (manifest, deltas): (Self, _) = parse(MANIFEST, VERSION_WITH_DELTAS, bytes)?;
                manifest.with_deltas(deltas)?
            }
            Err(FormatError::Version(VERSION_WITH_TIERS)) => {
                let (mut manifest, deltas, tiered): (Self, _, _) =
                    parse(MANIFEST, VERSION_WITH_TIERS, bytes)?;
                manifest.summary.tiered = tiered;
                manifest.with_deltas(deltas)?
            }
            other => other?,
        };
        let fits = |rows: &Rows| rows.term < u32::MAX.into() && rows.index < 1 << 62;
        manifest.groups.iter().all(fits).then_some(manifest).ok_or(FormatError::Field("position"))
    }

    fn with_deltas(mut self, deltas: Vec<Option<Blob>>) -> Result<Self, FormatError> {
        if deltas.len() != self.chunks().count() {
            return Err(FormatError::Field("deltas"));
        }
        let chunks = self.groups.iter_mut().flat_map(|rows| &mut rows.chunks);
        for (chunk, delta) in chunks.zip(deltas) {
            chunk.delta = delta;
        }
        Ok(self)
    }

    /// The chunks of all groups.
    pub fn chunks(&self) -> impl Iterator<Item = &Chunk> {
        self.groups.iter().flat_map(|rows| &rows.chunks)
    }
}

impl Places {
    /// Its bytes.
    pub fn encode(&self) -> Vec<u8> {
        encode(PLACES, VERSION, self)
    }

    /// From its bytes. Every extent lies within its pack.
    pub fn parse(bytes: &[u8]) -> Result<Self, FormatError> {
        let places: Self = parse(PLACES, VERSION, bytes)?;
        let fits = |(extent, pack, at): (Extent, Blob, u64)| {
            at.checked_add(extent.len).is_some_and(|end| at < end && end <= pack.len)
        };
        if places.iter().all(fits) { Ok(places) } else { Err(FormatError::Field("offset")) }
    }

    /// Each extent with its pack and its offset there.
    pub fn iter(&self) -> impl Iterator<Item = (Extent, Blob, u64)> {
        self.packs.iter().flat_map(|(pack, all)| all.iter().map(|(it, at)| (*it, *pack, *at)))
    }
}

fn encode(magic: [u8; 4], version: u8, value: &impl Serialize) -> Vec<u8> {
    crate::encoding::append(value, [&magic[..], &[version]].concat()).expect("only plain fields")
}

fn parse<T: DeserializeOwned>(magic: [u8; 4], version: u8, bytes: &[u8]) -> Result<T, FormatError> {
    let mut fields = Fields::new(bytes);
    if fields.array()? != magic {
        return Err(FormatError::Magic);
    }
    let found = fields.u8()?;
    if found != version {
        return Err(FormatError::Version(found));
    }
    match postcard::take_from_bytes(&bytes[fields.at()..]) {
        Ok((value, [])) => Ok(value),
        _ => Err(FormatError::Field("content")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A manifest with one chunk, followed by `deltas`.
    fn golden_manifest(version: u8, deltas: &[u8]) -> Vec<u8> {
        let fields: [&[u8]; 8] = [
            b"CBAK",
            &[version],
            &[0; 36],      // from the features to the summary
            &[1, 2, 3, 1], // one group with its term, its index and one chunk
            b"\x07objects\x01a\x01z",
            &[7; 33], // the hash and length of its file
            &[0],     // no packs
            deltas,
        ];
        fields.concat()
    }

    #[test]
    fn versions_1_and_2_are_read() {
        let bytes = golden_manifest(2, &[&[1, 1][..], &[9; 33]].concat());
        let mut manifest = Manifest::parse(&bytes).expect("it parses");
        assert_eq!(Manifest::parse(&manifest.encode()).as_ref(), Ok(&manifest));
        let delta = manifest.groups[0].chunks[0].delta.take();
        assert_eq!(delta, Some(Blob { hash: [9; 32], len: 9 }));
        assert_eq!(Manifest::parse(&golden_manifest(1, &[])), Ok(manifest));
    }

    #[test]
    fn version_3_keeps_its_bytes() {
        let bytes = golden_manifest(3, &[1, 0, 9, 1]);
        let manifest = Manifest::parse(&bytes).expect("it parses");
        assert_eq!(manifest.summary.tiered, Tiered { bytes: 9, is_included: true });
        assert_eq!(manifest.encode(), bytes);
    }

    #[test]
    fn unreached_extents_are_a_note() {
        let mut summary = Summary { lacking: 5, ..Summary::default() };
        assert_eq!((summary.unreached(), summary.lost()), (0, 5));
        summary.set_notes(vec!["user anna".to_owned()], 3);
        assert_eq!(summary.notes, ["user anna", "unreached 3"]);
        assert_eq!((summary.unreached(), summary.lost(), summary.given_notes().count()), (3, 2, 1));
    }

    #[test]
    fn a_short_list_of_deltas_and_a_newer_version_are_rejected() {
        assert_eq!(Manifest::parse(&golden_manifest(2, &[0])), Err(FormatError::Field("deltas")));
        assert_eq!(Manifest::parse(&golden_manifest(4, &[])), Err(FormatError::Version(4)));
    }

    #[test]
    fn a_writer_is_read_with_and_without_its_link() {
        let link = Link { chain: 0xab, token: 0xcd, protected: 16 };
        for (text, link) in [("drive-2", None), ("drive-2 ab cd 10", Some(link))] {
            let writer = WriterId { name: "drive-2", link };
            assert_eq!((WriterId::parse(text), writer.to_string().as_str()), (writer, text));
        }
    }
}
