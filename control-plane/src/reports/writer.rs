//! Writes the objects of a report with the permissions of its author.

use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use coffer_access::model::identity::Who;
use coffer_access::setting::reports::Author;
use coffer_access::{ApiHeaders, Client, Principal, Sent, SimpleSetting, Store, action};
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef};
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{StoredHeader, WriteCondition, WriteOptions};
use coffer_types::{ObjectKey, RequestId};
use futures::future::BoxFuture;

use super::{Destination, Inventories, Inventory, Logging, ReportError, Reports, Route};
use crate::job::Delegate;

/// Writes into the destination of one report.
pub struct ReportWriter {
    store: Store,
    pub(super) bucket: BucketRef,
    /// The identity that configured the report.
    pub author: Delegate,
}

impl ReportWriter {
    /// Writes one object. This is not a request, so no access log records it.
    pub fn put<'a>(
        &'a self,
        key: &'a str,
        content_type: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<(), ReportError>> {
        Box::pin(async move {
            let header = StoredHeader { name: "content-type".into(), value: content_type.into() };
            let length = Some(body.len() as u64);
            let put =
                PutObject { length, headers: vec![header], ..put_request(&self.bucket, key)? };
            let put = self.author.authorize(action::PutObject, put)?;
            self.store.put_object(put, &(), false, pin!(WholeBody(Some(body)))).await?;
            Ok(())
        })
    }
}

impl Reports {
    /// The writer for an access log, if its author may still configure it.
    pub fn log_writer(&self, logging: &Logging) -> Result<ReportWriter, ReportError> {
        let writer = self.writer(&logging.route)?;
        match self.source(&logging.route) {
            Ok(source) => drop(writer.author.authorize(Logging::PUT, source)?),
            // The last requests to a deleted bucket are still delivered.
            Err(BucketError::NotFound(_)) => {}
            Err(error) => return Err(error.into()),
        }
        Ok(writer)
    }

    /// The writer for an inventory, if its author may configure it, list the source and write.
    pub fn inventory_writer(&self, inventory: &Inventory) -> Result<ReportWriter, ReportError> {
        let (writer, source) = (self.writer(&inventory.route)?, self.source(&inventory.route)?);
        if inventory.options.has_all_versions {
            writer.author.authorize(action::ListBucketVersions, inventory.versions(&source))?;
        } else {
            writer.author.authorize(action::ListBucket, inventory.objects(&source))?;
        }
        writer.author.authorize(Inventories::PUT, source)?;
        let sample = format!("{}/data/0.csv.gz", inventory.directory());
        writer.author.authorize(action::PutObject, put_request(&writer.bucket, &sample)?)?;
        Ok(writer)
    }

    /// The bucket that a report describes.
    pub fn source(&self, route: &Route) -> Result<BucketRef, BucketError> {
        let bucket = self.store.bucket(&route.source)?;
        if bucket.id == route.source_id {
            Ok((&bucket).into())
        } else {
            Err(BucketError::NotFound(bucket.name))
        }
    }

    pub(super) fn destination(&self, destination: &Destination) -> Result<BucketInfo, ReportError> {
        self.store.bucket(&destination.bucket).map_err(|error| match error {
            BucketError::NotFound(name) => ReportError::NoDestination(name),
            error => error.into(),
        })
    }

    /// The bucket that had the destination's name when the report was configured.
    pub(super) fn original_destination(&self, route: &Route) -> Result<BucketInfo, ReportError> {
        let bucket = self.destination(&route.destination)?;
        if bucket.id != route.destination_id {
            return Err(ReportError::Replaced(bucket.name));
        }
        Ok(bucket)
    }

    fn writer(&self, route: &Route) -> Result<ReportWriter, ReportError> {
        let bucket = self.original_destination(route)?;
        let author = self.author(route).ok_or(ReportError::Revoked)?;
        Ok(ReportWriter { store: self.store.clone(), bucket: (&bucket).into(), author })
    }

    fn author(&self, route: &Route) -> Option<Delegate> {
        let (access, clock) =
            (Arc::clone(self.access()), Arc::clone(&self.settings.changes.world.clock));
        access.refresh().ok()?;
        let (directory, time) = (access.snapshot(), clock.wall());
        let principal = match &route.author {
            Author::Account => directory
                .keys
                .values()
                .filter(|key| key.account.id == route.account && key.works(time))
                .map(|key| Principal::Holder(Arc::clone(key)))
                .filter(Principal::is_account)
                .min_by_key(|principal| principal.access_key().map(ToString::to_string)),
            Author::User(id) => directory.principal(&Who::User(id.clone()), time),
            // The ID of a deleted key can be given to another user.
            Author::Key { id, user } => {
                directory.principal(&Who::Key(*id), time).filter(|it| it.user_id() == user.as_ref())
            }
        }?;
        let client = Client { address: route.address, tls: route.tls, ..Client::UNKNOWN };
        let sent = Sent { id: RequestId::default(), client, time, session: None };
        let author = Delegate::new(access, clock, &principal, sent, ApiHeaders::default()).ok()?;
        (author.account() == route.account).then(|| author.detached())
    }
}

pub(super) fn put_request(bucket: &BucketRef, key: &str) -> Result<PutObject, ReportError> {
    let invalid = |_| ReportError::Invalid("the destination prefix does not form a valid key");
    Ok(PutObject {
        bucket: bucket.clone(),
        key: ObjectKey::parse(key).map_err(invalid)?,
        length: None,
        headers: Vec::new(),
        user_metadata: Vec::new(),
        class: 0,
        condition: WriteCondition::default(),
        options: WriteOptions::default(),
    })
}

pub(crate) struct WholeBody(pub(crate) Option<Bytes>);

impl Body for WholeBody {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        Poll::Ready(self.0.take().map(Ok))
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}
