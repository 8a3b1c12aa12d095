//! The card that lists and aborts a bucket's incomplete multipart uploads.

use std::sync::Arc;

use coffer_mgmt_api::{ListUploads, Upload, Uploads};
use leptos::prelude::*;

use super::{Settings, note, section, statement};
use crate::pages::controls::{self, Confirmation};
use crate::pages::dialogs::Dialogs;
use crate::{browser, format, live, parts, s3, text};

const LIST_UPLOADS: &str = "s3:ListBucketMultipartUploads";

pub(super) fn card(settings: Settings) -> AnyView {
    let may_list = settings.bucket.value.with_untracked(|bucket| {
        bucket.iter().flat_map(|it| &it.allowed_actions).any(|it| it == LIST_UPLOADS)
    });
    if !may_list {
        return section(text::incomplete_uploads(), note(text::bucket_requires(LIST_UPLOADS)));
    }
    let (dialogs, after) = (Dialogs::new(), RwSignal::new(None::<String>));
    // The server reads every part to add up the sizes.
    let live = live::follow_on_demand::<ListUploads>(move || {
        (settings.name.get_value(), ListUploads { key: None, after: after.get() })
    });
    let list = parts::loaded(live, move |Uploads { uploads, next }: Uploads| {
        let turn = |label: String, to: Option<String>| {
            parts::button("btn", label, move || after.set(to.clone()))
        };
        let first = after.get_untracked().map(|_| turn(text::first_page(), None));
        let next = next.map(|next| turn(text::next_page(), Some(next)));
        let pages = (first.is_some() || next.is_some())
            .then(|| parts::within("row", (first, next).into_any()));
        (table(settings, dialogs, uploads), pages).into_any()
    });
    let inside = vec![note(text::incomplete_uploads_about()), list, dialogs.outlet()];
    section(text::incomplete_uploads(), inside.into_any())
}

fn table(settings: Settings, dialogs: Dialogs, uploads: Vec<Upload>) -> AnyView {
    if uploads.is_empty() {
        return statement(text::incomplete_uploads_none());
    }
    let columns = vec![
        ("", text::panel_key()),
        ("wide", text::incomplete_upload_started()),
        ("r", text::incomplete_upload_size()),
        ("unseen", text::incomplete_upload_abort()),
    ];
    let row = |upload: Upload| {
        let (key, started) = (format::name(upload.key.as_str()), browser::local(upload.begun));
        let size = upload.bytes.map_or_else(text::incomplete_upload_size_unknown, format::bytes);
        let key = vec![key.into_any(), parts::narrow(started.clone())];
        let mut cells = vec![
            parts::cell("wrap", parts::data("", key.into_any())),
            parts::datum("dim wide", started),
            parts::rounded("r", upload.bytes, size.into_any()),
        ];
        let abort = upload.can_abort.then(|| abort_button(settings, dialogs, upload));
        cells.push(parts::cell("acts", abort.into_any()));
        parts::row(cells)
    };
    parts::table(columns, uploads.into_iter().map(row).collect())
}

fn abort_button(settings: Settings, dialogs: Dialogs, upload: Upload) -> AnyView {
    let title = text::incomplete_upload_abort_named(format::name(upload.key.as_str()));
    let spoken = title.clone();
    let draw = move || {
        let confirmation = Confirmation {
            title: title.clone(),
            inside: statement(text::incomplete_upload_abort_effect()),
            phrase: None,
            action: text::incomplete_upload_abort(),
        };
        let target = (settings.name.get_value(), upload.clone());
        let abort = move || {
            let (bucket, upload) = target.clone();
            async move { s3::abort_upload(&bucket, upload.key.as_str(), &upload.id).await }
        };
        controls::confirm(confirmation, abort, move || dialogs.close())
    };
    dialogs.opener(text::incomplete_upload_abort(), spoken, Arc::new(draw))
}
