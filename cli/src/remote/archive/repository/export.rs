//! `coffer registry export`: a consistent copy of a repository that stays in use.
//!
//! Each pass lists the repository and copies what has changed since the pass before. When two
//! listings in a row are equal, the archive holds the state between them, with every commit whole.

use std::collections::HashMap;
use std::io::{BufWriter, Write};
use std::path::PathBuf;

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count};
use coffer_mgmt_api::Repository;
use coffer_package_types::RepositoryKind;
use coffer_package_types::layout::{MARKER, is_counter, is_upload_state};
use coffer_types::{BucketName, ObjectKey, PackageFormat, RepositoryName};
use serde::{Deserialize, Serialize};

use super::{RepositoryHeader, key_of};
use crate::output::warn;
use crate::remote::archive::export::{Output, open_object, warn_if_decrypted};
use crate::remote::archive::writer::ArchiveWriter;
use crate::remote::archive::{FORMAT_VERSION, Header, Manifest, ObjectRecord};
use crate::remote::s3::{Listed, Revision, S3Client};
use crate::remote::session::{S3Args, Session};
use crate::remote::transfer::{ConflictArgs, Transfer};
use crate::values::now;

const PASSES_MAX: usize = 100;
const DAMAGED: &str = "the repository was deleted or is damaged: run `coffer registry verify`";

#[derive(Args)]
pub(crate) struct RepositoryExportArgs {
    /// Repository name
    #[arg(value_parser = |name: &str| RepositoryName::parse(name))]
    pub(crate) name: RepositoryName,
    /// Archive to write; - writes to standard output
    file: PathBuf,
    /// Replace the archive if it exists
    #[arg(long)]
    overwrite: bool,
    #[command(flatten)]
    s3: S3Args,
}

/// The `--json` output.
#[derive(Serialize)]
struct ExportReport<'a> {
    repository: &'a RepositoryName,
    #[serde(flatten)]
    manifest: Manifest,
}

impl RepositoryExportArgs {
    pub(crate) fn run(&self, session: &Session, repository: Repository) -> Result<(), Failure> {
        if repository.kind != RepositoryKind::Hosted {
            return Err(Failure::usage(format!(
                "{} is a {}, and has no packages of its own: only hosted repositories can be exported",
                self.name,
                repository.kind.as_str()
            )));
        }
        let s3 = session.s3(&self.s3)?;
        let format = marked_format(&s3, &repository)?;
        let header = header_of(Repository { format, ..repository });
        let output = Output::open(&self.file, self.overwrite)?;
        let manifest = output.write(session, |file| {
            let exporter = Exporter {
                s3: &s3,
                bucket: &header.bucket,
                prefix: &header.prefix,
                writer: ArchiveWriter::new(BufWriter::new(file), &header)?,
                copied: HashMap::new(),
                decrypted: 0,
                progress: Transfer::new("Exported", ConflictArgs::default()),
            };
            exporter.run()
        })?;
        let text = format!(
            "Exported repository {}: {} ({}).\nSHA-256 of the contents: {}\nNot included: users, \
             policies, tokens, signing keys, clean-up rules, upstream secrets and unfinished uploads.\n",
            self.name,
            count(manifest.objects, "object"),
            bytes(manifest.bytes),
            manifest.sha256
        );
        output.report(session, &ExportReport { repository: &self.name, manifest }, text)
    }
}

/// The format in the repository's marker. An import fails unless the archive's header has the same.
fn marked_format(s3: &S3Client, repository: &Repository) -> Result<PackageFormat, Failure> {
    #[derive(Deserialize)]
    struct Marker {
        format: PackageFormat,
    }
    let response = match s3.get(&repository.bucket, &key_of(&repository.prefix, MARKER)?, None) {
        Err(error) if error.has_code("NoSuchKey") => return Err(Failure::failed(DAMAGED)),
        response => response?,
    };
    let marker = serde_json::from_slice::<Marker>(&response.bytes()?);
    marker.map(|it| it.format).map_err(|_| Failure::failed(DAMAGED))
}

fn header_of(repository: Repository) -> Header {
    Header {
        format_version: FORMAT_VERSION,
        bucket: repository.bucket,
        prefix: repository.prefix,
        versioning_enabled: false,
        exported_at: now(),
        repository: Some(RepositoryHeader {
            name: repository.name,
            format: repository.format,
            public: repository.public,
            replace: repository.replace,
            largest_file: repository.largest_file,
            hosts: repository.hosts,
            settings: repository.settings,
            architectures: repository.sources.architectures,
        }),
    }
}

struct Exporter<'a, W> {
    s3: &'a S3Client,
    bucket: &'a BucketName,
    prefix: &'a str,
    writer: ArchiveWriter<W>,
    /// The objects in the archive, as they were listed before they were read.
    copied: HashMap<ObjectKey, Revision>,
    decrypted: u64,
    progress: Transfer,
}

impl<W: Write> Exporter<'_, W> {
    fn run(mut self) -> Result<Manifest, Failure> {
        for _ in 0..PASSES_MAX {
            if self.copy_changes()? {
                continue;
            }
            if !self.copy(&key_of(self.prefix, MARKER)?)? {
                return Err(Failure::failed(DAMAGED));
            }
            drop(self.progress);
            warn_if_decrypted(self.decrypted);
            return self.writer.finish();
        }
        Err(Failure::failed(
            "the repository never stopped changing: pause its publishers, or use `coffer backup create`",
        ))
    }

    /// One pass. Returns whether anything but download counters, which never settle, has changed.
    fn copy_changes(&mut self) -> Result<bool, Failure> {
        let Self { s3, bucket, prefix, .. } = *self;
        let path_of = |key: &ObjectKey| key.as_str().replacen(prefix, "", 1);
        let mut unseen = std::mem::take(&mut self.copied);
        let mut has_changed = false;
        for listed in s3.list_revisions(bucket, prefix) {
            let Listed { key, revision } = listed?;
            let path = path_of(&key);
            if path == MARKER || is_upload_state(&path) {
                continue;
            }
            let is_current = unseen.get(&key) == Some(&revision);
            has_changed |= !is_current && !is_counter(&path);
            if is_current || self.copy(&key)? {
                unseen.remove(&key);
                self.copied.insert(key, revision);
            }
        }
        for key in unseen.into_keys() {
            has_changed |= !is_counter(&path_of(&key));
            self.writer.append(&ObjectRecord::deletion(key), || Ok(None))?;
        }
        Ok(has_changed)
    }

    /// Appends an object, except unreadable statistics. Returns false if it does not exist.
    fn copy(&mut self, key: &ObjectKey) -> Result<bool, Failure> {
        let failed =
            |why: Failure| Failure::failed(format!("cannot export {:?}: {why}", key.as_str()));
        let is_optional = key.as_str().strip_prefix(self.prefix).is_some_and(is_counter);
        let (record, mut response) = match open_object(self.s3, self.bucket, key) {
            Ok(opened) => opened,
            Err(error) if error.has_code("NoSuchKey") => return Ok(false),
            Err(error) if is_optional && error.has_code("InternalError") => {
                warn(&format!("the statistics in {:?} are not exported: {error}", key.as_str()));
                return Ok(true);
            }
            Err(error) => return Err(failed(error.into())),
        };
        self.decrypted += u64::from(record.attributes.encryption.is_some());
        let next_chunk = || Ok(response.chunk()?.inspect(|it| self.progress.advance(it.len())));
        self.writer.append(&record, next_chunk).map_err(failed)?;
        self.progress.record(key.as_str(), Ok(record.attributes.size))?;
        Ok(true)
    }
}
