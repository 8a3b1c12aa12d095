//! `Ctrl K`: pages, buckets, users, packages, settings and actions, found by a few of their letters.

use coffer_mgmt_api::{
    CreateAccessKey, CreateBucket, CreateRepository, CreateUser, GetPackage, ListBuckets,
    ListPackages, ListSettings, ListUsers,
};
use leptos::prelude::*;
use leptos::task::spawn_local;
use leptos::{ev, html};

use super::{
    buckets, diagnostics, keys, live_requests, packages, people, sections, settings, storage,
};
use crate::icon::{self, icon};
use crate::session::Session;
use crate::{address, api, browser, fuzzy, parts, text};

/// How many places are shown.
const SHOWN: usize = 9;

/// Other words under which users look for a page.
const KEYWORDS: [(&str, &str); 3] = [
    (diagnostics::PATH, "doctor proxy speed test support bundle"),
    (live_requests::PATH, "trace denied"),
    (storage::PATH, "cluster disks storage add drive add node scrub heal"),
];

/// Somewhere to go.
#[derive(Clone)]
struct Place {
    icon: &'static str,
    name: String,
    to: String,
}

#[derive(Clone, Copy)]
struct Palette {
    session: Session,
    places: RwSignal<Vec<Place>>,
    /// The addresses that were chosen in this tab, the last one last.
    recent: RwSignal<Vec<String>>,
    typed: RwSignal<String>,
    /// The position among those that are shown.
    chosen: RwSignal<usize>,
    /// Questions to the server that have no answer yet.
    waits: RwSignal<usize>,
    failed: RwSignal<Option<api::Failed>>,
}

/// The dialog.
pub(super) fn dialog(opened: RwSignal<bool>, recent: RwSignal<Vec<String>>) -> AnyView {
    let session = Session::get();
    let (typed, chosen, waits, failed) = Default::default();
    let places = RwSignal::new(known(session));
    let palette = Palette { session, places, recent, typed, chosen, waits, failed };
    palette.search(String::new());
    let (element, entered) = (NodeRef::<html::Dialog>::new(), RwSignal::new(false));
    element.on_load(|element| drop(element.show_modal()));
    let go = address::navigator();
    // Whoever types faster than the server answers still gets to the bucket.
    Effect::new(move |_| {
        if entered.get() && waits.get() == 0 {
            entered.set(false);
            if let (Some(place), Some(element)) = (palette.found().get(chosen.get()), element.get())
            {
                recent.update(|recent| recent.push(place.to.clone()));
                element.close();
                go(&place.to, false);
            }
        }
    });
    let pressed = move |event: ev::KeyboardEvent| {
        let count = palette.found().len().max(1);
        match event.key().as_str() {
            "ArrowDown" => chosen.set((chosen.get() + 1) % count),
            "ArrowUp" => chosen.set((chosen.get() + count - 1) % count),
            "Enter" => entered.set(true),
            _ => return,
        }
        event.prevent_default();
    };
    let input = move |event| palette.search(event_target_value(&event));
    view! {
        <dialog class="box palette" aria-label=text::go_to() closedby="any" node_ref=element
            on:close=move |_| opened.set(false)>
            <input role="combobox" aria-expanded="true" aria-controls="places" autocomplete="off"
                aria-activedescendant=move || format!("place-{}", chosen.get()) spellcheck="false"
                aria-label=text::go_to() placeholder=text::go_to_what()
                on:input=input on:keydown=pressed />
            {parts::alert(failed)}
            {parts::anew(move || palette.list(entered))}
        </dialog>
    }
    .into_any()
}

/// The pages and the actions that this person may use.
fn known(session: Session) -> Vec<Place> {
    let pages = sections::all().chain(sections::PARTS).filter(|section| section.is_for(session));
    let pages = pages.map(|it| Place { icon: it.icon, name: (it.name)(), to: it.path.to_owned() });
    let actions = [
        (session.may::<CreateBucket>(), text::new_bucket(), buckets::PATH),
        (session.may::<CreateRepository>(), text::new_repository(), packages::PATH),
        (session.may::<CreateUser>(), text::new_user(), people::PATH),
        (session.may::<CreateAccessKey>(), text::new_key(), keys::PATH),
    ];
    let actions = actions.into_iter().filter(|(may, ..)| *may);
    pages
        .chain(actions.map(|(_, name, path)| Place {
            icon: icon::PLUS,
            name,
            to: address::of_new(path),
        }))
        .collect()
}

impl Palette {
    /// The server finds names by their beginning. Those that it has sent are found by any letters.
    fn search(self, typed: String) {
        let prefix = typed.trim().to_owned();
        self.typed.set(typed);
        self.chosen.set(0);
        self.waits.update(|waits| *waits += 1);
        spawn_local(async move {
            self.failed.set(self.ask(prefix).await.err().filter(|failed| failed.status() != 403));
            self.waits.update(|waits| *waits -= 1);
        });
    }

    async fn ask(self, prefix: String) -> Result<(), api::Failed> {
        let list = ListBuckets { prefix: prefix.to_ascii_lowercase(), ..Default::default() };
        for bucket in api::call(&(), &list).await?.buckets {
            self.add(icon::BUCKET, bucket.name.as_str(), buckets::path_of(&bucket.name));
        }
        if !prefix.is_empty() && self.session.may::<GetPackage>() {
            let request = ListPackages { text: prefix.clone(), repository: None };
            for package in api::call(&(), &request).await?.packages {
                let name = format!("{} ({})", package.name, package.repository);
                self.add(
                    icon::PACKAGE,
                    &name,
                    packages::paths::of_package(&package.repository, &package.name),
                );
            }
        }
        // The settings are loaded once, when the palette opens.
        if prefix.is_empty() && self.session.may::<ListSettings>() {
            for setting in api::call(&(), &ListSettings {}).await?.settings {
                self.add(icon::SLIDERS, &setting.key, settings::path_of(&setting.key));
            }
        }
        if self.session.may::<ListUsers>() {
            let list = ListUsers { search: prefix, ..ListUsers::default() };
            for user in api::call(&(), &list).await?.users {
                let name = user.name.as_str();
                self.add(icon::PERSON, name, people::path_of(name));
            }
        }
        Ok(())
    }

    fn add(self, icon: &'static str, name: &str, to: String) {
        self.places.update(|places| {
            if places.iter().all(|place| place.to != to) {
                places.push(Place { icon, name: name.to_owned(), to });
            }
        });
    }

    /// What fits best; of those that fit equally well, the last used first.
    fn found(self) -> Vec<Place> {
        let (typed, recent) = (browser::folded(&self.typed.get()), self.recent.get_untracked());
        let mut best: Vec<((u8, usize), Place)> = Vec::new();
        for place in self.places.get() {
            let name = browser::folded(&place.name);
            let is_keyword = typed.len() > 3
                && KEYWORDS.iter().any(|(to, words)| *to == place.to && words.contains(&typed));
            let Some(rank) = is_keyword.then_some(0).or_else(|| fuzzy::rank(&typed, &name)) else {
                continue;
            };
            let order = (rank, recent.iter().rev().take_while(|to| **to != place.to).count());
            best.insert(best.partition_point(|(other, _)| *other <= order), (order, place));
            best.truncate(SHOWN);
        }
        best.into_iter().map(|(_, place)| place).collect()
    }

    fn list(self, entered: RwSignal<bool>) -> AnyView {
        let options = self.found().into_iter().enumerate().map(|(at, place)| {
            let (id, is_chosen) = (format!("place-{at}"), at == self.chosen.get());
            let choose = move |_| {
                self.chosen.set(at);
                entered.set(true);
            };
            view! {
                <li role="option" id=id aria-selected=is_chosen.to_string() on:click=choose>
                    {icon(place.icon)}{place.name}
                </li>
            }
            .into_any()
        });
        let options: Vec<_> = options.collect();
        if options.is_empty() && self.waits.get() == 0 {
            return parts::nothing(text::nothing_found());
        }
        view! { <ul role="listbox" id="places" aria-label=text::go_to()>{options}</ul> }.into_any()
    }
}
