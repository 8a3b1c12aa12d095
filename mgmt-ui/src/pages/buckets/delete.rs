//! The dialog that deletes the selected buckets. It never deletes their contents.

use coffer_mgmt_api::{Bucket, DeleteBucket};
use leptos::prelude::*;

use super::table::Selected;
use crate::api::{self, Failed};
use crate::pages::controls::{self, Confirmation};
use crate::{parts, text};

/// The dialog. Buckets that could not be deleted stay in it, and stay selected.
pub(super) fn dialog(selected: Selected, close: impl Fn() + Copy + 'static) -> AnyView {
    let line = |bucket: Bucket| {
        let content = bucket.content.map(controls::content_summary);
        view! { <li><b data-server="">{bucket.name.to_string()}</b>" "{content}</li> }.into_any()
    };
    let lines = move || selected.get().into_iter().map(line).collect::<Vec<_>>();
    let inside = view! {
        <p>{text::buckets_delete_about()}</p>
        <ul tabindex="0">{parts::anew(lines)}</ul>
    };
    let confirmation = Confirmation {
        title: text::buckets_delete_title(),
        inside: inside.into_any(),
        phrase: Some(controls::DELETE_PHRASE.to_owned()),
        action: text::delete(),
    };
    controls::confirm(confirmation, move || delete(selected), close)
}

async fn delete(selected: Selected) -> Result<(), Failed> {
    let buckets = selected.get_untracked();
    let mut errors = Vec::new();
    for Bucket { name, .. } in &buckets {
        match api::call(name, &DeleteBucket {}).await {
            Err(why) if why.status() != 404 => errors.push(text::is_now(name, why.words().0)),
            _ => _ = selected.try_update(|all| all.retain(|bucket| bucket.name != *name)),
        }
    }
    let Some(first) = errors.first() else { return Ok(()) };
    Err(Failed::told(text::buckets_not_deleted(errors.len(), buckets.len(), first)))
}
