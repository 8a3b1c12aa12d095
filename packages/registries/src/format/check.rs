//! Verifying and reindexing the objects of a repository, and how that is done for packages with
//! records.

use coffer_package_types::Checked;
use futures::future::BoxFuture;

use crate::failure::{Failure, Kind};
use crate::package::Edit;
use crate::record::Record;
use crate::store::Writer;

/// The verification of a package stops after so many problems.
const PROBLEMS_MAX: usize = 1_000;

/// Checks one path at a time: the name of a package if the format has records, or else any object.
pub(crate) trait Checker: Send + Sync {
    /// The name whose [turn](crate::shared::Shared::turn) the writers of a path hold.
    fn turn<'p>(&self, path: &'p str) -> &'p str {
        path
    }

    /// Adds the counts and the problems of a path to `done`. By default, the path is a package with a record.
    fn verify<'a>(
        &'a self,
        writer: &'a Writer,
        path: &'a str,
        done: &'a mut Checked,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(verify_package(writer, path, done))
    }

    /// Writes what is derived from a path again.
    fn reindex<'a>(
        &'a self,
        writer: &'a Writer,
        path: &'a str,
        done: &'a mut Checked,
    ) -> BoxFuture<'a, Result<(), Failure>>;
}

pub(super) struct RecordChecker;

impl Checker for RecordChecker {
    fn reindex<'a>(
        &'a self,
        writer: &'a Writer,
        package: &'a str,
        done: &'a mut Checked,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move { render_again(writer.edit(package).await?, done).await })
    }
}

pub(crate) async fn verify_package(
    writer: &Writer,
    package: &str,
    done: &mut Checked,
) -> Result<(), Failure> {
    let Some((record, _)) = writer.record(package).await? else { return Ok(()) };
    let live = record.versions.iter().flat_map(|it| &it.files).map(|it| (it.path.clone(), it));
    let mut files: Vec<_> = live.collect();
    for deleted in &record.deleted {
        files.extend(
            deleted.version.files.iter().enumerate().map(|(at, it)| (deleted.path(at), it)),
        );
    }
    for (path, file) in files {
        if let Err(failure) = writer.verify(&path, &file.digest(), done).await {
            done.problems.push(format!("{package}: {failure}"));
        }
        if done.problems.len() > PROBLEMS_MAX {
            let message =
                format!("{package} has too many problems: the rest of it was not verified");
            return Err(Failure::new(Kind::Conflict, message));
        }
    }
    if !is_rendered(writer, package, &record).await? {
        let name = &writer.repository().name;
        done.problems.push(format!(
            "what clients read about {package} does not follow from its record: run `coffer registry \
             reindex {name}`"
        ));
    }
    Ok(())
}

async fn is_rendered(writer: &Writer, package: &str, record: &Record) -> Result<bool, Failure> {
    let has_versions = !record.versions.is_empty();
    let format = writer.format();
    // The renderings of an earlier Coffer cannot be reproduced. They are replaced when they are read.
    let is_comparable = record.rendered_by == format.revision();
    for rendering in format.render(record) {
        let stored = writer.read(&rendering.path).await?;
        let differs = |(bytes, _): &(_, _)| is_comparable && *bytes != rendering.bytes;
        if stored.is_some() != has_versions || stored.as_ref().is_some_and(differs) {
            return Ok(false);
        }
    }
    // A package with only drafts has versions, but no summary.
    Ok(writer.summary(package).await?.is_some() == format.summary(record).is_some())
}

/// Commits a record with new renderings.
pub(crate) async fn render_again(edit: Edit<'_>, done: &mut Checked) -> Result<(), Failure> {
    for rendering in edit.format().render(&edit.record) {
        (done.objects, done.bytes) = (done.objects + 1, done.bytes + rendering.bytes.len() as u64);
    }
    edit.finish(&[]).await
}
