//! The card for a bucket's CORS rules.

use coffer_mgmt_api::{BucketSettingName, BucketSettings, DeleteCors, SetCors};
use leptos::prelude::*;

use super::card::{Card, Edit, no_obstacle};
use super::{Settings, note, statement};
use crate::document::schemas::CORS;
use crate::document::to_json;
use crate::{parts, text};

pub(super) const CARD: Card = Card {
    setting: BucketSettingName::Cors,
    id: "cors",
    read_action: "s3:GetBucketCORS",
    write_action: "s3:PutBucketCORS",
    title: text::cors,
    about: text::cors_about,
    edit_label: text::cors_edit,
    summary,
    obstacle: no_obstacle,
    form,
};

fn summary(_: Settings, stored: &BucketSettings) -> AnyView {
    if !stored.cors.is_empty() {
        return parts::rule_list(&CORS, &to_json(&SetCors { rules: stored.cors.clone() }));
    }
    let origins = &stored.server.cors_origins;
    let fallback = (!origins.is_empty()).then(|| note(text::cors_by_server(origins.join(", "))));
    (statement(text::cors_none()), fallback).into_any()
}

fn form(edit: Edit, stored: BucketSettings) -> AnyView {
    let document = edit.document(&CORS, to_json(&SetCors { rules: stored.cors }));
    let submit = move || match document.parse::<SetCors>() {
        Some(cors) if cors.rules.is_empty() => edit.save(edit.request(&DeleteCors {}), Vec::new()),
        Some(cors) => edit.save(edit.request(&cors), Vec::new()),
        None => {}
    };
    edit.document_form(document, ().into_any(), Box::new(submit))
}
