//! Who may use a bucket besides its account: its state in a word, and its policy.

use coffer_mgmt_api::{BucketAccess, Reach, SetVersioning};
use coffer_types::BucketName;
use gloo_net::http::Method;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::Failed;
use crate::live::Pulse;
use crate::pages::buckets;
use crate::parts::{self, Draft, Sheet};
use crate::session::Session;
use crate::{s3, text};

/// A policy as it was read.
#[derive(Clone, Default)]
pub(super) struct Stored {
    text: String,
    /// Its entity tag; `None` if the bucket has no policy.
    tag: Option<String>,
}

/// What is being edited: the policy as it was, and whether the bucket blocks public ones. It outlives
/// the card, which is drawn again whenever the bucket changes.
pub(super) type Edits = RwSignal<Option<(Stored, bool)>>;

/// The state, and the button that changes it.
pub(super) fn state(
    bucket: BucketName,
    access: BucketAccess,
    edits: Edits,
    failed: RwSignal<Option<Failed>>,
) -> AnyView {
    let BucketAccess { reach, shared_with, blocks_public, has_policy, warnings } = access;
    let with = (reach == Reach::Shared && !shared_with.is_empty())
        .then(|| text::with(crate::policy::principals(shared_with)));
    let change = move |_| {
        let bucket = bucket.clone();
        spawn_local(async move {
            let policy = if has_policy { read(&bucket).await } else { Ok(Stored::default()) };
            match policy {
                Ok(policy) => edits.set(Some((policy, blocks_public))),
                Err(why) => failed.set(Some(why)),
            }
        });
    };
    // The policy is written over S3, so no endpoint says who may. Whoever sets a bucket up does both.
    let change = Session::get().may::<SetVersioning>().then(|| {
        view! { <button class="link" type="button" on:click=change>{text::change()}</button> }
    });
    view! {
        <dt>{text::access()}</dt>
        <dd class="row">
            {buckets::reach(reach)}
            {with}
            {change}
            {parts::warnings(&warnings)}
        </dd>
    }
    .into_any()
}

/// The dialog with the policy, while it is edited.
pub(super) fn editor(bucket: BucketName, edits: Edits) -> AnyView {
    let sheet =
        move || edits.get().map(|(before, blocked)| edit(bucket.clone(), before, blocked, edits));
    parts::anew(sheet)
}

fn edit(bucket: BucketName, before: Stored, blocked: bool, edits: Edits) -> AnyView {
    let draft = Draft::new(before.text.clone(), parts::actions()).checked_for(Some(bucket.clone()));
    let may_be_public = RwSignal::new(!blocked);
    // What somebody else has saved meanwhile.
    let theirs = RwSignal::new(None::<Stored>);
    let meanwhile =
        move || theirs.get().map(|it| parts::meanwhile(vec![(text::policy(), it.text)]));
    let me = Session::get().me;
    let number = me.with_untracked(|me| me.as_ref().map(|me| me.account_number.clone()));
    let (works, failed) = (RwSignal::new(false), RwSignal::new(None::<Failed>));
    let pulse = expect_context::<Pulse>();
    let example = {
        let bucket = bucket.clone();
        move || {
            draft.text.set(everybody_reads(&bucket));
            may_be_public.set(true);
        }
    };
    let inside = view! {
        {parts::alert(failed)}
        <p class="sub">{text::policy_why()}" "{number.map(text::account_number)}</p>
        {draft.view()}
        {parts::anew(meanwhile)}
        {parts::button("btn", text::let_everybody_read(), example)}
        {parts::checkbox(text::may_be_public(), may_be_public)}
    };
    let sheet =
        Sheet { title: text::who_may(&bucket), inside: inside.into_any(), does: text::save() };
    let save = move || {
        let (bucket, before) = (bucket.clone(), theirs.get_untracked().unwrap_or(before.clone()));
        let after = draft.text.with_untracked(|text| text.trim().to_owned());
        let blocks = (blocked, !may_be_public.get_untracked());
        spawn_local(async move {
            works.set(true);
            match write(&bucket, (&before, &after), blocks).await {
                Ok(()) => {
                    edits.set(None);
                    pulse.now();
                }
                Err(why) => {
                    if why.status() == 412 {
                        theirs.set(read(&bucket).await.ok());
                    }
                    failed.set(Some(why));
                }
            }
            works.set(false);
        });
    };
    parts::sheet(sheet, works, save, move || edits.set(None))
}

/// A policy with which everybody reads the objects of a bucket.
fn everybody_reads(bucket: &BucketName) -> String {
    format!(
        r#"{{
  "Version": "2012-10-17",
  "Statement": {{
    "Effect": "Allow",
    "Principal": "*",
    "Action": "s3:GetObject",
    "Resource": "arn:aws:s3:::{bucket}/*"
  }}
}}"#
    )
}

async fn read(bucket: &BucketName) -> Result<Stored, Failed> {
    match s3::call(Method::GET, &s3::bucket_url(bucket, "policy"), &[], "").await {
        Ok(answer) => {
            let tag = answer.headers().get("etag");
            Ok(Stored { text: answer.text().await.map_err(|_| Failed::Away)?, tag })
        }
        Err(why) if why.is("NoSuchBucketPolicy") => Ok(Stored::default()),
        Err(why) => Err(why),
    }
}

/// Writes what has changed: each pair is before and after. What is to be blocked is blocked last, so
/// that a policy that is public can go first.
async fn write(
    bucket: &BucketName,
    (before, after): (&Stored, &str),
    (blocked, blocks): (bool, bool),
) -> Result<(), Failed> {
    if blocked && !blocks {
        block(bucket, false).await?;
    }
    let url = s3::bucket_url(bucket, "policy");
    let seen = match &before.tag {
        Some(tag) => ("if-match".to_owned(), tag.clone()),
        None => ("if-none-match".to_owned(), "*".to_owned()),
    };
    if before.text != after {
        let method = if after.is_empty() { Method::DELETE } else { Method::PUT };
        s3::call(method, &url, &[seen], after).await?;
    }
    if blocks && !blocked { block(bucket, true).await } else { Ok(()) }
}

/// Blocks all kinds of public access, or none.
async fn block(bucket: &BucketName, all: bool) -> Result<(), Failed> {
    let names =
        ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"];
    let each = names.map(|name| format!("<{name}>{all}</{name}>")).concat();
    let document =
        format!("<PublicAccessBlockConfiguration>{each}</PublicAccessBlockConfiguration>");
    let url = s3::bucket_url(bucket, "publicAccessBlock");
    s3::call(Method::PUT, &url, &[], &document).await.map(drop)
}
