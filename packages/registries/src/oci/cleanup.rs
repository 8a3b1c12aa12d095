//! The tags and the untagged manifests of an image, for clean-up rules.

use coffer_package_types::is_attachment_tag;

use super::layout::Reference;
use super::manifest::{Manifest, PartKind};
use super::tag::RESTORED;
use super::{Image, Oci};
use crate::cleanup::{Candidate, Class, restored_series};
use crate::failure::Failure;
use crate::order::{numbers, rank};
use crate::store::{Reader, Writer, content_type, noted};

impl Image<'_> {
    pub(super) async fn candidates(self, reader: &Reader) -> Result<Vec<Candidate>, Failure> {
        let mut all = Vec::new();
        for reference in reader.first(&self.manifest(""), usize::MAX).await? {
            all.extend(self.candidate(reader, reference).await?);
            coffer_http_common::yield_now().await;
        }
        // A tag without a dot may be a commit's hash.
        let releases =
            all.iter_mut().filter(|it| it.class == Class::Release && it.version.contains('.'));
        if let Some(highest) = releases.max_by_key(|it| (numbers(&it.version), rank(&it.version))) {
            highest.is_protected = true;
        }
        Ok(all)
    }

    /// `None` for what stays as long as something else does: signatures, and manifests that are in use.
    async fn candidate(
        self,
        reader: &Reader,
        reference: String,
    ) -> Result<Option<Candidate>, Failure> {
        let Ok(parsed) = Reference::parse(&reference) else { return Ok(None) };
        let Some((bytes, info)) = reader.read(&self.manifest(&reference)).await? else {
            return Ok(None);
        };
        let manifest = Manifest::parse(bytes, Some(content_type(&info)), None)?;
        let class = match parsed {
            Reference::Tag(tag) if is_attachment_tag(tag) => return Ok(None),
            Reference::Tag(tag) => Class::of(&Oci, tag),
            Reference::Digest(digest) => {
                let has_subject = match &manifest.subject {
                    Some(subject) => reader.has(&self.manifest(subject)).await?,
                    None => false,
                };
                if has_subject
                    || !reader.first(&self.named(&digest, ""), 1).await?.is_empty()
                    || self.holder(reader, &digest, None).await?.is_some()
                {
                    return Ok(None);
                }
                Class::Untagged
            }
        };
        let is_protected = reference == "latest"
            || reader.summary(self.0).await?.is_some_and(|it| it.latest == reference);
        // A pull by digest, or of one platform, uses the tag's image too.
        let platforms =
            manifest.parts.iter().filter(|it| it.kind == PartKind::Manifest).map(|it| &it.digest);
        let aliases = platforms.chain([&manifest.digest]).map(ToString::to_string).collect();
        let is_restored = noted(&info, RESTORED).is_some();
        let series = if is_restored { restored_series(&reference) } else { String::new() };
        Ok(Some(Candidate {
            version: reference,
            class,
            series,
            bytes: info.size,
            stored: info.modified,
            aliases,
            is_protected,
        }))
    }

    pub(super) async fn clean_up(
        self,
        writer: &Writer,
        selected: &Candidate,
    ) -> Result<bool, Failure> {
        let _turn = writer.shared.turn(writer.repository(), self.0).await;
        if self.candidate(writer, selected.version.clone()).await?.as_ref() != Some(selected) {
            return Ok(false);
        }
        self.delete_in_turn(writer, Reference::parse(&selected.version)?).await.map(|()| true)
    }
}
