//! The card for a bucket's default encryption.

use coffer_mgmt_api::{
    BucketSettingName, BucketSettings, DeleteBucketEncryption, SetBucketEncryption,
};
use leptos::prelude::*;

use super::card::{Card, Edit, no_obstacle};
use super::{Settings, statement};
use crate::pages::encryption::{self, Picker};
use crate::{parts, text};

pub(super) const CARD: Card = Card {
    setting: BucketSettingName::Encryption,
    id: "encryption",
    read_action: "s3:GetEncryptionConfiguration",
    write_action: "s3:PutEncryptionConfiguration",
    title: text::encryption_default,
    about: text::encryption_default_about,
    edit_label: text::encryption_edit,
    summary,
    obstacle: no_obstacle,
    form,
};

fn summary(_: Settings, stored: &BucketSettings) -> AnyView {
    let default = statement(match &stored.encryption {
        Some(default) => encryption::label(default),
        None if stored.server.encrypts => text::encryption_by_server(),
        None => text::encryption_off(),
    });
    let blocked = stored.block_customer_keys.then(|| statement(text::encryption_blocks_customer()));
    (default, blocked).into_any()
}

fn form(edit: Edit, stored: BucketSettings) -> AnyView {
    let (picker, block) =
        (Picker::new(stored.encryption), RwSignal::new(stored.block_customer_keys));
    let submit = move || {
        let block_customer_keys = Some(block.get_untracked());
        let request = match picker.chosen() {
            Some(encryption) => {
                edit.request(&SetBucketEncryption { encryption, block_customer_keys })
            }
            None => edit.request(&DeleteBucketEncryption {}),
        };
        edit.save(request, Vec::new());
    };
    let block_option = move || {
        picker.encrypts().then(|| parts::checkbox(text::encryption_block_customer(), block))
    };
    let fields = (picker.view(text::setting_none()), parts::anew(block_option));
    edit.form(fields.into_any(), Signal::derive(move || picker.is_valid()), Box::new(submit))
}
