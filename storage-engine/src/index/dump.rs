//! Writes dump files, and rebuilds indexes from them. [`crate::format::dump`] defines their
//! contents.
//!
//! A dump of the index `group-1` at log index 255 is `group-1-00000000000000ff.dump`. It is written
//! as `….tmp`, synced, read back from the drive and verified, renamed, and its folder is synced;
//! only then older ones are deleted. Two are kept. If the index has no new commands since its last
//! dump, that dump is kept as `group-1-00000000000000ff.copy.dump`. A dump with a *later* position
//! than the one just written is deleted too: it contains commands that the log has lost, and a
//! later rebuild must not bring them back.

use std::io::{self, BufReader, BufWriter, IoSlice, Read, Write};
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::error::{OpenIndexError, RestoreError, TakeDumpError};
use super::files::{replace, with_suffix};
use super::open::build;
use super::overlay::Row;
use super::shared::Index;
use super::view::IndexView;
use super::writer::IndexWriter;
use super::{IndexOptions, Position, TableId};
use crate::format::dump::{
    DumpError, DumpHeader, DumpReader, DumpSummary, DumpWriter, Part, rows_in_trailer, trailer_len,
};
use crate::limits::UNFLUSHED_MAX;
use crate::ports::{File, FileSystem, OpenMode};

/// How many dumps of an index are kept, including the newest.
pub const KEPT: usize = 2;

const SUFFIX: &str = ".dump";
const COPY: &str = ".copy";
const UNFINISHED: &str = ".dump.tmp";
const BUFFER: usize = 1 << 20;
/// Rows between two checks for a shutdown. A shorter dump is always finished: that is quick, and a
/// stop counts as clean only if no dump is owed.
pub(super) const ROWS_PER_CHECK: u64 = 50_000;

/// A dump on the drive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DumpFile {
    /// Where it is.
    pub path: PathBuf,
    /// Its position.
    pub position: Position,
}

/// The dumps that were found of an index.
#[derive(Debug, Default)]
pub struct Survey {
    /// Dumps in which no damage was found, newest first.
    pub intact: Vec<DumpFile>,
    /// Damaged or unreadable dumps, and why.
    pub damaged: Vec<(PathBuf, DumpError)>,
}

impl IndexView {
    /// Writes all rows of the view, overlays included: the dump has the view's position.
    pub fn dump<W: Write>(&self, out: W) -> Result<(W, DumpSummary), TakeDumpError> {
        self.dump_while(out, &|| true)
    }

    fn dump_while<W: Write>(
        &self,
        out: W,
        goes_on: &dyn Fn() -> bool,
    ) -> Result<(W, DumpSummary), TakeDumpError> {
        let options = self.options();
        let header = DumpHeader {
            name: options.name.clone(),
            position: self.position(),
            tables: options.tables.iter().map(|&name| name.to_owned()).collect(),
        };
        let mut writer = DumpWriter::new(out, &header)?;
        let mut rows = 0_u64;
        for (id, _) in (0..).map(TableId).zip(options.tables) {
            for row in self.range(id, Bound::Unbounded, Bound::Unbounded) {
                let (key, value) = row?;
                writer.push(u16::from(id.0), &key, &value)?;
                rows += 1;
                if rows.is_multiple_of(ROWS_PER_CHECK) && !goes_on() {
                    return Err(TakeDumpError::Stopped);
                }
            }
        }
        Ok(writer.finish()?)
    }
}

/// Writes a dump of a view into a folder, verifies it, and removes dumps that are no longer needed.
/// The caller must not write two dumps of one index at the same time. An existing dump of the same
/// log index is kept as the copy.
pub fn write(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    view: &IndexView,
) -> Result<DumpFile, TakeDumpError> {
    write_while(file_system, folder, view, &|| true)
}

/// Like [`write()`], but abandons a long dump once `goes_on` is false. Its unfinished file stays.
pub(crate) fn write_while(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    view: &IndexView,
    goes_on: &dyn Fn() -> bool,
) -> Result<DumpFile, TakeDumpError> {
    let name = &view.options().name;
    let position = view.position();
    let named = |kind| folder.join(format!("{name}-{:016x}{kind}{SUFFIX}", position.index));
    let path = named("");
    let unfinished = with_suffix(&path, ".tmp");
    remove_unfinished(file_system, folder, name)?;
    let file = replace(file_system, &unfinished)?;
    let sink = Sink { file: Arc::clone(&file), offset: 0 };
    let (mut out, written) = view.dump_while(BufWriter::with_capacity(BUFFER, sink), goes_on)?;
    out.flush()?;
    file.sync_data()?;
    file.drop_cache()?;
    let (_, read) = reader(&file)?.verify()?;
    if read != written {
        return Err(TakeDumpError::Unverified);
    }
    let same = header_of(file_system, &path, name, position.index);
    // The same index and term mean the same rows, even if the log now continues at another place.
    if same.is_ok_and(|before| before.header().position.term == position.term) {
        file_system.rename(&path, &named(COPY))?;
    }
    file_system.rename(&unfinished, &path)?;
    file_system.sync_dir(folder)?;
    prune(file_system, folder, name, position)?;
    Ok(DumpFile { path, position })
}

/// The path of an index's dump at a log index.
pub(crate) fn path(folder: &Path, name: &str, index: u64) -> PathBuf {
    folder.join(format!("{name}-{index:016x}{SUFFIX}"))
}

/// Reads a whole dump from the device, whatever its file name is, and returns its header.
pub(crate) fn verify(
    file_system: &Arc<dyn FileSystem>,
    path: &Path,
) -> Result<DumpHeader, DumpError> {
    let file = file_system.open(path, OpenMode::Read).map_err(DumpError::Io)?;
    file.drop_cache().map_err(DumpError::Io)?;
    Ok(reader(&file)?.verify()?.0)
}

/// Lists an index's dumps: log index and path, newest first.
fn list(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    name: &str,
) -> io::Result<Vec<(u64, PathBuf)>> {
    let mut found = Vec::new();
    for entry in file_system.list_dir(folder)? {
        if let Some(index) = parse_name(&entry, name, SUFFIX) {
            found.push((index, folder.join(entry)));
        }
    }
    found.sort_unstable_by(|a, b| b.cmp(a));
    Ok(found)
}

fn parse_name(entry: &str, name: &str, suffix: &str) -> Option<u64> {
    let rest = entry.strip_prefix(name)?.strip_prefix('-')?.strip_suffix(suffix)?;
    let digits = rest.strip_suffix(COPY).unwrap_or(rest);
    let known =
        digits.len() == 16 && digits.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
    known.then(|| u64::from_str_radix(digits, 16).ok()).flatten()
}

fn remove_unfinished(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    name: &str,
) -> io::Result<()> {
    for entry in file_system.list_dir(folder)? {
        if parse_name(&entry, name, UNFINISHED).is_some() {
            file_system.remove_file(&folder.join(entry))?;
        }
    }
    Ok(())
}

fn prune(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    name: &str,
    newest: Position,
) -> io::Result<()> {
    let found = list(file_system, folder, name)?;
    let (ahead, others): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|(index, _)| *index > newest.index);
    let old = others.into_iter().skip(KEPT);
    let mut removed = false;
    for (_, path) in ahead.into_iter().chain(old) {
        file_system.remove_file(&path)?;
        removed = true;
    }
    if removed { file_system.sync_dir(folder) } else { Ok(()) }
}

/// Finds the dumps of an index and their positions. Checks only their headers, not their rows.
pub fn kept(file_system: &Arc<dyn FileSystem>, folder: &Path, name: &str) -> io::Result<Survey> {
    let mut survey = Survey::default();
    for (index, path) in list(file_system, folder, name)? {
        match header_of(file_system, &path, name, index) {
            Ok(reader) => {
                survey.intact.push(DumpFile { path, position: reader.header().position });
            }
            Err(error) => survey.damaged.push((path, error)),
        }
    }
    Ok(survey)
}

/// The number of rows in the largest dump of an index. Reads only the trailers, and ignores those
/// that are unreadable: finding damage is the scrub's job.
pub(crate) fn most_rows(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    options: &IndexOptions,
) -> u64 {
    let rows = |path: &Path| {
        let file = file_system.open(path, OpenMode::Read).ok()?;
        let mut trailer = vec![0; trailer_len(options.tables.len())];
        let offset = file.len().ok()?.checked_sub(trailer.len() as u64)?;
        file.read_exact_at(&mut trailer, offset).ok()?;
        rows_in_trailer(&trailer)
    };
    let dumps = list(file_system, folder, &options.name).unwrap_or_default();
    dumps.iter().filter_map(|(_, path)| rows(path)).max().unwrap_or(0)
}

/// Verifies an index's dumps, newest first, until one is intact. `intact` holds only that one, or
/// nothing.
pub fn newest_intact(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    name: &str,
) -> io::Result<Survey> {
    let mut survey = Survey::default();
    for (index, path) in list(file_system, folder, name)? {
        match header_of(file_system, &path, name, index).and_then(DumpReader::verify) {
            Ok((header, _)) => {
                survey.intact.push(DumpFile { path, position: header.position });
                break;
            }
            Err(error) => survey.damaged.push((path, error)),
        }
    }
    Ok(survey)
}

/// Reads all dumps of an index from the device, and returns those that are damaged. One that is
/// removed meanwhile is not.
pub fn damaged(
    file_system: &Arc<dyn FileSystem>,
    folder: &Path,
    name: &str,
) -> io::Result<Vec<(PathBuf, DumpError)>> {
    let mut damaged = Vec::new();
    for (_, path) in list(file_system, folder, name)? {
        let file = match file_system.open(&path, OpenMode::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            opened => opened?,
        };
        file.drop_cache()?;
        damaged.extend(reader(&file).and_then(DumpReader::verify).err().map(|why| (path, why)));
    }
    Ok(damaged)
}

/// Opens a dump and checks that its header matches its file name.
fn header_of(
    file_system: &Arc<dyn FileSystem>,
    path: &Path,
    name: &str,
    index: u64,
) -> Result<DumpReader<BufReader<Source>>, DumpError> {
    let reader = reader(&file_system.open(path, OpenMode::Read).map_err(DumpError::Io)?)?;
    let header = reader.header();
    if header.name != name || header.position.index != index {
        let what = "it belongs to another index or position than its file name says";
        return Err(DumpError::Damaged { part: Part::Header, what });
    }
    Ok(reader)
}

/// Builds an index from a dump, at the dump's position, and replaces any file of that name. The
/// caller has to replay the log after that position into it.
pub fn restore(
    file_system: &Arc<dyn FileSystem>,
    dump: &Path,
    path: &Path,
    options: &IndexOptions,
) -> Result<(Index, IndexWriter), RestoreError> {
    let file = file_system.open(dump, OpenMode::Read).map_err(DumpError::Io)?;
    let mut reader = reader(&file)?;
    let header = reader.header();
    if header.name != options.name {
        let (found, expected) = (header.name.clone(), options.name.clone());
        return Err(OpenIndexError::Foreign { found, expected }.into());
    }
    let position = header.position;
    let tables = table_ids(header, options)?;
    let mut refusal = None;
    let built = build(file_system, path, options, position, |transaction, layout| {
        loop {
            match reader.next_block() {
                Ok(Some(block)) => {
                    let rows: Vec<_> =
                        block.rows().map(|(key, value)| Row::new(key, Some(value))).collect();
                    layout.append(transaction, options, tables[usize::from(block.table)], &rows)?;
                }
                Ok(None) => return Ok(()),
                Err(error) => {
                    refusal = Some(error);
                    return Err(redb::Error::Corrupted(
                        "the index snapshot is not whole".to_owned(),
                    ));
                }
            }
        }
    });
    built.map_err(|error| refusal.map_or(RestoreError::Open(error), RestoreError::Dump))
}

/// The ids of a dump's tables. Fails if this program does not know one of them.
fn table_ids(header: &DumpHeader, options: &IndexOptions) -> Result<Vec<TableId>, RestoreError> {
    let known = |name: &String| {
        let found = (0..).map(TableId).zip(options.tables).find(|(_, known)| *known == name);
        found.map(|(id, _)| id).ok_or_else(|| RestoreError::UnknownTable { name: name.clone() })
    };
    header.tables.iter().map(known).collect()
}

fn reader(file: &Arc<dyn File>) -> Result<DumpReader<BufReader<Source>>, DumpError> {
    let len = file.len().map_err(DumpError::Io)?;
    let source = Source { file: Arc::clone(file), offset: 0, len };
    // The buffer is zeroed before its first use, and most dumps are much shorter.
    let capacity = usize::try_from(len).map_or(BUFFER, |len| len.min(BUFFER));
    DumpReader::open(BufReader::with_capacity(capacity, source))
}

/// Writes a file from its beginning on.
struct Sink {
    file: Arc<dyn File>,
    offset: u64,
}

impl Write for Sink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write_all_at(&mut [IoSlice::new(bytes)], self.offset)?;
        self.offset += bytes.len() as u64;
        if self.offset % UNFLUSHED_MAX < bytes.len() as u64 {
            self.file.sync_data()?;
            self.file.drop_cache()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Reads a file from its beginning on.
struct Source {
    file: Arc<dyn File>,
    offset: u64,
    len: u64,
}

impl Read for Source {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let left = usize::try_from(self.len - self.offset).unwrap_or(usize::MAX);
        let len = left.min(out.len());
        self.file.read_exact_at(&mut out[..len], self.offset)?;
        self.offset += len as u64;
        Ok(len)
    }
}
