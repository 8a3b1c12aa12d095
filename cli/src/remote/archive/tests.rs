//! The archive format: what is written is read back, and no change to it goes unnoticed.

use bytes::Bytes;
use serde_json::{Value, json};

use super::reader::{ArchiveError, ArchiveReader};
use super::writer::ArchiveWriter;
use super::*;

const OBJECTS: [(&str, &str); 3] = [("../a", "first"), ("empty/", ""), ("z", "last")];

fn archive(header_name: &str) -> Vec<u8> {
    archive_with(&json!({ "headers": {header_name: "a"} }))
}

/// An archive in which every record has these fields.
fn archive_with(fields: &Value) -> Vec<u8> {
    let header = json!({
        "formatVersion": 1, "bucket": "photos", "prefix": "", "versioningEnabled": false,
        "exportedAt": 0,
    });
    let mut bytes = Vec::new();
    let mut writer =
        ArchiveWriter::new(&mut bytes, &serde_json::from_value(header).unwrap()).unwrap();
    for (key, data) in OBJECTS {
        let mut record = json!({
            "key": key, "size": data.len(), "etag": "0f", "headers": {}, "checksums": {},
            "parts": [],
        });
        record.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        let mut chunk = Some(Bytes::from(data));
        writer.append(&serde_json::from_value(record).unwrap(), || Ok(chunk.take())).unwrap();
    }
    writer.finish().unwrap();
    bytes
}

/// Fails the test if the reader ever releases a complete object that was not exported.
fn read(archive: &[u8]) -> Result<Manifest, ArchiveError> {
    let (mut reader, _) = ArchiveReader::open(archive)?;
    while let Some(record) = reader.next_object()? {
        let data = reader.read_data(u64::MAX)?;
        assert!(OBJECTS.contains(&(record.key.as_str(), str::from_utf8(&data).unwrap())));
    }
    Ok(reader.manifest())
}

#[test]
fn format_1_stays_the_same_and_is_a_tar_file() {
    let bytes = archive("content-type");
    let manifest = read(&bytes).unwrap();
    assert_eq!((manifest.objects, manifest.bytes), (3, 9));
    assert_eq!(
        Sha256::of(&bytes).hex(),
        "46f2f68afd2bc96010f43c1870b7e1ae4d106144da53e761605eb154296eaa07"
    );
    assert_eq!(tar::Archive::new(&bytes[..]).entries().unwrap().map(Result::unwrap).count(), 12);
}

#[test]
fn every_truncation_and_every_changed_byte_is_rejected() {
    let bytes = archive("content-type");
    // Zero bytes are padding, or unused parts of a header.
    for position in (0..bytes.len()).filter(|at| bytes[*at] != 0 || at % BLOCK == 0) {
        assert!(read(&bytes[..position]).is_err(), "cut at {position}");
        let mut changed = bytes.clone();
        changed[position] ^= 0x40;
        assert!(read(&changed).is_err(), "changed at {position}");
    }
}

#[test]
fn a_removed_object_and_a_second_archive_are_rejected() {
    let bytes = archive("content-type");
    // The last object has three entries, and the manifest one, of two blocks each.
    let manifest = bytes.len() - 4 * BLOCK;
    let shortened = [&bytes[..manifest - 6 * BLOCK], &bytes[manifest..]].concat();
    assert!(matches!(read(&shortened), Err(ArchiveError::OutOfOrder { .. })));
    assert!(matches!(read(&bytes.repeat(2)), Err(ArchiveError::TrailingData)));
}

#[test]
fn an_archive_cannot_add_other_request_headers() {
    assert!(matches!(read(&archive("x-amz-copy-source")), Err(ArchiveError::InvalidEntry(_))));
}

#[test]
fn a_record_that_cannot_be_uploaded_is_rejected() {
    let part = |number: u16, size: u64| json!({"number": number, "size": size, "checksums": {}});
    let many: serde_json::Map<_, _> =
        (0..40_000).map(|number| (format!("x-amz-meta-{number}"), json!(""))).collect();
    let first_record = |fields: &Value| {
        let bytes = archive_with(fields);
        ArchiveReader::open(&bytes[..]).unwrap().0.next_object()
    };
    first_record(&json!({"etag": "0f-2", "parts": [part(1, 2), part(3, 3)]})).unwrap();
    for fields in [
        json!({"headers": many}),
        json!({"headers": {"x-amz-meta-a": "a".repeat(100_000)}}),
        json!({"etag": "not hex"}),
        json!({"etag": "0f-1", "parts": [part(0, 5)]}),
        json!({"etag": "0f-2", "parts": [part(1, 5)]}),
        json!({"etag": "0f-2", "parts": [part(1, 2), part(1, 3)]}),
    ] {
        assert!(matches!(first_record(&fields), Err(ArchiveError::InvalidEntry(_))));
    }
}
