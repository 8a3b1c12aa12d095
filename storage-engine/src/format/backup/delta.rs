//! A delta: the rows that have changed in some chunks of one table since their files were written.
//!
//! The file is a [dump](crate::format::dump) with the name `delta-1`, no position and one table.
//! Each value is the byte 0 for a removed row, or the byte 1 followed by the new value. A chunk uses
//! only the rows from its first to its last key. A delta never depends on another delta.

use std::collections::BTreeMap;

use crate::format::Position;
use crate::format::dump::{DumpError, DumpHeader, DumpReader, DumpWriter, Part};

const NAME: &str = "delta-1";
const REMOVED: u8 = 0;
const PUT: u8 = 1;

/// The new value of each key; `None` if its row was removed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delta(pub BTreeMap<Vec<u8>, Option<Vec<u8>>>);

impl Delta {
    /// Its file.
    pub fn encode(&self, table: &str) -> Result<Vec<u8>, DumpError> {
        let mut dump = DumpWriter::new(Vec::new(), &header(table))?;
        for (key, value) in &self.0 {
            match value {
                Some(value) => dump.push(0, key, &[&[PUT], value.as_slice()].concat())?,
                None => dump.push(0, key, &[REMOVED])?,
            }
        }
        Ok(dump.finish()?.0)
    }

    /// From a file, which must be a delta of this table.
    pub fn parse(table: &str, file: &[u8]) -> Result<Self, DumpError> {
        let mut dump = DumpReader::open(file)?;
        if *dump.header() != header(table) {
            return Err(DumpError::Damaged { part: Part::Header, what: "not this table's delta" });
        }
        let (mut rows, mut number) = (Vec::new(), 0);
        while let Some(block) = dump.next_block()? {
            let part = Part::Block(number);
            for (key, value) in block.rows() {
                let value = match value {
                    [PUT, value @ ..] => Some(value.to_vec()),
                    [REMOVED] => None,
                    _ => return Err(DumpError::Damaged { part, what: "unknown kind of change" }),
                };
                rows.push((key.to_vec(), value));
            }
            number += 1;
        }
        Ok(Self(rows.into_iter().collect()))
    }

    /// The changes from the key `first` up to and including `last`.
    #[must_use]
    pub fn between(&self, first: &[u8], last: &[u8]) -> Self {
        let rows = self.0.range(first.to_vec()..).take_while(|(key, _)| key.as_slice() <= last);
        Self(rows.map(|(key, value)| (key.clone(), value.clone())).collect())
    }

    /// The bytes of its keys and values.
    pub fn bytes(&self) -> u64 {
        let sizes =
            self.0.iter().map(|(key, value)| key.len() + value.as_ref().map_or(0, Vec::len));
        sizes.sum::<usize>() as u64
    }
}

fn header(table: &str) -> DumpHeader {
    DumpHeader { name: NAME.to_owned(), position: Position::default(), tables: vec![table.into()] }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOLDEN: &[u8] = include_bytes!("golden-delta-1.bin");

    #[test]
    fn golden_bytes_tell_a_removal_from_an_empty_value() {
        let delta = Delta::parse("objects", GOLDEN).expect("it parses");
        let rows = [("a", Some("new")), ("b", None), ("c", Some(""))];
        let rows = rows.map(|(key, value)| (Vec::from(key), value.map(Vec::from)));
        assert_eq!(delta, Delta(rows.into()));
        let file = delta.encode("objects").expect("the rows are short");
        assert_eq!(Delta::parse("objects", &file).expect("it parses"), delta);
        assert_eq!(delta.between(b"b", b"b").0.len(), 1);
        assert_eq!(delta.between(b"c", b"a"), Delta::default());
    }

    #[test]
    fn other_tables_truncated_files_and_unknown_changes_are_rejected() {
        assert!(Delta::parse("versions", GOLDEN).is_err());
        assert!((0..GOLDEN.len()).all(|len| Delta::parse("objects", &GOLDEN[..len]).is_err()));
        let mut dump = DumpWriter::new(Vec::new(), &header("objects")).expect("in memory");
        dump.push(0, b"a", &[2]).expect("in memory");
        assert!(Delta::parse("objects", &dump.finish().expect("in memory").0).is_err());
    }
}
