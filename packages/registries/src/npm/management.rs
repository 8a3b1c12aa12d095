//! Reindexing an npm package also upgrades its record.

use coffer_package_types::Checked;
use futures::future::{BoxFuture, ok};

use super::Npm;
use super::upgrade::upgrade;
use crate::failure::Failure;
use crate::format::Management;
use crate::format::check::{Checker, render_again};
use crate::store::Writer;

impl Management for Npm {
    fn checker<'a>(&self, _writer: &'a Writer) -> BoxFuture<'a, Result<Box<dyn Checker>, Failure>> {
        Box::pin(ok(Box::new(Self) as _))
    }
}

impl Checker for Npm {
    fn reindex<'a>(
        &'a self,
        writer: &'a Writer,
        path: &'a str,
        done: &'a mut Checked,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let mut edit = writer.edit(path).await?;
            if let Err(failure) = upgrade(&mut edit, u64::MAX).await {
                done.problems.push(format!("{path}: a tarball could not be examined: {failure}"));
            }
            render_again(edit, done).await
        })
    }
}
