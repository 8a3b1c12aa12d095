//! `coffer bucket export`. It either writes every object that it lists, or fails and leaves no file.

use std::fs::File;
use std::io::{self, BufWriter, IsTerminal, Write};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};

use clap::Args;
use coffer_mgmt_api::{Bucket, Versioning};
use coffer_types::{BucketName, ObjectKey};
use serde::Serialize;

use super::writer::ArchiveWriter;
use super::{FORMAT_VERSION, Header, Manifest, ObjectRecord};
use crate::cli::output::{json, note, warn};
use crate::cli::remote::new_file::{NewFile, follow_link, is_standard_output};
use crate::cli::remote::s3::{Attributes, S3Client, S3Error, S3Response};
use crate::cli::remote::session::{S3Args, Session};
use crate::cli::remote::transfer::{ConflictArgs, Transfer};
use crate::cli::table::joined;
use crate::cli::values::{ObjectPath, now};
use crate::failure::Failure;
use crate::units::{bytes, count};

/// How often a multipart object is read if it is replaced before its parts are known.
const ATTEMPTS: usize = 3;
const COMPRESSED_EXTENSIONS: [&str; 7] = ["bz2", "gz", "lz4", "tgz", "xz", "zip", "zst"];

#[derive(Args)]
pub(crate) struct ExportArgs {
    /// Bucket, or the part of it whose keys start with a prefix
    #[arg(value_name = "BUCKET[/PREFIX]")]
    source: ObjectPath,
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
#[serde(rename_all = "camelCase")]
struct ExportReport<'a> {
    bucket: &'a BucketName,
    #[serde(flatten)]
    manifest: Manifest,
    not_included: Vec<String>,
}

impl ExportArgs {
    pub(crate) fn run(&self, session: &Session) -> Result<(), Failure> {
        let bucket = session.bucket(&self.source.bucket)?;
        let s3 = session.s3(&self.s3)?;
        let header = Header {
            format_version: FORMAT_VERSION,
            bucket: bucket.name.clone(),
            prefix: self.source.key.clone(),
            versioning_enabled: bucket.versioning == Versioning::Enabled,
            exported_at: now(),
        };
        let extension = self.file.extension().unwrap_or_default();
        if COMPRESSED_EXTENSIONS.iter().any(|known| extension.eq_ignore_ascii_case(known)) {
            warn(&format!(
                "{} will be an uncompressed tar file; to compress it, export to - and use a pipe",
                self.file.display()
            ));
        }
        let stream = open_stream(&self.file)?;
        let exported = match &stream {
            Some(stream) => export(session, &self.source, &s3, &header, stream)?,
            None => {
                session.clean_up_on_interrupt()?;
                let file = NewFile::create(&follow_link(&self.file)?, self.overwrite)?;
                let exported = export(session, &self.source, &s3, &header, file.as_file())?;
                file.commit()?;
                exported
            }
        };

        let not_included = not_included(&bucket, exported.deleted);
        let Manifest { objects, bytes: size, sha256 } = &exported.manifest;
        let text = format!(
            "Exported {} ({}) from {}.\nSHA-256 of the contents: {sha256}\nNot included: {}.\n",
            count(*objects, "object"),
            bytes(*size),
            self.source,
            joined(&not_included)
        );
        let report =
            ExportReport { bucket: &bucket.name, manifest: exported.manifest, not_included };
        if stream.is_none() {
            return session.print(&report, || text);
        }
        // The stream may be standard output under any name.
        if session.json { json(&report) } else { text }.lines().for_each(note);
        Ok(())
    }
}

/// Standard output, a pipe or a device; `None` for a regular file.
fn open_stream(path: &Path) -> Result<Option<File>, Failure> {
    let opened = if is_standard_output(path) {
        io::stdout().as_fd().try_clone_to_owned().map(File::from)
    } else if path.metadata().is_ok_and(|metadata| !metadata.is_file()) {
        File::options().write(true).open(path)
    } else {
        return Ok(None);
    };
    let stream = opened
        .map_err(|error| Failure::failed(format!("cannot write {}: {error}", path.display())))?;
    if stream.is_terminal() {
        return Err(Failure::usage(
            "cannot write an archive to a terminal: name a file, or use a pipe",
        ));
    }
    Ok(Some(stream))
}

struct Exported {
    manifest: Manifest,
    /// Objects that were listed, and deleted before they were read.
    deleted: u64,
}

fn export(
    session: &Session,
    source: &ObjectPath,
    s3: &S3Client,
    header: &Header,
    output: impl Write,
) -> Result<Exported, Failure> {
    let Header { bucket, prefix, .. } = header;
    let mut keys = s3.list(bucket, prefix).peekable();
    match keys.peek() {
        // A mistyped prefix must not pass for a backup.
        None if !prefix.is_empty() => {
            return Err(Failure::failed(format!("no objects found in {bucket}/{prefix}")));
        }
        Some(Err(error)) if error.has_code("AccessDenied") => {
            return Err(session.denied(source, error));
        }
        _ => {}
    }
    let mut writer = ArchiveWriter::new(BufWriter::new(output), header)?;
    let progress = Transfer::new("Exported", ConflictArgs::default());
    let mut deleted = 0;
    for key in keys {
        let key = key?;
        let failed =
            |why: Failure| Failure::failed(format!("cannot export {:?}: {why}", key.as_str()));
        let (record, mut response) = match open_object(s3, bucket, &key) {
            Ok(opened) => opened,
            Err(error) if error.has_code("NoSuchKey") => {
                deleted += 1;
                continue;
            }
            Err(error) => return Err(failed(error.into())),
        };
        let next_chunk = || Ok(response.chunk()?.inspect(|chunk| progress.advance(chunk.len())));
        writer.append(&record, next_chunk).map_err(failed)?;
        progress.record(key.as_str(), Ok(record.attributes.size))?;
    }
    Ok(Exported { manifest: writer.finish()?, deleted })
}

/// The record and the data of one and the same version.
fn open_object<'a>(
    s3: &'a S3Client,
    bucket: &BucketName,
    key: &ObjectKey,
) -> Result<(ObjectRecord, S3Response<'a>), S3Error> {
    for _ in 0..ATTEMPTS {
        let response = s3.get(bucket, key, None)?;
        let attributes = Attributes::of(&response)?;
        let parts = if attributes.is_multipart() {
            s3.parts(bucket, key, &attributes.etag)?
        } else {
            Some(Vec::new())
        };
        let Some(parts) = parts else { continue };
        let record = ObjectRecord { key: key.clone(), attributes, parts };
        if !record.has_consistent_parts() {
            return Err(S3Error::Malformed("the parts do not add up to the object"));
        }
        return Ok((record, response));
    }
    Err(S3Error::KeepsChanging)
}

fn not_included(bucket: &Bucket, deleted: u64) -> Vec<String> {
    let mut items = Vec::new();
    if deleted > 0 {
        items.push(format!("{} deleted during the export", count(deleted, "object")));
    }
    if bucket.versioning != Versioning::Off {
        items.push("noncurrent versions and delete markers".to_owned());
    }
    items.extend(["incomplete multipart uploads", "the bucket policy"].map(str::to_owned));
    items
}
