//! Verifying and reindexing a declarative repository, one object at a time.
//!
//! Index rows are written by pipelines and do not follow from the documents, so they cannot be
//! rebuilt. The package summaries, the head and the locators can.

use std::sync::Arc;

use coffer_package_types::Checked;
use coffer_repo_schema::{Document, Schema, Value};
use futures::future::BoxFuture;

use crate::declarative::data::{self, View, packages, repair};
use crate::declarative::loaded::Loaded;
use crate::digest::Digest;
use crate::failure::{Failure, Kind};
use crate::format::check::Checker;
use crate::store::{SUMMARIES, Writer};

pub(super) struct SchemaChecker(pub(super) Arc<Loaded>);

impl Checker for SchemaChecker {
    /// A declarative repository has one turn for all its packages.
    fn turn<'p>(&self, _path: &'p str) -> &'p str {
        ""
    }

    fn verify<'a>(
        &'a self,
        writer: &'a Writer,
        path: &'a str,
        done: &'a mut Checked,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(verify_object(writer, &self.0, path, done))
    }

    fn reindex<'a>(
        &'a self,
        writer: &'a Writer,
        path: &'a str,
        done: &'a mut Checked,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(reindex_object(writer, &self.0, path, done))
    }
}

/// Hashes the blob if `path` is a locator. If it is a document, looks for its blobs and its summary.
async fn verify_object(
    writer: &Writer,
    loaded: &Loaded,
    path: &str,
    done: &mut Checked,
) -> Result<(), Failure> {
    repair::verify(writer, loaded, path).await?;
    if let Some((store, hex)) = path.strip_prefix(data::LOCATORS).and_then(|it| it.split_once('/'))
    {
        let Some((locator, _)) = data::read_locator(writer, store, hex).await? else {
            return Ok(());
        };
        return writer.verify(&locator.path, &Digest::sha256(hex.to_owned()), done).await;
    }
    let Some((document, value)) = document_at(writer, loaded, path).await? else { return Ok(()) };
    for hex in data::references(&loaded.schema, document, &value) {
        if !has_blob(writer, loaded, &hex).await? {
            let message = format!("{path} refers to the blob sha256:{hex}, which is missing");
            return Err(Failure::new(Kind::Conflict, message));
        }
    }
    if let Some(package) = package_of_version(&loaded.schema, document, &value)
        && writer.summary(&package).await?.is_none()
    {
        let name = &writer.repository().name;
        let message =
            format!("search does not find {package}: run `coffer registry reindex {name}`");
        return Err(Failure::new(Kind::Conflict, message));
    }
    Ok(())
}

/// Rewrites the summary that is at `path`, the missing one of the version that is there, or a lost
/// head or locator.
async fn reindex_object(
    writer: &Writer,
    loaded: &Loaded,
    path: &str,
    done: &mut Checked,
) -> Result<(), Failure> {
    done.objects += u64::from(repair::rebuild(writer, loaded, path).await?);
    let Some(layout) = &loaded.schema.packages else { return Ok(()) };
    let names = if let Some(package) = path.strip_prefix(SUMMARIES) {
        let Some(parts) = layout.split_name(package) else { return Ok(()) };
        let fields = layout.name_fields.iter().map(String::as_str);
        Value::object(fields.zip(parts.into_iter().map(Value::from)))
    } else {
        let Some((document, value)) = document_at(writer, loaded, path).await? else {
            return Ok(());
        };
        match package_of_version(&loaded.schema, document, &value) {
            Some(package) if writer.summary(&package).await?.is_none() => done.packages += 1,
            _ => return Ok(()),
        }
        value
    };
    done.objects += 1;
    packages::refresh_summary(writer, loaded, &names).await
}

async fn document_at<'l>(
    writer: &Writer,
    loaded: &'l Loaded,
    path: &str,
) -> Result<Option<(&'l Document, Value)>, Failure> {
    let mut documents = loaded.schema.documents.iter();
    let found = documents.find_map(|it| Some((it, path.strip_prefix(&it.prefix)?)));
    let Some((document, key)) = found else { return Ok(None) };
    Ok(View::new(writer, loaded).get(document, key).await?.map(|value| (document, value)))
}

fn package_of_version(schema: &Schema, document: &Document, value: &Value) -> Option<String> {
    let layout = schema.packages.as_ref()?;
    (schema[layout.versions.document].name == document.name).then(|| layout.name_of(value))?
}

async fn has_blob(writer: &Writer, loaded: &Loaded, hex: &str) -> Result<bool, Failure> {
    for store in &loaded.schema.blob_stores {
        if View::new(writer, loaded).find_blob(store, hex).await?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}
