//! Reads the records of packages.

use coffer_storage_engine::object::ETag;

use super::Reader;
use crate::failure::{Failure, Kind};
use crate::record::{LAYOUT, RECORDS, Record, no_package};

impl Reader {
    pub(crate) async fn record(&self, package: &str) -> Result<Option<(Record, ETag)>, Failure> {
        let found = self.json::<Record>(&[RECORDS, package].concat()).await?;
        if found.as_ref().is_some_and(|(record, _)| record.layout > LAYOUT) {
            let message = "a newer version of Coffer has written this package: use that one";
            return Err(Failure::new(Kind::Internal, message));
        }
        Ok(found)
    }

    /// The record of a package that has versions.
    pub(crate) async fn package(&self, package: &str) -> Result<Record, Failure> {
        let found = self.record(package).await?.filter(|(record, _)| !record.versions.is_empty());
        found.map(|(record, _)| record).ok_or_else(|| no_package(package))
    }
}
