//! All buckets that this person can see, and making one.

use coffer_mgmt_api::{
    Bucket, Buckets, CreateBucket, ListBuckets, Reach, SetVersioning, Versioning,
};
use coffer_types::BucketName;
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::api::{self, Failed};
use crate::parts::{self, Field, Input, Mood, Sending, Sheet};
use crate::session::Session;
use crate::{browser, format, icon, live, text};

/// The path of this page.
pub(crate) const PATH: &str = "/buckets";

/// The address of a bucket.
pub(crate) fn path_of(bucket: &BucketName) -> String {
    format!("{PATH}/{bucket}")
}

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let find = move || address.value("find").unwrap_or_default();
    let list = move || ListBuckets { prefix: find(), after: address.value("after") };
    let live = live::follow::<ListBuckets>(move || ((), list()));
    let creates = RwSignal::new(false);
    address::on_new(Box::new(move || creates.set(true)));
    let go = address::navigator();
    let may = Session::get().may::<CreateBucket>();
    let search = parts::search(text::find_bucket(), untrack(find), move |typed| {
        go(&address::to(PATH, &[("find", &typed)]), true);
    });
    let button =
        may.then(|| parts::button("btn main", text::new_bucket(), move || creates.set(true)));
    view! {
        {parts::head(text::buckets(), String::new(), (parts::age(live), button).into_any())}
        <section class="card">
            <header>{search}</header>
            {parts::loaded(live, move |buckets| table(buckets, &untrack(find)))}
        </section>
        {parts::anew(move || creates.get().then(|| create(creates)))}
    }
    .into_any()
}

/// The table. `find` is what the names begin with.
pub(crate) fn table(buckets: Buckets, find: &str) -> AnyView {
    if buckets.buckets.is_empty() {
        let why = if find.is_empty() { text::no_buckets() } else { text::no_such_name() };
        return parts::nothing(why);
    }
    let next = buckets
        .next
        .map(|next| parts::next_page(address::to(PATH, &[("find", find), ("after", &next)])));
    let columns = vec![
        ("", text::name()),
        ("r wide", text::objects()),
        ("r", text::size()),
        ("wide", text::old_versions()),
        ("wider", text::created()),
    ];
    (parts::table(columns, buckets.buckets.into_iter().map(row).collect()), next).into_any()
}

fn row(bucket: Bucket) -> AnyView {
    let Bucket { name, created, versioning, content, access, .. } = bucket;
    let public = access.filter(|access| access.reach != Reach::Private).map(|it| reach(it.reach));
    let objects = content.map_or_else(text::hidden, |content| format::count(content.objects));
    let size = content.map_or_else(text::hidden, |content| format::bytes(content.bytes));
    parts::row(vec![
        parts::named(path_of(&name), icon::BUCKET, name.to_string(), public.into_any()),
        parts::cell("r wide", objects.into_any()),
        parts::cell("r", size.into_any()),
        parts::cell("wide", kept(versioning)),
        parts::cell("dim wider", format::ago(browser::now(), created).into_any()),
    ])
}

/// The badges of a bucket for a page header.
pub(crate) fn badges(bucket: &Bucket) -> AnyView {
    (bucket.access.as_ref().map(|access| reach(access.reach)), kept(bucket.versioning)).into_any()
}

/// How far a bucket is open, in a word.
pub(crate) fn reach(reach: Reach) -> AnyView {
    match reach {
        Reach::Private => parts::badge(Mood::Plain, text::private()),
        Reach::Shared => parts::badge(Mood::Plain, text::shared()),
        Reach::Public => parts::badge(Mood::Warning, text::public()),
    }
}

/// Whether old versions are kept, in a word.
pub(crate) fn kept(versioning: Versioning) -> AnyView {
    match versioning {
        Versioning::Off => view! { <span class="dim">{text::not_kept()}</span> }.into_any(),
        Versioning::Enabled => parts::badge(Mood::Good, text::kept()),
        Versioning::Suspended => parts::badge(Mood::Plain, text::no_longer_kept()),
    }
}

/// The dialog for a new bucket.
fn create(opened: RwSignal<bool>) -> AnyView {
    let (name, versions) = (Field::new(), RwSignal::new(false));
    let sending = Sending::new();
    let go = address::navigator();
    // The rules of names are those of the server, and are told while somebody types.
    Effect::new(move |_| {
        let typed = name.value.get();
        let wrong = BucketName::parse(&typed).err().filter(|_| typed.len() > 2);
        name.wrong.set(wrong.map(|wrong| wrong.to_string()));
    });
    let input = Input {
        help: text::bucket_rules(),
        first: true,
        ..Input::new("bucket-name", text::name())
    };
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::field(name, input)}
        {parts::checkbox(text::keep_versions(), versions)}
        <p class="sub">{text::keep_versions_why()}</p>
    };
    let sheet =
        Sheet { title: text::new_bucket(), inside: inside.into_any(), does: text::create() };
    let submit = move || {
        let Some(bucket) = name.read(BucketName::parse) else {
            return;
        };
        let (go, versions) = (go.clone(), versions.get_untracked());
        let made = async move { make(&bucket, versions).await.map(|()| bucket) };
        sending.send(made, vec![("name", name)], move |made| go(&path_of(&made), false));
    };
    parts::sheet(sheet, sending.works, submit, move || opened.set(false))
}

async fn make(name: &BucketName, versions: bool) -> Result<(), Failed> {
    api::call(&(), &CreateBucket { name: name.clone() }).await?;
    if versions {
        api::call(name, &SetVersioning { enabled: true }).await?;
    }
    Ok(())
}
