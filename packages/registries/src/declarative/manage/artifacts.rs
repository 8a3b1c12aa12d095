//! Showing a package's artifacts and tags, and deleting them.

use std::collections::BTreeMap;

use coffer_access::action::DeletePackage;
use coffer_package_types::{ArtifactTag, PackageRights};
use coffer_repo_schema::router::PathPattern;
use coffer_repo_schema::value::Object;
use coffer_repo_schema::{Value, VersionDocument};
use coffer_types::Timestamp;
use futures::future::BoxFuture;

use super::handle::{DeclarativeRepository, Opened};
use super::package::{Package, VERSIONS_PER_PAGE};
use crate::declarative::data::packages::{self, Tag, Version};
use crate::declarative::data::{Turn, View, history, origin};
use crate::failure::{Failure, Kind, quoted};
use crate::package::reservation::Forget;
use crate::package::rights;
use crate::record::Record;
use crate::text::cut;

// With these limits, a package fits into one response whatever its publishers have stored.
const ARTIFACTS_MAX: usize = 500;
const TAGS_MAX: usize = 1_000;
const LABELS_MAX: usize = 64;
const LABEL_BYTES_MAX: usize = 256;
const TEXT_BYTES_MAX: usize = 1 << 10;

/// One variant of one version, in any spelling that the schema accepts.
#[derive(Clone, Copy, Debug)]
pub struct ArtifactRef<'a> {
    /// The package.
    pub package: &'a str,
    /// The version.
    pub version: &'a str,
    /// The variant; empty for the version's only one.
    pub variant: &'a str,
}

/// The highest versions of a package, and its tags.
pub struct PackageContents {
    /// Its normalized name.
    pub name: String,
    /// The description of its latest version.
    pub description: String,
    /// Its latest version; empty without one.
    pub latest: String,
    /// One entry per variant, the highest version first.
    pub artifacts: Vec<ArtifactInfo>,
    /// Whether lower versions are left out.
    pub more: bool,
    /// Its tags.
    pub tags: Vec<ArtifactTag>,
    /// Whether later tags are left out.
    pub more_tags: bool,
    /// What the caller may do with it.
    pub rights: PackageRights,
}

/// One variant of one version. Texts that the schema does not record are empty.
pub struct ArtifactInfo {
    /// The version.
    pub version: String,
    /// The variant.
    pub variant: String,
    /// The digest of its blob.
    pub digest: String,
    /// The size of its blob.
    pub size: u64,
    /// When it was published.
    pub published: Option<Timestamp>,
    /// Who published it.
    pub by: String,
    /// Its description.
    pub description: String,
    /// Its labels.
    pub labels: BTreeMap<String, String>,
    /// Where the fetch route serves it, below the repository's URL.
    pub path: Option<String>,
}

impl DeclarativeRepository {
    /// Reads a package. One that does not exist has no artifacts and no tags.
    pub fn contents<'a>(
        &'a self,
        name: &'a str,
    ) -> BoxFuture<'a, Result<PackageContents, Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.enter().await?;
            let package = Package::new(&loaded, name)?;
            let reader = self.asker.read(Some(&package.name))?;
            let (view, mut artifacts, mut after) = (View::new(&reader, &loaded), Vec::new(), None);
            loop {
                let page =
                    packages::versions(view, &package.name, after.as_deref(), VERSIONS_PER_PAGE);
                let page = page.await?;
                artifacts.extend(page.versions.into_iter().map(|it| artifact(&package, it)));
                after = page.next;
                if after.is_none() || artifacts.len() >= ARTIFACTS_MAX {
                    break;
                }
            }
            // A schema need not record sizes, nor a valid digest.
            for it in artifacts.iter_mut().filter(|it| it.size == 0) {
                for store in &loaded.schema.blob_stores {
                    if let Ok(Some(blob)) = view.find_blob(store, &it.digest).await {
                        it.size = blob.size;
                        break;
                    }
                }
            }
            let tags = packages::tags(view, &package.name).await?;
            let more_tags = tags.len() > TAGS_MAX;
            let tags = tags.into_iter().take(TAGS_MAX).map(|it| tag(&package, it)).collect();
            let summary = reader.summary(&package.name).await?.unwrap_or_default();
            Ok(PackageContents {
                rights: rights(&self.asker, &package.name, &Record::default()),
                name: package.name,
                description: summary.description,
                latest: summary.latest,
                artifacts,
                more: after.is_some(),
                tags,
                more_tags,
            })
        })
    }

    /// Deletes an artifact permanently. Its blob stays until a sweep finds it unreferenced.
    pub fn delete_artifact<'a>(
        &'a self,
        artifact: ArtifactRef<'a>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.enter().await?;
            let package = Package::new(&loaded, artifact.package)?;
            let writer = self.asker.write(DeletePackage, Some(&package.name))?;
            let key = if artifact.variant.is_empty() {
                package.default_variant(&writer, artifact.version).await?.key
            } else {
                let fields = package.version_fields(artifact.version, artifact.variant)?;
                package.key(package.layout.versions.document, &fields)?
            };
            packages::delete_version(&writer, &loaded, &key).await
        })
    }

    /// Deletes a tag permanently.
    pub fn delete_tag<'a>(
        &'a self,
        name: &'a str,
        tag: &'a str,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Opened { loaded, .. } = self.enter().await?;
            let package = Package::new(&loaded, name)?;
            let writer = self.asker.write(DeletePackage, Some(&package.name))?;
            let key = package.key(package.tag_layout()?.document, &package.tag_fields(tag)?)?;
            packages::delete_tag(&writer, &loaded, &key).await
        })
    }

    /// Forgets the digest of `VERSION/VARIANT`, those of a version, or those of the whole package
    /// together with its origin. Returns whether anything was remembered.
    pub(crate) async fn forget(&self, forget: Forget<'_>) -> Result<bool, Failure> {
        let Opened { objects, loaded } = self.administer().await?;
        let package = Package::new(&loaded, forget.package)?;
        let Some(name) = forget.version else {
            let all = Forget { package: &package.name, version: None };
            let had_versions = all.delete_reservations(&objects).await?;
            let _turn = Turn::take(&objects).await;
            let view = View::new(&objects, &loaded);
            return Ok(origin::forget(&objects, view, &package.name).await? || had_versions);
        };
        let (version, variant) = name.split_once('/').unwrap_or((name, ""));
        let fields = Value::object(package.version_fields(version, variant)?);
        let slot = history::slot(package.layout, &fields);
        if variant.is_empty() {
            let all = Forget { package: &slot.package, version: Some(&slot.version) };
            return all.delete_reservations(&objects).await;
        }
        slot.forget(&objects).await
    }

    /// Deletes `VERSION/VARIANT`, a version's only variant, or else the tag of that name.
    pub(crate) async fn delete_named(&self, package: &str, name: &str) -> Result<(), Failure> {
        let (version, variant) = name.split_once('/').unwrap_or((name, ""));
        match self.delete_artifact(ArtifactRef { package, version, variant }).await {
            Err(failure) if failure.kind == Kind::NotFound && variant.is_empty() => {
                let Opened { loaded, .. } = self.enter().await?;
                let package = Package::new(&loaded, package)?;
                // A version need not be a valid tag, and a schema need not have tags.
                if package.tag_fields(name).is_ok() {
                    match self.delete_tag(&package.name, name).await {
                        Err(failure) if failure.kind == Kind::NotFound => {}
                        deleted => return deleted,
                    }
                }
                let (package, name) = (package.name, quoted(name));
                Err(Failure::not_found(format!("{package} has no version or tag {name}")))
            }
            deleted => deleted,
        }
    }
}

fn artifact(package: &Package<'_>, entry: Version) -> ArtifactInfo {
    let VersionDocument { time_field, author_field, description_field, labels_field, .. } =
        &package.layout.versions;
    let text = |field: &str| {
        let value = entry.document.get(field).and_then(Value::as_str);
        cut(value.unwrap_or_default(), TEXT_BYTES_MAX).to_owned()
    };
    let labels = entry.document.get(labels_field).and_then(Value::as_object);
    let labels = labels.into_iter().flat_map(Object::iter).filter_map(|(key, value)| {
        let short = |text: &str| cut(text, LABEL_BYTES_MAX).to_owned();
        Some((short(key), short(&value.to_text()?)))
    });
    ArtifactInfo {
        published: parse_time(&text(time_field)),
        by: text(author_field),
        description: text(description_field),
        labels: labels.take(LABELS_MAX).collect(),
        path: fetch_path(package, &entry.key),
        version: entry.version,
        variant: entry.variant,
        digest: entry.digest,
        size: entry.size,
    }
}

fn fetch_path(package: &Package<'_>, key: &str) -> Option<String> {
    let (schema, layout) = (&package.loaded.schema, package.layout);
    let fields = schema[layout.versions.document].key.capture(key)?;
    PathPattern::parse(&schema[layout.fetch_route?].path).ok()?.fill(&fields)
}

fn tag(package: &Package<'_>, tag: Tag) -> ArtifactTag {
    let versions = &package.layout.versions;
    let fields = package.loaded.schema[versions.document].key.capture(&tag.target);
    let text = |field: &str| Some(fields.as_ref()?.get(field)?.to_text()?.into_owned());
    ArtifactTag {
        tag: tag.name,
        version: text(&versions.version_field).unwrap_or_default(),
        variant: versions.variant_field.as_deref().and_then(text).unwrap_or_default(),
    }
}

fn parse_time(text: &str) -> Option<Timestamp> {
    let millis = text.parse::<jiff::Timestamp>().ok()?.as_millisecond();
    millis.try_into().ok().map(Timestamp::from_millis)
}
