//! The last steps of verifying a repository: the objects that no package record names.

use coffer_package_types::Checked;

use crate::failure::{Failure, Kind};
use crate::package::name_unreadable;
use crate::search::CURATION;
use crate::store::Reader;

/// Begins the cursors of these steps. No path or package name begins with it.
pub(super) const CURSOR: &str = "/";
const COMMUNITY: &str = ".coffer/community/";
const PER_STEP: usize = 200;

/// Reads a page of them, and adds its problems and the next cursor to `done`.
pub(super) async fn verify(
    reader: &Reader,
    after: Option<&str>,
    mut done: Checked,
) -> Result<Checked, Failure> {
    let page = reader.list((COMMUNITY, ""), after, PER_STEP).await?;
    let mut paths: Vec<_> = page.paths.iter().map(|path| format!("{COMMUNITY}{path}")).collect();
    paths.extend(after.is_none().then(|| CURATION.to_owned()));
    for path in paths {
        if let Err(failure) = reader.read(&path).await {
            if failure.kind != Kind::Internal {
                return Err(failure);
            }
            done.problems.push(name_unreadable(&path, failure).message.into_owned());
        }
    }
    done.next = page.next.map(|path| format!("{CURSOR}{path}"));
    Ok(done)
}
