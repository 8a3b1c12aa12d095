//! Verifying a repository, rendering it again and purging it, in steps that each take a moment.

use coffer_access::action::AdministerRepository;
use coffer_package_types::Checked;
use coffer_types::{PackageFormat, RepositoryName};

use super::repositories::put_marker;
use super::upkeep::carry_out;
use super::{Caller, check_documents};
use crate::declarative::loaded::{self, Loaded};
use crate::declarative::manage::{reindex_object, verify_object};
use crate::declarative::retention;
use crate::failure::{Failure, Kind};
use crate::npm;
use crate::oci::Image;
use crate::record::{RECORDS, Record};
use crate::registries::{Registries, format_of};
use crate::store::{Due, MARKER, SUMMARIES, Writer};

/// A step ends after so many paths, bytes or problems.
const STEP_MAX: (usize, u64, usize) = (200, 256 << 20, 100);

/// What is done for each package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    /// Its artifacts are hashed, and what clients read is compared with its record.
    Verify,
    /// What clients read is written again.
    Reindex,
}

impl Registries {
    /// Removes the next of what was deleted for good.
    pub async fn purge(
        &self,
        caller: &Caller,
        name: &RepositoryName,
        after: Option<&str>,
    ) -> Result<Checked, Failure> {
        let writer = self.asker(caller, name)?.write_urgently(AdministerRepository, None)?;
        if !writer.objects.is_settled() {
            let message = "the store is still checking its index: try again in a moment";
            return Err(Failure::new(Kind::Unavailable, message));
        }
        if writer.repository().format == PackageFormat::Declarative {
            let loaded = loaded::current(&self.shared, &writer).await?;
            let report = retention::purge(&writer, &loaded).await?;
            return Ok(Checked {
                objects: report.blobs,
                bytes: report.bytes,
                ..Checked::default()
            });
        }
        if after.is_none() {
            writer.begin().finish(&[("purged", "all that was deleted")]).await?;
        }
        let page = writer.list((Due::PREFIX, ""), after, STEP_MAX.0).await?;
        let mut done = Checked { next: page.next, ..Checked::default() };
        for note in page.paths {
            if let Err(failure) = carry_out(&writer, &note, true).await {
                done.problems.push(failure.message.into_owned());
            }
        }
        Ok(done)
    }

    /// Takes the step after `after`.
    pub async fn check(
        &self,
        caller: &Caller,
        name: &RepositoryName,
        check: Check,
        after: Option<&str>,
    ) -> Result<Checked, Failure> {
        let writer = self.asker(caller, name)?.write(AdministerRepository, None)?;
        if let Some(after) = after.and_then(|it| it.strip_prefix(check_documents::CURSOR)) {
            return check_documents::verify(&writer, Some(after), Checked::default()).await;
        }
        let is_images = writer.repository().format == PackageFormat::Oci;
        let is_declarative = writer.repository().format == PackageFormat::Declarative;
        let has_records = !is_images && !is_declarative;
        let prefix = if has_records { RECORDS } else { "" };
        let page = writer.list((prefix, ""), after, STEP_MAX.0).await?;
        let mut done = Checked { next: page.next, ..Checked::default() };
        if after.is_none() && !writer.has(MARKER).await? {
            match check {
                Check::Reindex => put_marker(&writer, None).await?,
                Check::Verify => done.problems.push(format!(
                    "{MARKER} is missing, and perhaps more: `coffer registry reindex {name}` goes \
                     on with what is left"
                )),
            }
        }
        let mut schema = None;
        if is_declarative {
            schema = Some(loaded::current(&self.shared, &writer).await?);
        }
        for path in page.paths {
            done.packages += u64::from(has_records || path.starts_with(SUMMARIES));
            let result = match (check, schema.as_deref()) {
                (Check::Verify, schema) => verify(&writer, schema, &path, &mut done).await,
                (Check::Reindex, Some(schema)) => {
                    reindex_object(&writer, schema, &path, &mut done).await
                }
                (Check::Reindex, None) if is_images => {
                    Image::reindex(&writer, &path, &mut done).await
                }
                (Check::Reindex, None) => reindex(&writer, &path, &mut done).await,
            };
            match result {
                Err(failure)
                    if matches!(failure.kind, Kind::Conflict | Kind::Invalid | Kind::Internal) =>
                {
                    let about = if failure.message.contains(&path) { "" } else { &path };
                    let told = [about, &failure.message].join(": ");
                    done.problems.push(told.trim_start_matches(": ").to_owned());
                }
                other => other?,
            }
            if done.bytes > STEP_MAX.1 || done.problems.len() > STEP_MAX.2 {
                done.next = Some(path);
                break;
            }
        }
        self.shared.names.forget(writer.repository());
        if check == Check::Verify && done.next.is_none() {
            return check_documents::verify(&writer, None, done).await;
        }
        Ok(done)
    }
}

/// Publishers do not wait for a look. Only if it finds something, it is repeated during their turn.
async fn verify(
    writer: &Writer,
    schema: Option<&Loaded>,
    path: &str,
    done: &mut Checked,
) -> Result<(), Failure> {
    let is_images = writer.repository().format == PackageFormat::Oci;
    let look = async || {
        let mut found = Checked::default();
        let result = if let Some(schema) = schema {
            verify_object(writer, schema, path, &mut found).await
        } else if is_images {
            Image::verify(writer, path, &mut found).await
        } else {
            verify_package(writer, path, &mut found).await
        };
        (result, found)
    };
    let (mut result, mut found) = look().await;
    if result.is_err() || !found.problems.is_empty() {
        let package = if is_images { Image::owner_of(path).unwrap_or(path) } else { path };
        // A declarative repository has one turn for all its packages.
        let package = if schema.is_some() { "" } else { package };
        let _turn = writer.shared.turn(writer.repository(), package).await;
        (result, found) = look().await;
    }
    (done.objects, done.bytes) = (done.objects + found.objects, done.bytes + found.bytes);
    done.problems.append(&mut found.problems);
    result
}

async fn verify_package(writer: &Writer, package: &str, done: &mut Checked) -> Result<(), Failure> {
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
        if done.problems.len() > 10 * STEP_MAX.2 {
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
    let format = format_of(writer.repository().format);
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

async fn reindex(writer: &Writer, package: &str, done: &mut Checked) -> Result<(), Failure> {
    let mut edit = writer.edit(package).await?;
    if writer.repository().format == PackageFormat::Npm
        && let Err(failure) = npm::upgrade(&mut edit, u64::MAX).await
    {
        done.problems.push(format!("{package}: a tarball could not be examined: {failure}"));
    }
    for rendering in edit.format().render(&edit.record) {
        (done.objects, done.bytes) = (done.objects + 1, done.bytes + rendering.bytes.len() as u64);
    }
    edit.finish(&[]).await
}
