//! What a dialog must say about the bucket that a job copies or moves objects to.

use coffer_mgmt_api::{Bucket, ListBuckets, Reach, Versioning};
use coffer_types::BucketName;
use leptos::prelude::*;

use crate::parts::{self, Mood};
use crate::{live, text};

/// What is known about the destination.
#[derive(Clone, PartialEq)]
enum State {
    /// The form names no valid bucket.
    Unnamed,
    Loading,
    /// The request failed, or the bucket is not in the user's list.
    Unknown,
    Known(Box<Bucket>),
}

/// The destination bucket, kept up to date while its dialog is open.
#[derive(Clone, Copy)]
pub(crate) struct DestinationBucket {
    state: Memo<State>,
    is_source: Memo<bool>,
}

impl DestinationBucket {
    /// Follows the bucket that `name` returns.
    pub(crate) fn follow(
        source: BucketName,
        name: impl Fn() -> Option<BucketName> + Send + Sync + 'static,
    ) -> Self {
        let name = Memo::new(move |_| name());
        // Unlike the bucket itself, the list is open to a user who may use only a prefix.
        let list = live::follow::<ListBuckets>(move || {
            let prefix = name.get().map(|name| name.to_string()).unwrap_or_default();
            ((), ListBuckets { prefix, limit: Some(1), ..ListBuckets::default() })
        });
        let state = Memo::new(move |_| match (name.get(), list.value.get()) {
            (None, _) => State::Unnamed,
            _ if list.failed.with(Option::is_some) => State::Unknown,
            (_, None) => State::Loading,
            (Some(name), Some(page)) => {
                let bucket = page.buckets.into_iter().find(|bucket| bucket.name == name);
                bucket.map_or(State::Unknown, |bucket| State::Known(Box::new(bucket)))
            }
        });
        Self { state, is_source: Memo::new(move |_| name.get().as_ref() == Some(&source)) }
    }

    /// Whether a warning may still appear, so that the dialog must not be submitted yet.
    pub(crate) fn is_loading(self) -> bool {
        self.state.get() == State::Loading
    }

    pub(crate) fn versioning(self) -> Option<Versioning> {
        let State::Known(bucket) = self.state.get() else { return None };
        Some(bucket.versioning)
    }

    /// Says that the bucket is public, or that it is another one and may be.
    pub(crate) fn exposure(self) -> AnyView {
        let warning = Memo::new(move |_| {
            let access = match self.state.get() {
                State::Unnamed | State::Loading => return None,
                State::Unknown => None,
                State::Known(bucket) => bucket.access,
            };
            match access {
                Some(access) => (access.reach == Reach::Public).then(text::destination_is_public),
                None => (!self.is_source.get()).then(text::destination_may_be_public),
            }
        });
        parts::anew(move || {
            let (title, effect) = (warning.get()?, text::destination_public_effect());
            Some(parts::note(Mood::Warning, title, effect.into_any(), ().into_any()))
        })
    }
}
