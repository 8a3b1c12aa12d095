//! Edits a text object in place.

use std::collections::BTreeMap;

use coffer_mgmt_api::{
    Acl, AclGrant, AclPermission, EncryptionMode, GetObjectDetails, ObjectDetails,
};
use gloo_net::http::Method;
use leptos::html;
use leptos::prelude::*;

use super::{Panel, Target, note};
use crate::api::{self, Failed};
use crate::encoding::Layout;
use crate::parts::{self, Sending};
use crate::{browser, s3, text, unsaved};

/// What an edit starts from.
#[derive(Clone)]
pub(super) struct Edit {
    pub(super) details: ObjectDetails,
    pub(super) text: String,
    pub(super) layout: Layout,
}

/// The editor. Saving fails if the text has changed since it was read.
pub(super) fn view(panel: Panel, edit: Edit, close: impl Fn() + Copy + 'static) -> AnyView {
    let Edit { details, text: original, layout } = edit;
    let (typed, sending) = (RwSignal::new(original.clone()), Sending::new());
    unsaved::guard(move || typed.with_untracked(|typed| *typed != original));
    let element = NodeRef::<html::Textarea>::new();
    element.on_load(|element| _ = element.focus());
    let may_drop = details.tags.is_none() || details.acl.is_none();
    let save = move |_| {
        let (target, etag) = (panel.target.get_value(), details.etag.clone());
        let body = typed.with_untracked(|typed| layout.encode(typed));
        let saved = async move {
            write(target, &etag, &body).await.map_err(|why| match why.status() {
                404 | 412 => Failed::told(text::preview_edit_conflict()),
                _ => why,
            })
        };
        sending.send(saved, Vec::new(), move |()| {
            // The old details would make the preview request an ETag that no longer exists.
            panel.live.value.try_set(None);
            panel.live.pulse.now();
            close();
        });
    };
    let cancel = move || {
        panel.live.pulse.now();
        close();
    };
    view! {
        <textarea class="preview" aria-label=text::preview_content() spellcheck="false"
            readonly=move || sending.works.get() node_ref=element bind:value=typed></textarea>
        {panel.page.suspended_warning()}
        {may_drop.then(|| note(text::preview_edit_drops()))}
        {parts::alert(sending.failed)}
        <div class="row">
            <button class="btn main" type="button" disabled=move || sending.works.get()
                on:click=save>{text::save()}</button>
            {parts::button("btn", text::cancel(), cancel)}
        </div>
    }
    .into_any()
}

/// Replaces the text that has `etag`. The metadata is read again, because it may have been edited
/// meanwhile, which does not change the ETag.
async fn write(target: Target, etag: &str, body: &str) -> Result<(), Failed> {
    let request = GetObjectDetails { key: target.key.clone(), version_id: None };
    let mut headers = headers(&api::call(&target.bucket, &request).await?);
    headers.push(("if-match".to_owned(), format!("\"{etag}\"")));
    s3::call(Method::PUT, &target.url(&[]), &headers, body).await.map(drop)
}

/// Everything that the new version keeps.
fn headers(details: &ObjectDetails) -> Vec<(String, String)> {
    let metadata =
        details.metadata.iter().map(|(name, value)| (format!("x-amz-meta-{name}"), value));
    let content = details.headers.iter().map(|(name, value)| (name.clone(), value));
    let mut headers: Vec<_> =
        content.chain(metadata).map(|(name, value)| (name, s3::header_value(value))).collect();
    headers.push(("x-amz-storage-class".to_owned(), details.storage_class.clone()));
    if let Some(location) = &details.redirect_location {
        headers.push(("x-amz-website-redirect-location".to_owned(), s3::header_value(location)));
    }
    let tags = details.tags.iter().flatten();
    let tags =
        tags.map(|tag| format!("{}={}", browser::encode(&tag.key), browser::encode(&tag.value)));
    let tags = Some(tags.collect::<Vec<_>>().join("&")).filter(|tags| !tags.is_empty());
    headers.extend(tags.map(|tags| ("x-amz-tagging".to_owned(), tags)));
    if let Some(encryption) = &details.encryption {
        let algorithm =
            if encryption.mode == EncryptionMode::SseKms { "aws:kms" } else { "AES256" };
        headers.push(("x-amz-server-side-encryption".to_owned(), algorithm.to_owned()));
        let key = encryption.key.clone();
        headers
            .extend(key.map(|key| ("x-amz-server-side-encryption-aws-kms-key-id".to_owned(), key)));
    }
    headers.extend(details.acl.iter().flat_map(grant_headers));
    headers
}

/// The headers that repeat an ACL. A private object needs none, and so no permission to set ACLs.
fn grant_headers(acl: &Acl) -> Vec<(String, String)> {
    const GROUPS: &str = "http://acs.amazonaws.com/groups";
    if acl.grants.iter().all(|grant| grant.grantee == acl.owner) {
        return Vec::new();
    }
    let header = |grant: &AclGrant| {
        let permission = match grant.permission {
            AclPermission::Read => "read",
            AclPermission::Write => "write",
            AclPermission::ReadAcl => "read-acp",
            AclPermission::WriteAcl => "write-acp",
            AclPermission::FullControl => "full-control",
        };
        let grantee = match grant.grantee.as_str() {
            AclGrant::ALL_USERS => format!("uri=\"{GROUPS}/global/AllUsers\""),
            AclGrant::AUTHENTICATED_USERS => format!("uri=\"{GROUPS}/global/AuthenticatedUsers\""),
            AclGrant::LOG_DELIVERY => format!("uri=\"{GROUPS}/s3/LogDelivery\""),
            account => format!("id=\"{account}\""),
        };
        (format!("x-amz-grant-{permission}"), grantee)
    };
    let mut headers = BTreeMap::<String, String>::new();
    for (name, grantee) in acl.grants.iter().map(header) {
        let list = headers.entry(name).or_default();
        list.extend([if list.is_empty() { "" } else { ", " }, &grantee]);
    }
    headers.into_iter().collect()
}
