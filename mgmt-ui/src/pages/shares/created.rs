//! The dialog that shows a new link once, with its QR code.

use std::fmt::Write as _;

use coffer_mgmt_api::{NewShare, PresignedUrl};
use leptos::prelude::*;
use qrcodegen::{QrCode, QrCodeEcc};

use super::PATH;
use crate::parts::{self, Dialog, Mood};
use crate::{browser, text};

/// The light margin that scanners need around a code, in modules.
const QUIET_ZONE: i32 = 4;

/// What the Share dialog created.
#[derive(Clone)]
pub(super) enum Created {
    Share(Box<NewShare>),
    Presigned(PresignedUrl),
}

/// The dialog. `close` must unmount it.
pub(super) fn dialog(created: &Created, close: Box<dyn Fn()>) -> AnyView {
    let (label, url, about, is_private) = match created {
        Created::Share(new) => {
            let about = text::share_shown_once(browser::local(new.share.expires_at));
            (text::share_link(), &new.url, about, new.private_host)
        }
        Created::Presigned(signed) => {
            let expires = browser::local(signed.expires_at);
            let about = text::share_presigned_about(signed.access_key, expires);
            (text::share_presigned(), &signed.url, about, signed.private_host)
        }
    };
    let warning = is_private.then(|| {
        let why = parts::words(&text::share_private_host_why());
        parts::note(Mood::Warning, text::share_private_host(), why, ().into_any())
    });
    let manage = matches!(created, Created::Share(_))
        .then(|| view! { <p><a href=PATH>{text::share_manage()}</a></p> });
    let inside = view! {
        <div class="share-created">
            <p>{about}</p>
            {parts::lines(label, url.expose().to_owned())}
            {warning}
            {qr_code(url.expose(), text::share_qr_code())}
            {manage}
        </div>
    };
    let dialog = Dialog { title: text::share_created(), inside: inside.into_any(), does: None };
    parts::dialog(dialog, move |_| close())
}

/// `None` if the URL is too long for a QR code.
pub(crate) fn qr_code(url: &str, label: String) -> Option<AnyView> {
    let code = QrCode::encode_binary(url.as_bytes(), QrCodeEcc::Low).ok()?;
    let mut outline = String::new();
    for y in 0..code.size() {
        for x in (0..code.size()).filter(|x| code.get_module(*x, y)) {
            let _ = write!(outline, "M{} {}h1v1h-1z", x + QUIET_ZONE, y + QUIET_ZONE);
        }
    }
    let side = code.size() + 2 * QUIET_ZONE;
    let svg = view! {
        <svg class="share-qr" role="img" aria-label=label
            viewBox=format!("0 0 {side} {side}")>
            <path d=outline />
        </svg>
    };
    Some(svg.into_any())
}
