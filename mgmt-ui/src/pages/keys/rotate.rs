//! The dialog that rotates an access key.

use coffer_mgmt_api::{AccessKey, RotateAccessKey, grants_from_policy};
use leptos::prelude::*;

use super::acts::Acts;
use super::credentials::{Credentials, Usage};
use super::secret::Secret;
use crate::parts::{self, Sending, Sheet};
use crate::{api, text};

const HOUR: u32 = 60 * 60;
const DAY: u32 = 24 * HOUR;

/// The form. `secret` gets the new key.
pub(super) fn sheet(acts: Acts, key: &AccessKey, secret: Secret) -> AnyView {
    let (labels, overlaps): (Vec<_>, Vec<_>) = [
        (text::rotate_immediately(), 0),
        (text::within(text::hours(1)), HOUR),
        (text::within(text::one_day()), DAY),
        (text::within(text::days(7)), 7 * DAY),
        (text::within(text::days(30)), 30 * DAY),
    ]
    .into_iter()
    .unzip();
    let one_day = overlaps.iter().position(|overlap| *overlap == DAY).unwrap_or_default();
    let (chosen, sending, id) = (RwSignal::new(one_day), Sending::new(), key.id);
    let inside = view! {
        {parts::alert(sending.failed)}
        <p class="sub">{text::rotate_help()}</p>
        {parts::choose("key-overlap", text::rotate_old_expires(), labels, chosen)}
        <p class="sub">{text::rotate_ends_shares()}</p>
    };
    let title = text::rotate_this(id);
    let sheet = Sheet { title, inside: inside.into_any(), does: text::rotate_key() };
    let grants = key.policy.as_deref().and_then(grants_from_policy).unwrap_or_default();
    let send = move || {
        let usage = Usage::Grants(grants.clone());
        let rotate = RotateAccessKey { overlap_seconds: overlaps[chosen.get_untracked()] };
        sending.send(async move { api::call(&id, &rotate).await }, Vec::new(), move |rotated| {
            secret.show(Credentials { key: rotated.key, expires_at: rotated.expires_at, usage });
            acts.close();
            acts.pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}
