//! Notes about work on the indexes that slows a healthy store down.

use coffer_mgmt_api::Overview;
use leptos::prelude::*;

use crate::parts::{self, Mood};
use crate::text;

/// That work, on any node.
#[derive(Clone, Copy, Default)]
pub(crate) struct Load {
    verification_percent: Option<u8>,
    writes_slowed: bool,
}

impl Load {
    pub(crate) fn of(overview: &Overview) -> Self {
        Self {
            verification_percent: overview.index_verification_percent,
            writes_slowed: overview.writes_slowed,
        }
    }

    pub(crate) fn verification(self) -> Option<AnyView> {
        let why = text::indexes_verifying_why(self.verification_percent?).into_any();
        Some(parts::note(Mood::Plain, text::indexes_verifying(), why, ().into_any()))
    }

    pub(crate) fn slowed_writes(self) -> Option<AnyView> {
        let why = self.writes_slowed.then(text::writes_slowed_why)?.into_any();
        Some(parts::note(Mood::Warning, text::writes_slowed(), why, ().into_any()))
    }
}
