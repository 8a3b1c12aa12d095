//! Edits a text object in place.

use coffer_mgmt_api::ObjectDetails;
use gloo_net::http::Method;
use leptos::html;
use leptos::prelude::*;

use super::Panel;
use crate::api::Failed;
use crate::encoding::Layout;
use crate::parts::{self, Sending};
use crate::{s3, text, unsaved};

/// What an edit starts from.
#[derive(Clone)]
pub(super) struct Edit {
    pub(super) details: ObjectDetails,
    pub(super) text: String,
    pub(super) layout: Layout,
}

/// The editor. Saving fails if the object has changed since it was read.
pub(super) fn view(panel: Panel, edit: Edit, close: impl Fn() + Copy + 'static) -> AnyView {
    let Edit { details, text: original, layout } = edit;
    let (typed, sending) = (RwSignal::new(original.clone()), Sending::new());
    unsaved::guard(move || typed.with_untracked(|typed| *typed != original));
    let element = NodeRef::<html::Textarea>::new();
    element.on_load(|element| _ = element.focus());
    let save = move |_| {
        let (url, headers) = (panel.target.get_value().url(&[]), headers(&details));
        let body = typed.with_untracked(|typed| layout.encode(typed));
        let saved = async move {
            s3::call(Method::PUT, &url, &headers, &body).await.map_err(|why| match why.status() {
                404 | 412 => Failed::told(text::preview_edit_conflict()),
                _ => why,
            })
        };
        sending.send(saved, Vec::new(), move |_| {
            // The old details would make the preview request an ETag that no longer exists.
            panel.live.value.try_set(None);
            panel.live.pulse.now();
            close();
        });
    };
    let cancel = move || {
        panel.live.pulse.now();
        close();
    };
    view! {
        <textarea class="preview" aria-label=text::preview_content() spellcheck="false"
            node_ref=element bind:value=typed></textarea>
        {panel.page.suspended_warning()}
        {parts::alert(sending.failed)}
        <div class="row">
            <button class="btn main" type="button" disabled=move || sending.works.get()
                on:click=save>{text::save()}</button>
            {parts::button("btn", text::cancel(), cancel)}
        </div>
    }
    .into_any()
}

/// The precondition, and everything that the new version keeps.
fn headers(details: &ObjectDetails) -> Vec<(String, String)> {
    let metadata =
        details.metadata.iter().map(|(name, value)| (format!("x-amz-meta-{name}"), value));
    let content = details.headers.iter().map(|(name, value)| (name.clone(), value));
    let mut headers: Vec<_> =
        content.chain(metadata).map(|(name, value)| (name, s3::header_value(value))).collect();
    headers.push(("x-amz-storage-class".to_owned(), details.storage_class.clone()));
    headers.push(("if-match".to_owned(), format!("\"{}\"", details.etag)));
    headers
}
