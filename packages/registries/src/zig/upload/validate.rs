//! Checks a received form against its archive, and stages the files of the release. All slow work
//! happens here, before the package is locked.

use coffer_storage_engine::changes::Staged;
use coffer_types::ChecksumAlgorithm;
use coffer_zig_package::{MANIFEST_FILE, Manifest, Signature};

use super::contents::{self, Contents};
use super::fields::Fields;
use super::form::Form;
use super::repack::repack;
use super::{dependencies, metadata, signing, unprocessable};
use crate::archive::{self, Packing};
use crate::digest::checksum;
use crate::failure::{Failure, Kind};
use crate::package::NewFile;
use crate::store::{Asker, Wanted, Writer};
use crate::zig::name::{PackageName, parse_version};
use crate::zig::release::{PackageTexts, Release, SIGNATURE_SUFFIX, original_path, tarball_path};

const GZIP: &str = "application/gzip";

/// An upload that is ready to be committed.
pub(super) struct Validated {
    pub(super) writer: Writer,
    pub(super) package: PackageName,
    pub(super) version: semver::Version,
    /// The details that follow from the archive.
    pub(super) release: Release,
    pub(super) fields: Fields,
    pub(super) texts: PackageTexts,
    pub(super) files: Vec<NewFile>,
}

pub(super) async fn validate(caller: &Asker, form: Form) -> Result<Validated, Failure> {
    let Form { target, fields, archive, signature } = form;
    if fields.flag("private")? == Some(true) && caller.repository.terms.is_public {
        return Err(unprocessable("this repository is public and cannot hold a private package"));
    }
    let description = metadata::description(&fields)?.unwrap_or_default();
    check_sha256(&fields, &archive)?;
    let signer = match signature {
        Some(signature) => Some(signing::verify(&caller.shared, &archive, signature).await?),
        None => None,
    };
    let inspected = archive::read_staged(&caller.shared, archive, contents::inspect).await;
    let (archive, contents) = inspected.map_err(|failure| match failure.kind {
        Kind::Invalid => unprocessable(failure),
        _ => failure,
    })?;
    let manifest = &contents.manifest;
    let minimum = manifest.minimum_zig_version.as_ref();
    let release = Release {
        tag: tag(&fields, manifest)?,
        zig_name: manifest.name.clone(),
        zig_hash: contents.hash.clone(),
        minimum_zig_version: minimum.map(ToString::to_string).unwrap_or_default(),
        dependencies: dependencies::of(manifest, &caller.repository)?,
        signer,
        ..Release::default()
    };
    let package = target.complete(caller, &manifest.name)?;
    let writer = caller.write_for_upload(package.as_str())?;
    let files = stage_files(&writer, &package, &contents, archive, signature).await?;
    let texts = PackageTexts { description, readme: contents.readme };
    let version = contents.manifest.version;
    Ok(Validated { writer, package, version, release, fields, texts, files })
}

fn check_sha256(fields: &Fields, archive: &Staged) -> Result<(), Failure> {
    let actual = checksum(archive.checksums(), ChecksumAlgorithm::Sha256).unwrap_or_default();
    if fields.word("sha256")?.is_some_and(|claimed| !claimed.eq_ignore_ascii_case(&actual)) {
        return Err(unprocessable(format!("the field sha256 is wrong: the archive has {actual}")));
    }
    Ok(())
}

/// The tag must name the manifest's version, which Zig puts into the hash.
fn tag(fields: &Fields, manifest: &Manifest) -> Result<String, Failure> {
    let expected = &manifest.version;
    let Some(tag) = fields.word("version")? else { return Ok(expected.to_string()) };
    if parse_version(&tag).map_err(unprocessable)? != *expected {
        return Err(unprocessable(format!(
            "the version {tag} differs from {expected} in {MANIFEST_FILE}"
        )));
    }
    Ok(tag)
}

async fn stage_files(
    writer: &Writer,
    package: &PackageName,
    contents: &Contents,
    mut upload: Staged,
    signature: Option<Signature>,
) -> Result<Vec<NewFile>, Failure> {
    let version = contents.manifest.version.to_string();
    let is_zip = contents.layout.packing == Packing::Zip;
    let mut path = tarball_path(package.as_str(), &version);
    let mut files = Vec::new();
    if contents.needs_repacking {
        let repacked = repack(writer, upload, contents).await?;
        files.push(writer.new_file(path, GZIP, repacked.tarball).await);
        path = original_path(package.as_str(), &version, if is_zip { "zip" } else { "tar.gz" });
        upload = repacked.original;
    }
    let content_type = if is_zip { "application/zip" } else { GZIP };
    files.push(writer.new_file(path.clone(), content_type, upload).await);
    if let Some(signature) = signature {
        let bytes = signature.to_bytes().to_vec().into();
        let staged = writer.stage_bytes(bytes, Wanted::artifact(None)).await?;
        path.push_str(SIGNATURE_SUFFIX);
        files.push(writer.new_file(path, "application/octet-stream", staged).await);
    }
    Ok(files)
}
