//! Lets parallel requests for the same missing artifact share one download.
//!
//! The first request leads: it fetches and stores. The others wait for it, and then start over and
//! find the artifact. One of them leads a second time, in case the first has failed. After that they
//! all fetch for themselves, because taking turns would add up the timeouts of an upstream that
//! hangs. A 404 is not handed on, because the headers that requests forward can differ.

use std::sync::Arc;

use coffer_access::Repository;
use tokio::sync::{Mutex, OwnedMutexGuard};

use super::fetch::Fetch;
use super::state::{DownloadKey, RepositoryState};
use crate::outbound::hops;
use crate::shared::Shared;

const LEADS_MAX: u8 = 2;

/// The lead of a download. If it is dropped, as when the client leaves, the next request leads.
pub(crate) struct Lead(OwnedMutexGuard<u8>);

impl Lead {
    /// Waits for those that came earlier. `None` if two of them have finished.
    pub(crate) async fn take(
        shared: &Shared,
        repository: &Repository,
        fetch: &Fetch<'_>,
    ) -> Option<Self> {
        let (path, hops) = (fetch.path.to_owned(), hops(fetch.request_headers));
        let key = DownloadKey { upstream: fetch.upstream, path, hops };
        let download = RepositoryState::of(shared, repository).downloads.join(key);
        Self::wait(download).await
    }

    async fn wait(download: Arc<Mutex<u8>>) -> Option<Self> {
        let finished = download.lock_owned().await;
        if *finished < LEADS_MAX { Some(Self(finished)) } else { None }
    }

    pub(crate) fn finish(mut self) {
        *self.0 += 1;
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_second_request_leads_before_all_fetch_for_themselves() {
        let download = Arc::default();
        let wait = || Lead::wait(Arc::clone(&download)).now_or_never();
        for _ in 0..2 {
            let lead = wait().flatten().unwrap();
            assert!(wait().is_none());
            lead.finish();
        }
        assert!(matches!(wait(), Some(None)));
    }
}
