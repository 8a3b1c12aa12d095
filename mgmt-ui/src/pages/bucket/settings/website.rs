//! The card that serves a bucket as a static website.

use coffer_mgmt_api::{BucketSettingName, BucketSettings, DeleteWebsite, SetWebsite, Website};
use leptos::prelude::*;

use super::card::{Card, Edit, no_obstacle};
use super::{Settings, statement};
use crate::document::schemas::WEBSITE;
use crate::document::to_json;
use crate::{parts, text};

pub(super) const CARD: Card = Card {
    setting: BucketSettingName::Website,
    id: "website",
    read_action: "s3:GetBucketWebsite",
    write_action: "s3:PutBucketWebsite",
    title: text::website,
    about: text::website_about,
    edit_label: text::website_edit,
    summary,
    obstacle: no_obstacle,
    form,
};

fn summary(settings: Settings, stored: &BucketSettings) -> AnyView {
    let Some(website) = &stored.website else { return statement(text::website_none()) };
    let (name, domains) = (settings.name.get_value(), &stored.server.website_domains);
    let hosts: Vec<_> = domains.iter().map(|domain| format!("{name}.{domain}")).collect();
    let facts = [
        (text::website_address(), (!hosts.is_empty()).then(|| hosts.join("\n"))),
        (text::website_index(), website.index_document.clone()),
        (text::website_error(), website.error_document.clone()),
        (text::website_redirect(), website.redirect_all.as_ref().map(|it| it.host.clone())),
    ];
    let facts = facts.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let warning = hosts.is_empty().then(|| parts::warnings(&[text::website_no_domain()]));
    (parts::facts(facts), parts::rule_list(&WEBSITE, &to_json(website)), warning).into_any()
}

fn form(edit: Edit, stored: BucketSettings) -> AnyView {
    let remove = stored.website.is_some().then(|| {
        let remove = move || edit.save(edit.request(&DeleteWebsite {}), Vec::new());
        parts::button("btn bad", text::website_remove(), remove)
    });
    let website = stored.website.unwrap_or_else(|| Website {
        index_document: Some("index.html".to_owned()),
        ..Website::default()
    });
    let document = edit.document(&WEBSITE, to_json(&website));
    let submit = move || {
        if let Some(website) = document.parse() {
            edit.save(edit.request(&SetWebsite { website }), Vec::new());
        }
    };
    edit.document_form(document, remove.into_any(), Box::new(submit))
}
