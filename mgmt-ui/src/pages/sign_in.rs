//! Signing in: with a name and a password, with an access key and its secret, with a link, or at
//! an identity provider.

use coffer_mgmt_api::{
    CODE_REQUIRED, Endpoint, Hidden, ListSignInProviders, Me, SignIn, SignInByLink, SignInProvider,
};
use leptos::prelude::*;
use leptos::task::spawn_local;
use leptos::{ev, html};
use wasm_bindgen::JsCast;

use super::totp;
use crate::address::{self, Address};
use crate::api::{self, Failed};
use crate::icon::mark;
use crate::live::Pulse;
use crate::parts::{self, Field, Input};
use crate::session::Session;
use crate::{browser, text, way};

/// What the page works with.
#[derive(Clone, Copy)]
struct Form {
    session: Session,
    /// Whether it covers the page of a session that has ended, which stays where it is.
    is_lock: bool,
    name: Field,
    password: Field,
    code: Field,
    /// Whether the server has asked for a one-time code.
    needs_code: RwSignal<bool>,
    stay: RwSignal<bool>,
    works: RwSignal<bool>,
    failed: RwSignal<Option<Failed>>,
    /// The secret of the link that opened the page.
    link: RwSignal<Option<String>>,
}

/// The page. Behind the `#` of its address may stand the secret of a link.
pub(crate) fn page() -> AnyView {
    let form = Form::new(false);
    form.take_link();
    // Somebody may open a link in a tab that shows this page already; then nothing is loaded anew.
    let opened = window_event_listener(ev::hashchange, move |_| form.take_link());
    on_cleanup(move || opened.remove());
    let view = move || form.link.get().map_or_else(|| form.questions(), |secret| form.ask(secret));
    parts::anew(view)
}

/// The form that covers a page whose session has ended. It is a modal dialog, because nothing else
/// gets input while the page has one open.
pub(crate) fn lock() -> AnyView {
    let (element, pulse) = (NodeRef::<html::Dialog>::new(), expect_context::<Pulse>());
    element.on_load(|element| drop(element.show_modal()));
    // Opening it again also puts it above a dialog that the hidden page has opened since.
    let reopen = move |_| drop(element.try_get_untracked().flatten().map(|it| it.show_modal()));
    Effect::new(move |_| {
        pulse.track();
        if let Some(element) = element.get_untracked()
            && !element.contains(document().active_element().as_deref())
        {
            element.close();
        }
    });
    on_cleanup(browser::recover_focus);
    view! {
        <dialog class="bare lock" aria-label=text::sign_in() closedby="none" node_ref=element
            on:close=reopen on:keydown=|event| event.stop_propagation()
            on:paste=|event| event.stop_propagation()>
            <div>{Form::new(true).questions()}</div>
        </dialog>
    }
    .into_any()
}

impl Form {
    fn new(is_lock: bool) -> Self {
        Self {
            session: Session::get(),
            is_lock,
            name: Field::new(),
            password: Field::new(),
            code: Field::new(),
            needs_code: RwSignal::new(false),
            stay: RwSignal::new(false),
            works: RwSignal::new(false),
            failed: RwSignal::new(None),
            link: RwSignal::new(None),
        }
    }

    /// Asks about the link, if the page was opened by one.
    fn take_link(self) {
        if let Some(secret) = browser::take_secret() {
            self.link.set(Some(secret));
        }
    }

    fn follow(self, secret: String) {
        self.send(SignInByLink { secret: Hidden::new(secret) }, |me| {
            if me.first { "/welcome".to_owned() } else { "/".to_owned() }
        });
    }

    fn submit(self, to: &str) {
        let name = self.name.trimmed();
        let password = Hidden::new(self.password.value.get_untracked());
        let to = way::inside(to).to_owned();
        let code = self.needs_code.get_untracked().then(|| Hidden::new(self.code.trimmed()));
        self.send(SignIn { name, password, code, stay: self.stay.get_untracked() }, |_| to);
    }

    /// Signs in, and goes where `to` says.
    fn send<E: Endpoint<At = (), Answer = Me>>(
        self,
        request: E,
        to: impl FnOnce(&Me) -> String + 'static,
    ) {
        if self.works.get_untracked() {
            return;
        }
        self.works.set(true);
        self.failed.set(None);
        spawn_local(async move {
            self.session.turn();
            let answer = api::call(&(), &request).await;
            self.session.turn();
            self.works.set(false);
            match answer {
                Ok(me) => {
                    let to = to(&me);
                    self.session.resume(me).await;
                    if !self.is_lock {
                        self.session.next.set(Some(to));
                    }
                }
                Err(failed) if failed.is(CODE_REQUIRED) => self.needs_code.set(true),
                Err(failed) => {
                    self.link.set(None);
                    self.failed.set(Some(failed));
                }
            }
        });
    }

    /// Any page can lead here with a link of its own, and what somebody then creates would belong
    /// to a stranger. So a person has to say yes.
    fn ask(self, secret: String) -> AnyView {
        let submit = move |event: ev::SubmitEvent| {
            event.prevent_default();
            self.follow(secret.clone());
        };
        view! {
            {mark()}
            <section class="card">
                <div><h1>{text::by_link()}</h1><p class="sub">{text::by_link_why()}</p></div>
                <form class="form" on:submit=submit>
                    {parts::submit(text::sign_in(), self.works)}
                </form>
            </section>
        }
        .into_any()
    }

    fn questions(self) -> AnyView {
        let address = Address::get();
        let submit = move |event: ev::SubmitEvent| {
            event.prevent_default();
            self.submit(&untrack(|| address.value("to")).unwrap_or_default());
        };
        let name =
            Input { fill: "username", first: true, ..Input::new("name", text::user_or_key()) };
        let password = Input {
            fill: "current-password",
            ..Input::new("password", text::password_or_secret())
        };
        let code = move || self.needs_code.get().then(|| totp::code_field(self.code, true));
        let caps = RwSignal::new(false);
        // A password manager that fills the form in sends key events without a key.
        let notice = move |event: ev::KeyboardEvent| {
            let key = event.dyn_ref::<ev::KeyboardEvent>();
            caps.set(key.is_some_and(|key| key.get_modifier_state("CapsLock")));
        };
        view! {
            {mark()}
            <section class="card">
                <div>
                    <h1>{text::sign_in()}</h1>
                    {self.is_lock.then(|| view! { <p class="sub">{text::session_has_ended()}</p> })}
                </div>
                {parts::alert(self.failed)}
                <form class="form" on:submit=submit on:keydown=notice on:keyup=notice>
                    {parts::field(self.name, name)}
                    {parts::field(self.password, password)}
                    {parts::anew(move || caps.get().then(caps_lock))}
                    {parts::anew(code)}
                    {parts::checkbox(text::stay(), self.stay)}
                    {parts::submit(text::sign_in(), self.works)}
                    {providers(self.is_lock)}
                </form>
            </section>
            <p class="foot">
                {text::lost_password()}" "<code data-server="">"coffer signin"</code>
            </p>
        }
        .into_any()
    }
}

/// A link to each provider that has its own sign-in page. With `keeps_page` it opens another tab,
/// whose session this one then finds.
fn providers(keeps_page: bool) -> AnyView {
    let all = RwSignal::new(Vec::new());
    spawn_local(async move {
        if let Ok(listed) = api::call(&(), &ListSignInProviders {}).await {
            all.try_set(listed.providers);
        }
    });
    let here = Address::get();
    let link = move |provider: SignInProvider| {
        let url = address::to(&provider.url, &[("to", &here.value("to").unwrap_or_default())]);
        let label = text::sign_in_with(provider.label);
        let target = keeps_page.then_some("_blank");
        view! { <a class="btn" rel="external" target=target href=url>{label}</a> }.into_any()
    };
    parts::anew(move || all.get().into_iter().map(link).collect::<Vec<_>>().into_any())
}

fn caps_lock() -> AnyView {
    view! {
        <p class="state warn" role="status" aria-label=text::caps_lock()>{text::caps_lock()}</p>
    }
    .into_any()
}
