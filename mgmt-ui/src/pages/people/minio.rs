//! The dialog that imports MinIO's IAM export. It shows a dry run before anything is changed.

use coffer_mgmt_api::{Hidden, IamImportReport, ImportMinioIam, MINIO_EXPORT_MAX};
use js_sys::Uint8Array;
use js_sys::futures::JsFuture;
use leptos::prelude::*;
use web_sys::{File, HtmlInputElement};

use super::acts::Acts;
use crate::api::{self, Failed};
use crate::live::Pulse;
use crate::parts::{self, Sending, Sheet};
use crate::{browser, text};

pub(super) fn import(acts: Acts) -> AnyView {
    let (sending, pulse) = (Sending::new(), expect_context::<Pulse>());
    let file = StoredValue::new_local(None::<File>);
    let (root_user, skip) = (RwSignal::new(String::new()), RwSignal::new(String::new()));
    let (report, follows) = (RwSignal::new(None::<IamImportReport>), RwSignal::new(false));
    // Counts the runs, so that the response for earlier options is dropped.
    let runs = StoredValue::new(0_u32);
    let run = move || {
        let Some(file) = file.get_value() else { return };
        let root_user =
            Some(root_user.get_untracked().trim().to_owned()).filter(|it| !it.is_empty());
        let skip = skip.get_untracked().replace(',', " ");
        let skip = skip.split_whitespace().map(str::to_owned).collect();
        let follow = follows.get_untracked();
        let shown = report.get_untracked();
        runs.update_value(|runs| *runs += 1);
        let this_run = runs.try_get_value();
        let call = async move {
            let zip = read(&file).await?;
            send(ImportMinioIam { zip, dry_run: true, root_user, skip, follow }, shown, report)
                .await
        };
        sending.send(call, Vec::new(), move |preview| {
            if preview.is_none() {
                acts.close();
                pulse.now();
            } else if runs.try_get_value() == this_run {
                report.set(preview);
            }
        });
    };
    let preview = move || {
        report.set(None);
        run();
    };
    Effect::watch(move || follows.get(), move |_, _, _| preview(), false);
    let chosen = move |event| {
        let input = event_target::<HtmlInputElement>(&event);
        file.set_value(input.files().and_then(|files| files.get(0)));
        preview();
    };
    let option = move |label: String, value: RwSignal<String>| {
        let changed = move |event| {
            value.set(event_target_value(&event));
            preview();
        };
        view! { <label class="field">{label}<input type="text" on:change=changed /></label> }
    };
    let shown = move || report.with(|report| report.as_ref().map(describe));
    let inside = view! {
        {parts::alert(sending.failed)}
        <p class="sub">{text::minio_import_help()}</p>
        <label class="iam-stack">{text::iam_import_file()}
            <input type="file" accept=".zip,application/zip" required=true on:change=chosen />
        </label>
        {option(text::minio_import_root(), root_user)}
        {option(parts::flag("--skip", text::minio_import_skip()), skip)}
        {parts::checkbox(parts::flag("--follow", text::minio_import_follow()), follows)}
        <div class="iam-stack" role="status">{parts::anew(shown)}</div>
    };
    let title = text::minio_import();
    let sheet = Sheet { title, inside: inside.into_any(), does: text::iam_import() };
    parts::sheet(sheet, sending.works, run, move || acts.close())
}

/// Returns the report of a dry run, or imports if one was `shown`. If the import would now change or
/// delete other entries, it fails instead, and `report` gets the new ones.
async fn send(
    request: ImportMinioIam,
    shown: Option<IamImportReport>,
    report: RwSignal<Option<IamImportReport>>,
) -> Result<Option<IamImportReport>, Failed> {
    let preview = api::call(&(), &request).await?;
    let Some(shown) = shown else { return Ok(Some(preview)) };
    if preview.removed != shown.removed || preview.updated != shown.updated {
        report.set(Some(preview));
        return Err(Failed::told(text::minio_import_outdated()));
    }
    api::call(&(), &ImportMinioIam { dry_run: false, ..request }).await.map(|_| None)
}

fn describe(report: &IamImportReport) -> AnyView {
    let [users, groups, policies, keys] =
        ["user", "group", "policy", "key"].map(|kind| report.count(kind));
    let summary = text::minio_import_plan(users, groups, policies, keys, report.keys_left_out);
    let entry = |label: fn() -> String, name: &str| (label(), format!(" {name}").into_any());
    let updated = report.updated.iter().map(|it| entry(text::minio_import_changes, it));
    let removed = report.removed.iter().map(|it| entry(text::imports_to_delete, it));
    let notes = report.notes.iter().map(|it| {
        let details = (format!(" {}: ", it.entry), parts::words(&it.message));
        (it.kind.label().to_owned(), details.into_any())
    });
    let notes = removed.chain(updated).chain(notes);
    let notes = notes.map(|(label, details)| view! { <li><strong>{label}</strong>{details}</li> });
    view! { <p>{summary}</p><ul>{notes.collect_view()}</ul> }.into_any()
}

async fn read(file: &File) -> Result<Hidden, Failed> {
    if browser::whole(file.size()) > MINIO_EXPORT_MAX as u64 {
        return Err(Failed::told(text::iam_import_too_large(MINIO_EXPORT_MAX >> 20)));
    }
    let buffer = JsFuture::from(file.array_buffer()).await;
    let buffer = buffer.map_err(|_| Failed::told(text::minio_import_unreadable()))?;
    let bytes: String = Uint8Array::new(&buffer).to_vec().into_iter().map(char::from).collect();
    Ok(Hidden::new(window().btoa(&bytes).expect("each character is a byte")))
}
