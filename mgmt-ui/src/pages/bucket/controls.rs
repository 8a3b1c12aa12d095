//! Buttons that say why they are disabled.

use coffer_mgmt_api::Needs;
use leptos::prelude::*;

use crate::icon::icon;
use crate::session::Session;
use crate::text;

pub(super) const READ: &str = "s3:GetObject";
pub(super) const WRITE: &str = "s3:PutObject";
pub(super) const DELETE: &str = "s3:DeleteObject";
pub(super) const DELETE_VERSION: &str = "s3:DeleteObjectVersion";
pub(super) const LIST_VERSIONS: &str = "s3:ListBucketVersions";

/// Names the first of `actions` that no policy of the user allows.
pub(super) fn denied(actions: &[&'static str]) -> Option<String> {
    let session = Session::get();
    let missing = actions.iter().find(|action| !session.meets(Needs::Action(action)));
    missing.map(text::needs_permission)
}

/// A button with an icon. It is disabled if there is a reason, which becomes its tooltip.
pub(super) fn button(
    outline: &'static str,
    label: String,
    disabled_because: Option<String>,
    on_click: impl Fn() + 'static,
) -> AnyView {
    erased(outline, label, disabled_because, Box::new(on_click))
}

fn erased(
    outline: &'static str,
    label: String,
    reason: Option<String>,
    on_click: Box<dyn Fn()>,
) -> AnyView {
    let is_disabled = reason.is_some();
    view! {
        <button class="btn" type="button" disabled=is_disabled title=reason
            on:click=move |_| on_click()>{icon(outline)}{label}</button>
    }
    .into_any()
}
