//! The card that lists and aborts a bucket's incomplete multipart uploads.

use std::sync::Arc;

use coffer_mgmt_api::{ListUploads, Upload, Uploads};
use coffer_types::BucketName;
use leptos::prelude::*;

use super::{Settings, note, section, statement};
use crate::pages::bucket::BucketPage;
use crate::pages::bucket::permissions::LIST_UPLOADS;
use crate::pages::controls::{self, Confirmation};
use crate::pages::dialogs::Dialogs;
use crate::{browser, format, live, parts, s3, text};

pub(super) fn card(settings: Settings) -> AnyView {
    if untrack(|| settings.page.denied(&[LIST_UPLOADS])).is_some() {
        return section(text::incomplete_uploads(), note(text::bucket_requires(LIST_UPLOADS)));
    }
    view(settings.name, String::new())
}

/// The card for a user who is limited to folders, and so has no Settings tab.
pub(in crate::pages::bucket) fn of_folder(page: BucketPage) -> AnyView {
    let name = StoredValue::new(page.place.with_untracked(|place| place.bucket.clone()));
    let folder = Memo::new(move |_| {
        let (folders, open) = (page.entry.get()?.folders, page.place.get().listed());
        let folder = folders.into_iter().find(|it| open.starts_with(it));
        folder.filter(|_| page.denied(&[LIST_UPLOADS]).is_none())
    });
    parts::anew(move || folder.get().map(|folder| untrack(|| view(name, folder))))
}

/// The card of a `folder` is below the listing, and is shown only while it has something to list.
fn view(name: StoredValue<BucketName>, folder: String) -> AnyView {
    let is_of_bucket = folder.is_empty();
    let (dialogs, after) = (Dialogs::new(), RwSignal::new(None::<String>));
    // The server reads every part to add up the sizes.
    let live = live::follow_on_demand::<ListUploads>(move || {
        (name.get_value(), ListUploads { prefix: folder.clone(), key: None, after: after.get() })
    });
    let list = move |Uploads { uploads, next }: Uploads| {
        let turn = |label: String, to: Option<String>| {
            parts::button("btn", label, move || after.set(to.clone()))
        };
        let first = after.get_untracked().map(|_| turn(text::first_page(), None));
        let next = next.map(|next| turn(text::next_page(), Some(next)));
        let pages = (first.is_some() || next.is_some())
            .then(|| parts::within("row", (first, next).into_any()));
        (table(name, dialogs, uploads), pages).into_any()
    };
    let is_shown = Memo::new(move |_| {
        let has_uploads = live.value.with(|page| page.iter().any(|it| !it.uploads.is_empty()));
        is_of_bucket || has_uploads || after.with(Option::is_some)
    });
    let card = move || {
        let inside = vec![note(text::incomplete_uploads_about()), parts::loaded(live, list)];
        section(text::incomplete_uploads(), inside.into_any())
    };
    (parts::anew(move || is_shown.get().then(|| untrack(card))), dialogs.outlet()).into_any()
}

fn table(name: StoredValue<BucketName>, dialogs: Dialogs, uploads: Vec<Upload>) -> AnyView {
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
        let abort = upload.can_abort.then(|| abort_button(name, dialogs, upload));
        cells.push(parts::cell("acts", abort.into_any()));
        parts::row(cells)
    };
    parts::table(columns, uploads.into_iter().map(row).collect())
}

fn abort_button(name: StoredValue<BucketName>, dialogs: Dialogs, upload: Upload) -> AnyView {
    let title = text::incomplete_upload_abort_named(format::name(upload.key.as_str()));
    let spoken = title.clone();
    let draw = move || {
        let confirmation = Confirmation {
            title: title.clone(),
            inside: statement(text::incomplete_upload_abort_effect()),
            phrase: None,
            action: text::incomplete_upload_abort(),
        };
        let target = (name.get_value(), upload.clone());
        let abort = move || {
            let (bucket, upload) = target.clone();
            async move { s3::abort_upload(&bucket, upload.key.as_str(), &upload.id).await }
        };
        controls::confirm(confirmation, abort, move || dialogs.close())
    };
    dialogs.opener(text::incomplete_upload_abort(), spoken, Arc::new(draw))
}
