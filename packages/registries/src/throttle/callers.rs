//! Applies the operator's limits for keys, users, accounts and addresses, which registries share
//! with S3.

use std::sync::Arc;

use coffer_access::{Principal, Repository, Sent};
use coffer_http_common::paced::{Paced, Pacer};
use http_body_util::BodyExt;
use hyper::header;

use crate::failure::{Failure, Kind};
use crate::service::Answer;
use crate::shared::Shared;

/// Many clients send their token only after a 401, so a 429 in its place would lock them out.
pub(crate) fn needs_token(caller: &Principal, repository: Option<&Repository>) -> bool {
    let is_open = |repository: &Repository| {
        repository.terms.is_public || repository.terms.settings.anonymous_publish
    };
    *caller == Principal::Anonymous && !repository.is_some_and(is_open)
}

/// Counts a request. Returns `None` if its bandwidth is unlimited.
pub(crate) fn admit(
    shared: &Shared,
    caller: &Principal,
    sent: &Sent,
) -> Result<Option<Pacer>, Failure> {
    let bandwidth = shared.access.count_request(caller, sent).map_err(|exceeded| {
        Failure::new(Kind::TooMany, format!("{exceeded}: try again in a second"))
            .with(header::RETRY_AFTER, "1".to_owned())
    })?;
    let world = &shared.config.world;
    Ok(bandwidth.map(|bandwidth| {
        let meter = shared.access.byte_meter(bandwidth, Arc::clone(&world.clock));
        Pacer::new(meter, Arc::clone(&world.runtime))
    }))
}

pub(crate) fn pace(response: Answer, pacer: Option<Pacer>) -> Answer {
    if pacer.is_none() {
        return response;
    }
    response.map(|body| Paced::new(body, pacer).boxed_unsync())
}
