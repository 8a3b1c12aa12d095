//! Dialogs with a form: they stay open until what they ask for is done.

use std::pin::Pin;

use leptos::ev;
use leptos::html;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{Field, submit, tell};
use crate::api::Failed;
use crate::text;

/// What is done with the answer belongs to it, so that all forms share the rest.
pub(super) type Work = Pin<Box<dyn Future<Output = Result<(), Failed>>>>;

/// What a form sends.
#[derive(Clone, Copy)]
pub(crate) struct Sending {
    /// Whether it has no answer yet.
    pub(crate) works: RwSignal<bool>,
    /// Why it was refused, unless that stands at a field.
    pub(crate) failed: RwSignal<Option<Failed>>,
}

impl Sending {
    /// Nothing was sent yet.
    pub(crate) fn new() -> Self {
        Self { works: RwSignal::new(false), failed: RwSignal::new(None) }
    }

    /// Sends. `done` gets the answer; what is wrong with one of the fields stands there.
    pub(crate) fn send<T: 'static>(
        self,
        answer: impl Future<Output = Result<T, Failed>> + 'static,
        fields: Vec<(&'static str, Field)>,
        done: impl FnOnce(T) + 'static,
    ) {
        self.works.set(true);
        self.failed.set(None);
        for (_, field) in &fields {
            field.wrong.set(None);
        }
        self.wait(Box::pin(async move { answer.await.map(done) }), fields);
    }

    fn wait(self, work: Work, fields: Vec<(&'static str, Field)>) {
        spawn_local(async move {
            let done = work.await;
            self.works.set(false);
            if let Err(failed) = done {
                tell(failed, &fields, self.failed);
            }
        });
    }
}

/// What such a dialog asks for.
pub(crate) struct Sheet {
    /// Its heading.
    pub(crate) title: String,
    /// Its fields.
    pub(crate) inside: AnyView,
    /// What its button does.
    pub(crate) does: String,
}

/// A form in a dialog. `works` says that it was sent and has no answer yet; `close` has to take the
/// dialog off the page.
pub(crate) fn sheet(
    sheet: Sheet,
    works: RwSignal<bool>,
    send: impl Fn() + 'static,
    close: impl Fn() + 'static,
) -> AnyView {
    open(sheet, works, Box::new(send), Box::new(close))
}

fn open(sheet: Sheet, works: RwSignal<bool>, send: Box<dyn Fn()>, close: Box<dyn Fn()>) -> AnyView {
    let Sheet { title, inside, does } = sheet;
    let element = NodeRef::<html::Dialog>::new();
    element.on_load(|element| {
        let _ = element.show_modal();
    });
    let submitted = move |event: ev::SubmitEvent| {
        event.prevent_default();
        if !works.get_untracked() {
            send();
        }
    };
    let leave = move |_| {
        if let Some(element) = element.get_untracked() {
            element.close();
        }
    };
    let label = title.clone();
    view! {
        <dialog class="box" aria-label=label node_ref=element on:close=move |_| close()>
            <form class="form" on:submit=submitted>
                <h2>{title}</h2>
                {inside}
                <div class="end">
                    <button class="btn" type="button" on:click=leave>{text::cancel()}</button>
                    {submit(does, works)}
                </div>
            </form>
        </dialog>
    }
    .into_any()
}
