//! The way from a new store to its first object: a name and a password, a bucket, an access key,
//! and the lines that use them.
//!
//! The steps are calls of their own. If one fails, the next attempt goes on where it stopped, and
//! what is wrong stands at its field.

mod steps;

use coffer_mgmt_api::PersonKind;
use coffer_types::{BucketName, UserName};
use leptos::ev;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::Failed;
use crate::icon::mark;
use crate::pages::buckets;
use crate::pages::keys::Credentials;
use crate::parts::{self, Field, Input};
use crate::session::Session;
use crate::text;

/// What the page works with.
#[derive(Clone, Copy)]
struct Form {
    session: Session,
    name: Field,
    password: Field,
    bucket: Field,
    versioning: RwSignal<bool>,
    works: RwSignal<bool>,
    failed: RwSignal<Option<Failed>>,
    done: RwSignal<Done>,
}

/// What exists already.
#[derive(Clone, Default)]
struct Done {
    /// The user who was created, or may have been if the response was lost.
    user: Option<UserName>,
    bucket: Option<BucketName>,
    key: Option<Credentials>,
}

/// The page.
pub(crate) fn page() -> AnyView {
    let form = Form {
        session: Session::get(),
        name: Field::new(),
        password: Field::new(),
        bucket: Field::new(),
        versioning: RwSignal::new(false),
        works: RwSignal::new(false),
        failed: RwSignal::new(None),
        done: RwSignal::new(Done::default()),
    };
    let finished = Memo::new(move |_| form.done.with(|done| done.key.is_some()));
    let view = move || if finished.get() { form.key() } else { form.questions() };
    view! { {mark()}{parts::anew(view)} }.into_any()
}

impl Form {
    /// Whether there is nobody yet who can sign in with a name. A user needs only a bucket.
    fn needs_user(self) -> bool {
        self.session.me.with(|me| me.as_ref().map(|me| me.kind)) != Some(PersonKind::User)
    }

    fn questions(self) -> AnyView {
        let submit = move |event: ev::SubmitEvent| {
            event.prevent_default();
            if !self.works.get_untracked() {
                spawn_local(self.create());
            }
        };
        let person = untrack(|| self.needs_user());
        // Once the user exists, another name would be another user.
        let asks_person = Memo::new(move |_| self.needs_user());
        let why = if person { text::welcome_why() } else { text::one_more_bucket() };
        let bucket = Input {
            help: text::bucket_rules(),
            first: !person,
            ..Input::new("bucket", text::first_bucket())
        };
        view! {
            <section class="card">
                <div>
                    <h1>{text::welcome()}</h1>
                    <p class="sub">{why}</p>
                    <p class="sub">{parts::anew(move || self.session.account_label())}</p>
                </div>
                {parts::alert(self.failed)}
                <form class="form" on:submit=submit>
                    {parts::anew(move || asks_person.get().then(|| self.person()))}
                    {parts::field(self.bucket, bucket)}
                    {buckets::versioning_option(self.versioning, Signal::stored(false))}
                    {parts::submit(text::create(), self.works)}
                </form>
                {person.then(|| parts::link_button("link", text::site_leave_empty(), "/".to_owned()))}
            </section>
        }
        .into_any()
    }

    fn person(self) -> AnyView {
        let name = Input {
            help: text::name_rules(),
            fill: "username",
            first: true,
            ..Input::new("name", text::your_name())
        };
        let password = Input {
            help: text::password_rules(),
            fill: "new-password",
            ..Input::new("password", text::password())
        };
        (parts::field(self.name, name), parts::field(self.password, password)).into_any()
    }

    /// The new key. Its secret is only on this page, and gone with it.
    fn key(self) -> AnyView {
        let Some(credentials) = self.done.get_untracked().key else { return ().into_any() };
        view! {
            <section class="card roomy">
                <div><h1>{text::your_key()}</h1><p class="sub">{text::your_key_why()}</p></div>
                {credentials.view()}
                <div class="row">
                    <a class="btn main" href="/">{text::saved()}</a>
                    {credentials.download_button()}
                </div>
            </section>
        }
        .into_any()
    }
}
