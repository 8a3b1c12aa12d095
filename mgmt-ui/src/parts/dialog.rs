//! Dialogs: the browser's own. They keep the focus inside, close with Escape or a click beside them,
//! and give the focus back to the button that opened them.

use leptos::html;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::sheet::Work;
use crate::api::Failed;
use crate::live::Pulse;
use crate::{browser, text};

/// What a dialog says and offers.
pub(crate) struct Dialog {
    /// Its heading.
    pub(crate) title: String,
    /// What it says.
    pub(crate) inside: AnyView,
    /// What the dangerous button does; without it the dialog only informs.
    pub(crate) does: Option<String>,
}

/// A dialog that opens as soon as it is on the page. `done` learns whether the dangerous button was
/// pressed; it has to take the dialog off the page. The other button comes first, so it has the
/// focus.
pub(crate) fn dialog(dialog: Dialog, done: impl Fn(bool) + 'static) -> AnyView {
    open(dialog, Box::new(done))
}

fn open(dialog: Dialog, done: Box<dyn Fn(bool)>) -> AnyView {
    let Dialog { title, inside, does } = dialog;
    let element = NodeRef::<html::Dialog>::new();
    let leave = NodeRef::<html::Button>::new();
    element.on_load(move |element| {
        let _ = element.show_modal();
        if let Some(leave) = leave.get_untracked() {
            let _ = leave.focus();
            // The button is at the end of a long text.
            element.set_scroll_top(0);
        }
    });
    let closed = move |_| {
        let element = element.get_untracked();
        done(element.is_some_and(|element| element.return_value() == "yes"));
    };
    let away = if does.is_some() { text::cancel() } else { text::close() };
    let does = does.map(|does| view! { <button class="btn bad" value="yes">{does}</button> });
    let label = title.clone();
    view! {
        <dialog class="box" aria-label=label closedby="any" node_ref=element
            on:close=closed>
            <form method="dialog">
                <h2>{title}</h2>
                <div class="text">{inside}</div>
                <div class="end">
                    <button class="btn" value="no" node_ref=leave>{away}</button>
                    {does}
                </div>
            </form>
        </dialog>
    }
    .into_any()
}

/// Asks, and then does it. `close` takes the dialog off the page; the page shows what went wrong, and
/// asks the server what is there now.
pub(crate) fn ask<F: Future<Output = Result<(), Failed>> + 'static>(
    question: Dialog,
    close: impl Fn() + 'static,
    failed: RwSignal<Option<Failed>>,
    does: impl Fn() -> F + 'static,
) -> AnyView {
    confirm(question, Box::new(close), failed, Box::new(move || Box::pin(does())))
}

fn confirm(
    question: Dialog,
    close: Box<dyn Fn()>,
    failed: RwSignal<Option<Failed>>,
    does: Box<dyn Fn() -> Work>,
) -> AnyView {
    let pulse = expect_context::<Pulse>();
    dialog(question, move |sure| {
        close();
        if sure {
            let done = does();
            spawn_local(async move {
                failed.set(done.await.err());
                browser::reveal_error();
                pulse.now();
            });
        }
    })
}
