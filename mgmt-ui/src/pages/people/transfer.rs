//! Exporting users, groups and policies to a file, and importing such a file.

use coffer_mgmt_api::{
    CreateGroup, CreatePolicy, ExportIam, ExportedGroup, ExportedPolicy, ExportedUser, IamExport,
};
use coffer_types::json_error;
use js_sys::futures::JsFuture;
use leptos::prelude::*;
use leptos::task::spawn_local;
use web_sys::{File, HtmlInputElement};

use super::acts::Acts;
use crate::api::{self, Failed};
use crate::live::Pulse;
use crate::parts::{self, Sending, Sheet};
use crate::{browser, text};

/// Above what an account with the maximum number of users and policies exports.
const FILE_MAX: u64 = 64 << 20;

/// Downloads the export.
pub(super) fn export(acts: Acts) {
    spawn_local(async move {
        let saved = api::call(&(), &ExportIam {}).await.and_then(|export| {
            let json = serde_json::to_string_pretty(&export).expect("plain fields become JSON");
            let saved = browser::save("coffer-iam.json", &js_sys::Array::of1(&json.into()));
            saved.map_err(|_| Failed::told(text::iam_export_failed()))
        });
        acts.failed.set(saved.err());
    });
}

/// The import dialog. It shows what a file would create before anything is changed.
pub(super) fn import(acts: Acts) -> AnyView {
    let (sending, pulse) = (Sending::new(), expect_context::<Pulse>());
    let (file, plan) = (RwSignal::new(None::<IamExport>), RwSignal::new(None::<IamExport>));
    let chosen = move |event| {
        file.set(None);
        plan.set(None);
        let input = event_target::<HtmlInputElement>(&event);
        let Some(picked) = input.files().and_then(|files| files.get(0)) else { return };
        let preview = async move {
            let export = read(&picked).await?;
            plan.set(Some(missing(export.clone()).await?));
            Ok(export)
        };
        sending.send(preview, Vec::new(), move |export| file.set(Some(export)));
    };
    let summary = move || {
        plan.with(|plan| {
            let IamExport { policies, groups, users, .. } = plan.as_ref()?;
            Some(text::iam_import_plan(users.len(), groups.len(), policies.len()))
        })
    };
    let inside = view! {
        {parts::alert(sending.failed)}
        <p class="sub">{text::iam_import_help()}</p>
        <label class="iam-stack">{text::iam_import_file()}
            <input type="file" accept=".json,application/json" required=true on:change=chosen />
        </label>
        <p role="status">{parts::anew(summary)}</p>
    };
    let title = text::iam_import_title();
    let sheet = Sheet { title, inside: inside.into_any(), does: text::iam_import() };
    let send = move || {
        let Some(export) = file.get_untracked() else { return };
        // Planned again, so that a second attempt continues where the first one failed.
        let import = async move { create(missing(export).await?).await };
        sending.send(import, Vec::new(), move |()| {
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}

async fn read(file: &File) -> Result<IamExport, Failed> {
    if browser::whole(file.size()) > FILE_MAX {
        return Err(Failed::told(text::iam_import_too_large(FILE_MAX >> 20)));
    }
    let json = JsFuture::from(file.text()).await.ok().and_then(|json| json.as_string());
    let json = json.unwrap_or_default();
    serde_json::from_str(&json).map_err(|error| {
        Failed::told(text::iam_import_invalid(json_error::describe(&json, &error)))
    })
}

async fn missing(export: IamExport) -> Result<IamExport, Failed> {
    let existing = api::call(&(), &ExportIam {}).await?;
    export
        .missing_from(&existing)
        .map_err(|conflict| Failed::told(text::iam_import_conflict(conflict)))
}

async fn create(plan: IamExport) -> Result<(), Failed> {
    let stopped =
        |name: &str, failed: Failed| Failed::told(text::iam_import_stopped(name, failed.words().0));
    for ExportedPolicy { name, text } in plan.policies {
        let create = CreatePolicy { name, text };
        api::call(&(), &create).await.map_err(|failed| stopped(create.name.as_str(), failed))?;
    }
    for ExportedGroup { name, policies } in plan.groups {
        let create = CreateGroup { name, policies };
        api::call(&(), &create).await.map_err(|failed| stopped(create.name.as_str(), failed))?;
    }
    for user in plan.users {
        create_user(&user).await.map_err(|failed| stopped(user.name.as_str(), failed))?;
    }
    Ok(())
}

async fn create_user(user: &ExportedUser) -> Result<(), Failed> {
    api::call(&(), &user.creation()).await?;
    if let Some(change) = user.deactivation() {
        api::call(&user.name, &change).await?;
    }
    Ok(())
}
