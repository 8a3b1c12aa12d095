//! The card that enables and suspends versioning.

use coffer_mgmt_api::{SetVersioning, Versioning};
use leptos::prelude::*;

use super::lifecycle::preview;
use super::{Settings, note, section, statement};
use crate::pages::bucket::permissions::SET_VERSIONING;
use crate::pages::buckets::versioning_label;
use crate::pages::controls::{self, Confirmation};
use crate::parts::{self, Sending};
use crate::{api, text};

pub(super) fn card(settings: Settings) -> AnyView {
    let state = Memo::new(move |_| {
        let bucket = settings.bucket.value;
        bucket.with(|bucket| bucket.as_ref().map_or(Versioning::Off, |bucket| bucket.versioning))
    });
    let (sending, is_asking) = (Sending::new(), RwSignal::new(false));
    let set = move |enabled| {
        let name = settings.name.get_value();
        async move { api::call(&name, &SetVersioning { enabled }).await }
    };
    let toggle = move || {
        if state.get_untracked() == Versioning::Enabled {
            is_asking.set(true);
        } else {
            sending.send(set(true), Vec::new(), move |()| settings.bucket.pulse.now());
        }
    };
    let dialog = move || {
        let confirmation = Confirmation {
            title: text::bucket_suspend_title(settings.name.get_value()),
            inside: (statement(text::bucket_suspend_about()), preview::if_suspended(settings))
                .into_any(),
            phrase: None,
            action: text::bucket_suspend_versioning(),
        };
        controls::confirm(confirmation, move || set(false), move || _ = is_asking.try_set(false))
    };
    let about = move || match state.get() {
        Versioning::Off => text::bucket_versioning_about(),
        Versioning::Enabled => text::bucket_versioning_enabled_about(),
        Versioning::Suspended => text::bucket_versioning_suspended_about(),
    };
    let label = move || match state.get() {
        Versioning::Enabled => text::bucket_suspend_versioning(),
        Versioning::Off | Versioning::Suspended => text::bucket_enable_versioning(),
    };
    let page = settings.page;
    let obstacle = Memo::new(move |_| {
        page.denied(&[SET_VERSIONING]).or_else(|| page.has_lock().then(text::lock_keeps_versioning))
    });
    let is_denied = move || obstacle.with(Option::is_some);
    let inside = view! {
        {parts::alert(sending.failed)}
        <div class="setting">
            <div>
                <p role="status">{move || text::bucket_versioning_is(versioning_label(state.get()))}</p>
                <p class="sub">{about}</p>
            </div>
            <button class="btn" type="button" disabled=is_denied on:click=move |_| toggle()>
                {label}
            </button>
        </div>
        {parts::anew(move || obstacle.get().map(note))}
        {parts::anew(move || is_asking.get().then(|| untrack(dialog)))}
    };
    section(text::bucket_versioning(), inside)
}
