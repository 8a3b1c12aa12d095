//! Applies a repository's bandwidth limit to its responses.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use coffer_access::Repository;
use coffer_types::RepositoryName;
use futures::TryStreamExt;
use http_body_util::{BodyExt, StreamBody};
use hyper::body::{Body, Frame};
use hyper::header;

use super::pacer::Pacer;
use crate::service::{Answer, set};
use crate::shared::Shared;

/// The lowest limit, in bytes per second. Smaller numbers are usually a forgotten unit.
pub(crate) const BANDWIDTH_MIN: u64 = 10_000;

#[derive(Default)]
pub(super) struct Pacers(Mutex<BTreeMap<RepositoryName, Arc<Pacer>>>);

/// Slows a response down, if the repository has a limit.
pub(crate) fn limit_bandwidth(
    shared: &Shared,
    repository: &Repository,
    mut response: Answer,
) -> Answer {
    if repository.terms.settings.bandwidth == 0 || response.body().is_end_stream() {
        return response;
    }
    // The paced body no longer knows its length.
    if let Some(length) = response.body().size_hint().exact() {
        set(&mut response, header::CONTENT_LENGTH, length);
    }
    let pacer = pacer_of(shared, repository);
    response.map(|body| {
        StreamBody::new(pacer.pace(body.into_data_stream()).map_ok(Frame::data)).boxed_unsync()
    })
}

fn pacer_of(shared: &Shared, repository: &Repository) -> Arc<Pacer> {
    let rate = repository.terms.settings.bandwidth;
    let mut pacers = shared.state::<Pacers>().0.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(pacer) = pacers.get(&repository.name).filter(|it| it.bytes_per_second == rate) {
        return Arc::clone(pacer);
    }
    pacers.retain(|name, _| shared.access.repository(name.as_str()).is_some());
    let pacer = Arc::new(Pacer::new(rate, &shared.config.world));
    pacers.insert(repository.name.clone(), Arc::clone(&pacer));
    pacer
}
