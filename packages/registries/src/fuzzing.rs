//! Entry points for fuzz targets: this crate's parsers of what publishers send. Not part of its public
//! API.

use std::io::Write;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;

use crate::archive::{Keep, Packing, Rules, Source};
use crate::npm::Splitter;
use crate::oci::Manifest;
use crate::readme::{Extras, html_with};

/// Reads bytes as one of these, chosen by `kind`; none may panic.
pub fn published(kind: u8, bytes: &[u8]) {
    match kind % 4 {
        0 => [Packing::Zip, Packing::ZippedFolder].into_iter().for_each(|it| archive(bytes, it)),
        1 => {
            let mut packer = GzEncoder::new(Vec::new(), Compression::none());
            packer.write_all(bytes).expect("in memory");
            archive(&packer.finish().expect("in memory"), Packing::Tarball);
        }
        2 => assert_eq!(split(bytes, usize::from(kind)), split(bytes, usize::MAX)),
        _ => drop(Manifest::parse(Bytes::copy_from_slice(bytes), None, None)),
    }
}

/// Reads bytes as each kind of upstream list, as a Debian and an RPM package, as a `.nuspec`, and as
/// advisories; none may panic.
pub fn upstream_document(bytes: &[u8]) {
    use crate::{cargo, debian, helm, npm, pypi, rpm};
    let catalogs: [crate::cache::Catalog; 7] = [
        crate::conda::repodata::catalog,
        cargo::cached::catalog,
        npm::cached::catalog,
        pypi::cached::catalog,
        helm::index::catalog,
        debian::cached::catalog,
        rpm::cached::catalog,
    ];
    for catalog in catalogs {
        let _ = catalog(bytes, &mut drop);
    }
    for form in [rpm::addresses::Form::Xml, rpm::addresses::Form::Sqlite] {
        form.is_local(bytes);
    }
    crate::nuget::parse_documents(bytes);
    let window = |offset| {
        Ok(usize::try_from(offset).ok().and_then(|it| bytes.get(it..)).unwrap_or_default().to_vec())
    };
    let source = Source { window: &window, size: bytes.len() as u64 };
    let order = coffer_package_types::VersionOrder::Maven;
    drop(
        crate::advisories::osv::Collector::new(&crate::maven::Maven, "Maven", order).read(&source),
    );
    drop(debian::upload::control_file(&source));
    drop(rpm::header::read(&source).map(|it| it.get_file_paths_split().map(|all| all.len())));
}

/// A README with all that a page adds. Every PNG image has the URL `/image`.
pub fn readme_html(markdown: &str) -> String {
    let mut image_url = |url: &str| url.contains("png").then(|| "/image".to_owned());
    let extras = Extras { highlights: true, has_anchors: true, image_url: Some(&mut image_url) };
    html_with(markdown, extras)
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
