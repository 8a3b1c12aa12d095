//! The frame of a form that uploads a file: its button, its progress bar and its outcome.

use std::rc::Rc;

use leptos::ev;
use leptos::prelude::*;

use crate::parts::{self, Sending};
use crate::{format, text, unsaved};

/// `start` begins the upload and returns its [`progress`]. Its reactive owner is disposed of when
/// the user cancels or leaves.
pub(super) fn view(
    inputs: AnyView,
    sending: Sending,
    start: Rc<dyn Fn() -> AnyView>,
    success: AnyView,
    clear_success: impl Fn() + 'static,
) -> AnyView {
    let start = StoredValue::new_local(start);
    unsaved::guard(move || sending.works.get());
    let submitted = move |event: ev::SubmitEvent| {
        event.prevent_default();
        sending.failed.set(None);
        sending.works.set(true);
    };
    let running = move || sending.works.get().then(|| untrack(|| start.get_value()()));
    // It appears where the button was. Below the button, it could be outside the window.
    let outcome = vec![parts::anew(running), parts::alert(sending.failed), success];
    view! {
        <form class="form" on:submit=submitted on:input=move |_| clear_success()>
            <fieldset class="form" disabled=move || sending.works.get()>{inputs}</fieldset>
            {outcome}
            {parts::submit(text::publish(), sending.works)}
        </form>
    }
    .into_any()
}

/// A bar for `done` of `size` bytes, a line about it, and a button that cancels.
pub(super) fn progress(
    done: RwSignal<u64>,
    size: u64,
    status: AnyView,
    sending: Sending,
) -> AnyView {
    let percent = move || format::share(done.get(), size, 100).to_string();
    let line = vec![
        parts::within("sub grow num", status),
        parts::button("btn", text::cancel(), move || sending.works.set(false)),
    ];
    view! {
        <progress max="100" value=percent aria-label=text::job_progress()></progress>
        {parts::within("row", line.into_any())}
    }
    .into_any()
}
