//! The Events and Replication tabs of a bucket: the rules, then one card per destination.

pub(super) mod notifications;
pub(super) mod replication;
mod status;

use std::sync::Arc;

use coffer_mgmt_api::{Endpoint, TestTarget};
use coffer_types::{BucketName, TargetName};
use leptos::prelude::*;

use super::BucketPage;
use crate::api::Question;
use crate::pages::dialogs::{Dialogs, Prompt};
use crate::pages::targets;
use crate::parts::{self, LocationField};
use crate::text;

/// What the parts of a tab share.
#[derive(Clone, Copy)]
struct Context {
    page: Dialogs,
    bucket: StoredValue<BucketName>,
}

impl Context {
    fn new(page: BucketPage) -> Self {
        let bucket = StoredValue::new(page.place.with_untracked(|place| place.bucket.clone()));
        Self { page: Dialogs::new(), bucket }
    }

    fn request(self, request: &impl Endpoint<At = BucketName>) -> Question {
        Question::of(&self.bucket.get_value(), request)
    }

    /// Adds the field for a rule's prefix to its form.
    fn add_prefix(self, prompt: &mut Prompt, stored: &str) -> LocationField {
        let prefix = LocationField::prefix(stored, Signal::stored(Some(self.bucket.get_value())));
        prompt.add(prefix.view(parts::Input::optional("prefix", text::rule_prefix())));
        prefix
    }

    fn layout(self, cards: AnyView) -> AnyView {
        let cards = parts::within("deliveries", cards);
        vec![parts::alert(self.page.sending.failed), cards, self.page.outlet()].into_any()
    }

    fn test_button(self, target: TargetName) -> AnyView {
        let page = self.page;
        let draw = move || {
            let result = targets::test(target.clone(), Box::new(|_| ().into_any()));
            page.info(text::targets_send_one(&target), result)
        };
        page.session
            .may::<TestTarget>()
            .then(|| page.action("btn", text::targets_send(), Arc::new(draw)))
            .into_any()
    }
}

/// One rule in the table.
struct RuleRow {
    id: String,
    destination: String,
    filters: Vec<String>,
    details: String,
    buttons: Vec<AnyView>,
}

fn rules_table(rules: Vec<RuleRow>, details: String, if_empty: String) -> AnyView {
    if rules.is_empty() {
        return parts::nothing(if_empty);
    }
    let columns = vec![
        ("", text::name()),
        ("", text::delivery_destination()),
        ("wide", text::objects()),
        ("wide", details),
        ("unseen", text::change()),
    ];
    let row = |rule: RuleRow| {
        let filters = if rule.filters.is_empty() {
            text::delivery_all_objects()
        } else {
            rule.filters.join(", ")
        };
        parts::row(vec![
            parts::datum("wrap", rule.id),
            parts::datum("wrap", rule.destination),
            parts::datum("wrap wide", filters),
            parts::datum("wrap wide", rule.details),
            parts::cell("acts", rule.buttons.into_any()),
        ])
    };
    parts::table(columns, rules.into_iter().map(row).collect())
}

/// A key filter as a pattern, such as `uploads/*.jpg`.
fn key_filter(prefix: &str, suffix: &str) -> Option<String> {
    (!prefix.is_empty() || !suffix.is_empty()).then(|| format!("{prefix}*{suffix}"))
}
