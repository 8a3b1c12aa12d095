//! The Events tab: the newest audit log entries whose target is the object.

use coffer_mgmt_api::{AuditEntries, AuditEntry, ListAuditEntries};
use leptos::prelude::*;

use super::{Panel, Target, note};
use crate::pages::audit;
use crate::pages::controls::{load_once, missing_permission};
use crate::parts::{self, Mood};
use crate::{address, api, browser, text};

const EVENTS_MAX: usize = 20;

pub(super) fn view(panel: Panel) -> AnyView {
    if let Some(why) = missing_permission::<ListAuditEntries>() {
        return note(why);
    }
    let Target { bucket, key, .. } = panel.target.get_value();
    let target = format!("bucket/{bucket}/{}", key.as_str());
    let link = address::to(audit::PATH, &[("target", &target)]);
    let request = ListAuditEntries { target: Some(target.clone()), ..ListAuditEntries::default() };
    let show = move |AuditEntries { entries, next }| {
        // The server's filter also matches longer keys.
        let mut entries: Vec<_> =
            entries.into_iter().filter(|entry| entry.target == target).collect();
        let is_partial = next.is_some() || entries.len() > EVENTS_MAX;
        entries.truncate(EVENTS_MAX);
        view! {
            {entries.is_empty().then(|| note(text::panel_no_events()))}
            <ul class="timeline">{entries.into_iter().map(item).collect::<Vec<_>>()}</ul>
            {is_partial.then(|| note(text::panel_more_events()))}
        }
        .into_any()
    };
    view! {
        <section aria-label=text::panel_events()>
            {load_once(async move { api::call(&(), &request).await }, show)}
            <p class="sub">{text::panel_events_about()}" "<a href=link>{text::panel_open_audit()}</a></p>
        </section>
    }
    .into_any()
}

fn item(entry: AuditEntry) -> AnyView {
    let actor = entry.user.or(entry.access_key).unwrap_or_else(text::panel_anonymous);
    let denied = entry.refused.map(|_| parts::badge(Mood::Warning, text::panel_denied()));
    view! {
        <li>
            <span><b data-server="">{entry.action}</b>" "{denied}</span>
            <span class="sub" data-server="">{browser::local(entry.time)}" · "{actor}</span>
        </li>
    }
    .into_any()
}
