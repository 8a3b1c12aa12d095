//! One policy: its text, who has it, and what somebody else has made of it meanwhile.

use coffer_mgmt_api::{ChangePolicy, CreatePolicy, DeletePolicy, GetPolicy, Policy};
use coffer_types::{GroupName, PolicyName, Timestamp, UserName};
use leptos::prelude::*;

use super::new;
use super::table::PATH;
use crate::address::Address;
use crate::api::{self, CHANGED};
use crate::live::{self, Live};
use crate::pages::{not_found, people};
use crate::parts::{self, Dialog, Draft, Mood, Sending};
use crate::session::Session;
use crate::{address, text};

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
        Draft::new(text, parts::actions()).checked()
    } else {
        Draft::new(text, RwSignal::new(Vec::new()))
    };
    Desk::new(policy, draft, live).view(policy, may)
}

/// What the page works with.
#[derive(Clone, Copy)]
struct Desk {
    live: Live<Policy>,
    draft: Draft,
    /// The text that the draft began from, and when it was written.
    base: RwSignal<(String, Timestamp)>,
    /// What somebody else has written since.
    theirs: RwSignal<Option<String>>,
    sending: Sending,
    saved: RwSignal<bool>,
}

impl Desk {
    fn new(policy: &Policy, draft: Draft, live: Live<Policy>) -> Self {
        let desk = Self {
            live,
            draft,
            base: RwSignal::new((policy.text.clone(), policy.changed)),
            theirs: RwSignal::new(None),
            sending: Sending::new(),
            saved: RwSignal::new(false),
        };
        // Whoever has typed nothing yet sees what others write.
        Effect::new(move |_| {
            let newer = live.value.get().filter(|now| now.changed > desk.base.get_untracked().1);
            if let Some(newer) = newer.filter(|_| !untrack(|| desk.is_changed())) {
                desk.draft.text.set(newer.text.clone());
                desk.base.set((newer.text, newer.changed));
            }
        });
        desk
    }

    fn is_changed(self) -> bool {
        self.base.with(|(base, _)| self.draft.text.with(|text| text != base))
    }

    fn save(self, name: PolicyName) {
        let seen = self.base.with_untracked(|(_, changed)| *changed);
        // Somebody may type on while it is saved.
        let text = self.draft.text.get_untracked();
        let change = ChangePolicy { text: text.clone(), seen: Some(seen) };
        let answer = async move {
            let answer = api::call(&name, &change).await;
            if answer.as_ref().is_err_and(|failed| failed.is(CHANGED))
                && let Ok(now) = api::call(&name, &GetPolicy {}).await
            {
                // Whoever saves again has seen it.
                self.base.set((now.text.clone(), now.changed));
                self.theirs.set(Some(now.text));
            }
            answer
        };
        self.sending.send(answer, Vec::new(), move |policy| {
            self.base.set((text, policy.changed));
            self.theirs.set(None);
            self.saved.set(true);
            self.live.pulse.now();
        });
    }

    fn view(self, policy: &Policy, may: bool) -> AnyView {
        let name = policy.name.clone();
        let about = match &policy.about {
            Some(about) => parts::words(about),
            None => text::of_this_account().into_any(),
        };
        let save = may.then(|| {
            let name = name.clone();
            let idle = move || {
                self.sending.works.get()
                    || self.draft.mistake.with(Option::is_some)
                    || !self.is_changed()
            };
            view! {
                <button class="btn main" type="button" disabled=idle
                    on:click=move |_| self.save(name.clone())>{text::save()}</button>
            }
        });
        let saved = move || {
            let shown = self.saved.get() && !self.is_changed();
            shown.then(|| parts::badge(Mood::Good, text::is_saved()))
        };
        let written = if may { self.draft.view() } else { self.read_only() };
        let beside = move || match self.theirs.get() {
            Some(theirs) => self.theirs(theirs),
            None => self.holders(),
        };
        let columns = move || if self.theirs.with(Option::is_some) { "pair" } else { "split" };
        view! {
            <div class="head">
                <div class="grow">
                    <h1 data-server="">{name.to_string()}</h1>
                    <p class="sub">{about}</p>
                </div>
                {parts::age(self.live)}
                <span role="status">{parts::anew(saved)}</span>
                {if policy.about.is_some() { self.copy() } else { self.delete(&name) }}
                {save}
            </div>
            {parts::alert(self.sending.failed)}
            <div class=columns>
                <section class="card policy"><div class="in form">{written}</div></section>
                {parts::anew(beside)}
            </div>
        }
        .into_any()
    }

    fn read_only(self) -> AnyView {
        let text = move || self.live.value.get().map(|policy| policy.text);
        view! { <pre class="preview" tabindex="0" data-server="">{text}</pre> }.into_any()
    }

    /// The button that begins a new policy with this text, and its form.
    fn copy(self) -> Option<AnyView> {
        let writes = RwSignal::new(None::<String>);
        Session::get().may::<CreatePolicy>().then(|| {
            let begin = move || writes.set(Some(self.draft.text.get_untracked()));
            view! {
                {parts::button("btn", text::copy_as_new(), begin)}
                {parts::anew(move || writes.get().map(|text| new::sheet(text, writes)))}
            }
            .into_any()
        })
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
                <pre class="preview" tabindex="0" data-server="">{theirs}</pre>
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
            let users = users.map(|name| (name, address::to(people::PATH, &[("find", name)])));
            let groups = policy.groups.iter().map(GroupName::as_str);
            let groups = groups.map(|name| (name, address::to(people::PATH, &[("group", name)])));
            let links = |title: String, links: Vec<(&str, String)>| {
                let links = links.into_iter().map(|(name, to)| {
                    view! { <li><a href=to data-server="">{name.to_owned()}</a></li> }
                });
                let links = links.collect::<Vec<_>>();
                (!links.is_empty()).then(|| view! { <div><h3>{title}</h3><ul>{links}</ul></div> })
            };
            let nobody = policy.users.is_empty() && policy.groups.is_empty();
            Some(view! {
                {links(text::users(), users.collect())}
                {links(text::groups(), groups.collect())}
                {nobody.then(|| view! { <p class="sub">{text::nobody_has_it()}</p> })}
            })
        };
        let inside = view! { <div class="in">{parts::anew(holders)}</div> };
        parts::card("", text::who_has_it(), ().into_any(), inside.into_any())
    }
}
