//! Reindexing. A failover can leave a record without one of its [pages](crate::record_pages), whose builds
//! are then listed again from their files.

use std::collections::{BTreeMap, BTreeSet};

use coffer_package_types::Checked;
use futures::future::BoxFuture;

use super::path::{Path, SnapshotBuild, Subject};
use super::{Maven, checksum_of};
use crate::failure::Failure;
use crate::format::check::{Checker, render_again};
use crate::package::Edit;
use crate::record::{File, StoredReadme, Version};
use crate::store::Writer;

impl Checker for Maven {
    fn reindex<'a>(
        &'a self,
        writer: &'a Writer,
        package: &'a str,
        done: &'a mut Checked,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let mut edit = writer.edit_surviving(package).await?;
            if edit.record.pages.is_some() {
                add_unlisted_builds(&mut edit).await?;
            }
            render_again(edit, done).await
        })
    }
}

/// Only what a file itself tells comes back: not who deployed it, nor whether it was yanked.
async fn add_unlisted_builds(edit: &mut Edit<'_>) -> Result<(), Failure> {
    let Some((group, artifact)) = edit.package.split_once(':') else { return Ok(()) };
    let (writer, directory) = (edit.writer(), format!("{}/{artifact}/", group.replace('.', "/")));
    let listed: BTreeSet<_> = edit.record.versions.iter().map(|it| it.version.clone()).collect();
    let mut builds = BTreeMap::new();
    for rest in writer.first(&directory, usize::MAX).await? {
        let path = [&*directory, &rest].concat();
        let parsed = Path::parse(&path.split('/').collect::<Vec<_>>());
        let Some(Subject::File(item)) = parsed.map(|it| it.subject) else { continue };
        let is_build =
            item.package == edit.package && SnapshotBuild::parse(&item.version).is_some();
        if !is_build || listed.contains(&item.version) {
            continue;
        }
        let Some(info) = writer.head(&path).await? else { continue };
        let (sha256, published) = (checksum_of(writer, &path, "sha256").await?, info.modified);
        let build = builds.entry(item.version.clone()).or_insert_with(|| Version {
            version: item.version,
            published,
            readme: Some(StoredReadme::default()),
            ..Version::default()
        });
        build.files.push(File { path, size: info.size, sha256, published, details: None });
    }
    edit.record.versions.extend(builds.into_values());
    edit.record.versions.sort_by_key(|it| it.published);
    Ok(())
}
