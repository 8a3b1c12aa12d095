//! Values and shell commands with a button that copies them.

use coffer_mgmt_api::{ListBuckets, Place};
use leptos::html;
use leptos::prelude::*;
use leptos::task::spawn_local;
use web_sys::Element;

use crate::icon::{self, icon};
use crate::session::Session;
use crate::{api, browser, format, text};

/// A button that copies the text of an element.
fn copy_button(element: Box<dyn Fn() -> Option<Element>>) -> AnyView {
    let copied = RwSignal::new(None::<bool>);
    let copy = move |_| {
        let Some(element) = element() else {
            return;
        };
        spawn_local(async move { copied.set(Some(browser::copy(&element).await)) });
    };
    let label = move || match copied.get() {
        None => text::copy(),
        Some(true) => text::copied(),
        Some(false) => text::not_copied(),
    };
    view! {
        <button class="btn" type="button" on:click=copy>
            {icon(icon::COPY)}<span aria-live="polite">{label}</span>
        </button>
    }
    .into_any()
}

/// A labelled value with a button that copies it.
pub(crate) fn copy_field(label: String, value: String) -> AnyView {
    let element = NodeRef::<html::Code>::new();
    let named = label.clone();
    view! {
        <div class="copy-field" role="group" aria-label=named>
            <span>{label}</span>
            <code node_ref=element>{value}</code>
            {copy_button(Box::new(move || element.get_untracked().map(Into::into)))}
        </div>
    }
    .into_any()
}

/// Lines with a button that copies them.
pub(crate) fn lines(title: String, lines: String) -> AnyView {
    let element = NodeRef::<html::Pre>::new();
    let named = title.clone();
    view! {
        <section class="lines" aria-label=named>
            <header>
                <h3>{title}</h3>
                {copy_button(Box::new(move || element.get_untracked().map(Into::into)))}
            </header>
            <pre data-server="" node_ref=element>{lines}</pre>
        </section>
    }
    .into_any()
}

/// The lines that connect the aws-cli with this store, and then try it.
pub(crate) fn connect(place: &Place, key: &str, secret: &str, tries: &str) -> AnyView {
    let Place { s3, region, .. } = place;
    lines(
        text::lines_for_your_shell(),
        format!(
            "unset AWS_SESSION_TOKEN\n\
             export AWS_ACCESS_KEY_ID={key}\n\
             export AWS_SECRET_ACCESS_KEY={secret}\n\
             export AWS_ENDPOINT_URL={s3}\n\
             export AWS_REGION={region}\n\
             {tries}"
        ),
    )
}

/// Lines that write an object below this bucket and prefix, and list what is there.
pub(crate) fn tries(target: &str, writes: bool, lists: bool) -> String {
    let address = |name| format::shell(&format!("s3://{target}{name}"));
    let write = || format!("echo \"It works\" | aws s3 cp - {}\n", address("hello.txt"));
    let list = || format!("aws s3 ls {}\n", address(""));
    [writes.then(write), lists.then(list)].into_iter().flatten().collect()
}

/// [`tries`] for a bucket that the user has to fill in.
pub(crate) fn placeholder_tries() -> String {
    tries("YOUR-BUCKET/", true, true)
}

/// [`tries`] for the signed-in user. They name the user's bucket if there is exactly one.
pub(crate) fn own_tries() -> RwSignal<String> {
    let commands = RwSignal::new(placeholder_tries());
    spawn_local(async move {
        let request = ListBuckets { limit: Some(2), ..ListBuckets::default() };
        let buckets = api::call(&(), &request).await.map(|page| page.buckets);
        if let Ok([only]) = buckets.as_deref() {
            let target = format!("{}/{}", only.name, only.folder.as_deref().unwrap_or_default());
            let writes = only.allowed_actions.iter().any(|action| action == "s3:PutObject");
            commands.set(tries(&target, writes, only.content.is_some() || only.folder.is_some()));
        }
    });
    commands
}

/// A line of `aws s3` that names this store: without that, a shell that is not set up sends to AWS.
pub(crate) fn aws(command: &str) -> String {
    let address = Session::get().me.with_untracked(|me| Some(me.as_ref()?.server.s3.clone()));
    format!("aws s3 {command} --endpoint-url {}\n", format::shell(&address.unwrap_or_default()))
}
