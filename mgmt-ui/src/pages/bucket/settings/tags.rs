//! The card for a bucket's tags.

use coffer_mgmt_api::{BucketSettingName, BucketSettings, DeleteBucketTags, SetBucketTags};
use leptos::prelude::*;

use super::card::{Card, Edit, no_obstacle};
use crate::parts::{self, Pairs};
use crate::text;

pub(super) const CARD: Card = Card {
    setting: BucketSettingName::Tags,
    id: "tags",
    read_action: "s3:GetBucketTagging",
    write_action: "s3:PutBucketTagging",
    title: text::tags,
    about: text::tags_about,
    edit_label: text::tags_edit,
    summary: |_, stored| parts::tag_list(&stored.tags),
    obstacle: no_obstacle,
    form,
};

fn form(edit: Edit, stored: BucketSettings) -> AnyView {
    let pairs = Pairs::new(stored.tags);
    edit.simple_form(pairs.view(text::tags(), text::tags_add()), move || {
        let tags = pairs.filled();
        let request = if tags.is_empty() {
            edit.request(&DeleteBucketTags {})
        } else {
            edit.request(&SetBucketTags { tags })
        };
        edit.save(request, Vec::new());
    })
}
