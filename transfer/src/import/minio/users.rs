//! Fetches MinIO's users, groups, policies and keys, imports them, and reports the differences.

use coffer_access::{IamOf, action};
use coffer_control_plane::{Changes, Import, ImportOutcome};
use coffer_mgmt_api::{IamImportNote, IamImportNoteKind as Kind};

use crate::import::consent::{NOT_SHOWN, Removal};
use crate::import::context::Run;
use crate::import::error::{ImportError, Result};
use crate::import::report::Severity;
use crate::minio::{Export, ExportError, Plan, PlanRequest, admin};
use crate::source::Address;

pub(super) async fn import(run: &Run, deployment: &str) -> Result<()> {
    if run.request.options.account.is_some() {
        let message =
            "users are not imported, because only the root account can keep existing keys";
        run.report.find(Severity::Note, "", None, message);
        return Ok(());
    }
    let Plan { import, notes, lost_keys, unused_policies, lost_rights, .. } =
        plan(run, deployment).await?;
    let has_errors = notes.iter().any(|note| note.kind == Kind::Error);
    for IamImportNote { kind, entry, message } in &notes {
        let severity = match kind {
            Kind::Error => Severity::Missing,
            Kind::LeftOut if lost_keys.contains(entry) => Severity::Warning,
            Kind::Translated => continue,
            _ if unused_policies.contains(entry) => continue,
            _ => Severity::Note,
        };
        report(run, severity, &format!("{}: {message}", kind.label().to_lowercase()), [entry]);
    }
    let is_bound = run.request.dry_run || run.request.options.preview.is_some();
    if is_bound && run.source_wins() && !is_covered(run, import.clone()).await? {
        return Ok(());
    }
    let mut outcome = store(run, import, run.request.dry_run || has_errors).await?;
    outcome.extra_keys.retain(|entry| !run.keeps(entry));
    for rejected in &outcome.rejected {
        report(run, Severity::Missing, &format!("error: {}", rejected.error), [&rejected.entry]);
    }
    if has_errors || !outcome.rejected.is_empty() {
        let message = "no user is imported: resolve the errors, with --root-user or --skip-user where they apply";
        run.report.find(Severity::Missing, "", None, message);
        return Ok(());
    }
    report_outcome(run, &outcome);
    for (right, keys) in &lost_rights {
        report(run, Severity::Note, &format!("these keys can no longer {right}"), keys);
    }
    Ok(())
}

/// Checks the changes against the preview, and reports those that it lacks.
async fn is_covered(run: &Run, import: Import) -> Result<bool> {
    let ImportOutcome { updated, removed, .. } = store(run, import, true).await?;
    let changed = updated.iter().filter(|it| !run.consent.covers(Removal::IamChange(it)));
    let deleted = removed.iter().filter(|it| !run.consent.covers(Removal::IamDeletion(it)));
    let unshown: Vec<_> = changed.chain(deleted).collect();
    let is_covered = unshown.is_empty();
    report(run, Severity::Missing, &format!("no user is imported: {NOT_SHOWN}"), unshown);
    Ok(is_covered)
}

/// Reports it if they have changed on either side since they were imported.
pub(super) async fn are_current(run: &Run, deployment: &str) -> Result<bool> {
    if run.request.options.account.is_some() {
        return Ok(true);
    }
    let Plan { import, notes, .. } = plan(run, deployment).await?;
    let ImportOutcome { created, updated, removed, rejected, .. } =
        store(run, import, true).await?;
    // With errors, nothing was imported, and the report says so already.
    let has_errors = !rejected.is_empty() || notes.iter().any(|note| note.kind == Kind::Error);
    let changed = [created, updated, removed].concat();
    if !has_errors {
        report(run, Severity::Missing, "these have changed during the run: run again", &changed);
    }
    Ok(changed.is_empty() && !has_errors)
}

async fn plan(run: &Run, deployment: &str) -> Result<Plan> {
    let (zip, own) = (admin::export(&run.source).await?, admin::account(&run.source).await?.name);
    let (options, now) = (run.request.options.clone(), run.creator.time());
    let translate = move || {
        let export = Export::from_zip(&zip)?;
        let root_user = options.root_user.as_deref().or((!export.has_user(&own)).then_some(&*own));
        let request =
            PlanRequest { root_user, skip: &options.skip_users, renamed: &options.rename, now };
        Ok(Plan::new(&export, request))
    };
    let planned = admin::blocking(&run.services.world, translate).await;
    let mut plan = planned.unwrap_or(Err(ExportError::Damaged))?;
    plan.import.source = Some(deployment.to_owned());
    plan.import.changes = if run.source_wins() { Changes::Follow } else { Changes::Report };
    Ok(plan)
}

async fn store(run: &Run, import: Import, dry_run: bool) -> Result<ImportOutcome> {
    let create = run.creator.authorize(action::CreateUser, IamOf(run.creator.account()))?;
    run.services.iam.import(create, import, dry_run).await.map_err(ImportError::from)
}

fn report_outcome(run: &Run, outcome: &ImportOutcome) {
    let (outdated, severity) = if run.source_wins() {
        ("the source no longer has these, but something here uses them", Severity::Note)
    } else {
        (
            "the source no longer has these, but they still work here; --source-wins removes them",
            run.difference(),
        )
    };
    for (severity, message, entries) in [
        (Severity::Note, "these are created", &outcome.created),
        (Severity::Note, "these are changed here, to match the source", &outcome.updated),
        (
            Severity::Note,
            "these are deleted here, because the source no longer has them",
            &outcome.removed,
        ),
        (
            run.difference(),
            "these keys of imported users exist only here; delete them, or name them with --keep",
            &outcome.extra_keys,
        ),
        (
            run.difference(),
            "these differ from the source's; --source-wins changes them here",
            &outcome.differing,
        ),
        (severity, outdated, &outcome.outdated),
    ] {
        report(run, severity, message, entries);
    }
}

fn report<'a>(
    run: &Run,
    severity: Severity,
    message: &str,
    entries: impl IntoIterator<Item = &'a String>,
) {
    for key in entries {
        run.report.find(severity, "", Some(Address { key, version: None }), message);
    }
}
