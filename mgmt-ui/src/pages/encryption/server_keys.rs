//! The card for rotating the server's own keys: the store key, the signing key and the root key.

use std::sync::Arc;

use coffer_mgmt_api::{
    GetStoreKeyStatus, RetireStoreKey, RotateRootKey, RotateSigningKey, RotateStoreKey,
};
use leptos::prelude::*;
use serde_json::Value;

use crate::api::Question;
use crate::pages::dialogs::Dialogs;
use crate::pages::keys::Overlap;
use crate::parts::{self, Mood};
use crate::{live, manual, text};

pub(super) fn card() -> AnyView {
    let page = Dialogs::new();
    let mut rows = Vec::new();
    if page.session.may::<GetStoreKeyStatus>() {
        let live = live::follow_json(Question::of(&(), &GetStoreKeyStatus {}));
        rows.push(parts::loaded(live, move |status| store_key(&status, page)));
    }
    if page.session.may::<RotateSigningKey>() {
        let draw = Arc::new(move || rotate_signing_key(page));
        let button = page.opener(text::rotate_key(), text::signing_key_rotate(), draw);
        rows.push(parts::note(
            Mood::Plain,
            text::signing_key_title(),
            text::signing_key_about().into_any(),
            button,
        ));
    }
    // A rotation here could end the session that has to show the new secret.
    if page.session.may::<RotateRootKey>() {
        rows.push(parts::note(
            Mood::Plain,
            text::root_key_title(),
            parts::words(&text::root_key_how()),
            ().into_any(),
        ));
    }
    if rows.is_empty() {
        return ().into_any();
    }
    rows.push(page.outlet());
    let help = parts::link_button(
        "link",
        text::server_keys_help(),
        format!("{}/identity/key-rotation", manual::PATH),
    );
    parts::card("server-keys", text::server_keys(), help, rows.into_any())
}

fn store_key(status: &Value, page: Dialogs) -> AnyView {
    let (mood, about, button) = if !status["previousId"].is_null() {
        let has_pending = status["pendingNodes"].as_array().is_some_and(|it| !it.is_empty());
        let draw = Arc::new(move || retire_store_key(has_pending, page));
        let button = page.opener(text::store_key_retire(), text::store_key_retire(), draw);
        (Mood::Warning, text::store_key_overlap(), button)
    } else if status["onDrives"] == true {
        let request = Question::of(&(), &RotateStoreKey::default());
        let button = page.confirm_button(
            text::rotate_key(),
            text::store_key_rotate(),
            text::store_key_rotate_effect(),
            request,
        );
        (Mood::Plain, text::store_key_about(), button)
    } else {
        (Mood::Plain, text::store_key_how(), ().into_any())
    };
    parts::flag("coffer store-key retire", text::store_key_retire());
    let title = text::store_key_named(status["id"].as_str().unwrap_or_default());
    let button = page.session.may::<RotateStoreKey>().then_some(button);
    parts::note(mood, title, parts::words(&about), button.into_any())
}

fn retire_store_key(has_pending_nodes: bool, page: Dialogs) -> AnyView {
    let (mut prompt, force) = (page.prompt(text::store_key_retire()), RwSignal::new(false));
    prompt.add(parts::within("text destructive", text::store_key_retire_effect().into_any()));
    if has_pending_nodes {
        prompt.add(parts::checkbox(parts::flag("--force", text::store_key_skip_offline()), force));
    }
    let request = move || Question::of(&(), &RetireStoreKey { force: force.get_untracked() });
    prompt.view(text::store_key_retire(), Box::new(request))
}

fn rotate_signing_key(page: Dialogs) -> AnyView {
    let overlap = Overlap::new();
    let mut prompt = page.prompt(text::signing_key_rotate());
    prompt.add(text::signing_key_effect().into_any());
    prompt.add(overlap.view());
    let request =
        move || Question::of(&(), &RotateSigningKey { overlap_seconds: overlap.seconds() });
    prompt.view(text::rotate_key(), Box::new(request))
}
