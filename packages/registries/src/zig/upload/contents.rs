//! Finds the package in an uploaded archive, validates it and computes its Zig hash.
//!
//! The hash covers paths relative to the package's root, which is known only after the last entry.
//! So the archive is read twice.

use std::collections::BTreeSet;
use std::io::{self, Read};

use coffer_zig_package::{MANIFEST_FILE, MANIFEST_MAX, Manifest, PackageHasher};

use crate::archive::{Packing, Source, Structure, VisitedFile};
use crate::failure::quoted;
use crate::package::README_MAX;
use crate::text::cut;

/// The most bytes of a path and of one of its parts that common file systems can unpack.
const PATH_MAX: usize = 900;
const FILE_NAME_MAX: usize = 255;
/// The most bytes of all paths, which are sorted in memory.
const ALL_PATHS_MAX: usize = 8 << 20;
/// In order of preference.
const READMES: [&str; 4] = ["readme.md", "readme.markdown", "readme", "readme.txt"];

/// A valid package.
pub(super) struct Contents {
    pub(super) layout: Layout,
    pub(super) manifest: Manifest,
    pub(super) hash: String,
    pub(super) readme: String,
    /// Whether `zig fetch` or Zion would misread the archive as it is.
    pub(super) needs_repacking: bool,
}

/// Where an archive has its package.
#[derive(Clone)]
pub(super) struct Layout {
    pub(super) packing: Packing,
    /// Empty, or a directory and a slash.
    root: String,
}

impl Layout {
    /// Visits the files of the package, with paths relative to its root.
    pub(super) fn visit(
        &self,
        source: &Source<'_>,
        mut visitor: impl FnMut(VisitedFile<'_>) -> io::Result<()>,
    ) -> io::Result<()> {
        source.visit(self.packing, &mut |file| match file.path.strip_prefix(&self.root) {
            Some(path) => visitor(VisitedFile { path, ..file }),
            None => Ok(()),
        })?;
        Ok(())
    }
}

pub(super) fn inspect(source: &Source<'_>) -> io::Result<Contents> {
    let packing =
        source.packing()?.ok_or_else(|| io::Error::other("it is neither a .tar.gz nor a .zip"))?;
    let mut listing = Listing::default();
    let structure = source.visit(packing, &mut |file| listing.add(file.path))?;
    listing.check_conflicts()?;
    let layout = Layout { packing, root: listing.root()? };
    let paths = || listing.paths.iter().filter_map(|path| path.strip_prefix(&layout.root));
    let readme_path =
        READMES.iter().find_map(|name| paths().find(|path| path.eq_ignore_ascii_case(name)));

    let mut hasher = PackageHasher::default();
    let mut manifest = Vec::new();
    let mut readme = Vec::new();
    layout.visit(source, |file| {
        let (start, limit) = match file.path {
            MANIFEST_FILE => (&mut manifest, MANIFEST_MAX + 1),
            path if Some(path) == readme_path => (&mut readme, README_MAX),
            path => return hasher.add_file(path, file.content),
        };
        start.clear();
        Read::take(&mut *file.content, limit as u64).read_to_end(start)?;
        hasher.add_file(file.path, start.as_slice().chain(file.content))
    })?;

    let manifest = Manifest::parse(&manifest).map_err(io::Error::other)?;
    if !paths().any(|path| manifest.paths.includes(path)) {
        return Err(io::Error::other(format!("the .paths of {MANIFEST_FILE} match no file")));
    }
    let readme = coffer_types::text_file::decode(&readme)
        .unwrap_or_else(|_| String::from_utf8_lossy(&readme).into_owned());
    Ok(Contents {
        hash: hasher.finish(&manifest),
        readme: cut(&readme, README_MAX).to_owned(),
        needs_repacking: packing != Packing::Tarball
            || structure == Structure::Irregular
            || layout.root.is_empty(),
        layout,
        manifest,
    })
}

/// The paths of all files.
#[derive(Default)]
struct Listing {
    paths: BTreeSet<String>,
    bytes: usize,
}

impl Listing {
    fn add(&mut self, path: &str) -> io::Result<()> {
        let is_usable = |name: &str| (1..=FILE_NAME_MAX).contains(&name.len());
        if path.len() > PATH_MAX || !path.split('/').all(is_usable) {
            return Err(io::Error::other(format!(
                "the path {} is empty or too long",
                quoted(path)
            )));
        }
        self.bytes += path.len();
        if self.bytes > ALL_PATHS_MAX {
            return Err(io::Error::other(format!("its paths exceed {ALL_PATHS_MAX} bytes in all")));
        }
        self.paths.insert(path.to_owned());
        Ok(())
    }

    fn check_conflicts(&self) -> io::Result<()> {
        for path in &self.paths {
            let directory = format!("{path}/");
            let next = self.paths.range::<String, _>(&directory..).next();
            if next.is_some_and(|next| next.starts_with(&directory)) {
                let message = format!("{} is both a file and a directory", quoted(path));
                return Err(io::Error::other(message));
            }
        }
        Ok(())
    }

    fn root(&self) -> io::Result<String> {
        if self.paths.contains(MANIFEST_FILE) {
            return Ok(String::new());
        }
        // The archivers of macOS put a directory's extended attributes beside it.
        let mut tops = self
            .paths
            .iter()
            .filter_map(|path| path.split('/').next())
            .filter(|top| !top.starts_with("._") && *top != "__MACOSX");
        let top = tops.next().unwrap_or_default();
        if tops.all(|other| other == top) && self.paths.contains(&format!("{top}/{MANIFEST_FILE}"))
        {
            return Ok(format!("{top}/"));
        }
        Err(io::Error::other(format!(
            "it has no {MANIFEST_FILE} at its top, or in a directory that holds all its files"
        )))
    }
}
