//! A download that several clients share.
//!
//! It never waits for a client. Its newest pieces stay in a window, from which clients read along.
//! One that is behind the window continues from the stored object. Nobody gets the last piece from
//! the window, so a response is complete only if the download was verified and stored.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use coffer_storage_engine::object::get::ByteRange;
use coffer_storage_engine::object::{ETag, ReadCondition, TagCondition};
use futures::{StreamExt, TryStreamExt, stream};
use http_body_util::{BodyExt, StreamBody};
use hyper::body::Frame;
use hyper::{Response, header};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

use crate::failure::{Failure, Kind};
use crate::service::{self, Answer, BoxError};
use crate::store::Reader;

const WINDOW: u64 = 4 << 20;

struct Piece {
    offset: u64,
    bytes: Bytes,
    _memory: OwnedSemaphorePermit,
}

#[derive(Default)]
pub(super) struct Progress {
    pub(super) length: Option<u64>,
    pub(super) content_type: String,
    received: u64,
    window: VecDeque<Piece>,
    result: Option<Result<ETag, Arc<Failure>>>,
}

impl Progress {
    pub(super) fn push(&mut self, bytes: &Bytes, memory: &Arc<Semaphore>) {
        let offset = self.received;
        self.received += bytes.len() as u64;
        while self.window.front().is_some_and(|it| it.offset + WINDOW < self.received) {
            self.window.pop_front();
        }
        let size = u32::try_from(bytes.len() + size_of::<Piece>()).unwrap_or(u32::MAX);
        // Under pressure, a download makes do with a shorter window.
        loop {
            if let Ok(permit) = Arc::clone(memory).try_acquire_many_owned(size) {
                return self.window.push_back(Piece {
                    offset,
                    bytes: bytes.clone(),
                    _memory: permit,
                });
            }
            if self.window.pop_front().is_none() {
                return;
            }
        }
    }

    pub(super) fn finish(&mut self, result: Result<ETag, Arc<Failure>>) {
        self.window.clear();
        self.result = Some(result);
    }

    fn piece(&self, offset: u64) -> Option<&Bytes> {
        let index = self.window.binary_search_by_key(&offset, |it| it.offset).ok()?;
        (index + 1 < self.window.len()).then(|| &self.window[index].bytes)
    }
}

#[derive(Clone)]
pub(super) struct Flight(pub(super) watch::Receiver<Progress>);

impl Flight {
    pub(super) async fn finished(&mut self) -> Result<ETag, Failure> {
        let progress = self.0.wait_for(|it| it.result.is_some()).await;
        match progress.ok().and_then(|it| it.result.clone()) {
            Some(result) => result.map_err(|failure| failure.duplicate()),
            None => Err(Failure::new(Kind::Unavailable, "the download was interrupted: try again")),
        }
    }

    /// Waits until this much has arrived and the piece at `offset` can be read. `None` at the end.
    pub(super) async fn piece(&mut self, offset: u64, received: u64) -> Option<Bytes> {
        let is_ready = |it: &Progress| {
            it.result.is_some() || (it.received >= received && it.piece(offset).is_some())
        };
        self.0.wait_for(is_ready).await.ok()?.piece(offset).cloned()
    }

    /// A response that reads along. The download will be stored at `path`.
    pub(super) fn respond(self, reader: Reader, path: String) -> Answer {
        let (length, content_type) = {
            let progress = self.0.borrow();
            (progress.length, progress.content_type.clone())
        };
        let stages = stream::try_unfold(Some((self, 0, reader, path)), |position| async move {
            let Some((mut flight, offset, reader, path)) = position else {
                return Ok::<_, Failure>(None);
            };
            if let Some(piece) = flight.piece(offset, 0).await {
                let next = (flight, offset + piece.len() as u64, reader, path);
                return Ok(Some((stream::iter([Ok(piece)]).boxed(), Some(next))));
            }
            let if_match = Some(TagCondition::OneOf(vec![flight.finished().await?]));
            let condition = ReadCondition { if_match, ..ReadCondition::default() };
            let rest = reader.0.get(&path, Some(ByteRange::From(offset)), condition).await?;
            Ok(Some((rest.body.map_err(Failure::from).boxed(), None)))
        });
        let frames = stages.try_flatten().map_ok(Frame::data).map_err(BoxError::from);
        let mut response = Response::new(StreamBody::new(frames).boxed_unsync());
        service::set(&mut response, header::CONTENT_TYPE, content_type);
        if let Some(length) = length {
            service::set(&mut response, header::CONTENT_LENGTH, length);
        }
        response
    }
}
