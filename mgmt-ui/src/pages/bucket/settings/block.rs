//! The card for the four switches of the public access block.

use coffer_mgmt_api::{BucketSettingName, BucketSettings, PublicAccessBlock, SetPublicAccessBlock};
use leptos::prelude::*;

use super::Settings;
use super::card::{Card, Edit, no_obstacle};
use crate::{parts, text};

struct Switch {
    label: fn() -> String,
    flag: fn(&mut PublicAccessBlock) -> &mut bool,
}

const SWITCHES: [Switch; 4] = [
    Switch { label: text::block_acls, flag: |block| &mut block.block_public_acls },
    Switch { label: text::block_ignore_acls, flag: |block| &mut block.ignore_public_acls },
    Switch { label: text::block_policy, flag: |block| &mut block.block_public_policy },
    Switch { label: text::block_restrict, flag: |block| &mut block.restrict_public_buckets },
];

pub(super) const CARD: Card = Card {
    setting: BucketSettingName::PublicAccessBlock,
    id: "block",
    read_action: "s3:GetBucketPublicAccessBlock",
    write_action: "s3:PutBucketPublicAccessBlock",
    title: text::block_title,
    about: text::block_about,
    edit_label: text::block_edit,
    summary,
    obstacle: no_obstacle,
    form,
};

fn summary(_: Settings, stored: &BucketSettings) -> AnyView {
    let mut block = stored.public_access_block.unwrap_or_default();
    let fact = |Switch { label, flag }| {
        (label(), if *flag(&mut block) { text::setting_on() } else { text::setting_off() })
    };
    parts::facts(SWITCHES.map(fact).into())
}

fn form(edit: Edit, stored: BucketSettings) -> AnyView {
    let mut block = stored.public_access_block.unwrap_or_default();
    let ticked = SWITCHES.map(|switch| RwSignal::new(*(switch.flag)(&mut block)));
    let boxes =
        SWITCHES.iter().zip(ticked).map(|(it, ticked)| parts::checkbox((it.label)(), ticked));
    edit.simple_form(boxes.collect::<Vec<_>>().into_any(), move || {
        let mut block = PublicAccessBlock::default();
        for (switch, ticked) in SWITCHES.iter().zip(ticked) {
            *(switch.flag)(&mut block) = ticked.get_untracked();
        }
        edit.save(edit.request(&SetPublicAccessBlock { block }), Vec::new());
    })
}
