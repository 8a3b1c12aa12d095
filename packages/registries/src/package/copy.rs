//! Adds a version of another repository to a package, under the rules of an upload.

use std::collections::BTreeMap;

use coffer_storage_engine::changes::StagedCopy;

use super::publish::{FILES_MAX, SHARED_FROM};
use super::{Edit, Published};
use crate::failure::{Failure, Kind};
use crate::order::{numbers, rank};
use crate::readme::{Readme, Readmes};
use crate::record::{File, StoredReadme, Version, no_version};
use crate::store::{Expect, Reader, Writer};

/// The tag that clients install by default, in formats that have tags.
const LATEST: &str = "latest";
/// What is appended to the name of a file for one that only describes it.
const COMPANION_EXTENSIONS: [&str; 8] =
    ["asc", "sig", "prov", "metadata", "md5", "sha1", "sha256", "sha512"];

/// A version as its source has it.
pub(crate) struct VersionCopy {
    /// The package's name as it was published.
    pub(crate) name: String,
    /// Without its files.
    pub(crate) version: Version,
    pub(crate) files: Vec<CopiedFile>,
    readme: Readme,
    /// All tags of the package.
    tags: BTreeMap<String, String>,
}

pub(crate) struct CopiedFile {
    pub(crate) source_path: String,
    /// As the target will list it.
    pub(crate) file: File,
}

impl VersionCopy {
    pub(crate) async fn load(
        source: &Reader,
        target: &Writer,
        package: &str,
        version: &str,
    ) -> Result<Self, Failure> {
        let (record, format) = (source.package(package).await?, target.format());
        let found = record.version(format.stored_version(version));
        let found = found.filter(|it| !format.version_facts(it).is_hidden);
        let mut version = found.ok_or_else(|| no_version(package, version))?.clone();
        let (shared, reader) = (&target.shared, source.clone());
        let readme =
            Readmes { shared, reader, format, package, record: &record }.of(&version).await?;
        // An earlier Coffer kept only the package's description.
        if version.readme.is_none() {
            version.description = record.description;
        }
        let copied = |file: File| CopiedFile { source_path: file.path.clone(), file };
        let files = std::mem::take(&mut version.files).into_iter().map(copied).collect();
        Ok(Self { name: record.name, version, files, readme, tags: record.tags })
    }
}

impl Edit<'_> {
    /// The files of a copy that the package lacks, or has with other contents. Fails unless it may
    /// get them.
    pub(crate) async fn files_to_copy<'c>(
        &self,
        copy: &'c VersionCopy,
    ) -> Result<Vec<&'c CopiedFile>, Failure> {
        let (format, version) = (self.format(), copy.version.version.as_str());
        let canonical = format.canonical_version(version);
        let mut others = self.record.versions.iter().map(|it| it.version.as_str());
        if self.record.version(version).is_none()
            && let Some(other) = others.find(|it| format.canonical_version(it) == canonical)
        {
            return Err(self.conflict(other, &format!("which clients cannot tell from {version}")));
        }
        let stored = self.record.version(version).map_or(&[][..], |it| &it.files);
        let may_replace = self.writer().may_replace() || format.is_replaceable(version);
        let (mut wanted, mut count) = (Vec::new(), stored.len());
        for new in &copy.files {
            let File { path, sha256, .. } = &new.file;
            let same_path = stored.iter().find(|it| it.path == *path);
            if same_path.is_some_and(|it| it.sha256 == *sha256) {
                continue;
            }
            let role = format.file_role(version, path);
            let same_role = || stored.iter().find(|it| format.file_role(version, &it.path) == role);
            if !may_replace && let Some(other) = same_path.or_else(same_role) {
                return Err(
                    self.conflict(version, &format!("with other contents in {}", other.name()))
                );
            }
            self.admit(version, path, &new.file.digest()).await?;
            count += usize::from(same_path.is_none());
            wanted.push(new);
        }
        if count > FILES_MAX.max(stored.len()).max(copy.files.len()) {
            return Err(Failure::invalid(format!("a version has at most {FILES_MAX} files")));
        }
        Ok(wanted)
    }

    fn conflict(&self, version: &str, difference: &str) -> Failure {
        let (repository, name) = (&self.writer().repository().name, &self.record.name);
        let message = format!(
            "{repository} already has {name} {version}, {difference}: publish a new version"
        );
        Failure::new(Kind::Exists, message)
    }

    /// Adds the files that [`Self::files_to_copy`] has returned, and the version if it is new.
    pub(crate) async fn add_copy(
        &mut self,
        copy: &VersionCopy,
        files: Vec<(&File, StagedCopy)>,
    ) -> Result<Published, Failure> {
        if files.is_empty() {
            return Ok(Published::Same);
        }
        let number = copy.version.version.as_str();
        if self.record.version(number).is_none() {
            let all = &mut self.record.versions;
            let later = all.iter().rev().take_while(|it| it.published > copy.version.published);
            let new = Version {
                readme: Some(StoredReadme::default()),
                is_restored: false,
                ..copy.version.clone()
            };
            all.insert(all.len() - later.count(), new);
            self.released = Some(number.to_owned());
        }
        let mut published = Published::New;
        for (file, staged) in files {
            let all = &mut self.version(number)?.files;
            if let Some(listed) = all.iter_mut().find(|it| it.path == file.path) {
                let old = std::mem::replace(listed, file.clone());
                self.commit.delete_hint(&old.digest(), &old.path).await?;
                self.delete_companions(copy, &old).await?;
                published = Published::Replaced;
            } else {
                all.push(file.clone());
                self.commit.require(&file.path, Expect::Nothing)?;
            }
            self.commit.put_copy(&file.path, staged)?;
            if file.size > SHARED_FROM {
                self.commit.put_hint(&file.digest(), &file.path).await?;
            }
        }
        let now = self.writer().shared.now();
        self.version(number)?.arrived = Some(now);
        self.version(number)?.details.clone_from(&copy.version.details);
        self.record.name.clone_from(&copy.name);
        self.set_texts(number, &copy.version.description, &copy.readme)?;
        self.copy_tags(copy);
        Ok(published)
    }

    /// A signature or a checksum must not outlive the file that it describes.
    async fn delete_companions(&mut self, copy: &VersionCopy, old: &File) -> Result<(), Failure> {
        let is_stale = |file: &mut File| {
            let extensions = file.path.strip_prefix(&old.path).and_then(|it| it.strip_prefix('.'));
            extensions
                .is_some_and(|all| all.split('.').all(|it| COMPANION_EXTENSIONS.contains(&it)))
                && copy.files.iter().all(|new| new.file.path != file.path)
        };
        let all = &mut self.version(&copy.version.version)?.files;
        let stale: Vec<_> = all.extract_if(.., is_stale).collect();
        for file in stale {
            self.commit.delete_hint(&file.digest(), &file.path).await?;
            self.commit.delete(&file.path)?;
        }
        Ok(())
    }

    /// Tags follow the version, except that [`LATEST`] never moves to a lower one. That tag also moves
    /// to a release that the source's has passed, since the source is usually ahead.
    fn copy_tags(&mut self, copy: &VersionCopy) {
        let (format, version) = (self.format(), &copy.version.version);
        let order = |version: &str| (numbers(version), rank(version));
        for (tag, named) in &copy.tags {
            let follows = if tag == LATEST {
                let is_passed = !format.is_prerelease(version) && order(version) < order(named);
                let is_candidate = named == version || is_passed;
                let current = self.record.tags.get(tag);
                current.is_none_or(|it| is_candidate && order(it) < order(version))
            } else {
                named == version
            };
            if follows {
                self.record.tags.insert(tag.clone(), version.clone());
            }
        }
    }
}
