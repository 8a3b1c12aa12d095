//! Object lock in words, and the field that chooses a retention mode.

use coffer_mgmt_api::{LegalHold, ObjectDetails, Retention, RetentionMode};
use leptos::prelude::*;

use crate::{browser, format, parts, text};

/// The options of [`ModePicker`].
const MODES: [Option<RetentionMode>; 3] =
    [None, Some(RetentionMode::Governance), Some(RetentionMode::Compliance)];

/// The name of a mode within a sentence.
pub(super) fn mode_word(mode: RetentionMode) -> String {
    match mode {
        RetentionMode::Governance => text::retention_governance_word(),
        RetentionMode::Compliance => text::retention_compliance_word(),
    }
}

/// Whether a retention still protects its version, by the browser's clock.
pub(super) fn is_active(retention: &Retention) -> bool {
    retention.until > browser::now()
}

pub(super) fn retention_sentence(retention: Option<&Retention>) -> String {
    let Some(retention) = retention else { return text::retention_none() };
    let (mode, until) = (mode_word(retention.mode), browser::local(retention.until));
    if is_active(retention) {
        text::retention_active(mode, until)
    } else {
        text::retention_ended(mode, until)
    }
}

pub(super) fn hold_sentence(hold: Option<&LegalHold>) -> String {
    let Some(LegalHold { on, by, since }) = hold else { return text::hold_none() };
    let (by, since) = (format::name(by), browser::local(*since));
    if *on { text::hold_active(by, since) } else { text::hold_lifted(by, since) }
}

/// Why a version cannot be permanently deleted; empty if it is not known to be locked.
pub(super) fn reasons(details: &ObjectDetails) -> Vec<String> {
    let hold = details.legal_hold.as_ref().filter(|hold| hold.on);
    let retention = details.retention.as_ref().filter(|retention| is_active(retention));
    let hold = hold.map(|hold| hold_sentence(Some(hold)));
    hold.into_iter().chain(retention.map(|it| retention_sentence(Some(it)))).collect()
}

/// The choice between no retention and the two modes.
#[derive(Clone, Copy)]
pub(super) struct ModePicker(RwSignal<usize>);

impl ModePicker {
    pub(super) fn new(mode: Option<RetentionMode>) -> Self {
        Self(RwSignal::new(MODES.iter().position(|it| *it == mode).unwrap_or_default()))
    }

    /// The chosen mode. Reactive.
    pub(super) fn get(self) -> Option<RetentionMode> {
        MODES[self.0.get()]
    }

    /// Reactive.
    pub(super) fn is_compliance(self) -> bool {
        self.get() == Some(RetentionMode::Compliance)
    }

    /// The field, and what the chosen mode means.
    pub(super) fn view(self, id: &'static str, label: String) -> AnyView {
        let options =
            vec![text::setting_none(), text::retention_governance(), text::retention_compliance()];
        let about = move || match self.get()? {
            RetentionMode::Governance => {
                Some(view! { <p class="sub">{text::retention_governance_about()}</p> }.into_any())
            }
            RetentionMode::Compliance => {
                Some(parts::warnings(&[text::retention_compliance_about()]))
            }
        };
        (parts::choose(id, label, options, self.0), parts::anew(about)).into_any()
    }
}
