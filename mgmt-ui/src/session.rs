//! Who is signed in, whether the server answers, and where to go next. There is one for the whole
//! console, and every view finds it.

use coffer_mgmt_api::{Endpoint, Me, Needs};
use leptos::prelude::*;

use crate::api::Failed;
use crate::{browser, text, way};

pub(crate) const SIGNED_IN: &str = "signed-in";
/// What a tab tells the others when its user signs out.
pub(crate) const SIGNED_OUT: &str = "signed-out";

/// What all pages share.
#[derive(Clone, Copy)]
pub(crate) struct Session {
    /// Who is signed in; `None` until the server has said it, and if nobody is.
    pub(crate) me: RwSignal<Option<Me>>,
    /// Whether the session of `me` has ended. The page then stays mounted with its drafts, hidden
    /// behind a sign-in form, and polls nothing.
    pub(crate) has_ended: RwSignal<bool>,
    /// Why the server did not serve the last request.
    pub(crate) away: RwSignal<Option<Failed>>,
    /// Where to go; `app` goes there.
    pub(crate) next: RwSignal<Option<String>>,
    /// Counts every time that somebody begins to sign in, and every end of that. So it is odd
    /// meanwhile. What was asked in another turn was asked with another cookie.
    turn: RwSignal<u32>,
}

impl Session {
    /// Nobody is known yet.
    pub(crate) fn new() -> Self {
        Self {
            me: RwSignal::new(None),
            has_ended: RwSignal::new(false),
            away: RwSignal::new(None),
            next: RwSignal::new(None),
            turn: RwSignal::new(0),
        }
    }

    /// The one of this console.
    pub(crate) fn get() -> Self {
        expect_context()
    }

    /// Names the account, unless it is the default one: "root" would read as the root user.
    pub(crate) fn account_label(self) -> Option<String> {
        let account = self.me.with(|me| me.as_ref().map(|me| me.account.to_string()));
        account.filter(|account| account != "root").map(text::in_account)
    }

    /// Whether it is worth offering what this endpoint does.
    pub(crate) fn may<E: Endpoint>(self) -> bool {
        self.meets(E::LINE.needs)
    }

    /// The same for what an endpoint needs.
    pub(crate) fn meets(self, needs: Needs) -> bool {
        self.me.with(|me| me.as_ref().is_some_and(|me| me.meets(needs)))
    }

    /// Begins or ends signing in. Between the two nothing is asked: the server ends the old session
    /// when the new one begins, and its cookie may still be on the way.
    pub(crate) fn turn(self) {
        self.turn.update(|turn| *turn += 1);
        if self.asks().is_some() {
            browser::tell_other_tabs(SIGNED_IN);
        }
    }

    /// In which turn a question is asked; `None` while somebody signs in.
    pub(crate) fn asks(self) -> Option<u32> {
        Some(self.turn.get_untracked()).filter(|turn| turn.is_multiple_of(2))
    }

    /// Somebody is signed in.
    pub(crate) fn enter(self, me: Me) {
        self.away.set(None);
        if self.me.with_untracked(|known| known.as_ref() != Some(&me)) {
            self.me.set(Some(me));
        }
    }

    /// Continues with the user whom the server has named. If that is a different user, everything
    /// that the previous one had open is discarded first.
    pub(crate) async fn resume(self, me: Me) {
        let is_other = |known: &Me| {
            (&known.account_number, known.kind, &known.name)
                != (&me.account_number, me.kind, &me.name)
        };
        if self.me.with_untracked(|known| known.as_ref().is_some_and(is_other)) {
            self.me.set(None);
            // The effects that unmount the page must see that no user is signed in.
            browser::sleep(0).await;
        }
        self.enter(me);
        if self.has_ended.get_untracked() {
            self.has_ended.set(false);
        }
    }

    /// Calls `discard` when the user signs out or is replaced, for state that outlives a page.
    pub(crate) fn on_leave(self, discard: impl Fn() + 'static) {
        Effect::new(move |_| {
            if self.me.with(Option::is_none) {
                untrack(&discard);
            }
        });
    }

    /// Nobody is signed in any more. Signing in leads back to the page that was open.
    pub(crate) fn leave(self) {
        self.me.set(None);
        self.has_ended.set(false);
        let here = browser::here();
        let to = way::inside(&here);
        let query = if to == "/" {
            String::new()
        } else {
            format!("?to={}", String::from(js_sys::encode_uri_component(to)))
        };
        self.next.set(Some(format!("/signin{query}")));
    }

    /// Notes what an answer says about the session and the server. Returns whether the answer still
    /// counts: it does not if somebody has signed in since the question, or is not signed in.
    pub(crate) fn heard<T>(self, turn: u32, answer: &Result<T, Failed>) -> bool {
        if turn != self.turn.get_untracked() {
            return false;
        }
        let status = answer.as_ref().err().map(Failed::status);
        // 503: it has started, but is not ready yet.
        let away = answer.as_ref().err().filter(|_| matches!(status, Some(0 | 503)));
        // Each response has another request ID, and screen readers would repeat the same words.
        if self.away.get_untracked().as_ref().map(Failed::words) != away.map(Failed::words) {
            self.away.set(away.cloned());
        }
        if status == Some(401) {
            if self.me.with_untracked(Option::is_some) {
                self.has_ended.set(true);
            } else {
                self.leave();
            }
        }
        status != Some(401)
    }
}
