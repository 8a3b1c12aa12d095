//! The section of the panel for a version that is in a tier, or was restored from one.

use coffer_mgmt_api::{ObjectDetails, ObjectTier, RestoreFromTier};
use leptos::prelude::*;

use super::attributes::{Attribute, Change, Shown};
use super::{Target, note};
use crate::api::Question;
use crate::pages::bucket::permissions::RESTORE_FROM_TIER;
use crate::parts::{self, Field, Input, Sheet};
use crate::{browser, text};

const DEFAULT_DAYS: &str = "7";

pub(super) const TIER: Attribute = Attribute {
    title: text::panel_tier,
    actions: &[RESTORE_FROM_TIER],
    show: |details| {
        let (state, button) = match details.tier? {
            ObjectTier::InTier => {
                (text::panel_in_tier(&details.storage_class), Some(text::panel_tier_restore()))
            }
            ObjectTier::Restoring => (text::panel_tier_restoring(), None),
            ObjectTier::RestoredUntil(time) => {
                (text::panel_tier_restored(browser::local(time)), Some(text::panel_tier_extend()))
            }
        };
        Some(Shown { inside: view! { <p>{state}</p> }.into_any(), button })
    },
    is_same: |one, two| one.tier == two.tier,
    dialog,
};

fn dialog(change: Change, _: ObjectDetails) -> AnyView {
    let field = Field::with(DEFAULT_DAYS);
    let input = Input { first: true, ..Input::new("restore-days", text::panel_tier_days()) };
    let inside = (note(text::panel_tier_about()), parts::field(field, input)).into_any();
    let submit = move || {
        let Some(days) = field.read(parse_days) else { return };
        let Target { bucket, key, version } = change.panel.target.get_value();
        let request = RestoreFromTier { key, version_id: version, days };
        change.save(Question::of(&bucket, &request), vec![("days", field)]);
    };
    let sheet = Sheet { title: text::panel_tier_restore(), inside, does: text::restore() };
    change.sheet(sheet, Signal::stored(true), Box::new(submit))
}

fn parse_days(typed: &str) -> Result<u32, String> {
    typed.parse().map_err(|_| text::panel_tier_bad_days())
}
