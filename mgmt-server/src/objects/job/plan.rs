//! Validates a job request, and rejects it at once if the caller could not process any object.

use std::sync::Arc;

use coffer_access::action::{self, Action};
use coffer_access::{ActionDenied, Denied, ObjectsOf, Properties};
use coffer_control_plane::job::Jobs;
use coffer_mgmt_api::{CreateJob, JobDestination, JobKind, OnConflict};
use coffer_storage_engine::bucket::{BucketInfo, BucketRef, Versioning};
use coffer_types::{ObjectKey, Timestamp};
use hyper::StatusCode;

use super::Cutoff;
use crate::failure::Failure;
use crate::objects::client::BucketClient;
use crate::objects::lister::View;
use crate::objects::selection::{self, Selected, Walk, WalkCursor};

/// A valid job.
pub(crate) struct Plan {
    pub(crate) client: BucketClient,
    pub(super) selected: Arc<Selected>,
    pub(super) operation: Operation,
    /// The bucket's log position at the start, or at the count that the request names.
    pub(super) position: u64,
    /// The time of that count.
    pub(super) counted_at: Option<Timestamp>,
    /// Whether the job must stop if versioning is suspended, which would replace null versions.
    pub(super) requires_versioning: bool,
    /// Whether deletions override retention in governance mode.
    pub(super) bypasses_governance: bool,
}

/// What to do with each object.
pub(super) enum Operation {
    Delete,
    DeleteVersions,
    Copy(Destination),
    Move(Destination),
    Restore { only_deleted: bool },
}

/// Where objects are copied to.
pub(super) struct Destination {
    pub(super) bucket: BucketRef,
    prefix: String,
    pub(super) on_conflict: OnConflict,
}

impl Destination {
    /// The destination of a selected key or prefix.
    pub(super) fn name_of(&self, selected: &Selected, name: &str) -> String {
        format!("{}{}", self.prefix, name.strip_prefix(&selected.base).unwrap_or(name))
    }
}

impl Plan {
    pub(crate) async fn new(
        jobs: &Jobs,
        mut client: BucketClient,
        bucket: &BucketInfo,
        request: &CreateJob,
    ) -> Result<Self, Failure> {
        check_permissions(&client, request)?;
        let selected = Arc::new(Selected::new(&request.selection, view(request)?)?);
        let destination = |to| destination(&client, &selected, to);
        let operation = match (request.kind, &request.destination) {
            (JobKind::Copy, Some(to)) => Operation::Copy(destination(to)?),
            (JobKind::Move, Some(to)) => Operation::Move(destination(to)?),
            (JobKind::Delete, None) => Operation::Delete,
            (JobKind::DeleteVersions, None) => Operation::DeleteVersions,
            (JobKind::Restore, None) => {
                Operation::Restore { only_deleted: request.only_deleted || request.as_of.is_none() }
            }
            _ => {
                return Err(invalid(
                    "destination",
                    "only copy and move take a destination, and they require one",
                ));
            }
        };
        let requires_versioning = check_versioning(bucket, request)?;
        let bypasses_governance = check_bypass(&client, bucket, request)?;
        // A caller who may not list the selection gets an error instead of a failed job.
        Walk::new(Arc::clone(&selected), WalkCursor::default()).next(&client).await?;
        let (position, counted_at) = match cutoff(bucket, request)? {
            Some(Cutoff { position, time, .. }) => (position, Some(time)),
            None => (jobs.log_position(&client.bucket)?, None),
        };
        client.caller = client.caller.detached();
        Ok(Self {
            client,
            selected,
            operation,
            position,
            counted_at,
            requires_versioning,
            bypasses_governance,
        })
    }

    /// What the audit log says about a job.
    pub(crate) fn description(&self, request: &CreateJob) -> Properties {
        const NAMES_MAX: usize = 3;
        let keys = self.selected.named_keys().map(|key| key.as_str().to_owned());
        let prefixes = self.selected.prefixes.iter().map(|prefix| format!("{prefix}*"));
        let mut names: Vec<_> = prefixes.chain(keys).collect();
        if names.len() > NAMES_MAX {
            let more = names.drain(NAMES_MAX..).count();
            names.push(format!("and {more} more"));
        }
        let kind = match self.operation {
            Operation::Delete => "delete",
            Operation::DeleteVersions => "deleteVersions",
            Operation::Copy(_) => "copy",
            Operation::Move(_) => "move",
            Operation::Restore { .. } => "restore",
        };
        let destination = request.destination.as_ref();
        let exceptions =
            request.selection.except_keys.len() + request.selection.except_prefixes.len();
        let properties = [
            ("kind", Some(kind.to_owned())),
            ("selection", Some(names.join(", "))),
            ("exceptions", (exceptions > 0).then(|| exceptions.to_string())),
            ("destination", destination.map(|to| format!("{}/{}", to.bucket, to.prefix))),
            ("as of", request.as_of.map(|time| time.as_millis().to_string())),
            ("only deleted", request.only_deleted.then(|| "true".to_owned())),
            ("bypass governance", self.bypasses_governance.then(|| "true".to_owned())),
        ];
        properties.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
    }
}

/// An action under its name for specific versions, to ask whether it is allowed on any object.
#[derive(Clone, Copy, Debug)]
struct OfAnyVersion<A>(A);

impl<A: Action> Action for OfAnyVersion<A> {
    type Of = A::Of;

    fn name(self) -> &'static str {
        self.0.name_of_version()
    }
}

fn check_permissions(client: &BucketClient, request: &CreateJob) -> Result<(), Failure> {
    let has_versions = !request.selection.versions.is_empty();
    match request.kind {
        JobKind::Delete => require(client, action::DeleteObject),
        JobKind::DeleteVersions => require(client, OfAnyVersion(action::DeleteObject)),
        JobKind::Copy if has_versions => require(client, OfAnyVersion(action::GetObject)),
        JobKind::Copy => require(client, action::GetObject),
        JobKind::Move => {
            require(client, action::GetObject)?;
            require(client, action::DeleteObject)
        }
        JobKind::Restore => {
            require(client, OfAnyVersion(action::GetObject))?;
            require(client, action::PutObject)
        }
    }
}

fn require(client: &BucketClient, action: impl Action<Of = action::Object>) -> Result<(), Failure> {
    // Without a key, this decides only whether the caller may do anything in the bucket.
    client.caller.authorize(action, ObjectsOf(client.bucket.clone()))?;
    if client.caller.could(action.name(), &client.bucket) {
        return Ok(());
    }
    Err(ActionDenied { action: action.name(), cause: Denied::NotAllowed }.into())
}

/// Returns whether the job requires versioning, and fails if the bucket then lacks it.
fn check_versioning(bucket: &BucketInfo, request: &CreateJob) -> Result<bool, Failure> {
    let detail = match (request.kind, request.require_versioning) {
        (JobKind::Restore, false) => {
            "a restore adds new versions: enable versioning on the bucket first"
        }
        (JobKind::Delete | JobKind::Move, true) => {
            "versioning is no longer enabled, so this could not be undone: nothing was changed"
        }
        (_, true) => {
            let detail = "requireVersioning is valid only for delete and move";
            return Err(invalid("requireVersioning", detail));
        }
        (_, false) => return Ok(false),
    };
    if bucket.versioning == Versioning::Enabled {
        return Ok(true);
    }
    let (kind, title) = ("versioning-not-enabled", "Versioning is not enabled");
    Err(Failure::new(StatusCode::CONFLICT, kind, title, detail))
}

/// Returns whether the job bypasses governance. Without object lock there is nothing to bypass.
fn check_bypass(
    client: &BucketClient,
    bucket: &BucketInfo,
    request: &CreateJob,
) -> Result<bool, Failure> {
    if request.bypass_governance && request.kind != JobKind::DeleteVersions {
        let detail = "bypassGovernance is valid only for deleteVersions";
        return Err(invalid("bypassGovernance", detail));
    }
    if !request.bypass_governance || bucket.lock.is_none() {
        return Ok(false);
    }
    require(client, action::ObjectSetting::BypassGovernanceRetention).map(|()| true)
}

fn cutoff(bucket: &BucketInfo, request: &CreateJob) -> Result<Option<Cutoff>, Failure> {
    let Some(text) = &request.counted_at else { return Ok(None) };
    if request.kind == JobKind::Copy {
        return Err(invalid("countedAt", "countedAt is not valid for copy"));
    }
    let detail =
        "countedAt is not from a count of this bucket, which may have been created again since";
    Cutoff::parse(text, bucket).map(Some).ok_or_else(|| invalid("countedAt", detail))
}

fn view(request: &CreateJob) -> Result<View, Failure> {
    let takes_versions = matches!(request.kind, JobKind::Copy | JobKind::DeleteVersions);
    if !takes_versions && !request.selection.versions.is_empty() {
        let detail = "specific versions can only be copied or permanently deleted";
        return Err(selection::invalid(detail.to_owned()));
    }
    if request.only_deleted && request.kind != JobKind::Restore {
        return Err(invalid("onlyDeleted", "onlyDeleted is valid only for restore"));
    }
    match (request.kind, request.as_of) {
        (JobKind::Restore, Some(time)) => Ok(View::AsOf(time)),
        (JobKind::Restore, None) => Ok(View::Deleted),
        (JobKind::DeleteVersions, None) => Ok(View::AllVersions),
        (JobKind::Delete | JobKind::Copy | JobKind::Move, None) => Ok(View::Current),
        _ => Err(invalid("asOf", "asOf is valid only for restore")),
    }
}

fn destination(
    client: &BucketClient,
    selected: &Selected,
    to: &JobDestination,
) -> Result<Destination, Failure> {
    let bucket = BucketRef::from(&client.store.bucket(&to.bucket)?);
    require(&BucketClient { bucket: bucket.clone(), ..client.clone() }, action::PutObject)?;
    selection::check_prefix(&to.prefix, "destination.prefix")?;
    check_one_version_per_key(selected)?;
    let to = Destination { bucket, prefix: to.prefix.clone(), on_conflict: to.on_conflict };
    let is_same_bucket = to.bucket.name() == client.bucket.name();
    let mut prefixes = selected.prefixes.iter();
    let mut overlaps = prefixes.any(|prefix| selected.has_prefix_of(&to.name_of(selected, prefix)));
    for key in selected.named_keys() {
        let key = ObjectKey::parse(to.name_of(selected, key.as_str()));
        let key = key.map_err(|_| invalid("destination.prefix", INVALID_DESTINATION_KEY))?;
        overlaps |= selected.contains(&key);
    }
    if is_same_bucket && overlaps {
        let detail =
            "objects cannot be copied or moved into themselves: choose another destination";
        return Err(invalid("destination", detail).code("DestinationInSelection"));
    }
    Ok(to)
}

/// Versions of one key have the same destination, where they would arrive in any order.
fn check_one_version_per_key(selected: &Selected) -> Result<(), Failure> {
    for (key, ids) in &selected.versions {
        let name = key.as_str();
        if ids.len() > 1 || selected.keys.contains(key) || selected.has_prefix_of(name) {
            let detail = format!("{name:?} is selected more than once: copy one version per key");
            return Err(selection::invalid(detail));
        }
    }
    Ok(())
}

pub(super) const INVALID_DESTINATION_KEY: &str = "the destination key must have 1 to 1,024 bytes";

fn invalid(field: &str, detail: &str) -> Failure {
    Failure::bad_request("invalid-job", "Invalid job", detail.to_owned()).in_field(field)
}
