//! Opens a share for one request of a visitor.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::action::Action;
use coffer_access::model::identity::Who;
use coffer_access::{
    ApiHeaders, Authorized, Headers, Principal, RateExceeded, Secret, Sent, Subject,
};
use coffer_storage_engine::bucket::{BucketError, BucketRef};
use coffer_storage_engine::object::ObjectError;
use coffer_types::Timestamp;
use futures::future::BoxFuture;
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

use super::headers::as_presigned;
use super::{Credential, Inner, Share, ShareId, Shares, TOKEN_LIFETIME, VisitError, password};

/// A request whose link and password are valid. Its methods act as the share's creator, within the
/// share's scope.
#[derive(Clone)]
pub struct Visit {
    pub(super) shares: Arc<Inner>,
    pub(super) share: Share,
    pub(super) creator: Principal,
    pub(super) bucket: BucketRef,
    pub(super) sent: Sent,
    pub(super) headers: ApiHeaders,
}

/// What a share refers to, as of now.
pub(super) struct Resolved {
    creator: Principal,
    bucket: BucketRef,
}

impl Shares {
    /// Opens the share with this secret. `sent` and `headers` describe the visitor's request.
    pub fn open<'a>(
        &'a self,
        secret: &'a str,
        credential: Credential,
        sent: Sent,
        headers: &'a ApiHeaders,
    ) -> BoxFuture<'a, Result<Visit, VisitError>> {
        Box::pin(async move {
            let hash: [u8; 32] = Sha256::digest(secret).into();
            let stored = self.0.load(ShareId::of(&hash))?;
            let stored = stored.filter(|stored| stored.share.link_hash.ct_eq(&hash).into());
            let share = stored.ok_or(VisitError::Unknown)?.share;
            // A standby can neither count a use nor revoke the link.
            self.0.engine.check_fence().map_err(ObjectError::Metadata)?;
            let visit = Visit::new(Arc::clone(&self.0), share, sent, headers)?;
            self.0.check_credential(&visit.share, credential, &visit.sent).await?;
            Ok(visit)
        })
    }
}

impl Inner {
    /// The expiry of a share or of the access key that created it, whichever is earlier.
    pub(super) fn effective_expiry(&self, share: &Share) -> Timestamp {
        let Who::Key(id) = &share.creator.who else { return share.expires_at };
        let key_expiry = self.access.glance().keys.get(id.as_str()).and_then(|key| key.terms.ends);
        key_expiry.map_or(share.expires_at, |key_expiry| key_expiry.min(share.expires_at))
    }

    /// Fails if the share has expired, or its creator or bucket is gone.
    pub(super) fn resolve(&self, share: &Share, now: Timestamp) -> Result<Resolved, VisitError> {
        if share.has_expired(now) {
            return Err(VisitError::Expired);
        }
        let creator = share.creator.principal(&self.access.glance(), now);
        let creator = creator.filter(|it| !it.has_key_newer_than(share.created_at.as_secs(), now));
        let creator = creator.ok_or(VisitError::Unavailable)?;
        match self.store.bucket(&share.bucket) {
            Ok(info) if info.id == share.bucket_id => {
                Ok(Resolved { creator, bucket: BucketRef::from(&info) })
            }
            Err(BucketError::Metadata(error)) => Err(ObjectError::Metadata(error).into()),
            _ => Err(VisitError::Unavailable),
        }
    }
}

impl Visit {
    /// Does not check the password.
    pub(super) fn new(
        shares: Arc<Inner>,
        share: Share,
        sent: Sent,
        headers: &ApiHeaders,
    ) -> Result<Self, VisitError> {
        let Resolved { creator, bucket } = shares.resolve(&share, sent.time)?;
        let headers = as_presigned(headers, share.created_at);
        Ok(Self { shares, share, creator, bucket, sent, headers })
    }

    /// The share, as it was when it was opened.
    pub fn share(&self) -> &Share {
        &self.share
    }

    /// Counts the request against the rate limits of the share's creator, like a presigned URL, and
    /// against those of the visitor's address. Returns the meter for its bytes, if they are limited.
    pub fn count_request(
        &self,
    ) -> Result<Option<impl Fn(u64) -> Duration + Send + Sync + use<>>, RateExceeded> {
        let Inner { access, world, .. } = &*self.shares;
        let bandwidth =
            access.count_for_all(&[&self.creator, &Principal::Anonymous], &self.sent)?;
        Ok(bandwidth.map(|bandwidth| access.byte_meter(bandwidth, Arc::clone(&world.clock))))
    }

    /// When the link stops working.
    pub fn expires_at(&self) -> Timestamp {
        self.shares.effective_expiry(&self.share)
    }

    /// A token that replaces the password for [`TOKEN_LIFETIME`]; `None` if there is no password.
    pub fn token(&self) -> Option<Secret> {
        let hash = self.share.password_hash.as_ref()?;
        Some(password::token(hash, self.sent.time.plus(TOKEN_LIFETIME)))
    }

    /// Checks again that the share is valid. Long requests call this between their steps, so that
    /// revoking the share or disabling its creator stops them.
    pub(super) fn refresh(&mut self) -> Result<(), VisitError> {
        self.sent.time = self.shares.now();
        self.share = self.shares.load(self.share.id())?.ok_or(VisitError::Unknown)?.share;
        self.creator = self.shares.resolve(&self.share, self.sent.time)?.creator;
        Ok(())
    }

    /// The request, as authorization takes it.
    pub(super) fn origin(&self) -> (&Sent, &dyn Headers) {
        (&self.sent, &self.headers)
    }

    /// Authorizes an action as the creator, who must also still be allowed to share its resource.
    pub(super) fn authorize<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Result<Authorized<A, T>, VisitError> {
        let access = &self.shares.access;
        access.check_sharing(&self.creator, self.origin(), input.resource())?;
        Ok(access.authorize(&self.creator, self.origin(), action, input)?)
    }
}
