//! Share links: the dialog that creates one, and the page that lists and revokes them.

mod created;
mod form;
mod table;

use coffer_mgmt_api::{ListShares, RevokeShare, Share};
use leptos::prelude::*;

pub(crate) use self::created::qr_code;
pub(crate) use self::form::{ShareTarget, dialog};
use crate::address::Address;
use crate::api::{self, Failed};
use crate::parts::{self, Dialog};
use crate::{live, text};

/// The path of the page.
pub(crate) const PATH: &str = "/shares";

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let request = move || ((), ListShares { after: address.value("after") });
    let live = live::follow::<ListShares>(request);
    let revoking = RwSignal::new(None::<Share>);
    let failed = RwSignal::new(None);
    view! {
        {parts::head(text::shared_links(), text::shared_links_about(), parts::age(live))}
        {parts::alert(failed)}
        <section class="card">
            {parts::loaded(live, move |shares| table::table(shares, revoking))}
        </section>
        {parts::anew(move || revoking.get().map(|share| confirm_revoke(share, revoking, failed)))}
    }
    .into_any()
}

fn confirm_revoke(
    share: Share,
    revoking: RwSignal<Option<Share>>,
    failed: RwSignal<Option<Failed>>,
) -> AnyView {
    let inside = view! {
        <p class="share-name" data-server="">{table::location(&share)}</p>
        <p>{text::share_revoke_why()}</p>
    };
    let question = Dialog {
        title: text::share_revoke_question(),
        inside: inside.into_any(),
        does: Some(text::share_revoke_confirm()),
    };
    let revoke = move || {
        let id = share.id.clone();
        async move { api::call(&id, &RevokeShare {}).await }
    };
    parts::ask(question, move || revoking.set(None), failed, revoke)
}
