//! `/api/v1/iam-import/minio`: imports the users, groups, policies and keys of a MinIO server.

use std::sync::Arc;

use coffer_access::{IamOf, action};
use coffer_control_plane::{Changes, IamError, RejectedEntry};
use coffer_mgmt_api::{IamImportNote, IamImportNoteKind, IamImportReport, ImportMinioIam};
use coffer_storage_engine::documents::DocumentError;
use coffer_transfer::minio::{Export, ExportError, Plan, PlanRequest};
use coffer_types::Timestamp;
use futures::channel::oneshot;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ImportMinioIam {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<IamImportReport>, Failure> {
        let create = asked.may(action::CreateUser, IamOf(asked.account()?))?;
        api.iam.check_may_import(&create)?;
        let dry_run = asked.what.dry_run;
        let changes = if asked.what.follow { Changes::Follow } else { Changes::Reject };
        let Plan { mut import, mut notes, keys_left_out, lost_keys, .. } =
            plan(api, asked.what, asked.visit.sent.time).await?;
        import.changes = changes;
        let has_errors = notes.iter().any(|note| note.kind == IamImportNoteKind::Error);
        let outcome =
            api.iam.import(create, import, dry_run || has_errors).await.map_err(failure)?;
        notes.extend(outcome.rejected.into_iter().map(|RejectedEntry { entry, error }| {
            IamImportNote { kind: IamImportNoteKind::Error, entry, message: error.to_string() }
        }));
        let outdated = if changes == Changes::Follow {
            "the export no longer has it, but something here uses it"
        } else {
            "the export no longer has it, but it still works here; --follow removes it"
        };
        let extra = "it belongs to an imported user, and the export does not have it";
        for (entries, message) in [(&outcome.outdated, outdated), (&outcome.extra_keys, extra)] {
            notes.extend(entries.iter().cloned().map(|entry| IamImportNote {
                kind: IamImportNoteKind::Warning,
                entry,
                message: message.into(),
            }));
        }
        let report = IamImportReport {
            dry_run,
            created: outcome.created,
            updated: outcome.updated,
            removed: outcome.removed,
            outdated: outcome.outdated,
            unchanged: outcome.unchanged,
            keys_left_out,
            keys_lost: lost_keys.len(),
            notes: notes.into_iter().collect(),
        };
        if !dry_run && let Some(IamImportNote { entry, message, .. }) = report.errors().next() {
            return Err(Failure::conflict(format!(
                "nothing was imported: {entry}: {message}; a dry run lists all errors"
            )));
        }
        Ok(Reply::new(report))
    }
}

/// Runs on a blocking thread, and one at a time, because a large export takes seconds.
async fn plan(api: &Api, request: ImportMinioIam, now: Timestamp) -> Result<Plan, Failure> {
    let (sender, receiver) = oneshot::channel::<Result<Plan, ExportError>>();
    let turn = Arc::clone(&api.browser.minio_import).lock_owned().await;
    let work = move || {
        let export = Export::from_base64(request.zip.expose());
        let (root_user, skip) = (request.root_user.as_deref(), &request.skip);
        let request = PlanRequest { root_user, skip, renamed: &[], now };
        sender.send(export.map(|export| Plan::new(&export, request))).ok();
        drop(turn);
    };
    api.browser.world.runtime.spawn_blocking("minio-import", Box::new(work));
    let planned = receiver.await.map_err(|_| Failure::internal("the export could not be read"))?;
    planned.map_err(|error| {
        Failure::bad_request("invalid-value", "Invalid value", error.to_string()).in_field("zip")
    })
}

fn failure(error: IamError) -> Failure {
    match error {
        IamError::Store(DocumentError::TooLarge(count)) => Failure::conflict(format!(
            "nothing was imported: {count} entries do not fit into one commit; skip some users, \
             then repeat the import with all of them"
        )),
        other => other.into(),
    }
}
