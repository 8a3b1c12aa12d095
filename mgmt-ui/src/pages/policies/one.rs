//! One policy: its editor, where it is attached, and its history.

use coffer_mgmt_api::{ChangePolicy, CreatePolicy, DeletePolicy, GetPolicy, Policy};
use coffer_types::{GroupName, PolicyName, Timestamp, UserName};
use leptos::prelude::*;

use super::table::PATH;
use super::{history, new};
use crate::address::Address;
use crate::api::{self, CHANGED};
use crate::live::{self, Live};
use crate::pages::{not_found, people};
use crate::parts::{self, Dialog, Draft, GrantsForm, Mood, Sending, Sheet};
use crate::session::Session;
use crate::{address, format, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let path = Address::get().path;
    let name = Memo::new(move |_| {
        path.with(|path| PolicyName::parse(path.strip_prefix(PATH)?.strip_prefix('/')?).ok())
    });
    let view = move || match name.get() {
        None => not_found::page(),
        Some(name) => untrack(|| {
            let live = live::follow::<GetPolicy>(move || (name.clone(), GetPolicy {}));
            parts::kept(live, move || {
                let policy = live.value.get_untracked();
                policy.map(|policy| view(&policy, live)).into_any()
            })
        }),
    };
    parts::anew(view)
}

fn view(policy: &Policy, live: Live<Policy>) -> AnyView {
    let may = policy.about.is_none() && Session::get().may::<ChangePolicy>();
    let text = policy.text.clone();
    let draft = if may {
        Draft::new(text, parts::actions()).checked().guarded()
    } else {
        Draft::new(text, RwSignal::new(Vec::new()))
    };
    Editor::new(policy, draft, live).view(policy, may)
}

/// The state of the page.
#[derive(Clone, Copy)]
struct Editor {
    live: Live<Policy>,
    draft: Draft,
    /// When the text that the draft started from was saved.
    base: RwSignal<Timestamp>,
    /// A version that another user has saved since.
    theirs: RwSignal<Option<String>>,
    /// Whether the dialog with the differences is open.
    reviews: RwSignal<bool>,
    sending: Sending,
    saved: RwSignal<bool>,
}

impl Editor {
    fn new(policy: &Policy, draft: Draft, live: Live<Policy>) -> Self {
        let editor = Self {
            live,
            draft,
            base: RwSignal::new(policy.changed),
            theirs: RwSignal::new(None),
            reviews: RwSignal::new(false),
            sending: Sending::new(),
            saved: RwSignal::new(false),
        };
        // Without local edits, the text follows what other users save.
        Effect::new(move |_| {
            let newer = live.value.get().filter(|now| now.changed > editor.base.get_untracked());
            if let Some(newer) = newer.filter(|_| !untrack(|| draft.is_changed())) {
                editor.rebase(&newer);
                draft.discard();
            }
        });
        editor
    }

    fn rebase(self, stored: &Policy) {
        self.draft.saved.set(stored.text.clone());
        self.base.set(stored.changed);
    }

    fn save(self, name: PolicyName) {
        let text = self.draft.text.get_untracked();
        let change = ChangePolicy { text, seen: Some(self.base.get_untracked()) };
        let response = async move {
            let response = api::call(&name, &change).await;
            self.reviews.set(false);
            if response.as_ref().is_err_and(|failed| failed.is(CHANGED))
                && let Ok(now) = api::call(&name, &GetPolicy {}).await
            {
                // The next review shows the differences to that version.
                self.rebase(&now);
                self.theirs.set(Some(now.text));
            }
            response
        };
        self.sending.send(response, Vec::new(), move |policy| {
            self.rebase(&policy);
            self.theirs.set(None);
            self.saved.set(true);
            self.live.pulse.now();
        });
    }

    /// The Save button, and the dialog that shows the differences before they are saved.
    fn save_button(self, name: PolicyName) -> AnyView {
        let Self { draft, reviews, sending, .. } = self;
        let idle = move || sending.works.get() || !draft.is_valid() || !draft.is_changed();
        let review = move || {
            let name = name.clone();
            let inside = draft.changes();
            let sheet =
                Sheet { title: text::policy_review(), inside, does: text::policy_save_changes() };
            parts::sheet(
                sheet,
                sending.works,
                move || self.save(name.clone()),
                move || reviews.set(false),
            )
        };
        view! {
            <button class="btn main" type="button" disabled=idle
                on:click=move |_| reviews.set(true)>{text::save()}</button>
            {parts::anew(move || reviews.get().then(&review))}
        }
        .into_any()
    }

    fn view(self, policy: &Policy, may: bool) -> AnyView {
        let name = policy.name.clone();
        let about = match &policy.about {
            Some(about) => parts::words(about),
            None => text::of_this_account().into_any(),
        };
        let save = may.then(|| self.save_button(name.clone()));
        let saved = move || {
            let shown = self.saved.get() && !self.draft.is_changed();
            shown.then(|| parts::badge(Mood::Good, text::is_saved()))
        };
        let written = if may {
            (GrantsForm::for_policy(self.draft), self.draft.view()).into_any()
        } else {
            self.read_only()
        };
        let history = policy.about.is_none().then(|| history::card(name.clone(), self.draft, may));
        let copy = Session::get().may::<CreatePolicy>().then(|| {
            view! { <a class="btn" href=new::path_of_copy(&name)>{text::copy_as_new()}</a> }
        });
        let theirs = move || self.theirs.get().map(|theirs| self.theirs(theirs));
        let columns = move || if self.theirs.with(Option::is_some) { "pair" } else { "split" };
        view! {
            <div class="head">
                <div class="grow">
                    <h1 data-server="">{name.to_string()}</h1>
                    <p class="sub">{about}</p>
                </div>
                {parts::age(self.live)}
                <span role="status">{parts::anew(saved)}</span>
                {copy}
                {policy.about.is_none().then(|| self.delete(&name))}
                {save}
            </div>
            {parts::alert(self.sending.failed)}
            <div class=columns>
                <section class="card policy"><div class="in form">{written}</div></section>
                <div class="iam-stack">{parts::anew(theirs)}{self.holders()}{history}</div>
            </div>
        }
        .into_any()
    }

    fn read_only(self) -> AnyView {
        let text = move || self.live.value.get().map(|policy| format::without_bidi(&policy.text));
        view! { <pre class="preview" tabindex="0" data-server="">{text}</pre> }.into_any()
    }

    /// The button that deletes the policy, and its question.
    fn delete(self, name: &PolicyName) -> Option<AnyView> {
        let (asks, go) = (RwSignal::new(false), address::navigator());
        let name = name.clone();
        let question = move || {
            let dialog = Dialog {
                title: text::delete_this(&name),
                inside: view! { <p>{text::policy_goes()}</p> }.into_any(),
                does: Some(text::delete()),
            };
            let (name, go) = (name.clone(), go.clone());
            let delete = move || {
                let (name, go) = (name.clone(), go.clone());
                async move {
                    api::call(&name, &DeletePolicy {}).await?;
                    // Edits of a deleted policy are not worth a question.
                    if let Some(text) = self.draft.text.try_get_untracked() {
                        self.draft.saved.set(text);
                    }
                    go(PATH, false);
                    Ok(())
                }
            };
            parts::ask(dialog, move || asks.set(false), self.sending.failed, delete)
        };
        Session::get().may::<DeletePolicy>().then(|| {
            view! {
                {parts::button("btn bad", text::delete(), move || asks.set(true))}
                {parts::anew(move || asks.get().then(&question))}
            }
            .into_any()
        })
    }

    /// What somebody else has written, beside what is written here.
    fn theirs(self, theirs: String) -> AnyView {
        let take = {
            let theirs = theirs.clone();
            move || {
                self.draft.text.set(theirs.clone());
                self.theirs.set(None);
            }
        };
        let inside = view! {
            <div class="in form">
                <p class="sub">{text::save_again()}</p>
                <pre class="preview" tabindex="0" data-server="">{format::without_bidi(&theirs)}</pre>
                {parts::button("btn", text::take_this(), take)}
            </div>
        };
        parts::card("", text::now_it_is(), ().into_any(), inside.into_any())
    }

    /// Whom the policy is attached to.
    fn holders(self) -> AnyView {
        let holders = move || {
            let policy = self.live.value.get()?;
            let users = policy.users.iter().map(UserName::as_str);
            let users = users.map(|name| (name, people::path_of(name)));
            let groups = policy.groups.iter().map(GroupName::as_str);
            let groups = groups.map(|name| (name, address::to(people::PATH, &[("group", name)])));
            let links = |title: String, links: Vec<(&str, String)>| {
                let links = links.into_iter().map(|(name, to)| {
                    view! { <li><a href=to data-server="">{name.to_owned()}</a></li> }
                });
                let links = links.collect::<Vec<_>>();
                (!links.is_empty()).then(|| view! { <div><h3>{title}</h3><ul>{links}</ul></div> })
            };
            let roles = policy.roles.iter().map(UserName::as_str);
            let roles = roles.map(|name| (name, address::to(people::PATH, &[("tab", "roles")])));
            let nobody =
                policy.users.is_empty() && policy.groups.is_empty() && policy.roles.is_empty();
            Some(view! {
                {links(text::users(), users.collect())}
                {links(text::groups(), groups.collect())}
                {links(text::iam_roles(), roles.collect())}
                {nobody.then(|| view! { <p class="sub">{text::nobody_has_it()}</p> })}
            })
        };
        let inside = view! { <div class="in">{parts::anew(holders)}</div> };
        parts::card("", text::who_has_it(), ().into_any(), inside.into_any())
    }
}
