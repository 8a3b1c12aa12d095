//! Changes the metadata of a release, and publishes drafts. The files stay as they are.

use coffer_access::action;

use super::fields::{Fields, NameField};
use super::form::FIELDS_MAX;
use super::{metadata, signing, unprocessable};
use crate::failure::{Failure, quoted};
use crate::json;
use crate::package::Edit;
use crate::record::Version;
use crate::service::Inbound;
use crate::store::Asker;
use crate::zig::name::{PackageName, parse_version};
use crate::zig::release::{PackageTexts, Release};

pub(super) async fn amend(
    caller: &Asker,
    package: &PackageName,
    tag: &str,
    body: &mut Inbound,
) -> Result<Version, Failure> {
    let writer = caller.write(action::PublishPackage, Some(package.as_str()))?;
    let version = parse_version(tag)?;
    let number = version.to_string();
    let fields = editable_fields(&body.document(FIELDS_MAX, "the metadata").await?)?;
    let mut edit = writer.edit_existing(package.as_str()).await?;
    let before = Release::of(edit.version(&number)?);
    let was_draft = before.draft;
    let mut release = metadata::apply(&fields, &version, before)?;
    if release.draft && !was_draft {
        return Err(unprocessable("a published release cannot become a draft: deprecate it"));
    }
    let is_published_now = was_draft && !release.draft;
    if is_published_now {
        publish_draft(&mut edit, &number, &mut release).await?;
    }
    if let Some(description) = metadata::description(&fields)? {
        match &mut release.pending {
            Some(pending) => pending.description = description,
            None => edit.record.description = description,
        }
    }
    let stored = edit.version(&number)?;
    stored.details = Some(json::raw(&release));
    let stored = stored.clone();
    edit.finish(&[(if is_published_now { "published" } else { "edited" }, &number)]).await?;
    Ok(stored)
}

fn editable_fields(body: &[u8]) -> Result<Fields, Failure> {
    let mut fields = Fields::default();
    fields.insert_json(body, NameField::Title)?;
    if let Some(name) = fields.names().find(|name| !metadata::EDITABLE.contains(name)) {
        return Err(unprocessable(format!(
            "the field {} cannot be changed; these can: {}",
            quoted(name),
            metadata::EDITABLE.join(", ")
        )));
    }
    Ok(fields)
}

async fn publish_draft(
    edit: &mut Edit<'_>,
    number: &str,
    release: &mut Release,
) -> Result<(), Failure> {
    signing::enforce_policy(&mut edit.commit, release.signer.as_ref()).await?;
    let PackageTexts { description, readme } = release.pending.take().unwrap_or_default();
    if !description.is_empty() {
        edit.record.description = description;
    }
    if !readme.is_empty() {
        edit.record.readme = readme;
    }
    edit.version(number)?.published = edit.writer().shared.now();
    // A record lists its versions in the order of their publication.
    edit.record.versions.sort_by_key(|version| version.version == number);
    edit.released = Some(number.to_owned());
    Ok(())
}
