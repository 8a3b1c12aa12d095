//! Describes a manifest for the management API: its platforms, layers and referrers.

use std::collections::BTreeMap;

use coffer_package_types::{ImageManifest, ImagePart};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::layout::Reference;
use super::manifest::{MANIFEST_MAX, Manifest, PARTS_MAX};
use super::tag::History;
use super::{Image, digest};
use crate::failure::Failure;
use crate::json;
use crate::store::Reader;
use crate::text::cut;

/// The most tags, and the most referrers, that are listed.
const LISTED_MAX: usize = 100;
/// The bytes of manifests that one description may read.
const READ_MAX: usize = 4 * MANIFEST_MAX;
/// What a small manifest counts for, which bounds the number of reads.
const READ_MIN: usize = 8 << 10;
const CONFIG_MAX: u64 = 1 << 20;
const DESCRIPTION_MAX: usize = 2_000;

#[derive(Deserialize)]
struct Document {
    config: Option<Descriptor>,
    layers: Option<Vec<Descriptor>>,
    manifests: Option<Vec<Descriptor>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Descriptor {
    #[serde(default)]
    media_type: String,
    digest: String,
    size: u64,
    /// A push does not check it.
    platform: Option<Box<RawValue>>,
}

/// An image's configuration. The platform of an index entry has the same first fields.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Config {
    os: Option<String>,
    architecture: Option<String>,
    variant: Option<String>,
    history: Option<Vec<BuildStep>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct BuildStep {
    created_by: Option<String>,
    empty_layer: Option<bool>,
}

impl Config {
    fn platform(&self) -> Option<String> {
        let parts = [&self.os, &self.architecture, &self.variant].into_iter().flatten();
        let parts: Vec<_> = parts.filter(|it| !it.is_empty()).map(|it| cut(it, 100)).collect();
        (!parts.is_empty()).then(|| parts.join("/"))
    }
}

struct Inspector<'a> {
    image: Image<'a>,
    reader: &'a Reader,
    bytes_read: usize,
}

pub(super) async fn inspect(
    reader: &Reader,
    image: Image<'_>,
    reference: &str,
) -> Result<ImageManifest, Failure> {
    let missing = || image.no_manifest(reference);
    let named = match Reference::parse(reference)? {
        Reference::Digest(digest) => digest.to_string(),
        Reference::Tag(tag) => {
            History::read(reader, image, tag).await?.0.current().ok_or_else(missing)?.to_owned()
        }
    };
    let mut inspector = Inspector { image, reader, bytes_read: 0 };
    let manifest = inspector.read(&named).await?.ok_or_else(missing)?;
    let document: Document = json::parse(&manifest.bytes, "the manifest")?;
    let mut shown = ImageManifest {
        tags: reader.first(&image.named(&named, ""), LISTED_MAX + 1).await?,
        needed_by: image.holder(reader, &manifest.digest, None).await?,
        digest: named,
        size: size_of_parts(&manifest),
        ..ImageManifest::default()
    };
    match &document.manifests {
        Some(entries) => inspector.add_platforms(&mut shown, entries).await?,
        None => inspector.add_blobs(&mut shown, &document).await?,
    }
    shown.truncated = shown.tags.len() > LISTED_MAX
        || document.layers.iter().chain(&document.manifests).flatten().count() > PARTS_MAX;
    shown.tags.truncate(LISTED_MAX);
    inspector.add_referrers(&mut shown, &manifest).await?;
    Ok(shown)
}

impl Inspector<'_> {
    async fn read(&mut self, named: &str) -> Result<Option<Manifest>, Failure> {
        if self.bytes_read > READ_MAX {
            return Err(Failure::invalid("its manifests are too many or too large to describe"));
        }
        let found =
            Manifest::read(self.reader, &self.image.manifest(named), &digest(named)?).await?;
        self.bytes_read += found.as_ref().map_or(0, |manifest| manifest.bytes.len()).max(READ_MIN);
        Ok(found)
    }

    async fn add_platforms(
        &mut self,
        shown: &mut ImageManifest,
        entries: &[Descriptor],
    ) -> Result<(), Failure> {
        let mut blobs = BTreeMap::new();
        // A push limits only the entries that differ.
        for entry in entries.iter().take(PARTS_MAX) {
            // The index of a build cache lists blobs.
            let Some(manifest) = self.read(&entry.digest).await? else {
                blobs.insert(entry.digest.clone(), entry.size);
                shown.layers.push(self.blob(entry, &entry.media_type, &shown.digest).await?);
                continue;
            };
            let platform = entry
                .platform
                .as_ref()
                .and_then(|it| serde_json::from_str::<Config>(it.get()).ok()?.platform());
            let part = manifest_part(&manifest, platform.as_deref());
            let own = self.blobs_of(manifest).await?;
            shown.platforms.push(ImagePart {
                size: own.values().copied().fold(0, u64::saturating_add),
                ..part
            });
            blobs.extend(own);
        }
        shown.size = blobs.into_values().fold(0, u64::saturating_add);
        Ok(())
    }

    async fn add_blobs(
        &self,
        shown: &mut ImageManifest,
        document: &Document,
    ) -> Result<(), Failure> {
        let mut config = Config::default();
        if let Some(entry) = &document.config {
            shown.config = Some(self.blob(entry, &entry.media_type, &shown.digest).await?);
            let path = self.image.blob(&digest(&entry.digest)?);
            if self.reader.head(&path).await?.is_some_and(|info| info.size <= CONFIG_MAX)
                && let Some((bytes, _)) = self.reader.read(&path).await?
            {
                // The configuration of another kind of artifact can be anything.
                config = json::parse(&bytes, "the configuration").unwrap_or_default();
            }
        }
        shown.platform = config.platform();
        let layers = document.layers.as_deref().unwrap_or_default();
        let mut steps: Vec<_> =
            config.history.iter().flatten().filter(|it| it.empty_layer != Some(true)).collect();
        if steps.len() != layers.len() {
            // It is unknown which layers these steps belong to.
            steps.clear();
        }
        for (index, layer) in layers.iter().enumerate().take(PARTS_MAX) {
            let command = steps
                .get(index)
                .and_then(|step| step.created_by.as_ref())
                .filter(|it| !it.is_empty());
            let description = command.unwrap_or(&layer.media_type);
            shown.layers.push(self.blob(layer, description, &shown.digest).await?);
        }
        Ok(())
    }

    async fn blob(
        &self,
        entry: &Descriptor,
        description: &str,
        manifest: &str,
    ) -> Result<ImagePart, Failure> {
        let blob = digest(&entry.digest)?;
        Ok(ImagePart {
            digest: entry.digest.clone(),
            description: cut(description, DESCRIPTION_MAX).to_owned(),
            size: entry.size,
            // A foreign layer is not stored here.
            unique: self.reader.has(&self.image.blob(&blob)).await?
                && self.image.holder(self.reader, &blob, Some(manifest)).await?.is_none(),
        })
    }

    async fn add_referrers(
        &mut self,
        shown: &mut ImageManifest,
        subject: &Manifest,
    ) -> Result<(), Failure> {
        let prefix = self.image.referrer(&subject.digest, "");
        for named in self.reader.first(&prefix, LISTED_MAX + 1).await? {
            if shown.referrers.len() == LISTED_MAX || self.bytes_read > READ_MAX {
                shown.truncated = true;
                break;
            }
            let manifest = self.read(&named).await?;
            shown
                .referrers
                .extend(manifest.map(|it| manifest_part(&it, it.artifact_type.as_deref())));
        }
        Ok(())
    }

    /// The size of each blob of a manifest, and of the manifests below it.
    async fn blobs_of(&mut self, manifest: Manifest) -> Result<BTreeMap<String, u64>, Failure> {
        let (mut blobs, mut parts) = (BTreeMap::new(), manifest.parts);
        while let Some(part) = parts.pop() {
            let named = part.digest.to_string();
            if part.may_be_blob() {
                blobs.insert(named, part.size);
            } else if let Some(nested) = self.read(&named).await? {
                parts.extend(nested.parts);
            }
        }
        Ok(blobs)
    }
}

fn manifest_part(manifest: &Manifest, description: Option<&str>) -> ImagePart {
    ImagePart {
        digest: manifest.digest.to_string(),
        description: cut(description.unwrap_or(&manifest.media_type), DESCRIPTION_MAX).to_owned(),
        size: size_of_parts(manifest),
        unique: false,
    }
}

fn size_of_parts(manifest: &Manifest) -> u64 {
    manifest.parts.iter().map(|part| part.size).fold(0, u64::saturating_add)
}
