//! The cards for object ownership, which enables ACLs, and for the bucket's own ACL.

use coffer_mgmt_api::{
    BucketSettingName, BucketSettings, ObjectOwnership, SetBucketAcl, SetOwnership,
};
use leptos::prelude::*;

use super::card::{Card, Edit, no_obstacle};
use super::{Settings, statement};
use crate::document::schemas::{ACL, Grants};
use crate::pages::bucket::acl;
use crate::{parts, text};

const OWNERSHIPS: [ObjectOwnership; 3] = [
    ObjectOwnership::BucketOwnerEnforced,
    ObjectOwnership::BucketOwnerPreferred,
    ObjectOwnership::ObjectWriter,
];

pub(super) const OWNERSHIP_CARD: Card = Card {
    setting: BucketSettingName::Ownership,
    id: "ownership",
    read_action: "s3:GetBucketOwnershipControls",
    write_action: "s3:PutBucketOwnershipControls",
    title: text::ownership,
    about: text::ownership_about,
    edit_label: text::ownership_edit,
    summary: |_, stored| statement(label(ownership(stored))),
    obstacle: no_obstacle,
    form: ownership_form,
};

pub(super) const ACL_CARD: Card = Card {
    setting: BucketSettingName::Acl,
    id: "acl",
    read_action: "s3:GetBucketAcl",
    write_action: "s3:PutBucketAcl",
    title: text::acl_bucket,
    about: text::acl_bucket_about,
    edit_label: text::acl_edit,
    summary: |_, stored| stored.acl.as_ref().filter(|it| it.enabled).map(acl::summary).into_any(),
    obstacle: acl_obstacle,
    form: acl_form,
};

/// A bucket without ownership controls behaves like one with `ObjectWriter`.
fn ownership(stored: &BucketSettings) -> ObjectOwnership {
    stored.ownership.unwrap_or(ObjectOwnership::ObjectWriter)
}

fn label(ownership: ObjectOwnership) -> String {
    match ownership {
        ObjectOwnership::BucketOwnerEnforced => text::ownership_enforced(),
        ObjectOwnership::BucketOwnerPreferred => text::ownership_preferred(),
        ObjectOwnership::ObjectWriter => text::ownership_writer(),
    }
}

fn ownership_form(edit: Edit, stored: BucketSettings) -> AnyView {
    let current = OWNERSHIPS.iter().position(|it| *it == ownership(&stored));
    let chosen = RwSignal::new(current.unwrap_or_default());
    let options = OWNERSHIPS.map(label).into();
    edit.simple_form(
        parts::choose("ownership-kind", text::ownership(), options, chosen),
        move || {
            let ownership = OWNERSHIPS[chosen.get_untracked()];
            edit.save(edit.request(&SetOwnership { ownership }), Vec::new());
        },
    )
}

fn acl_obstacle(_: Settings, stored: &BucketSettings) -> Option<String> {
    (!stored.acl.as_ref().is_some_and(|acl| acl.enabled)).then(text::acl_disabled)
}

fn acl_form(edit: Edit, stored: BucketSettings) -> AnyView {
    let document = edit.document(&ACL, acl::json(&stored.acl.unwrap_or_default()));
    let submit = move || {
        if let Some(Grants { grants }) = document.parse() {
            edit.save(
                edit.request(&SetBucketAcl { canned: None, grants: Some(grants) }),
                Vec::new(),
            );
        }
    };
    edit.document_form(document, ().into_any(), Box::new(submit))
}
