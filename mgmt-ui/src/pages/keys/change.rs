//! Changing and deleting an access key.

use coffer_mgmt_api::{AccessKey, ChangeAccessKey, DeleteAccessKey, ListAccessKeys};
use leptos::prelude::*;

use super::acts::{Acts, same};
use super::ends::{self, Ends};
use super::table;
use crate::api::{self, CHANGED};
use crate::parts::{self, Dialog, Draft, Field, GrantsForm, Input, Sending, Sheet};
use crate::{browser, format, text};

/// The form.
pub(super) fn sheet(acts: Acts, key: AccessKey) -> AnyView {
    let about = Field::new();
    about.value.set(key.about.clone());
    let ends = Ends::new(key.ends);
    let draft =
        Draft::new(key.policy.clone().unwrap_or_default(), parts::actions()).checked().guarded();
    let sending = Sending::new();
    // What somebody else made of the key while this form was open.
    let now = RwSignal::new(None::<AccessKey>);
    let input =
        Input { optional: true, first: true, ..Input::new("key-about", text::iam_description()) };
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::anew(move || now.get().map(|key| parts::meanwhile(facts(key))))}
        {parts::field(about, input)}
        {ends.view()}
        {GrantsForm::for_policy(draft)}
        {draft.view()}
        {draft.changes()}
        <p class="sub">{text::key_policy_why()}</p>
    };
    let title = text::change_this(key.id);
    let sheet = Sheet { title, inside: inside.into_any(), does: text::save() };
    let send = move || {
        let text = draft.text.get_untracked();
        let read = now.get_untracked().unwrap_or_else(|| key.clone());
        let change = ChangeAccessKey {
            about: about.trimmed(),
            ends: ends.get(),
            policy: (!text.trim().is_empty()).then_some(text),
            ..same(&read)
        };
        let answer = async move {
            let answer = api::call(&read.id, &change).await;
            if answer.as_ref().is_err_and(|failed| failed.is(CHANGED)) {
                now.set(again(read).await);
            }
            answer
        };
        sending.send(answer, vec![("about", about)], move |_| {
            acts.close();
            acts.pulse.now();
        });
    };
    let blocked = RwSignal::new(false);
    Effect::new(move |_| blocked.set(sending.works.get() || !draft.is_valid()));
    parts::sheet(sheet, blocked, send, move || acts.close())
}

/// The key as it is now.
async fn again(key: AccessKey) -> Option<AccessKey> {
    let mut after = None;
    loop {
        let list = ListAccessKeys { user: key.user.clone(), after };
        let page = api::call(&(), &list).await.ok()?;
        if let Some(found) = page.keys.into_iter().find(|found| found.id == key.id) {
            return Some(found);
        }
        after = Some(page.next?);
    }
}

fn facts(key: AccessKey) -> Vec<(String, String)> {
    let (_, state) = table::state(&key);
    let ends = ends::when(key.ends, browser::now());
    let policy = key.policy.unwrap_or_default();
    vec![
        (text::state(), state),
        (text::iam_description(), key.about),
        (text::ends(), ends),
        (text::policy(), policy),
    ]
}

/// The question about deleting.
pub(super) fn delete(acts: Acts, key: &AccessKey) -> AnyView {
    let id = key.id;
    let about = format::without_bidi(&key.about);
    let inside = view! { <p data-server="">{about}</p><p>{text::key_goes()}</p> };
    let question = Dialog {
        title: text::delete_this(id),
        inside: inside.into_any(),
        does: Some(text::delete()),
    };
    let delete = move || async move { api::call(&id, &DeleteAccessKey {}).await };
    parts::ask(question, move || acts.close(), acts.failed, delete)
}
