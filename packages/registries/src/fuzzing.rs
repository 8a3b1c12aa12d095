//! Entry points for fuzz targets: this crate's parsers of what publishers send. Not part of its public
//! API.

use std::io::Write;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;

use crate::archive::{Keep, Packing, Rules, Source};
use crate::npm::Splitter;
use crate::oci::Manifest;
use crate::readme;

/// Reads bytes as one of these, chosen by `kind`; none may panic.
pub fn published(kind: u8, bytes: &[u8]) {
    match kind % 5 {
        0 => [Packing::Zip, Packing::ZippedFolder].into_iter().for_each(|it| archive(bytes, it)),
        1 => {
            let mut packer = GzEncoder::new(Vec::new(), Compression::none());
            packer.write_all(bytes).expect("in memory");
            archive(&packer.finish().expect("in memory"), Packing::Tarball);
        }
        2 => assert_eq!(split(bytes, usize::from(kind)), split(bytes, usize::MAX)),
        3 => drop(Manifest::parse(Bytes::copy_from_slice(bytes), None, None)),
        _ => {
            let html = readme::html(&String::from_utf8_lossy(bytes));
            for tag in html.split('<').skip(1).filter_map(|rest| rest.split('>').next()) {
                let is_link =
                    ["a href=\"http", "a href=\"mailto:"].iter().any(|it| tag.starts_with(it));
                let is_plain = ["ol start=", "th style=", "td style=", "br /", "hr /"];
                let is_plain = !tag.contains(' ') || is_plain.iter().any(|it| tag.starts_with(it));
                assert!(is_link || is_plain && !tag.contains("script"), "{tag}");
            }
        }
    }
}

fn archive(bytes: &[u8], packing: Packing) {
    let from = |offset| bytes.get(usize::try_from(offset).ok()?..);
    let window = |offset| Ok(from(offset).unwrap_or_default().iter().take(700).copied().collect());
    let rules = Rules { packing, is_lenient: true, keep: |_| Keep::Start(100) };
    let walked = Source { window: &window, size: bytes.len() as u64 }.walk(rules);
    for path in walked.iter().flat_map(|contents| contents.kept.keys()) {
        assert!(!path.starts_with('/') && path.split('/').all(|part| part != ".."), "{path}");
    }
}

/// The document and the tarball of a body that arrives in pieces of this length.
fn split(body: &[u8], every: usize) -> Option<(Vec<u8>, Vec<u8>)> {
    let (mut splitter, mut tarball) = (Splitter::default(), Vec::new());
    for piece in body.chunks(every) {
        tarball.extend(splitter.push(piece).ok()?);
    }
    Some((splitter.document, tarball))
}
