//! Which namespace a bucket belongs to.
//!
//! The record is a `BucketBinding` with the bucket's name. It is outside all namespaces, so only
//! administrators and the controller write it, and of two namespaces only one can create it. Names
//! can be reused, so its annotations say which namespace and which bucket of that name are meant.

use coffer_mgmt_api::{self as api, CreateBucket, GetBucket, ListAuditEntries};
use coffer_types::{AuditTopic, BucketName, Timestamp};
use kube::ResourceExt;
use kube::api::{DeleteParams, DynamicObject, PostParams, Preconditions};
use serde_json::{Value, json};

use crate::cluster::stale_if_gone;
use crate::error::Error;
use crate::objects::{
    Access, Binding, Bucket, CONTROLLER, FINALIZER, Kind, MANAGED_BY, Object, Permission,
};
use crate::reconcile::Context;
use crate::store::unless;

const NAMESPACE_UID: &str = "coffer.internal/namespace-uid";
/// The bucket's creation time in milliseconds, which is all that the API tells of its identity.
const CREATED_AT: &str = "coffer.internal/bucket-created-at";
/// The public IDs of the sessions that may be creating the bucket, separated by commas.
const CREATING: &str = "coffer.internal/creating-sessions";
const SESSIONS_MAX: usize = 8;
/// How much earlier than its bucket an audit entry may be dated.
const AUDIT_SLACK_MILLIS: u64 = 60_000;

/// What the store has under the name of a binding.
pub(crate) enum Found {
    Nothing,
    Bound(Box<api::Bucket>),
    Foreign,
}

impl Binding {
    fn annotation(&self, name: &str) -> Option<&str> {
        self.raw.annotations().get(name).map(String::as_str)
    }

    /// Whether a bucket was ever created or adopted for it.
    pub(crate) fn has_had_bucket(&self) -> bool {
        self.annotation(CREATED_AT).is_some()
    }

    fn is_for(&self, bucket: &api::Bucket) -> bool {
        self.annotation(CREATED_AT) == Some(&bucket.created.as_millis().to_string())
    }

    fn creating_sessions(&self) -> Vec<&str> {
        self.annotation(CREATING).into_iter().flat_map(|ids| ids.split(',')).collect()
    }
}

/// Returns the binding and the bucket of a `Bucket`, and creates what is missing.
pub(crate) async fn acquire(
    context: &Context,
    object: &Bucket,
) -> Result<(Binding, api::Bucket), Error> {
    let mut binding = match context.cluster.binding(object.name()).await? {
        Some(binding) => binding,
        None => claim(context, object).await?,
    };
    check_owner(context, &binding, object.namespace()).await?;
    if binding.annotation(NAMESPACE_UID).is_none() {
        let uid = context.cluster.namespace_uid(object.namespace()).await?;
        annotate(context, &mut binding, json!({ NAMESPACE_UID: uid })).await?;
    }
    // Only an administrator's binding has neither annotation.
    let is_adopting = !binding.has_had_bucket() && binding.annotation(CREATING).is_none();
    let bucket = match get(context, &binding.bucket).await? {
        Some(bucket) if binding.is_for(&bucket) => return Ok((binding, bucket)),
        Some(bucket) if is_adopting || was_created_for(context, &binding, &bucket).await? => bucket,
        Some(_) => return Err(Error::BucketReplaced),
        None => create(context, &mut binding).await?,
    };
    let created_at = bucket.created.as_millis().to_string();
    annotate(context, &mut binding, json!({ CREATED_AT: created_at, CREATING: null })).await?;
    tracing::info!(created_at, "bound the bucket");
    Ok((binding, bucket))
}

/// Looks the bucket of a binding up, without adopting it.
pub(crate) async fn find(context: &Context, binding: &Binding) -> Result<Found, Error> {
    let Some(bucket) = get(context, &binding.bucket).await? else { return Ok(Found::Nothing) };
    let is_bound = binding.is_for(&bucket) || was_created_for(context, binding, &bucket).await?;
    Ok(if is_bound { Found::Bound(Box::new(bucket)) } else { Found::Foreign })
}

pub(crate) async fn check_owner(
    context: &Context,
    binding: &Binding,
    namespace: &str,
) -> Result<(), Error> {
    context.check_served(namespace)?;
    if binding.spec.namespace != namespace || binding.is_being_deleted() {
        return Err(Error::NotOwner);
    }
    match binding.annotation(NAMESPACE_UID) {
        Some(uid) if uid != context.cluster.namespace_uid(namespace).await? => {
            Err(Error::NamespaceReplaced)
        }
        _ => Ok(()),
    }
}

/// Whether a `BucketAccess` may have a key for the bucket of this binding.
pub(crate) async fn check_access(
    context: &Context,
    binding: &Binding,
    access: &Access,
) -> Result<(), Error> {
    context.check_served(access.namespace())?;
    let is_in = |namespaces: &[String]| namespaces.iter().any(|name| name == access.namespace());
    let only_reads = access.spec.permission == Permission::ReadOnly;
    let is_shared = is_in(&binding.spec.writers) || (only_reads && is_in(&binding.spec.readers));
    if is_shared && !binding.is_being_deleted() {
        return Ok(());
    }
    check_owner(context, binding, access.namespace()).await.map_err(|error| match error {
        Error::NotOwner => Error::NotAllowed,
        other => other,
    })
}

/// Frees the name of a bucket that is gone. A binding that an administrator created stays.
pub(crate) async fn release(context: &Context, binding: &Binding) -> Result<(), Error> {
    if binding.raw.labels().get(MANAGED_BY).is_some_and(|name| name == CONTROLLER) {
        let (uid, resource_version) = (binding.raw.uid(), binding.raw.resource_version());
        let only_this =
            DeleteParams::default().preconditions(Preconditions { resource_version, uid });
        let api = context.cluster.api(Kind::Binding, None);
        api.delete(binding.name(), &only_this).await.map_err(stale_if_gone)?;
    }
    Ok(())
}

async fn get(context: &Context, name: &BucketName) -> Result<Option<api::Bucket>, Error> {
    Ok(unless("NoSuchBucket", context.store.call(name, GetBucket {}).await)?)
}

/// Reserves a name that no bucket has.
async fn claim(context: &Context, object: &Bucket) -> Result<Binding, Error> {
    context.check_served(object.namespace())?;
    if context.options.require_binding {
        return Err(Error::BindingRequired);
    }
    if get(context, &object.bucket).await?.is_some() {
        // Another replica may have created both since the binding was read.
        return context.cluster.binding(object.name()).await?.ok_or(Error::NotOwner);
    }
    let mut binding = DynamicObject::new(object.name(), &Kind::Binding.resource())
        .data(json!({ "spec": { "namespace": object.namespace() } }));
    let uid = context.cluster.namespace_uid(object.namespace()).await?;
    binding.annotations_mut().insert(NAMESPACE_UID.to_owned(), uid);
    // Even while it is empty, this keeps the binding from adopting a bucket.
    binding.annotations_mut().insert(CREATING.to_owned(), String::new());
    binding.labels_mut().insert(MANAGED_BY.to_owned(), CONTROLLER.to_owned());
    binding.finalizers_mut().push(FINALIZER.to_owned());
    let api = context.cluster.api(Kind::Binding, None);
    Object::parse(Kind::Binding, api.create(&PostParams::default(), &binding).await?)
}

/// Records the session first, so that the bucket is recognized if the response is lost.
async fn create(context: &Context, binding: &mut Binding) -> Result<api::Bucket, Error> {
    let session = context.store.session().await?;
    let id = session.me.session.as_ref().map_or_default(ToString::to_string);
    let mut sessions = binding.creating_sessions();
    if !sessions.contains(&id.as_str()) {
        sessions.retain(|id| !id.is_empty());
        sessions.insert(0, &id);
        sessions.truncate(SESSIONS_MAX);
        let changes = json!({ CREATING: sessions.join(",") });
        annotate(context, binding, changes).await?;
    }
    if binding.has_had_bucket() {
        tracing::warn!("the bucket was deleted; creating an empty one");
    }
    let created = context.store.call_in(&session, CreateBucket::new(binding.bucket.clone())).await;
    unless("BucketAlreadyOwnedByYou", created)?.ok_or(Error::Stale)
}

/// Whether one of the binding's sessions created this bucket. The store commits the audit entry
/// together with the bucket, so neither exists without the other.
async fn was_created_for(
    context: &Context,
    binding: &Binding,
    bucket: &api::Bucket,
) -> Result<bool, Error> {
    let sessions = binding.creating_sessions();
    if sessions.is_empty() {
        return Ok(false);
    }
    let target = format!("bucket/{}", bucket.name);
    let since = bucket.created.as_millis().saturating_sub(AUDIT_SLACK_MILLIS);
    let mut request = ListAuditEntries {
        topic: Some(AuditTopic::Buckets),
        target: Some(target.clone()),
        since: Some(Timestamp::from_millis(since)),
        ..ListAuditEntries::default()
    };
    loop {
        let page = context.store.call(&(), request.clone()).await?;
        // Newest first. A deletion means that the bucket came back in some other way.
        let last = page.entries.iter().find(|entry| {
            entry.target == target
                && ["s3:CreateBucket", "s3:DeleteBucket"].contains(&&*entry.action)
        });
        if let Some(entry) = last {
            let is_ours = entry.session.as_deref().is_some_and(|id| sessions.contains(&id));
            return Ok(is_ours && entry.action == "s3:CreateBucket");
        }
        request.after = page.next;
        if request.after.is_none() {
            return Ok(false);
        }
    }
}

async fn annotate(context: &Context, binding: &mut Binding, changes: Value) -> Result<(), Error> {
    let changes = json!({ "annotations": changes });
    context.cluster.patch_metadata(Kind::Binding, &mut binding.raw, changes).await
}
