//! The four states of everything that comes from the server: on its way, there, empty (which the
//! pages show themselves), and failed. Old figures stay, and say how old they are.

use coffer_types::Timestamp;
use leptos::prelude::*;

use super::{anew, button, words};
use crate::api::Failed;
use crate::icon::{self, icon};
use crate::live::{Live, Pulse};
use crate::session::Session;
use crate::{browser, format, text};

/// Shows something as soon as it is there.
pub(crate) fn loaded<T: Clone + Send + Sync + 'static>(
    live: Live<T>,
    show: impl Fn(T) -> AnyView + Send + 'static,
) -> AnyView {
    states(live.failed, live.pulse, Box::new(move || live.value.get().map(&show)))
}

/// The same for what follows the value by itself, so that the focus stays where it is when there is
/// a newer one.
pub(crate) fn kept<T: Clone + Send + Sync + 'static>(
    live: Live<T>,
    show: impl Fn() -> AnyView + Send + 'static,
) -> AnyView {
    let there = Memo::new(move |_| live.value.with(Option::is_some));
    states(live.failed, live.pulse, Box::new(move || there.get().then(|| untrack(&show))))
}

/// What all of them share, whatever they show.
fn states(
    failed: RwSignal<Option<Failed>>,
    pulse: Pulse,
    show: Box<dyn Fn() -> Option<AnyView> + Send>,
) -> AnyView {
    let view = move || {
        show().unwrap_or_else(|| match failed.get() {
            // Otherwise the bar on top says that the server does not respond, or is starting.
            Some(failed) if failed != Failed::Away && !failed.is_starting() => {
                broken(&failed, pulse)
            }
            _ => coming(),
        })
    };
    anew(view)
}

/// The shape of what is on its way.
pub(crate) fn coming() -> AnyView {
    view! {
        <div class="coming" aria-busy="true">
            <i></i><i class="high"></i><i class="high"></i>
        </div>
    }
    .into_any()
}

/// Something that could not be read.
fn broken(failed: &Failed, pulse: Pulse) -> AnyView {
    let (what, hint) = failed.words();
    let hint = hint.map(|hint| view! { <p>{words(&hint)}</p> });
    let retry = || button("btn", text::try_again(), move || pulse.now());
    let (title, retry) = match failed.status() {
        400 => (text::load_invalid(), None),
        403 => (text::load_denied(), None),
        404 => (text::load_not_found(), None),
        _ => (text::not_loaded(), Some(retry())),
    };
    view! {
        <section class="card">
            <header><h2>{title}</h2></header>
            <div class="empty">
                <p>{words(&what)}</p>
                {hint}
                {retry}
            </div>
        </section>
    }
    .into_any()
}

/// How old the figures are, while there are no newer ones.
pub(crate) fn age<T: Send + Sync + 'static>(live: Live<T>) -> AnyView {
    let there = Signal::derive(move || live.value.with(Option::is_some));
    old(live.failed, live.seen, there)
}

fn old(
    failed: RwSignal<Option<Failed>>,
    seen: RwSignal<Timestamp>,
    there: Signal<bool>,
) -> AnyView {
    let old = move || {
        (failed.with(Option::is_some) && there.get()).then(|| {
            let age = format::ago(browser::now(), seen.get());
            view! { <span class="state warn">{text::as_of(age)}</span> }
        })
    };
    anew(old)
}

/// The bar that is there as long as the server does not answer.
pub(crate) fn gone(session: Session) -> AnyView {
    let bar = move || {
        session.away.get().map(|why| {
            let (label, text) = match why {
                Failed::Problem(problem) => (text::server_unavailable(), words(&problem.detail)),
                Failed::Away => (text::gone(), text::gone().into_any()),
            };
            view! { <p class="gone" role="status" aria-label=label>{icon(icon::WARNING)}{text}</p> }
        })
    };
    anew(bar)
}
