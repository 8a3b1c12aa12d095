//! Pages that stay true: one question every 5 seconds, only from tabs that somebody can see. It
//! asks for what the page shows, or else who is signed in, so a session that was ended elsewhere
//! ends here as well.
//!
//! There is no stream: with HTTP/1.1 a browser has six connections to a server, and a stream in
//! each tab would leave none for the seventh.

use std::rc::Rc;
use std::time::Duration;

use coffer_mgmt_api::{Endpoint, GetMe};
use coffer_types::Timestamp;
use leptos::prelude::*;
use leptos::task::spawn_local;
use serde_json::Value;

use crate::api::{self, Failed, Question};
use crate::browser;
use crate::session::{SIGNED_OUT, Session};

const BEAT: Duration = Duration::from_secs(5);

/// When to ask.
#[derive(Clone, Copy)]
pub(crate) struct Pulse {
    /// Changes whenever it is time to ask. It counts, and says whether a person wants to know.
    beat: RwSignal<(u64, bool)>,
    /// How many parts of the page ask by themselves.
    asking: RwSignal<u32>,
}

impl Pulse {
    /// Starts the one timer of this tab, and asks who is signed in while no page asks for more.
    pub(crate) fn begin(session: Session) -> Self {
        let pulse = Self { beat: RwSignal::new((0, true)), asking: RwSignal::new(0) };
        set_interval(move || pulse.ask(false), BEAT);
        // A tab that was hidden shows old figures: it asks as soon as somebody sees it.
        let _ = window_event_listener_untyped("visibilitychange", move |_| pulse.ask(false));
        // The cookie may have changed in another tab, or may no longer be valid.
        for name in ["storage", api::UNAUTHORIZED_EVENT] {
            let _ = window_event_listener_untyped(name, move |event| {
                if session.me.with_untracked(Option::is_none) {
                    return;
                }
                if js_sys::Reflect::get(&event, &"key".into()).is_ok_and(|key| key == SIGNED_OUT) {
                    session.leave();
                } else {
                    spawn_local(who(session, false));
                }
            });
        }
        Effect::new(move |had_ended: Option<bool>| {
            let has_ended = session.has_ended.get();
            if had_ended == Some(true) && !has_ended {
                pulse.now();
            }
            has_ended
        });
        Effect::new(move |_| {
            let first = pulse.beat.get().0 == 0;
            let idle = pulse.asking.get_untracked() == 0 || session.has_ended.get_untracked();
            if idle && !browser::here().starts_with("/signin") {
                spawn_local(who(session, first));
            }
        });
        pulse
    }

    /// Makes the calling effect run again with each poll.
    pub(crate) fn track(self) {
        self.beat.track();
    }

    /// Asks now, for somebody who wants to know.
    pub(crate) fn now(self) {
        self.ask(true);
    }

    fn ask(self, wanted: bool) {
        if !document().hidden() {
            self.beat.update(|(beat, is_wanted)| {
                *beat += 1;
                *is_wanted = wanted;
            });
        }
    }
}

async fn who(session: Session, first: bool) {
    let Some(turn) = session.asks() else {
        return;
    };
    let answer = api::poll(Question::of(&(), &GetMe {}), first, None).await;
    let answer =
        answer.and_then(|news| news.map(|(text, _)| api::read::<GetMe>(&text)).transpose());
    if session.heard(turn, &answer)
        && let Ok(Some(me)) = answer
    {
        session.resume(me).await;
    }
}

/// Something from the server that a page shows and keeps up to date.
pub(crate) struct Live<T: Send + Sync + 'static> {
    /// The newest; `None` until there is one.
    pub(crate) value: RwSignal<Option<T>>,
    /// Why the last question has no answer.
    pub(crate) failed: RwSignal<Option<Failed>>,
    /// When the server last confirmed the value.
    pub(crate) seen: RwSignal<Timestamp>,
    /// Asks again.
    pub(crate) pulse: Pulse,
}

impl<T: Send + Sync + 'static> Clone for Live<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T: Send + Sync + 'static> Copy for Live<T> {}

impl<T: Send + Sync + 'static> Live<T> {
    /// Something that is not asked for.
    pub(crate) fn fixed(value: Option<T>, failed: Option<Failed>) -> Self {
        Self {
            value: RwSignal::new(value),
            failed: RwSignal::new(failed),
            seen: RwSignal::new(browser::now()),
            pulse: expect_context(),
        }
    }
}

/// Asks for something now, and again as long as the page is there.
pub(crate) fn watch<E>() -> Live<E::Answer>
where
    E: Endpoint<At = ()> + Default,
    E::Answer: Sync,
{
    follow(|| ((), E::default()))
}

/// Like [`watch`], for what is around every page. It does not count as the page's own request.
pub(crate) fn watch_beside<E>() -> Live<E::Answer>
where
    E: Endpoint<At = ()> + Default,
    E::Answer: Sync,
{
    subscribe(|| ((), E::default()), Refresh::Beside)
}

/// Like [`watch`], for a question that depends on what the page shows. When it changes, the old answer is
/// gone at once.
pub(crate) fn follow<E>(
    question: impl Fn() -> (E::At, E) + Send + Sync + 'static,
) -> Live<E::Answer>
where
    E: Endpoint,
    E::Answer: Sync,
{
    subscribe(question, Refresh::Periodic)
}

/// Like [`follow`], for requests that are too expensive to poll: they are repeated only on
/// [`Pulse::now`], and while the server is unreachable.
pub(crate) fn follow_on_demand<E>(
    question: impl Fn() -> (E::At, E) + Send + Sync + 'static,
) -> Live<E::Answer>
where
    E: Endpoint,
    E::Answer: Sync,
{
    subscribe(question, Refresh::OnDemand)
}

/// Like [`follow`], for a page that reads only a few fields: a parser for each response type makes
/// the console larger.
pub(crate) fn follow_json(request: Question) -> Live<Value> {
    let live = Live::fixed(None, None);
    let take = move |text: Option<&str>| {
        live.value.set(text.map(serde_json::from_str).transpose().map_err(|_| Failed::Away)?);
        Ok(())
    };
    let request = Box::new(move || request.clone());
    keep_asking(request, Refresh::Periodic, live.failed, live.seen, Rc::new(take));
    live
}

/// When an unchanged request is sent again.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Refresh {
    Periodic,
    Beside,
    OnDemand,
}

fn subscribe<E>(
    question: impl Fn() -> (E::At, E) + Send + Sync + 'static,
    refresh: Refresh,
) -> Live<E::Answer>
where
    E: Endpoint,
    E::Answer: Sync,
{
    let live = Live::fixed(None, None);
    let question = Box::new(move || {
        let (at, request) = question();
        Question::of(&at, &request)
    });
    let take = move |text: Option<&str>| {
        live.value.set(text.map(api::read::<E>).transpose()?);
        Ok(())
    };
    keep_asking(question, refresh, live.failed, live.seen, Rc::new(take));
    live
}

/// Takes the text of an answer, or forgets the one before.
type Take = Rc<dyn Fn(Option<&str>) -> Result<(), Failed>>;

/// The part of [`follow`] that all questions share. `take` gets the text of each new answer, or
/// nothing if the question is another one.
fn keep_asking(
    question: Box<dyn Fn() -> Question + Send + Sync>,
    refresh: Refresh,
    failed: RwSignal<Option<Failed>>,
    seen: RwSignal<Timestamp>,
    take: Take,
) {
    let question = Memo::new(move |_| question());
    let (session, pulse) = (Session::get(), expect_context::<Pulse>());
    if refresh == Refresh::Periodic {
        pulse.asking.update(|asking| *asking += 1);
        on_cleanup(move || pulse.asking.update(|asking| *asking -= 1));
    }
    let tag = StoredValue::new(None::<String>);
    // What is being asked, so that nothing is asked twice, and late answers do not count.
    let asked = StoredValue::new(None::<Question>);
    Effect::new(move |earlier: Option<Question>| {
        let (_, wanted) = pulse.beat.get();
        let now = question.get();
        let first = earlier.as_ref() != Some(&now);
        if first {
            let _ = take(None);
            failed.set(None);
            tag.set_value(None);
        }
        let status = failed.with_untracked(|failed| failed.as_ref().map(Failed::status));
        let is_due = match refresh {
            // A denied request would be denied, and audited, all day.
            Refresh::Periodic | Refresh::Beside => status != Some(403),
            Refresh::OnDemand => first || matches!(status, Some(0 | 503)),
        };
        let busy = asked.with_value(|asked| asked.as_ref() == Some(&now));
        let sends = !busy && (wanted || is_due) && !session.has_ended.get_untracked();
        let Some(turn) = session.asks().filter(|_| sends) else {
            return now;
        };
        asked.set_value(Some(now.clone()));
        let (known, this, take) = (tag.get_value(), now.clone(), Rc::clone(&take));
        spawn_local(async move {
            let answer = api::poll(this.clone(), first, known.as_deref()).await;
            // The page may be gone by now, or may show something else.
            if asked.try_with_value(|asked| asked.as_ref() == Some(&this)) != Some(true) {
                return;
            }
            asked.set_value(None);
            if !session.heard(turn, &answer) {
                return;
            }
            let taken = answer.and_then(|news| {
                let Some((text, newer)) = news else {
                    return Ok(());
                };
                take(Some(&text))?;
                tag.set_value(newer);
                Ok(())
            });
            // An answer that cannot be read is none.
            session.heard(turn, &taken);
            if taken.is_ok() {
                seen.set(browser::now());
            }
            failed.set(taken.err());
        });
        now
    });
}
