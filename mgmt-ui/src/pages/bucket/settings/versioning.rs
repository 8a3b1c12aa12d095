//! The card that enables and suspends versioning.

use coffer_mgmt_api::{SetVersioning, Versioning};
use leptos::prelude::*;

use super::{Settings, note, section};
use crate::pages::buckets::controls::missing_permission;
use crate::pages::buckets::versioning_label;
use crate::parts::{self, Sending};
use crate::{api, text};

pub(super) fn card(settings: Settings) -> AnyView {
    let state = Memo::new(move |_| {
        let bucket = settings.bucket.value;
        bucket.with(|bucket| bucket.as_ref().map_or(Versioning::Off, |bucket| bucket.versioning))
    });
    let sending = Sending::new();
    let toggle = move |_| {
        let name = settings.name.get_value();
        let request = SetVersioning { enabled: state.get_untracked() != Versioning::Enabled };
        let sent = async move { api::call(&name, &request).await };
        sending.send(sent, Vec::new(), move |()| settings.bucket.pulse.now());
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
    let missing = missing_permission::<SetVersioning>();
    let is_denied = missing.is_some();
    let inside = view! {
        {parts::alert(sending.failed)}
        <div class="setting">
            <div>
                <p role="status">{move || text::bucket_versioning_is(versioning_label(state.get()))}</p>
                <p class="sub">{about}</p>
            </div>
            <button class="btn" type="button" disabled=is_denied on:click=toggle>{label}</button>
        </div>
        {missing.map(note)}
    };
    section(text::bucket_versioning(), inside)
}
