//! The README of a version: where it is, its images, and its HTML.
//!
//! Its text is an object of its own, so that a record stays small however many versions it has. The
//! record repeats only the latest version's. Images are read from the version's archive on request,
//! and so is the README of a version whose record names none.

mod highlight;
mod html_block;
mod images;
mod packed;
pub(crate) mod raw_html;
mod render;

use std::sync::Arc;

use sha2::{Digest, Sha256};

pub(crate) use self::images::{image_path, image_type};
pub(crate) use self::packed::{Files, add_state};
pub(crate) use self::render::{Extras, html, html_with};
use crate::conventions::Conventions;
use crate::failure::{Failure, if_readable};
use crate::record::{Record, Version};
use crate::shared::Shared;
use crate::store::{Reader, RepositoryCaller};
use crate::text::{cut, hex};

/// The most bytes that are kept of a README.
pub(crate) const README_MAX: usize = 64 << 10;
/// In order of preference, and in any case.
const NAMES: [&str; 4] = ["readme.md", "readme.markdown", "readme", "readme.txt"];

#[derive(Default)]
pub(crate) struct Readme {
    /// Markdown. Empty if the version has none.
    pub(crate) text: String,
    /// Its file, relative to the package's root. Empty if that is not known.
    pub(crate) path: String,
}

impl Readme {
    pub(crate) fn decode(path: String, bytes: &[u8]) -> Self {
        let text = coffer_types::text_file::decode_lossy(bytes);
        Self { text: cut(&text, README_MAX).to_owned(), path }
    }
}

impl From<String> for Readme {
    fn from(text: String) -> Self {
        Self { text, path: String::new() }
    }
}

/// The README among the paths of a package.
pub(crate) fn preferred<'p>(paths: impl Iterator<Item = &'p str>) -> Option<&'p str> {
    paths.filter_map(|path| Some((rank(path)?, path))).min().map(|(_, path)| path)
}

fn rank(path: &str) -> Option<usize> {
    NAMES.iter().position(|name| path.eq_ignore_ascii_case(name))
}

pub(crate) fn digest(text: &str) -> String {
    hex(&Sha256::digest(text))
}

/// Where a text is stored. The versions of a package that have the same text share it.
pub(crate) fn object_path(package: &str, digest: &str) -> String {
    format!(".coffer/readmes/{package}/{digest}")
}

/// Reads the READMEs of one package.
pub(crate) struct Readmes<'a> {
    pub(crate) shared: &'a Arc<Shared>,
    pub(crate) reader: Reader,
    pub(crate) format: &'static dyn Conventions,
    /// The canonical name.
    pub(crate) package: &'a str,
    pub(crate) record: &'a Record,
}

impl<'a> Readmes<'a> {
    pub(crate) fn open(
        caller: &'a RepositoryCaller,
        package: &'a str,
        record: &'a Record,
    ) -> Result<Self, Failure> {
        let reader = caller.read(Some(package))?;
        Ok(Self { shared: &caller.shared, reader, format: caller.format(), package, record })
    }

    pub(crate) async fn of(&self, version: &Version) -> Result<Readme, Failure> {
        let Some(stored) = &version.readme else { return Ok(self.of_old(version).await) };
        let path = stored.path.clone();
        if stored.sha256.is_empty() {
            return Ok(Readme::default());
        }
        if stored.sha256 == digest(&self.record.readme) {
            return Ok(Readme { text: self.record.readme.clone(), path });
        }
        let read = self.reader.read(&object_path(self.package, &stored.sha256)).await;
        Ok(match if_readable(read)?.flatten() {
            Some((bytes, _)) => Readme { text: String::from_utf8_lossy(&bytes).into_owned(), path },
            None => self.packed(version).await.unwrap_or_default(),
        })
    }

    /// An earlier Coffer kept only the README that was published last, and not whose it was.
    async fn of_old(&self, version: &Version) -> Readme {
        let is_this = |other: &Version| other.version == version.version;
        let is_latest = self.format.latest(self.record).is_some_and(is_this);
        let is_last = self.record.versions.last().is_some_and(is_this);
        let recorded = || Readme::from(self.record.readme.clone());
        if is_latest && is_last && self.record.deleted.is_empty() {
            return recorded();
        }
        self.packed(version).await.or_else(|| is_latest.then(recorded)).unwrap_or_default()
    }

    /// The README in the version's archive.
    pub(crate) async fn packed(&self, version: &Version) -> Option<Readme> {
        let archive = self.format.source_archive(version)?;
        let files = archive.extract(self.shared, &self.reader, "", || packed::Wanted::Readme).await;
        let names = || files.keys().map(String::as_str);
        let path = preferred(names()).or_else(|| names().next())?;
        let readme = Readme::decode(path.to_owned(), &files[path].bytes);
        Some(match archive.metadata_file {
            Some(_) => readme.text.split_once("\n\n").unwrap_or_default().1.to_owned().into(),
            None => readme,
        })
    }

    /// The images that a README shows and its version's archive has, by path.
    pub(crate) async fn images(&self, version: &Version, readme: &Readme) -> Arc<Files> {
        let Some(archive) = self.format.source_archive(version) else { return Arc::default() };
        let name = format!("{}\0{}", digest(&readme.text), readme.path);
        let wanted = || packed::Wanted::Images(images::paths(readme));
        archive.extract(self.shared, &self.reader, &name, wanted).await
    }
}
