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

/// The choice of how long a replaced key keeps working.
#[derive(Clone, Copy)]
pub(crate) struct Overlap(RwSignal<usize>);

impl Overlap {
    const SECONDS: [u32; 5] = [0, HOUR, DAY, 7 * DAY, 30 * DAY];

    /// It starts at one day.
    pub(crate) fn new() -> Self {
        Self(RwSignal::new(2))
    }

    pub(crate) fn view(self) -> AnyView {
        let labels = vec![
            text::rotate_immediately(),
            text::within(text::hours(1)),
            text::within(text::one_day()),
            text::within(text::days(7)),
            text::within(text::days(30)),
        ];
        parts::choose("key-overlap", text::rotate_old_expires(), labels, self.0)
    }

    pub(crate) fn seconds(self) -> u32 {
        Self::SECONDS[self.0.get_untracked()]
    }
}

/// The form. `secret` gets the new key.
pub(super) fn sheet(acts: Acts, key: &AccessKey, secret: Secret) -> AnyView {
    let (overlap, sending, id) = (Overlap::new(), Sending::new(), key.id);
    let inside = vec![
        parts::alert(sending.failed),
        parts::within("sub", text::rotate_help().into_any()),
        overlap.view(),
        parts::within("sub", text::rotate_ends_shares().into_any()),
    ];
    let title = text::rotate_this(id);
    let sheet = Sheet { title, inside: inside.into_any(), does: text::rotate_key() };
    let grants = key.policy.as_deref().and_then(grants_from_policy).unwrap_or_default();
    let send = move || {
        let usage = Usage::Grants(grants.clone());
        let rotate = RotateAccessKey { overlap_seconds: overlap.seconds() };
        sending.send(async move { api::call(&id, &rotate).await }, Vec::new(), move |rotated| {
            let credentials =
                Credentials { key: rotated.key, expires_at: rotated.expires_at, usage };
            secret.show(text::key_replacing(id), credentials);
            acts.close();
            acts.pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}
