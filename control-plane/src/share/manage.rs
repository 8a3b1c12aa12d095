//! Creating, listing and revoking shares.

use std::cmp::Reverse;
use std::time::Duration;

use coffer_access::action::{self, Action};
use coffer_access::documents;
use coffer_access::model::credentials::draw_secret;
use coffer_access::model::share_state::SharedFile;
use coffer_access::record::share::{SHARE, SHARE_GUARD};
use coffer_access::{
    ActionDenied, ApiHeaders, Denied, DocumentStore, Entry, IamOf, Principal, Resource, Secret,
    Sent,
};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_storage_engine::object::{VersionId, VersionInfo};
use coffer_types::{AccountId, AuditTopic, BucketName, ObjectKey, Timestamp};
use futures::future::BoxFuture;
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use super::download::{get_request, list_request};
use super::file::fingerprint;
use super::headers::as_presigned;
use super::upload::put_request;
use super::{Creator, Inner, Limits, Scope, Share, ShareError, ShareId, Shares, Usage, stored};

/// The most unexpired shares of one user, or of one key of an account.
pub(super) const SHARES_PER_USER: usize = 200;
/// The most unexpired shares of one account.
pub(super) const SHARES_PER_ACCOUNT: usize = 5_000;
/// The longest password.
pub(super) const PASSWORD_BYTES_MAX: usize = 256;
/// The letters and digits of a link's secret: 190 bits.
pub const SECRET_LEN: usize = 32;

/// The sender of a management request.
#[derive(Clone, Copy)]
pub struct Requester<'a> {
    /// Who sent it.
    pub principal: &'a Principal,
    /// Where and when.
    pub sent: &'a Sent,
    /// What policy conditions see of its headers.
    pub headers: &'a ApiHeaders,
}

/// A share to create.
#[derive(Debug)]
pub struct NewShare {
    /// The bucket.
    pub bucket: BucketName,
    /// What it allows.
    pub scope: Scope,
    /// The time until it expires, unless the access key that creates it expires earlier.
    pub lifetime: Duration,
    /// The password that visitors must enter.
    pub password: Option<Secret>,
    /// How much it may be used.
    pub limits: Limits,
}

/// A share that was just created.
#[derive(Debug)]
pub struct CreatedShare {
    /// The share.
    pub share: Share,
    /// The secret of its link, which cannot be recovered later.
    pub secret: Secret,
}

/// A share in a list.
#[derive(Debug)]
pub struct ListedShare {
    /// The share.
    pub share: Share,
    /// When it stops working, which is earlier than planned if its access key was rotated.
    pub expires_at: Timestamp,
    /// Whether the requester may revoke it.
    pub can_revoke: bool,
}

impl Shares {
    /// Creates a share, if the requester may read or write what it covers.
    pub fn create<'a>(
        &'a self,
        by: Requester<'a>,
        new: NewShare,
    ) -> BoxFuture<'a, Result<CreatedShare, ShareError>> {
        Box::pin(async move {
            let inner = &*self.0;
            let creator =
                Creator::of(by.principal, &inner.access.glance()).ok_or(Denied::Anonymous)?;
            inner.check_primary()?;
            let bucket = inner.store.bucket(&new.bucket)?;
            let file = inner.authorize_scope(by, &BucketRef::from(&bucket), &new.scope).await?;
            let password_hash = match new.password {
                None => None,
                Some(password) if (1..=PASSWORD_BYTES_MAX).contains(&password.expose().len()) => {
                    let hash = inner.iam.hash_password(by.sent.client.address, password).await;
                    Some(hash.ok_or(ShareError::Busy)?)
                }
                Some(_) => return Err(ShareError::InvalidPassword),
            };
            let secret = draw_secret(&*inner.world.rand, SECRET_LEN);
            let wanted_end = by.sent.time.plus(new.lifetime);
            let key_end = by.principal.expires();
            let share = Share {
                link_hash: Sha256::digest(secret.expose()).into(),
                creator,
                bucket: new.bucket,
                bucket_id: bucket.id,
                bucket_owner: bucket.owner,
                scope: new.scope,
                file,
                created_at: by.sent.time,
                expires_at: key_end.map_or(wanted_end, |key_end| key_end.min(wanted_end)),
                password_hash,
                limits: new.limits,
                usage: Usage::default(),
            };
            inner.insert(by, &share).await?;
            Ok(CreatedShare { share, secret })
        })
    }

    /// The unexpired shares that the requester may see, the newest first.
    pub fn list(&self, by: Requester<'_>) -> Result<Vec<ListedShare>, ShareError> {
        let inner = &*self.0;
        let caller = Creator::of(by.principal, &inner.access.glance()).ok_or(Denied::Anonymous)?;
        let (from, account) = ((by.sent, by.headers as _), IamOf(caller.account));
        let sees_all =
            inner.access.if_allowed(by.principal, from, action::ListShares, account).is_ok();
        let account = IamOf(caller.account);
        let revokes_all =
            inner.access.if_allowed(by.principal, from, action::RevokeShare, account).is_ok();
        let mut shares = inner.load_all()?;
        shares.retain(|share| {
            let is_visible = is_own(share, by.principal, &caller)
                || (sees_all && concerns(share, caller.account));
            is_visible && !share.has_expired(by.sent.time)
        });
        shares.sort_unstable_by_key(|share| Reverse((share.created_at, share.id())));
        let listed = |share: Share| {
            let expires_at = inner.effective_expiry(&share);
            let can_revoke = revokes_all || is_own(&share, by.principal, &caller);
            ListedShare { share, expires_at, can_revoke }
        };
        Ok(shares.into_iter().map(listed).collect())
    }

    /// Revokes a share. Users can always revoke their own, since that only takes access away.
    pub fn revoke<'a>(
        &'a self,
        by: Requester<'a>,
        id: ShareId,
    ) -> BoxFuture<'a, Result<(), ShareError>> {
        Box::pin(async move {
            let inner = &*self.0;
            let caller =
                Creator::of(by.principal, &inner.access.glance()).ok_or(Denied::Anonymous)?;
            let found = inner.load(id)?.filter(|stored| concerns(&stored.share, caller.account));
            let share = found.ok_or(ShareError::NotFound)?.share;
            if !is_own(&share, by.principal, &caller) {
                let (from, account) = ((by.sent, by.headers as _), IamOf(caller.account));
                inner.access.require(by.principal, from, action::RevokeShare, account)?;
            }
            inner.check_primary()?;
            let entry = inner.audit_entry(by, action::RevokeShare.name(), &share);
            let entry = Entry { before: share.audit_properties(), ..entry };
            // Unconditional, so that a busy link cannot outrun its revocation; urgent, so that it also
            // works on a full drive.
            let remove = documents::remove(SHARE, id);
            let engine = inner.engine.asked_by(by.principal.asker(by.sent.id)).urgent();
            Ok(engine.commit(vec![remove], &entry).await?)
        })
    }
}

/// Whether a share is the caller's own. A key with its own policy owns only the shares that it
/// created, not all of its user's.
fn is_own(share: &Share, principal: &Principal, caller: &Creator) -> bool {
    let is_limited_key = principal.limit().is_some();
    share.creator.is_same_owner(caller) && (!is_limited_key || share.creator.who == caller.who)
}

/// Whether the account's administrators manage a share: one by its users, or one of its data.
fn concerns(share: &Share, account: AccountId) -> bool {
    share.creator.account == account || share.bucket_owner == account
}

impl Inner {
    /// Rejects a share that could not work. This is a courtesy: access is enforced on each visit.
    /// Returns what identifies the shared file.
    async fn authorize_scope(
        &self,
        by: Requester<'_>,
        bucket: &BucketRef,
        scope: &Scope,
    ) -> Result<SharedFile, ShareError> {
        let prefix = match scope {
            Scope::File { key, version } => {
                return Ok(fingerprint(&self.authorize_file(by, bucket, key, *version).await?));
            }
            Scope::Folder { prefix } | Scope::Upload { prefix } => prefix,
        };
        // Stands for the keys in the folder: a pattern that matches all of them matches this one.
        let any_key = ObjectKey::parse(format!("{prefix}*")).ok();
        let any_key = any_key.filter(|_| prefix.is_empty() || prefix.ends_with('/'));
        let any_key = any_key.ok_or(ShareError::InvalidPrefix)?;
        let headers = as_presigned(by.headers, by.sent.time);
        let (access, from) = (&self.access, (by.sent, &headers as _));
        if matches!(scope, Scope::Upload { .. }) {
            let put = put_request(bucket, any_key.clone(), 0, Vec::new());
            access.require(by.principal, from, action::PutObject, put)?;
        } else {
            let list = list_request(bucket, prefix.clone(), "/", None);
            access.require(by.principal, from, action::ListBucket, list)?;
            let get = get_request(bucket, any_key.clone(), None);
            access.require(by.principal, from, action::GetObject, get)?;
        }
        self.authorize_sharing(by, Resource::Object(bucket, &any_key, None))?;
        Ok(SharedFile::Unrecorded)
    }

    /// Fails unless the object exists, and the requester may read it through a link and share it.
    pub(super) async fn authorize_file(
        &self,
        by: Requester<'_>,
        bucket: &BucketRef,
        key: &ObjectKey,
        version: Option<VersionId>,
    ) -> Result<VersionInfo, ShareError> {
        let headers = as_presigned(by.headers, by.sent.time);
        let (from, object) = ((by.sent, &headers as _), Resource::Object(bucket, key, version));
        let get = get_request(bucket, key.clone(), version);
        let get = self.access.require(by.principal, from, action::GetObject, get)?;
        self.authorize_sharing(by, object)?;
        let found = self.store.head_object(get).await;
        if let Err(error) = &found {
            self.access
                .may_reveal(by.principal, from, object, error)
                .map_err(ActionDenied::of_listing)?;
        }
        Ok(found?)
    }

    fn authorize_sharing(&self, by: Requester<'_>, object: Resource<'_>) -> Result<(), ShareError> {
        self.access.check_sharing(by.principal, (by.sent, by.headers), object).map_err(|denied| {
            let action = action::CreateShare.name();
            self.access.count_refusal(by.principal, by.sent, action, object, denied);
            ShareError::SharingDenied
        })
    }

    /// Stores a new share together with its audit entry, unless there are too many.
    async fn insert(&self, by: Requester<'_>, share: &Share) -> Result<(), ShareError> {
        let entry = self.audit_entry(by, action::CreateShare.name(), share);
        let entry = Entry { after: share.audit_properties(), ..entry };
        let engine = self.engine.asked_by(by.principal.asker(by.sent.id));
        let account = share.creator.account.to_string();
        let _turn = self.create_lock.lock().await;
        loop {
            // Read before counting: the commit then fails if a share was added in between.
            let revision =
                engine.document(SHARE_GUARD, &account)?.map_or(0, |guard| guard.revision);
            self.check_room_for(share)?;
            let guard = documents::write(SHARE_GUARD, &account, Zeroizing::default());
            let guard = PutDocument { expected_revision: Some(revision), ..guard };
            match engine.commit(vec![guard, stored::write(share, 0)], &entry).await {
                Err(DocumentError::Conflict { name, .. }) if name == account => {}
                outcome => return Ok(outcome?),
            }
        }
    }

    fn check_room_for(&self, new: &Share) -> Result<(), ShareError> {
        let mut shares = self.load_all()?;
        shares.retain(|share| {
            share.creator.account == new.creator.account && !share.has_expired(new.created_at)
        });
        let own = shares.iter().filter(|share| share.creator.is_same_owner(&new.creator));
        if own.count() >= SHARES_PER_USER {
            Err(ShareError::TooManyForUser)
        } else if shares.len() >= SHARES_PER_ACCOUNT {
            Err(ShareError::TooManyForAccount)
        } else {
            Ok(())
        }
    }

    /// An entry in the audit log of the bucket's owner.
    fn audit_entry(&self, by: Requester<'_>, action: &str, share: &Share) -> Entry {
        let topic = AuditTopic::Objects;
        let entry = self.access.entry_of(topic, by.principal, by.sent, action, Resource::Service);
        Entry { owner: share.bucket_owner, target: share.audit_target(), ..entry }
    }
}
