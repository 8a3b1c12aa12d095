//! The rules for versions and tags that every commit obeys, whichever pipeline made it.
//!
//! They compare the stored documents with those that the commit would leave. That happens during
//! the repository's turn, so they hold at every isolation level.

use coffer_repo_schema::{Document, Packages, TagDocument, Value};

use super::catalog::{self, Package};
use super::documents::{self, text_of};
use super::transaction::Transaction;
use super::view::View;
use crate::failure::{Failure, Kind, quoted};

/// The net effect of a transaction on one document.
pub(super) struct DocumentChange<'a> {
    pub(super) document: &'a Document,
    pub(super) key: &'a str,
    pub(super) old: Option<Value>,
    pub(super) new: Option<Value>,
}

/// The data before and after a commit.
pub(super) struct Rules<'a> {
    pub(super) transaction: &'a Transaction<'a>,
    pub(super) before: View<'a>,
    pub(super) after: View<'a>,
}

impl Rules<'_> {
    pub(super) async fn check(&self, change: &DocumentChange<'_>) -> Result<(), Failure> {
        let schema = self.before.schema;
        let Some(packages) = &schema.packages else { return Ok(()) };
        if documents::holds_versions(schema, change.document) {
            return self.check_version(packages, change).await;
        }
        match &packages.tags {
            Some(tags) if documents::holds_tags(schema, change.document) => {
                self.check_tag(packages, tags, change).await
            }
            _ => Ok(()),
        }
    }

    /// A follower may have only a part of its source's versions, and the source has checked already.
    fn checks_relations(&self) -> bool {
        self.transaction.replay.is_none()
    }

    async fn check_version(
        &self,
        packages: &Packages,
        change: &DocumentChange<'_>,
    ) -> Result<(), Failure> {
        let (schema, names) = (self.before.schema, &packages.versions);
        match (&change.old, &change.new) {
            (None, Some(new)) => {
                let version = text_of(new, &names.version_field);
                if schema.versioning.allow_prerelease
                    || !catalog::counts_as_prerelease(schema, &version)
                {
                    return Ok(());
                }
                Err(documents::invalid_value(format!(
                    "{} is a prerelease, and the schema sets allow_prerelease to false",
                    quoted(&version)
                )))
            }
            (Some(old), Some(new)) => {
                let is_replaced = old.get(&names.digest_field) != new.get(&names.digest_field);
                if (schema.gc.immutable_after_publish && old != new)
                    || (is_replaced && !self.transaction.may_overwrite())
                {
                    return Err(self.transaction.already_exists(change.document, change.key));
                }
                Ok(())
            }
            (Some(old), None) if self.checks_relations() => {
                self.check_deletion(&packages.name_of(old).unwrap_or_default(), change.key).await
            }
            (_, None) => Ok(()),
        }
    }

    async fn check_deletion(&self, name: &str, key: &str) -> Result<(), Failure> {
        let (Some(before), Some(after)) =
            (Package::new(self.before, name), Package::new(self.after, name))
        else {
            return Ok(());
        };
        if let Some(tag) = after.tag_of(key).await? {
            let message = format!(
                "the tag {} points at {}: move or delete the tag first",
                quoted(&tag),
                quoted(key)
            );
            return Err(Failure::new(Kind::Conflict, message).coded("VERSION_TAGGED"));
        }
        let schema = self.before.schema;
        if !schema.versioning.latest_policy.monotonic {
            return Ok(());
        }
        let rank =
            |latest: Option<catalog::Version>| latest.map(|it| catalog::rank(schema, &it.version));
        if rank(after.latest().await?) < rank(before.latest().await?) {
            let message = format!(
                "{} is the latest version, and the schema's latest_policy is monotonic: publish a \
                 higher version first",
                quoted(key)
            );
            return Err(Failure::new(Kind::Conflict, message).coded("LATEST_MONOTONIC"));
        }
        Ok(())
    }

    async fn check_tag(
        &self,
        packages: &Packages,
        tags: &TagDocument,
        change: &DocumentChange<'_>,
    ) -> Result<(), Failure> {
        let Some(new) = &change.new else { return Ok(()) };
        let (schema, target) = (self.before.schema, text_of(new, &tags.target_field));
        if let Some(old) = &change.old
            && text_of(old, &tags.target_field) != target
            && !schema.features.mutable_tags
        {
            let message = format!(
                "the tag {} cannot be moved, because the schema sets mutable_tags to false",
                quoted(&text_of(new, &tags.tag_field))
            );
            return Err(Failure::new(Kind::Conflict, message).coded("TAG_IMMUTABLE"));
        }
        if !self.checks_relations() {
            return Ok(());
        }
        let version = self.after.get(&schema[packages.versions.document], &target).await?;
        if version.is_some_and(|version| packages.name_of(&version) == packages.name_of(new)) {
            return Ok(());
        }
        let message = format!(
            "a tag must point at a version of its package, and {} is none",
            quoted(&target)
        );
        Err(Failure::not_found(message).coded("TARGET_NOT_FOUND"))
    }
}
