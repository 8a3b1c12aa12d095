//! Adds a validated upload to its package in one commit, and decides what happens if the version
//! exists.

use super::validate::Validated;
use super::{Uploaded, metadata, signing};
use crate::failure::{Failure, Kind};
use crate::json;
use crate::package::{Edit, NewFile, Publication, Published};
use crate::record::{Record, Version};
use crate::zig::name::parse_version;
use crate::zig::release::Release;
use crate::zig::versions;

pub(super) async fn commit(upload: Validated) -> Result<Uploaded, Failure> {
    let Validated {
        writer,
        package,
        version,
        release,
        fields,
        description,
        readme,
        mut files,
        warnings,
    } = upload;
    let mut edit = writer.edit_for_upload(package.as_str()).await?;
    let previous = predecessor(&edit.record, &version);
    let release = metadata::apply(&fields, &version, inherit(previous, release))?;
    let description = match previous {
        Some(previous) if description.is_empty() => previous.description.clone(),
        _ => description,
    };
    if release.draft && !edit.is_by_maintainer() {
        let message = "only owners and collaborators can publish a draft later: upload a release";
        return Err(Failure::new(Kind::Denied, message));
    }
    signing::enforce_policy(&mut edit.commit, release.signer.as_ref()).await?;
    let number = version.to_string();
    if let Some(existing) = equivalent(&edit.record, &version).cloned() {
        if existing.version != number {
            return Err(conflict(&edit, &existing, "and build metadata makes no new version"));
        }
        if release.draft && !Release::of(&existing).draft {
            return Err(conflict(&edit, &existing, "and cannot become a draft again"));
        }
        prepare_overwrite(&mut edit, &existing, &mut files).await?;
    }
    let file = files[0].path.clone();
    let digest = files[0].digest.to_string();
    let publication = Publication {
        name: package.to_string(),
        version: number.clone(),
        description,
        readme,
        details: Some(json::raw(&release)),
        files,
    };
    let outcome = edit.add(publication).await?;
    let version = edit.version(&number)?.clone();
    let verb = if release.draft { "drafted" } else { "published" };
    let audit = [(verb, &*number), ("file", &file), ("digest", &digest)];
    edit.finish_publication(outcome, &audit).await?;
    Ok(Uploaded { package, version, warnings, is_repair: outcome == Published::Same })
}

/// The release that this one continues: the highest up to its version, or else the lowest. So a fix
/// to an old line passes nothing on to the next release of a newer one.
fn predecessor<'r>(record: &'r Record, version: &semver::Version) -> Option<&'r Version> {
    let mut released = versions::descending(record);
    released.retain(|it| !versions::is_draft(it));
    let below = released.iter().find(|it| versions::number(it).is_some_and(|it| it <= *version));
    below.or(released.last()).copied()
}

/// These details describe the package, and most clients do not send them with every release.
fn inherit(previous: Option<&Version>, release: Release) -> Release {
    let Release { license, homepage, source, topics, category, .. } =
        previous.map(Release::of).unwrap_or_default();
    Release { license, homepage, source, topics, category, ..release }
}

/// The version that clients could not tell from this one when they compare versions.
fn equivalent<'r>(record: &'r Record, version: &semver::Version) -> Option<&'r Version> {
    record.versions.iter().find(|existing| {
        parse_version(&existing.version).is_ok_and(|other| other.cmp_precedence(version).is_eq())
    })
}

/// Fails unless the upload repairs the existing version or may replace it.
async fn prepare_overwrite(
    edit: &mut Edit<'_>,
    existing: &Version,
    files: &mut [NewFile],
) -> Result<(), Failure> {
    let writer = edit.writer();
    let is_recorded = |new: &NewFile| {
        existing.files.iter().any(|old| old.path == new.path && old.sha256 == new.digest.hex)
    };
    let Some(changed) = files.iter().position(|new| !is_recorded(new)) else {
        for file in files {
            if writer.intact(&file.path, &file.digest).await.is_none() {
                return Ok(());
            }
        }
        return Err(conflict(edit, existing, "with identical contents"));
    };
    if !edit.is_by_maintainer() || !writer.may_replace() {
        return Err(conflict(edit, existing, "with another archive or signature"));
    }
    // `Edit::add` looks only at the first file to see whether anything has changed.
    files.swap(0, changed);
    // A signature or an original must not outlive the upload that it belongs to.
    let is_kept = |path: &str| files.iter().any(|new| new.path == path);
    let version = edit.version(&existing.version)?;
    version.by = writer.author();
    let stale: Vec<_> = version.files.extract_if(.., |old| !is_kept(&old.path)).collect();
    for file in stale {
        edit.commit.delete_hint(&file.digest(), &file.path).await?;
        edit.commit.delete(&file.path)?;
    }
    Ok(())
}

fn conflict(edit: &Edit<'_>, existing: &Version, detail: &str) -> Failure {
    let advice = if edit.is_by_maintainer() && Release::of(existing).draft {
        r#"it is a draft; to publish it, PATCH its release with {"draft":false}"#
    } else {
        "publish a new version, by raising .version or with a tag"
    };
    let message =
        format!("{} {} already exists {detail}: {advice}", edit.package, existing.version);
    Failure::new(Kind::Exists, message)
}
