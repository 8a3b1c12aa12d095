//! The form for a new access key: whose it is, what it may do, and until when.

use coffer_mgmt_api::{CreateAccessKey, ListBuckets, ListUsers};
use coffer_types::{BucketName, UserName};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::ends::Ends;
use super::secret::{Close, Secret};
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::policy::{self, Rights};
use crate::session::Session;
use crate::{api, text};

/// What the form works with.
#[derive(Clone, Copy)]
struct Form {
    user: Field,
    about: Field,
    /// 1 if the key is for a part of one bucket.
    limit: RwSignal<usize>,
    bucket: Field,
    prefix: Field,
    read: RwSignal<bool>,
    write: RwSignal<bool>,
    list: RwSignal<bool>,
}

/// The form. `secret` gets the new key.
pub(super) fn sheet(secret: Secret, close: Close) -> AnyView {
    let form = Form {
        user: Field::new(),
        about: Field::new(),
        limit: RwSignal::new(0),
        bucket: Field::new(),
        prefix: Field::new(),
        read: RwSignal::new(true),
        write: RwSignal::new(false),
        list: RwSignal::new(true),
    };
    let (ends, sending) = (Ends::new(None), Sending::new());
    let limits = vec![text::all_of_the_user(), text::part_of_a_bucket()];
    let about = Input {
        help: text::such_as_backups(),
        optional: true,
        first: true,
        ..Input::new("key-about", text::what_for())
    };
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::field(form.about, about)}
        {form.whose()}
        {parts::choose("key-limit", text::may_do(), limits, form.limit)}
        {parts::anew(move || (form.limit.get() > 0).then(|| form.part()))}
        {ends.view()}
    };
    let sheet = Sheet { title: text::new_key(), inside: inside.into_any(), does: text::create() };
    let done = close.clone();
    let send = move || {
        if let Some((create, tries)) = form.read(&ends) {
            let fields = vec![("user", form.user), ("about", form.about), ("policy", form.bucket)];
            secret.create(create, Some(tries), sending, fields, done.clone());
        }
    };
    parts::sheet(sheet, sending.works, send, move || close())
}

impl Form {
    /// The field for another user, for those who may know others.
    fn whose(self) -> Option<AnyView> {
        Session::get().may::<ListUsers>().then(|| {
            let names = RwSignal::new(Vec::new());
            spawn_local(async move {
                if let Ok(page) = api::call(&(), &ListUsers::default()).await {
                    names.set(page.users.iter().map(|user| user.name.to_string()).collect());
                }
            });
            let input = Input {
                help: text::empty_for_yours(),
                optional: true,
                among: Some(names),
                ..Input::new("key-user", text::whose())
            };
            parts::field(self.user, input)
        })
    }

    /// The fields for a part of a bucket.
    fn part(self) -> AnyView {
        let names = RwSignal::new(Vec::new());
        spawn_local(async move {
            if let Ok(page) = api::call(&(), &ListBuckets::default()).await {
                names.set(page.buckets.iter().map(|bucket| bucket.name.to_string()).collect());
            }
        });
        let bucket = Input { among: Some(names), ..Input::new("key-bucket", text::bucket()) };
        let prefix = Input {
            help: text::prefix_why(),
            optional: true,
            ..Input::new("key-prefix", text::only_below())
        };
        view! {
            {parts::field(self.bucket, bucket)}
            {parts::field(self.prefix, prefix)}
            <div class="row">
                {parts::checkbox(text::read(), self.read)}
                {parts::checkbox(text::write_and_delete(), self.write)}
                {parts::checkbox(text::list(), self.list)}
            </div>
        }
        .into_any()
    }

    /// What is to be created, and lines that try it; `None` if a field has something wrong.
    fn read(self, ends: &Ends) -> Option<(CreateAccessKey, String)> {
        let user = match self.user.trimmed().as_str() {
            "" => None,
            _ => Some(self.user.read(UserName::parse)?),
        };
        let (policy, tries) = if self.limit.get_untracked() == 0 {
            (None, parts::tries("YOUR-BUCKET/", true, true))
        } else {
            let bucket = self.bucket.read(BucketName::parse)?;
            let prefix = self.prefix.value.get_untracked();
            let rights = Rights {
                read: self.read.get_untracked(),
                write: self.write.get_untracked(),
                list: self.list.get_untracked(),
            };
            let policy = policy::limited(bucket.as_str(), &policy::plain(&prefix), rights);
            let target = format!("{bucket}/{prefix}");
            (Some(policy), parts::tries(&target, rights.write, rights.list))
        };
        let about = self.about.trimmed();
        Some((
            CreateAccessKey { user, about, ends: ends.get(), policy, ..Default::default() },
            tries,
        ))
    }
}
