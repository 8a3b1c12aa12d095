//! Who may read an object, and why. It is asked when somebody wants to know: the server decides about
//! every user for it.

use coffer_mgmt_api::{ListReaders, Reader, TriedAccess};
use coffer_types::ObjectKey;
use leptos::prelude::*;

use crate::pages::bucket::head::Version;
use crate::parts::{self, Sending};
use crate::session::Session;
use crate::{api, policy, text};

/// The question, and its answer; nothing for whoever may not ask, and for an old version.
pub(super) fn shown(object: &Version) -> Option<AnyView> {
    let may = Session::get().may::<ListReaders>() && object.id.is_none();
    let key = ObjectKey::parse(object.key.as_str()).ok().filter(|_| may)?;
    let (bucket, sending) = (object.place.bucket.clone(), Sending::new());
    let lines = RwSignal::new(Vec::new());
    let ask = move || {
        let (bucket, list) = (bucket.clone(), ListReaders { key: key.clone() });
        sending.send(async move { api::call(&bucket, &list).await }, Vec::new(), move |found| {
            let mut all: Vec<_> = found.readers.into_iter().map(line).collect();
            all.extend((found.more > 0).then(|| text::and_more(found.more)));
            let perhaps = policy::principals(found.perhaps);
            all.extend((!perhaps.is_empty()).then(|| text::perhaps_read(perhaps)));
            all.push(text::own_keys_read());
            lines.set(all);
        });
    };
    let answer = move || {
        let lines = lines.get().into_iter();
        lines.map(|line| view! { <li>{line}</li> }.into_any()).collect::<Vec<_>>()
    };
    let view = view! {
        {parts::button("btn", text::who_reads(), ask)}
        {parts::alert(sending.failed)}
        <ul class="versions" aria-live="polite">{parts::anew(answer)}</ul>
    };
    Some(view.into_any())
}

fn line(Reader { name, statement }: Reader) -> String {
    let why = policy::verdict(&TriedAccess { allowed: true, statement });
    text::is_now(name.unwrap_or_else(text::everybody), why)
}
