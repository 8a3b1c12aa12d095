//! Keeps the probes of Go and Gradle working in an outage.
//!
//! Go tries each prefix of an import path as a module, and Gradle tries optional files of a version.
//! Both give up on anything but a 404. So that response is repeated if the upstream has given it
//! before, and the cache holds the module or the version that the client is really after.

use super::Cache;
use super::item::{Item, LISTS};
use crate::failure::{Failure, Kind};
use crate::store::SUMMARIES;

impl Cache {
    /// The empty object which says that the upstream lacked an item.
    pub(super) fn absence_path(&self, item: &Item) -> Option<String> {
        let path = Item::list(&item.package, &format!("{}/{}", item.version, item.name)).path()
            + "@absent";
        self.reader.0.key(&path).map(|_| path)
    }

    pub(crate) async fn was_absent(&self, item: &Item) -> Result<bool, Failure> {
        let Some(path) = self.absence_path(item) else { return Ok(false) };
        self.reader.has(&path).await
    }

    pub(crate) async fn note_absence(&self, item: &Item) -> Result<(), Failure> {
        let Some(path) = self.absence_path(item) else { return Ok(()) };
        if self.reader.has(&path).await? {
            return Ok(());
        }
        let writer = self.writer()?;
        let mut commit = writer.begin();
        commit.put_empty(&path).await?;
        commit.finish(&[]).await
    }

    /// Turns a failure of the upstream into "not found" if the item is such a probe.
    pub(crate) async fn excuse<T>(
        &self,
        item: &Item,
        result: Result<T, Failure>,
    ) -> Result<T, Failure> {
        let Err(failure) = result else { return result };
        let is_outage = matches!(failure.kind, Kind::BadGateway | Kind::GatewayTimeout);
        Err(
            if is_outage && self.format().profile().probes && Box::pin(self.is_probe(item)).await? {
                self.missing(item)
            } else {
                failure
            },
        )
    }

    async fn is_probe(&self, item: &Item) -> Result<bool, Failure> {
        if !self.was_absent(item).await? {
            return Ok(false);
        }
        if item.version != LISTS {
            let version = Item::file(&item.package, &item.version, "").path();
            return Ok(!self.reader.first(&version, 1).await?.is_empty());
        }
        for (end, _) in item.package.match_indices('/') {
            if self.reader.has(&[SUMMARIES, &item.package[..end]].concat()).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
