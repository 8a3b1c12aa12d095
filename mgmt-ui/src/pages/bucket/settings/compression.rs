//! The card that sets a bucket's compression, and shows what it saves.

use std::sync::Arc;

use coffer_mgmt_api::{CompressionMode, GetBucketCompression, SetBucketCompression};
use leptos::prelude::*;

use super::{Settings, note, section, statement};
use crate::api::Question;
use crate::pages::bucket::permissions::{LIST, SET_COMPRESSION};
use crate::pages::dialogs::Dialogs;
use crate::{format, live, parts, text};

const MODES: [CompressionMode; 4] = [
    CompressionMode::Default,
    CompressionMode::Off,
    CompressionMode::Unencrypted,
    CompressionMode::All,
];

fn label(mode: CompressionMode) -> String {
    match mode {
        CompressionMode::Default => text::compression_default(),
        CompressionMode::Off => text::compression_off(),
        CompressionMode::Unencrypted => text::compression_unencrypted(),
        CompressionMode::All => text::compression_all(),
    }
}

pub(super) fn card(settings: Settings) -> AnyView {
    if let Some(why) = untrack(|| settings.page.denied(&[LIST])) {
        return section(text::compression(), note(why));
    }
    let dialogs = Dialogs::new();
    let live = live::follow(move || (settings.name.get_value(), GetBucketCompression {}));
    let state = parts::loaded(live, move |state| {
        let mode = match state.mode {
            CompressionMode::Default => text::compression_by_default(label(state.effective_mode)),
            own => label(own),
        };
        let saving = (state.saved_bytes > 0).then(|| {
            note(text::compression_saves(
                format::bytes(state.saved_bytes),
                format::bytes(state.bytes),
            ))
        });
        let may_edit = settings.page.denied(&[SET_COMPRESSION]).is_none();
        let button = may_edit.then(|| edit_button(settings, dialogs, state.mode));
        let row = view! { <div>{statement(mode)}{saving}</div>{button} };
        parts::within("setting", row.into_any())
    });
    section(text::compression(), vec![state, dialogs.outlet()].into_any())
}

fn edit_button(settings: Settings, dialogs: Dialogs, current: CompressionMode) -> AnyView {
    let draw = move || {
        let mut prompt = dialogs.prompt(text::compression_edit());
        let chosen = RwSignal::new(MODES.iter().position(|it| *it == current).unwrap_or_default());
        let options = MODES.map(label).into();
        prompt.add(parts::choose("compression", text::compression_mode(), options, chosen));
        prompt.add(note(text::compression_about()));
        let request = move || {
            let mode = MODES[chosen.get_untracked()];
            Question::of(&settings.name.get_value(), &SetBucketCompression { mode })
        };
        prompt.view(text::save(), Box::new(request))
    };
    dialogs.opener(text::change(), text::compression_edit(), Arc::new(draw))
}
