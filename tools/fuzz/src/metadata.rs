//! Commands, rows of an index, keys of its tables, and documents.
//!
//! Their types are private to the engine, so its functions decode the input and return it encoded
//! again. Some numbers can be encoded in several forms, of which only one is written. So the first
//! encoding may differ from the input, but the second must equal the first. Keys have only one
//! form.

use coffer_storage_engine::drive::shards::{Location, ShardKey, block_count};
use coffer_storage_engine::format::scrub::Scrub;
use coffer_storage_engine::fuzzing;

use crate::{put, split_mode};

/// A command of a group's log.
pub fn command(data: &[u8]) {
    let Some((mode, rest)) = split_mode(data, 4) else {
        return;
    };
    stable(&versioned(mode, rest), fuzzing::command);
}

/// A row of a table of a group's index, or that of a drive's scrub.
pub fn row(data: &[u8]) {
    if let Some(scrub) = Scrub::parse(data) {
        assert_eq!(Scrub::parse(&scrub.encode()), Some(scrub));
    }
    let Some((kind, rest)) = split_mode(data, 3 * fuzzing::ROW_KINDS) else {
        return;
    };
    let bytes = versioned(kind % 3, rest);
    stable(&bytes, |bytes| fuzzing::row(kind / 3, bytes));
}

/// The frames of a compressed body, after its index and a range. Reading them must neither panic nor
/// return another length than that of the range.
pub fn compressed_frames(data: &[u8]) {
    fuzzing::compressed_frames(data);
}

/// What the crates above store as documents, and the envelope of sealed ones. An envelope that was
/// not sealed with the key must not open, so it is a defect if any input does.
pub fn document(data: &[u8]) {
    let Some((mode, rest)) = split_mode(data, 3) else {
        return;
    };
    if mode < 2 {
        coffer_access::fuzzing::records(&versioned(mode, rest));
    } else {
        assert_eq!(fuzzing::sealed(&[7; 32], b"name", &versioned(1, rest)), None);
    }
}

/// A row or a key of the drive index, or a key of a group's index.
pub fn key(data: &[u8]) {
    let Some((mode, rest)) = split_mode(data, 8) else {
        return;
    };
    match mode {
        0 | 1 => {
            let bytes = versioned(mode, rest);
            if let Ok(location) = Location::from_bytes(&bytes) {
                assert_eq!(location.checksums.len(), block_count(location.len));
                assert_eq!(location.to_bytes(), bytes);
            }
        }
        2 => {
            if let Ok(key) = ShardKey::from_bytes(rest) {
                assert_eq!(key.to_bytes().as_slice(), rest);
            }
        }
        3 => same(rest, fuzzing::version_key),
        4 => same(rest, fuzzing::ref_key),
        5 => same(rest, fuzzing::gc_key),
        _ => same(&versioned(mode % 2, rest), fuzzing::segment_row),
    }
}

/// The bytes as they are, or with the first one replaced by a version number.
fn versioned(mode: u8, rest: &[u8]) -> Vec<u8> {
    let mut bytes = rest.to_vec();
    if mode > 0 {
        put(&mut bytes, 0, &[mode]);
    }
    bytes
}

/// What was encoded once decodes, and encodes to the same bytes.
fn stable(bytes: &[u8], again: impl Fn(&[u8]) -> Option<Vec<u8>>) {
    let Some(once) = again(bytes) else { return };
    let twice = again(&once).expect("what was encoded decodes");
    assert_eq!(once, twice);
}

/// Checks that bytes which parse are the only encoding of their value.
fn same(bytes: &[u8], again: impl Fn(&[u8]) -> Option<Vec<u8>>) {
    if let Some(encoded) = again(bytes) {
        assert_eq!(encoded, bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_holds() {
        crate::sweep(command);
        crate::sweep(row);
        crate::sweep(key);
        crate::sweep(document);
        crate::sweep(compressed_frames);
    }

    #[test]
    fn the_words_of_the_dictionary_make_a_compressed_body() {
        let body = b"\x80\x04\x01\x01\x13\x80\x04\x00\x80\x04\x00\x00\x00\x00\x0b\x00\x00\x00\
            \x28\xb5\x2f\xfd\x60\x00\x01\x03\x10\x00\x61";
        assert_eq!(fuzzing::compressed_frames(body), Some(vec![b'a'; 512]));
        for (at, byte) in (0..body.len()).flat_map(|at| (0..=255).map(move |byte| (at, byte))) {
            let mut changed = *body;
            changed[at] = byte;
            compressed_frames(&changed);
        }
    }

    #[test]
    fn a_smallest_command_reaches_its_end() {
        // The version, variant 0 (`OpenBucket`), epoch 1, counter 2. Version 2 is the one written.
        assert_eq!(fuzzing::command(&[1, 0, 1, 2]), Some(vec![2, 0, 1, 2]));
        assert_eq!(fuzzing::command(&[2, 0, 1, 2]), Some(vec![2, 0, 1, 2]));
        assert_eq!(fuzzing::command(&[2, 0, 1, 2, 0]), None);
        assert_eq!(fuzzing::command(&[9, 0, 1, 2]), None);
    }

    #[test]
    fn each_kind_of_row_has_a_smallest_one() {
        // Zeros decode as every field but a key or a name, which must not be empty. How many are
        // needed differs, and exactly one length must fit.
        let zeros = |len| [vec![1], vec![0; len]].concat();
        let with_name = |at, len| [zeros(at), b"\x03abc".to_vec(), vec![0; len]].concat();
        for kind in 0..fuzzing::ROW_KINDS {
            let fits = |row: &dyn Fn(usize) -> Vec<u8>| {
                (0..128).filter(|len| fuzzing::row(kind, &row(*len)).is_some()).count() == 1
            };
            assert!(
                fits(&zeros) || (0..16).any(|at| fits(&|len| with_name(at, len))),
                "row kind {kind}"
            );
        }
    }
}
