//! Whether a share link works now, by the checks that a visit makes.

use std::sync::Arc;

use coffer_access::{Resource, action};
use coffer_types::ObjectKey;
use futures::future::BoxFuture;

use super::download::{get_request, list_request};
use super::upload::put_request;
use super::{Requester, Scope, Share, Shares, Visit, VisitError};

/// Whether a share works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// It works.
    Active,
    /// A limit is reached.
    UsedUp,
    /// Its file was deleted or replaced.
    FileGone,
    /// Its creator may no longer share what it covers.
    Denied,
    /// This site is a standby, where no link opens.
    Standby,
    /// Its creator or its bucket is gone, or its file cannot be looked up.
    Unavailable,
}

impl Shares {
    /// The status of a listed share. Policy conditions see the requester as the visitor.
    pub fn status<'a>(&'a self, by: Requester<'a>, share: &'a Share) -> BoxFuture<'a, Status> {
        Box::pin(async move {
            if self.0.check_primary().is_err() {
                return Status::Standby;
            }
            let visit = Visit::new(Arc::clone(&self.0), share.clone(), by.sent.clone(), by.headers);
            let Ok(visit) = visit else { return Status::Unavailable };
            if !visit.is_permitted() {
                return Status::Denied;
            }
            match visit.check_file().await {
                Ok(()) if share.is_used_up() => Status::UsedUp,
                Ok(()) => Status::Active,
                Err(VisitError::FileGone) => Status::FileGone,
                Err(_) => Status::Unavailable,
            }
        })
    }
}

impl Visit {
    /// Whether the creator may do what opening the link takes. A denial is not counted.
    fn is_permitted(&self) -> bool {
        let (access, creator, bucket) = (&self.shares.access, &self.creator, &self.bucket);
        let (key, version) = match &self.share.scope {
            Scope::File { key, version } => (key.clone(), *version),
            Scope::Folder { prefix } | Scope::Upload { prefix } => {
                // Stands for the keys in the folder, as it does when a share is created.
                let Ok(any_key) = ObjectKey::parse(format!("{prefix}*")) else { return false };
                (any_key, None)
            }
        };
        let is_allowed = match &self.share.scope {
            Scope::File { .. } => {
                let get = get_request(bucket, key.clone(), version);
                access.if_allowed(creator, self.origin(), action::GetObject, get).is_ok()
            }
            Scope::Folder { prefix } => {
                let list = list_request(bucket, prefix.clone(), "/", None);
                access.if_allowed(creator, self.origin(), action::ListBucket, list).is_ok()
            }
            Scope::Upload { .. } => {
                let put = put_request(bucket, key.clone(), 0, Vec::new());
                access.if_allowed(creator, self.origin(), action::PutObject, put).is_ok()
            }
        };
        let object = Resource::Object(bucket, &key, version);
        is_allowed && access.check_sharing(creator, self.origin(), object).is_ok()
    }
}
