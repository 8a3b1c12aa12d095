//! What several pages share: buttons that need a permission, confirmations, and data that is
//! loaded once.

use std::rc::Rc;

use coffer_mgmt_api::{Content, Endpoint, Needs};
use futures::future::{FutureExt, LocalBoxFuture, TryFutureExt};
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::{self, Failed, Question};
use crate::live::Pulse;
use crate::parts::{self, Field, Input, Mood, Sending, Sheet};
use crate::session::Session;
use crate::{format, text};

/// What to type to confirm the deletion of several things.
pub(crate) const DELETE_PHRASE: &str = "delete";

/// A button that calls `E`. Without the permission for it, the button is disabled and names it.
pub(crate) fn button_for<E: Endpoint>(
    class: &'static str,
    label: String,
    action: impl Fn() + 'static,
) -> AnyView {
    match missing_permission::<E>() {
        None => parts::button(class, label, action),
        Some(why) => disabled_button(class, label, why),
    }
}

/// A button that cannot be pressed, and why.
pub(crate) fn disabled_button(class: &'static str, label: String, why: String) -> AnyView {
    view! { <button class=class type="button" disabled=true title=why>{label}</button> }.into_any()
}

/// A sentence that names the permission for `E`, if the user lacks it.
pub(crate) fn missing_permission<E: Endpoint>() -> Option<String> {
    let Needs::Action(action) = E::LINE.needs else { return None };
    (!untrack(|| Session::get().may::<E>())).then(|| text::bucket_requires(action))
}

/// Shows the result of one request.
pub(crate) fn load_once<T: Clone + Send + Sync + 'static>(
    request: impl Future<Output = Result<T, Failed>> + 'static,
    show: impl Fn(T) -> AnyView + Send + 'static,
) -> AnyView {
    let (value, failed) = (RwSignal::new(None), RwSignal::new(None));
    spawn_local(async move {
        match request.await {
            Ok(loaded) => _ = value.try_set(Some(loaded)),
            Err(why) => _ = failed.try_set(Some(why)),
        }
    });
    parts::anew(move || match value.get() {
        Some(value) => untrack(|| show(value)),
        None if failed.with(Option::is_some) => parts::alert(failed),
        None => parts::coming(),
    })
}

/// Says that something could not be read, and why. It must not be mistaken for "not configured".
pub(crate) fn load_failure(why: &Failed, pulse: Pulse) -> AnyView {
    let is_denied = why.status() == 403;
    let label = if is_denied { text::load_denied() } else { text::not_loaded() };
    let (badge, why) = (parts::badge(Mood::Bad, label), parts::words(&why.words().0));
    let retry = (!is_denied).then(|| parts::button("btn", text::try_again(), move || pulse.now()));
    view! { <p>{badge}" "{why}</p>{retry} }.into_any()
}

/// What a bucket holds, in one line.
pub(crate) fn content_summary(content: Content) -> String {
    let Content { objects, versions, delete_markers, bytes } = content;
    let (size, noncurrent) = (format::bytes(bytes), versions.saturating_sub(objects));
    match (objects, noncurrent + delete_markers) {
        (0, 0) => text::bucket_is_empty(),
        (_, 0) => text::bucket_content(format::count(objects), size),
        _ => text::bucket_content_versioned(
            format::count(objects),
            format::count(noncurrent),
            format::count(delete_markers),
            size,
        ),
    }
}

/// A field in which the user confirms by typing a phrase.
#[derive(Clone, Copy)]
pub(crate) struct Phrase {
    id: &'static str,
    expected: StoredValue<String>,
    typed: Field,
}

impl Phrase {
    pub(crate) fn new(id: &'static str, expected: String) -> Self {
        Self { id, expected: StoredValue::new(expected), typed: Field::new() }
    }

    /// The field. With `first`, it takes the focus.
    pub(crate) fn view(self, first: bool) -> AnyView {
        let input = Input::new(self.id, text::bucket_type_to_confirm(self.expected.get_value()));
        parts::field(self.typed, Input { first, ..input })
    }

    /// Whether the phrase was typed. If not, the field says so.
    pub(crate) fn check(self) -> bool {
        let expected = self.expected.get_value();
        let matches = self.typed.trimmed() == expected;
        self.typed.wrong.set((!matches).then(|| text::bucket_confirmation_differs(expected)));
        matches
    }
}

/// A question before a change that is dangerous or cannot be undone.
pub(crate) struct Confirmation {
    pub(crate) title: String,
    /// What will happen.
    pub(crate) inside: AnyView,
    /// What the user must type, if anything.
    pub(crate) phrase: Option<String>,
    /// The label of the button.
    pub(crate) action: String,
}

/// A dialog that stays open until `action` has succeeded. `close` must unmount it.
pub(crate) fn confirm<F: Future<Output = Result<(), Failed>> + 'static>(
    confirmation: Confirmation,
    action: impl Fn() -> F + 'static,
    close: impl Fn() + 'static,
) -> AnyView {
    open(confirmation, Box::new(move || Box::pin(action())), Rc::new(close))
}

/// A [`confirm`] dialog for one request whose response is not needed.
pub(crate) fn confirm_request(
    title: String,
    why: String,
    action: String,
    request: Question,
    close: impl Fn() + 'static,
) -> AnyView {
    let send = move || api::text_of(request.clone()).map_ok(drop).boxed_local();
    let confirmation = Confirmation { title, inside: why.into_any(), phrase: None, action };
    open(confirmation, Box::new(send), Rc::new(close))
}

/// The part of [`confirm`] that is not generic, so that it is compiled once.
fn open(
    confirmation: Confirmation,
    action: Box<dyn Fn() -> LocalBoxFuture<'static, Result<(), Failed>>>,
    close: Rc<dyn Fn()>,
) -> AnyView {
    let Confirmation { title, inside, phrase, action: does } = confirmation;
    let (sending, pulse) = (Sending::new(), expect_context::<Pulse>());
    let phrase = phrase.map(|phrase| Phrase::new("confirmation", phrase));
    let field = phrase.map(|phrase| phrase.view(true));
    let inside = view! { {parts::alert(sending.failed)}<div class="text">{inside}</div>{field} };
    let cancel = Rc::clone(&close);
    let submit = move || {
        if phrase.is_some_and(|phrase| !phrase.check()) {
            return;
        }
        let (work, close) = (action(), Rc::clone(&close));
        // An action that fails may have been done in part, so the page is refreshed either way.
        let work = async move {
            let result = work.await;
            pulse.now();
            result
        };
        sending.send(work, Vec::new(), move |()| close());
    };
    let sheet = Sheet { title, inside: inside.into_any(), does };
    parts::sheet(sheet, sending.works, submit, move || cancel())
}

/// A signal that follows `is_blocked`, to disable the submit button of a dialog.
pub(crate) fn blocked_while(is_blocked: impl Fn() -> bool + 'static) -> RwSignal<bool> {
    let blocked = RwSignal::new(untrack(&is_blocked));
    Effect::new(move |_| blocked.set(is_blocked()));
    blocked
}
