//! Imports of buckets and packages: the report of the newest or a chosen one, and the recent ones.

mod flags;
mod packages;
mod report;
mod wizard;

use std::sync::Arc;

use coffer_mgmt_api::{ImportJob, Imports, JobId, ListImports, TargetKind};
use leptos::prelude::*;

use super::dialogs::Dialogs;
use super::targets;
use crate::{browser, format, live, parts, text};

/// Its address.
pub(crate) const PATH: &str = "/imports";

/// The page.
pub(crate) fn page() -> AnyView {
    let (page, live) = (Dialogs::new(), live::watch::<ListImports>());
    let newest =
        Memo::new(move |_| live.value.with(|all| Some(all.as_ref()?.imports.first()?.id.clone())));
    let chosen = RwSignal::new(None);
    Effect::new(move || chosen.set(newest.get()));
    // An error such as "another import is running" is about the state in which it occurred.
    let status =
        Memo::new(move |_| live.value.with(|all| Some(all.as_ref()?.imports.first()?.status)));
    Effect::new(move || {
        newest.track();
        status.track();
        page.sending.failed.set(None);
    });
    let table = parts::loaded(live, move |Imports { imports }| {
        if imports.is_empty() {
            return parts::nothing(text::imports_none());
        }
        let columns = vec![
            ("", text::target()),
            ("", text::state()),
            ("r wide", text::size()),
            ("wide", text::job_started()),
            ("unseen", text::imports_report()),
        ];
        parts::table(columns, imports.into_iter().map(|job| row(job, chosen)).collect())
    });
    let buckets = move || wizard::source(page, TargetKind::S3);
    let packages = move || wizard::source(page, TargetKind::Registry);
    let buttons = vec![
        targets::create_button(page, "btn"),
        page.action("btn", text::imports_new_packages(), Arc::new(packages)),
        page.action("btn main", text::imports_new(), Arc::new(buckets)),
    ];
    vec![
        parts::head(text::imports(), text::imports_why(), buttons.into_any()),
        parts::alert(page.sending.failed),
        parts::anew(move || chosen.get().map(|id| untrack(|| report::view(id, page)))),
        parts::within("card", table),
        page.outlet(),
    ]
    .into_any()
}

fn row(job: ImportJob, chosen: RwSignal<Option<JobId>>) -> AnyView {
    let dry_run =
        job.request.dry_run.then(|| parts::within("sub", text::imports_dry_run().into_any()));
    let target = parts::data("", job.request.target.to_string().into_any());
    parts::row(vec![
        parts::cell("wrap", (target, dry_run).into_any()),
        parts::cell("", report::status(&job)),
        parts::datum("r wide", format::bytes(job.report.totals.copied.bytes)),
        parts::datum("dim wide", browser::local(job.created_at)),
        parts::cell(
            "acts",
            parts::act(
                text::imports_report(),
                text::imports_report_of(&job.id),
                false,
                move || chosen.set(Some(job.id.clone())),
            ),
        ),
    ])
}
