//! The bucket list: search, filters and paging on the server, with their state in the URL.

mod badge;
mod create;
mod delete;
mod table;

use coffer_mgmt_api::{Buckets, CreateBucket, DeleteBucket, ListBuckets, Reach, Versioning};
use coffer_types::BucketName;
use leptos::prelude::*;

pub(crate) use self::badge::{badges, reach, versioning_label};
pub(crate) use self::create::{irreversible_lock, retention_period, versioning_option};
use self::table::Selected;
use crate::address::{self, Address};
use crate::pages::controls::button_for;
use crate::session::Session;
use crate::{live, parts, text};

/// The path of this page.
pub(crate) const PATH: &str = "/buckets";

const PAGE_SIZE: u16 = 100;
/// The values of the filters in the URL.
const VERSIONING: [(&str, Versioning); 3] = [
    ("enabled", Versioning::Enabled),
    ("suspended", Versioning::Suspended),
    ("off", Versioning::Off),
];
const ACCESS: [(&str, Reach); 3] =
    [("public", Reach::Public), ("shared", Reach::Shared), ("private", Reach::Private)];

/// The URL of a bucket's page.
pub(crate) fn path_of(bucket: &BucketName) -> String {
    format!("{PATH}/{bucket}")
}

/// The page.
pub(crate) fn page() -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let request = Memo::new(move |_| request(address));
    let live = live::follow::<ListBuckets>(move || ((), request.get()));
    let (creating, deleting) = (RwSignal::new(false), RwSignal::new(false));
    address::on_new(Box::new(move || creating.set(true)));
    let selected = Selected::default();
    // A bucket that is no longer on the page must not be deleted unseen.
    Effect::new(move |_| {
        request.track();
        selected.update(Vec::clear);
    });
    // The same for one that was deleted or created again. The others show their current contents.
    Effect::new(move |_| {
        let Some(Buckets { mut buckets, .. }) = live.value.get() else { return };
        let before = selected.get_untracked();
        buckets
            .retain(|now| before.iter().any(|it| it.name == now.name && it.created == now.created));
        if buckets != before {
            selected.set(buckets);
        }
    });
    let find = untrack(|| address.value("find").unwrap_or_default());
    let search = parts::search(text::find_bucket(), find, move |typed| {
        go(&untrack(|| address.with("find", &typed)), true);
    });
    let count = Memo::new(move |_| selected.with(Vec::len));
    let bulk_actions = move || {
        (count.get() > 0).then(|| {
            let label = text::buckets_delete_selected(count.get());
            button_for::<DeleteBucket>("btn bad", label, move || deleting.set(true))
        })
    };
    let may_create = Session::get().may::<CreateBucket>();
    let listing = move |page: Buckets| {
        let is_filtered = request.with_untracked(|request| {
            *request != ListBuckets { limit: request.limit, ..ListBuckets::default() }
        });
        let pages = untrack(|| pages(address, page.next.as_deref()));
        let rows = match (page.buckets.is_empty(), is_filtered) {
            (true, false) if may_create => parts::nothing(text::no_buckets()),
            // The account may well have buckets.
            (true, false) => parts::nothing(text::no_accessible_buckets()),
            (true, true) if page.next.is_some() => parts::nothing(text::buckets_no_match_yet()),
            (true, true) => parts::nothing(text::buckets_no_match()),
            (false, _) => table::view(page.buckets, selected),
        };
        (rows, pages).into_any()
    };
    let create =
        button_for::<CreateBucket>("btn main", text::new_bucket(), move || creating.set(true));
    let delete_dialog = move || untrack(|| delete::dialog(selected, move || deleting.set(false)));
    view! {
        {parts::head(text::buckets(), String::new(), (parts::age(live), create).into_any())}
        <section class="card bucket-list">
            <header>{search}{filters()}{parts::anew(bulk_actions)}</header>
            {parts::loaded(live, listing)}
        </section>
        {parts::anew(move || creating.get().then(|| untrack(|| create::dialog(creating))))}
        {parts::anew(move || deleting.get().then(delete_dialog))}
    }
    .into_any()
}

/// The table alone, for the gallery.
pub(crate) fn table(buckets: Buckets) -> AnyView {
    table::view(buckets.buckets, Selected::default())
}

fn request(address: Address) -> ListBuckets {
    fn chosen<T: Copy>(value: Option<String>, options: &[(&str, T)]) -> Option<T> {
        let value = value?;
        options.iter().find(|(name, _)| *name == value).map(|(_, option)| *option)
    }
    ListBuckets {
        prefix: String::new(),
        search: address.value("find").map(|find| find.trim().to_owned()),
        versioning: chosen(address.value("versioning"), &VERSIONING),
        reach: chosen(address.value("access"), &ACCESS),
        limit: Some(PAGE_SIZE),
        after: address.value("after"),
    }
}

fn filters() -> AnyView {
    let filter = |name, label, options: [(&str, String); 3]| {
        let all = [("", text::buckets_filter_all())].into_iter().chain(options);
        parts::filter_among(
            name,
            label,
            all.map(|(value, label)| (value.to_owned(), label)).collect(),
        )
    };
    let versioning = VERSIONING.map(|(value, state)| (value, versioning_label(state)));
    let access = ACCESS.map(|(value, reach)| (value, badge::reach_label(reach)));
    (
        filter("access", text::access(), access),
        filter("versioning", text::bucket_versioning(), versioning),
    )
        .into_any()
}

/// Links to the previous and the next page. Cursors only lead forward, so the parameter `trail`
/// holds those of the earlier pages.
fn pages(address: Address, next: Option<&str>) -> Option<AnyView> {
    let after = address.value("after");
    let trail = address.value("trail").filter(|_| after.is_some()).unwrap_or_default();
    let link = |after: &str, trail: &str| {
        let filters = ["find", "access", "versioning"];
        let filters = filters.map(|name| (name, address.value(name).unwrap_or_default()));
        let mut parameters: Vec<_> =
            filters.iter().map(|(name, value)| (*name, &**value)).collect();
        parameters.extend([("after", after), ("trail", trail)]);
        address::to(PATH, &parameters)
    };
    let previous = after.as_ref().map(|_| {
        let (earlier, last) = trail.rsplit_once(',').unwrap_or(("", &trail));
        view! { <a class="btn" href=link(last, earlier)>{text::buckets_previous_page()}</a> }
    });
    let next = next.map(|next| {
        let trail = format!("{trail},{}", after.as_deref().unwrap_or_default());
        view! { <a class="btn" href=link(next, trail.trim_matches(','))>{text::next_page()}</a> }
    });
    (previous.is_some() || next.is_some())
        .then(|| view! { <p class="pages">{previous}{next}</p> }.into_any())
}
