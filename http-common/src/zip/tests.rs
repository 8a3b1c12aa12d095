//! Tests of the zip writer and its entry names.

use futures_executor::block_on;

use super::*;

fn entry(name: &str, chunks: Vec<Result<Bytes, ObjectError>>) -> ZipEntry {
    let size = chunks.iter().flatten().map(|chunk| chunk.len() as u64).sum();
    let (modified, body) = (Timestamp::from_millis(1 << 40), stream::iter(chunks).boxed());
    ZipEntry { name: name.to_owned(), modified, size, body }
}

/// The bytes of an archive, and whether it ended with an error.
fn written(entries: Vec<Result<ZipEntry, ZipError>>) -> (Vec<u8>, bool) {
    let chunks: Vec<_> = block_on(archive(stream::iter(entries)).collect());
    let bytes = chunks.iter().flatten().flatten().copied().collect();
    (bytes, chunks.last().is_some_and(Result::is_err))
}

#[test]
fn small_and_large_chunks_keep_their_order() {
    let chunks = [vec![1; 10], vec![2; CHUNK], vec![3; CHUNK - 1], vec![4; 5]];
    let body = chunks.iter().map(|chunk| Ok(Bytes::from(chunk.clone()))).collect();
    let (bytes, failed) = written(vec![Ok(entry("é/a.bin", body))]);
    assert!(!failed);
    let archive = rawzip::ZipArchive::from_slice(&bytes).expect("an archive");
    let mut entries = archive.entries();
    let header = entries.next_entry().expect("a directory").expect("an entry");
    assert_eq!(header.file_path().as_bytes(), "é/a.bin".as_bytes());
    assert_eq!(header.crc32(), rawzip::crc32(&chunks.concat()));
    assert_eq!(archive.get_entry(header.wayfinder()).expect("its data").data(), chunks.concat());
}

#[test]
fn a_failure_leaves_no_central_directory() {
    let good = || Ok(entry("good", vec![Ok(Bytes::from(vec![7; CHUNK]))]));
    let short = ZipEntry { size: 1, ..entry("short", Vec::new()) };
    let corrupt = entry("corrupt", vec![Err(ObjectError::Corrupt)]);
    for bad in [Ok(short), Ok(corrupt), Err(ZipError::Open("denied".into()))] {
        let (bytes, failed) = written(vec![good(), bad, good()]);
        assert!(failed);
        assert!(rawzip::ZipArchive::from_slice(&bytes).is_err());
    }
}

#[test]
fn names_are_safe_and_unique() {
    let mut names = Names::default();
    for (key, name) in [
        ("../../etc/passwd", "__/__/etc/passwd"),
        ("/root//a", "root/a"),
        ("C:\\a\n.txt", "C__a_.txt"),
        ("c__a_.txt", "c__a_ (2).txt"),
        ("C:\\a\t.txt", "C__a_ (3).txt"),
        ("root", "root (2)"),
        ("root/a/b", "root/a_/b"),
        (".. /data/", "___/data/_"),
        ("nul/com1.tar.gz", "_nul/_com1.tar.gz"),
        ("com12. ", "com12__"),
    ] {
        assert_eq!(names.file(key).expect("below the limits"), name);
    }
    let long = names.file(&format!("{}.txt", "é".repeat(510))).expect("below the limits");
    assert_eq!(long, format!("{}.txt", "é".repeat(118)));
    assert_eq!(names.directory("x//").expect("below the limits").as_deref(), Some("x/"));
    assert_eq!(names.directory("X/").expect("below the limits"), None);
}

#[test]
fn the_number_of_entries_is_limited() {
    let mut names = Names::default();
    assert!((0..ENTRIES_MAX).all(|number| names.file(&number.to_string()).is_ok()));
    assert!(matches!(names.file("one more"), Err(ZipError::TooLarge)));
}

#[test]
fn a_file_name_cannot_break_its_header() {
    let expected = "attachment; filename=\"a___.zip\"; filename*=UTF-8''a%5F%5F%C3%A9%2Ezip";
    assert_eq!(content_disposition("a\"\né.zip"), expected);
}
