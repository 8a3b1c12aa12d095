//! What every delete that cannot be undone asks for: a finished count and a typed phrase.

use coffer_mgmt_api::Versioning;
use leptos::prelude::*;

use crate::parts::{self, Field, Input};
use crate::text;

/// What the user types to confirm. It is the phrase of the AWS console.
const PHRASE: &str = "permanently delete";

/// The field in which the user confirms a permanent delete.
#[derive(Clone, Copy)]
pub(crate) struct DeleteConfirmation(Field);

impl DeleteConfirmation {
    pub(crate) fn new() -> Self {
        Self(Field::new())
    }

    /// The field, while `is_required` is true.
    pub(crate) fn view(self, is_required: Memo<bool>) -> AnyView {
        let field =
            move || parts::field(self.0, Input::new("confirmation", text::delete_confirm(PHRASE)));
        parts::anew(move || is_required.get().then(|| untrack(field)))
    }

    /// Whether the phrase was typed. If not, the field says so.
    pub(crate) fn check(self) -> bool {
        let matches = self.0.trimmed() == PHRASE;
        self.0.wrong.set((!matches).then(text::delete_confirm_mismatch));
        matches
    }
}

/// What deleting an object does in a bucket with this versioning state.
pub(crate) fn delete_consequence(versioning: Option<Versioning>) -> String {
    match versioning {
        Some(Versioning::Enabled) => text::delete_adds_markers(),
        Some(Versioning::Suspended) => text::delete_while_suspended(),
        Some(Versioning::Off) => text::delete_is_final(),
        None => text::delete_may_be_final(),
    }
}
