//! The dialog that creates a bucket.

use coffer_mgmt_api::{CreateBucket, SetVersioning};
use coffer_types::BucketName;
use leptos::prelude::*;

use super::path_of;
use crate::api::{self, Failed};
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::session::Session;
use crate::{address, format, text};

/// The dialog. It leads to the new bucket's page.
pub(super) fn dialog(open: RwSignal<bool>) -> AnyView {
    let (name, versioning) = (Field::new(), RwSignal::new(false));
    let (sending, go) = (Sending::new(), address::navigator());
    Effect::new(move |_| {
        let typed = name.value.get();
        // Every name starts out too short, which is not worth an error yet.
        let error = BucketName::parse(typed.trim()).err().filter(|_| typed.len() > 2);
        name.wrong.set(error.map(|error| format::sentence(&error.to_string())));
    });
    let input = Input {
        help: text::bucket_rules(),
        first: true,
        ..Input::new("bucket-name", text::bucket_name_label())
    };
    let inside =
        (parts::alert(sending.failed), parts::field(name, input), versioning_option(versioning));
    let sheet =
        Sheet { title: text::new_bucket(), inside: inside.into_any(), does: text::create() };
    let submit = move || {
        let Some(bucket) = name.read(BucketName::parse) else { return };
        let (go, created) = (go.clone(), create(bucket, versioning.get_untracked()));
        sending.send(created, vec![("name", name)], move |bucket| go(&path_of(&bucket), false));
    };
    parts::sheet(sheet, sending.works, submit, move || open.set(false))
}

/// The checkbox that enables versioning on a new bucket, for users who may do that.
pub(crate) fn versioning_option(enabled: RwSignal<bool>) -> Option<AnyView> {
    untrack(|| Session::get().may::<SetVersioning>()).then(|| {
        view! {
            <div>
                {parts::checkbox(text::bucket_enable_versioning(), enabled)}
                <p class="sub">{text::bucket_versioning_about()}</p>
            </div>
        }
        .into_any()
    })
}

async fn create(name: BucketName, versioning: bool) -> Result<BucketName, Failed> {
    api::call(&(), &CreateBucket { name: name.clone() }).await?;
    if versioning {
        let enabled = api::call(&name, &SetVersioning { enabled: true }).await;
        enabled.map_err(|why| Failed::told(text::bucket_created_unversioned(why.words().0)))?;
    }
    Ok(name)
}
