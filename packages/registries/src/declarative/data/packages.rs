//! Packages, versions and tags for the management API and retention, which run no pipeline.

use coffer_repo_schema::{Document, EventTypeId, Index, Isolation, Packages, Value};

use super::catalog::{Package, mapping};
pub(crate) use super::catalog::{Tag, Version, VersionPage, counts_as_prerelease};
use super::commit::Turn;
use super::rows;
use super::transaction::Transaction;
use super::view::View;
use crate::declarative::loaded::Loaded;
use crate::failure::{Failure, quoted};
use crate::store::{Page, Reader, SUMMARIES, Writer};
use crate::text::iso;

/// The names of the packages that have a version.
pub(crate) async fn names(
    reader: &Reader,
    after: Option<&str>,
    limit: usize,
) -> Result<Page, Failure> {
    reader.list((SUMMARIES, ""), after, limit).await
}

/// A page of a package's versions, the highest first. Each variant is one entry.
pub(crate) async fn versions(
    view: View<'_>,
    package: &str,
    after: Option<&str>,
    limit: usize,
) -> Result<VersionPage, Failure> {
    match Package::new(view, package) {
        Some(package) => package.versions(after, limit).await,
        None => Ok(VersionPage::default()),
    }
}

/// The first 10,000 tags of a package, by name.
pub(crate) async fn tags(view: View<'_>, package: &str) -> Result<Vec<Tag>, Failure> {
    match Package::new(view, package) {
        Some(package) => package.tags().await,
        None => Ok(Vec::new()),
    }
}

/// Deletes a version document with its rows, and emits the schema's deletion event. The blob stays
/// until a sweep collects it.
pub(crate) async fn delete_version(
    writer: &Writer,
    loaded: &Loaded,
    key: &str,
) -> Result<(), Failure> {
    delete_version_during(&Turn::take(writer).await, writer, loaded, key).await
}

/// The same, for a caller who holds the turn.
pub(crate) async fn delete_version_during(
    turn: &Turn,
    writer: &Writer,
    loaded: &Loaded,
    key: &str,
) -> Result<(), Failure> {
    let packages = mapping(&loaded.schema)?;
    let document = &loaded.schema[packages.versions.document];
    let deletion = Deletion { packages, document, key, event: packages.deletion_event };
    deletion.run(turn, writer, loaded).await
}

/// Deletes a tag document with its rows, and emits the schema's event for that.
pub(crate) async fn delete_tag(writer: &Writer, loaded: &Loaded, key: &str) -> Result<(), Failure> {
    let packages = mapping(&loaded.schema)?;
    let tags =
        packages.tags.as_ref().ok_or_else(|| Failure::not_found("this schema has no tags"))?;
    let document = &loaded.schema[tags.document];
    Deletion { packages, document, key, event: packages.tag_deletion_event }
        .run(&Turn::take(writer).await, writer, loaded)
        .await
}

/// Writes the summary of the package that a version document names.
pub(crate) async fn refresh_summary(
    writer: &Writer,
    loaded: &Loaded,
    version: &Value,
) -> Result<(), Failure> {
    let name = mapping(&loaded.schema)?.name_of(version).unwrap_or_default();
    let Some(package) = Package::new(View::new(writer, loaded), &name) else { return Ok(()) };
    let _turn = Turn::take(writer).await;
    let summary = package.summary().await?;
    writer.begin().finish_with((&name, summary), &[]).await
}

struct Deletion<'a> {
    packages: &'a Packages,
    document: &'a Document,
    key: &'a str,
    event: Option<EventTypeId>,
}

impl Deletion<'_> {
    async fn run(&self, turn: &Turn, writer: &Writer, loaded: &Loaded) -> Result<(), Failure> {
        let schema = &*loaded.schema;
        let mut transaction = Transaction::begin(writer, loaded, Isolation::Serializable);
        let missing = || Failure::not_found(format!("{} does not exist", quoted(self.key)));
        let value = transaction.get(self.document, self.key).await?.ok_or_else(missing)?;
        transaction.set(self.document, self.key, None)?;

        let name = self.packages.name_of(&value).unwrap_or_default();
        for index in schema.indexes.iter().filter(|it| schema[it.source].name == self.document.name)
        {
            if !self.lists_packages(index) {
                transaction.remove_rows_of(index, &value).await?;
                continue;
            }
            let after = transaction.view().overlaid(&transaction.overlay);
            if let Some(package) = Package::new(after, &name)
                && !package.has_versions().await?
            {
                let fields = package.fields().clone();
                transaction.remove(index, &fields).await?;
            }
        }
        if let Some(event) = self.event {
            transaction.emit(&schema[event], &self.payload(writer, &value))?;
        }
        Ok(transaction.commit(Some(turn)).await?)
    }

    /// Whether the index has one row for each package, which stays until its last version goes.
    fn lists_packages(&self, index: &Index) -> bool {
        let (key, names) = (&index.keys[0], &self.packages.name_fields);
        index.source == self.packages.versions.document
            && rows::columns(key).count() == names.len()
            && rows::columns(key).all(|column| names.iter().any(|name| name == column))
    }

    fn payload(&self, writer: &Writer, value: &Value) -> Value {
        let key_field =
            |name| value.get(name).filter(|it| !it.is_null()).cloned().unwrap_or_else(|| "".into());
        let names = self.document.key_fields.iter().map(String::as_str);
        let digest_field = self.packages.versions.digest_field.as_str();
        let digest = value.get(digest_field).map(|digest| (digest_field, digest.clone()));
        let origin =
            [("at", iso(writer.shared.now(), true).into()), ("by", writer.author().into())];
        Value::object(names.map(|name| (name, key_field(name))).chain(digest).chain(origin))
    }
}
