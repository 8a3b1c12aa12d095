//! How a format names, lists and renders its packages. Storage needs these; routes and errors are
//! in [`crate::format`], above it.

use coffer_access::{Principal, Repository};
use coffer_package_types::{Capabilities, RepositoryKind, Setup};
use coffer_storage_engine::object::StoredHeader;

use crate::facts::{Dependency, Detail, Download, FileFacts, PackageFacts, VersionFacts};
use crate::failure::Failure;
use crate::profile::Profile;
use crate::record::{Record, Summary, Version};
use crate::record_pages::Superseded;
use crate::source_archive::SourceArchive;

/// How set-up lines name both halves of the access key, as `coffer env` sets them.
pub(crate) const KEY: &str = "$AWS_ACCESS_KEY_ID";
pub(crate) const SECRET: &str = "$AWS_SECRET_ACCESS_KEY";
/// In a URL, a slash in the secret would end the password, and pip would print it.
pub(crate) const SECRET_IN_URL: &str = "$(python3 -c \"import os,urllib.parse as u;\
     print(u.quote(os.getenv('AWS_SECRET_ACCESS_KEY'),''))\")";

/// Adapts set-up lines to the caller's key: a temporary one needs its session token after the secret.
pub(crate) fn add_session_token(lines: &mut String, caller: &Principal) {
    if matches!(caller, Principal::Temporary(key) if key.session_token.is_some()) {
        for secret in [SECRET, SECRET_IN_URL] {
            *lines = lines.replace(secret, &format!("{secret}:$AWS_SESSION_TOKEN"));
        }
    }
}

/// What a format decides, apart from its routes and errors.
pub(crate) trait Conventions: Sync {
    /// Its constants.
    fn profile(&self) -> &'static Profile;

    /// The one spelling of a package's name: policies and the key of its record have it.
    fn package(&self, name: &str) -> Result<String, Failure>;

    /// The canonical spelling of a namespace, for formats that have them.
    fn namespace(&self, name: &str) -> Result<String, Failure> {
        self.package(name)
    }

    /// A version as records spell it.
    fn stored_version<'v>(&self, version: &'v str) -> &'v str {
        version
    }

    /// One spelling for all the versions that clients cannot tell from this one.
    fn canonical_version(&self, version: &str) -> String {
        version.split_once('+').map_or(version, |(version, _build)| version).to_owned()
    }

    /// Whether the files of a version can be replaced in any repository.
    fn is_replaceable(&self, _version: &str) -> bool {
        false
    }

    /// The version of which this is one of several builds, as `1.0-2` is of `1.0` in Debian.
    fn built_from(&self, _version: &str) -> Option<String> {
        None
    }

    /// When a version was built, if it is one of a series in which each replaces the last. Later ones
    /// sort higher.
    fn build_timestamp<'v>(&self, _version: &'v str) -> Option<&'v str> {
        None
    }

    /// The builds that can move to the record's [pages](crate::record_pages).
    fn superseded(&self, _record: &Record) -> Superseded {
        Superseded::default()
    }

    fn is_prerelease(&self, version: &str) -> bool {
        semver::Version::parse(version.trim_start_matches('v')).is_ok_and(|it| !it.pre.is_empty())
    }

    /// What a file is to its version. Clients take files with equal roles for the same file.
    fn file_role(&self, version: &str, path: &str) -> String {
        path.rsplit_once(version).map_or(path.to_owned(), |(start, end)| [start, end].concat())
    }

    /// Where in an index a file is listed. Clients choose among the versions of one line.
    fn index_line(&self, version: &str, path: &str) -> String {
        self.file_role(version, path)
    }

    /// What clients read about a package. The paths do not depend on its versions.
    fn render(&self, _record: &Record) -> Vec<Rendering> {
        Vec::new()
    }

    /// Whether an object is no published file, but something that this server derives, or reads to list
    /// packages. `notes` is its user metadata. Lists of caches, and paths below `.coffer/` other than
    /// deleted files, are metadata in every format.
    fn is_metadata(&self, _path: &str, _notes: &[StoredHeader]) -> bool {
        false
    }

    /// The version that an installation would get.
    fn latest<'r>(&self, record: &'r Record) -> Option<&'r Version> {
        record.highest(|version| {
            let version = semver::Version::parse(version.trim_start_matches('v')).ok()?;
            Some((version.pre.is_empty(), version))
        })
    }

    /// Rises whenever [`Self::render`] or [`Self::summary`] changes its output, so that what an
    /// earlier Coffer stored can be recognized.
    fn revision(&self) -> u32 {
        0
    }

    /// Whether a record has everything that this revision derives from the artifacts.
    fn is_complete(&self, _record: &Record) -> bool {
        true
    }

    /// What lists say about a package; `None` if it has no versions.
    fn summary(&self, record: &Record) -> Option<Summary> {
        Some(Summary {
            name: record.name.clone(),
            latest: self.latest(record)?.version.clone(),
            description: record.description.clone(),
            revision: self.revision(),
            details: None,
        })
    }

    /// The metadata that search and pages use.
    fn facts(&self, record: &Record) -> PackageFacts {
        self.latest(record).map(|it| FileFacts::of_version(it).package).unwrap_or_default()
    }

    /// The same for one version.
    fn version_facts(&self, version: &Version) -> VersionFacts {
        // What is derived from a file for the index is no download.
        let files = version.files.iter().filter(|it| {
            !self.profile().has_index || crate::text::extension(&it.path) != "metadata"
        });
        let downloads = files.map(Download::from).collect();
        let dependency = |(name, requirement): (String, String)| Dependency {
            package: self.package(&name).ok(),
            name,
            requirement,
            ..Dependency::default()
        };
        let dependencies =
            FileFacts::of_version(version).dependencies.into_iter().map(dependency).collect();
        VersionFacts { dependencies, downloads, ..VersionFacts::default() }
    }

    /// The archive that has the README of a version and its images.
    fn source_archive<'v>(&self, _version: &'v Version) -> Option<SourceArchive<'v>> {
        None
    }

    /// The fingerprint of the key that signed a version.
    fn signer(&self, _version: &Version) -> Option<String> {
        None
    }

    /// What to paste into a manifest to depend on a version. The label is the manifest's file name.
    fn snippet(&self, _place: &Place<'_>, _record: &Record, _version: &Version) -> Option<Detail> {
        None
    }

    /// The command that installs a package.
    fn install(&self, place: &Place<'_>, name: &str, latest: &str) -> String;

    /// The same for a version whose details are at hand.
    fn install_version(&self, place: &Place<'_>, name: &str, version: &Version) -> String {
        self.install(place, name, &version.version)
    }

    /// How its clients are set up.
    fn setup(&self, place: &Place<'_>) -> Vec<Setup>;

    /// How they are set up to read from `url` without an access key. Empty if the install command is
    /// enough.
    fn anonymous_setup(&self, _place: &Place<'_>, _url: &str) -> Vec<Setup> {
        Vec::new()
    }
}

/// An object that follows from a record.
pub(crate) struct Rendering {
    pub(crate) path: String,
    pub(crate) content_type: &'static str,
    pub(crate) bytes: Vec<u8>,
    /// Whether it has [marks](crate::json::MARK).
    pub(crate) is_marked: bool,
}

/// Where clients reach a repository.
pub(crate) struct Place<'a> {
    pub(crate) repository: &'a Repository,
    /// Scheme, host and port of the S3 port.
    pub(crate) origin: &'a str,
}

impl Place<'_> {
    pub(crate) fn is_hosted(&self) -> bool {
        self.repository.kind() == RepositoryKind::Hosted
    }

    pub(crate) fn name(&self) -> &str {
        self.repository.name.as_str()
    }

    /// Without a slash at the end.
    pub(crate) fn url(&self) -> String {
        let mount = if Capabilities::of(self.repository.format).has_images { "v2" } else { "r" };
        format!("{}/{mount}/{}", self.origin, self.name())
    }

    /// A comment with the command that uploads a file to a path.
    pub(crate) fn upload_hint(&self, file: &str, path: &str) -> String {
        if self.repository.kind() == RepositoryKind::Cache {
            return "# A cache takes no uploads.".to_owned();
        }
        format!("# curl --fail-with-body -u \"{KEY}:{SECRET}\" -T {file} {}/{path}", self.url())
    }

    /// The scheme, and the host with its port.
    pub(crate) fn split(&self) -> (&str, &str) {
        self.origin.split_once("://").unwrap_or(("http", self.origin))
    }

    /// The name of the repository as a part of the name of a variable.
    pub(crate) fn variable(&self) -> String {
        self.name().to_ascii_uppercase().replace('-', "_")
    }
}

pub(crate) fn setup(client: &str, lines: &[String]) -> Setup {
    Setup { client: client.to_owned(), lines: lines.join("\n") }
}
