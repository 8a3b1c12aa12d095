//! What the manifest of a container image consists of.

use serde::{Deserialize, Serialize};

/// An image, an index of images for several platforms, or another artifact.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImageManifest {
    /// Its digest.
    pub digest: String,
    /// The first tags that point to it.
    pub tags: Vec<String>,
    /// The compressed size of its blobs, or of those of its platforms. Each counts once.
    pub size: u64,
    /// The platform of a single image, such as `linux/arm64`.
    pub platform: Option<String>,
    /// The manifests of an index, described by their platforms.
    pub platforms: Vec<ImagePart>,
    /// The configuration.
    pub config: Option<ImagePart>,
    /// The layers in order, described by the commands that made them.
    pub layers: Vec<ImagePart>,
    /// The first signatures, SBOMs and other artifacts about it, described by their types.
    pub referrers: Vec<ImagePart>,
    /// Whether any of these lists was cut short.
    pub truncated: bool,
    /// An index that needs it, so that it cannot be deleted.
    pub needed_by: Option<String>,
}

/// A blob or a manifest that belongs to an image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImagePart {
    /// Its digest.
    pub digest: String,
    /// What it is.
    pub description: String,
    /// Its size; for a manifest, that of its blobs.
    pub size: u64,
    /// Whether it is a blob that only this manifest uses, so that deleting the manifest removes it.
    pub unique: bool,
}

impl ImageManifest {
    /// The blobs that no other manifest of the image uses, each once.
    pub fn unique_blobs(&self) -> Vec<&ImagePart> {
        let mut blobs = Vec::<&ImagePart>::new();
        for blob in self.layers.iter().chain(&self.config) {
            if blob.unique && blobs.iter().all(|known| known.digest != blob.digest) {
                blobs.push(blob);
            }
        }
        blobs
    }
}

/// Whether a tag holds a signature or another artifact about an image, as cosign names those.
pub fn is_attachment_tag(tag: &str) -> bool {
    tag.starts_with("sha256-")
}
