//! Reads a `multipart/form-data` body: the fields into memory, and the file as a stream.
//!
//! Everything before the file's first byte, and everything after its last, is limited to
//! [`FIELDS_MAX`] bytes of the raw body, so preambles and padding count too.

use std::ops::RangeInclusive;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::channel::mpsc;
use futures::future::{BoxFuture, Fuse, FusedFuture, poll_fn};
use futures::stream::{self, BoxStream};
use futures::{FutureExt, SinkExt, Stream, StreamExt};
use hyper::header::HeaderValue;
use s3s::StdError;
use s3s_multipart::{Boundary, Error, Multipart, Part, parse_content_disposition};

use super::fields::{FIELDS_MAX, Fields};
use crate::error::{BodyFailure, Code, Failure};

const FILE: &str = "file";

/// A form that is being received.
///
/// A part borrows its parser, so both live in one future that is used as a generator: it is polled
/// only for the next event, and reads nothing ahead.
pub(super) struct Form {
    /// The mutex is never locked. It only makes the stream `Sync`, as the protocol library requires.
    parser: Mutex<Fuse<BoxFuture<'static, Result<(), Failure>>>>,
    events: mpsc::Receiver<Event>,
}

enum Event {
    /// The file begins. This is the first event.
    Fields(Fields),
    /// A piece of the file.
    Piece(Bytes),
}

/// The file of a form. It fails as soon as it is too large, and ends cleanly only if the rest of the
/// form is valid.
pub(super) struct File {
    form: Form,
    sizes: RangeInclusive<u64>,
    received: u64,
}

/// What the `Content-Disposition` of a part says.
struct PartName {
    /// In lower case.
    name: String,
    file_name: String,
}

/// A body that fails once its allowance is used up.
struct Metered {
    body: BoxStream<'static, Result<Bytes, StdError>>,
    /// The rest of a piece that exceeded the allowance.
    held: Bytes,
    allowance: Arc<AtomicU64>,
}

impl Form {
    pub(super) fn new(
        content_type: &HeaderValue,
        body: impl Stream<Item = Result<Bytes, StdError>> + Send + 'static,
    ) -> Result<Self, Failure> {
        let boundary = boundary(content_type).ok_or_else(malformed)?;
        // RFC 2046 makes the line break after the last boundary optional; the parser requires it.
        let body = body.chain(stream::iter([Ok(Bytes::from_static(b"\r\n"))])).boxed();
        let allowance = Arc::new(AtomicU64::new(FIELDS_MAX as u64));
        let metered = Metered { body, held: Bytes::new(), allowance: Arc::clone(&allowance) };
        let (sender, events) = mpsc::channel(0);
        let parser = parse(Multipart::new(metered, &boundary, FIELDS_MAX), allowance, sender);
        Ok(Self { parser: Mutex::new(parser.boxed().fuse()), events })
    }

    /// Reads up to the first byte of the file.
    pub(super) async fn fields(&mut self) -> Result<Fields, Failure> {
        match poll_fn(|cx| self.poll_event(cx)).await? {
            Some(Event::Fields(fields)) => Ok(fields),
            Some(Event::Piece(_)) | None => Err(Failure::of(Code::IncorrectNumberOfFiles)),
        }
    }

    /// The file that follows [`Self::fields`].
    pub(super) fn file(self, sizes: RangeInclusive<u64>) -> File {
        File { form: self, sizes, received: 0 }
    }

    fn poll_event(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<Event>, Failure>> {
        let parser = self.parser.get_mut().unwrap_or_else(PoisonError::into_inner);
        if !parser.is_terminated()
            && let Poll::Ready(Err(failure)) = parser.poll_unpin(cx)
        {
            return Poll::Ready(Err(failure));
        }
        self.events.poll_next_unpin(cx).map(Ok)
    }
}

/// Parses the whole form. Sending waits until the event has been received.
async fn parse(
    mut form: Multipart<Metered>,
    allowance: Arc<AtomicU64>,
    mut events: mpsc::Sender<Event>,
) -> Result<(), Failure> {
    let mut fields = Fields::default();
    while let Some(mut part) = next_part(&mut form).await? {
        let PartName { name, file_name } = part_name(&mut part).await?;
        if name == FILE {
            fields.expand_file_name(&file_name)?;
            // Sending cannot fail: the receiver is dropped together with this future.
            let _ = events.send(Event::Fields(fields)).await;
            allowance.store(u64::MAX, Ordering::Relaxed);
            while let Some(piece) = part.next_data().await.map_err(unreadable)? {
                let _ = events.send(Event::Piece(piece)).await;
            }
            allowance.store(FIELDS_MAX as u64, Ordering::Relaxed);
            return skip_rest(&mut form).await;
        }
        let mut value = Vec::new();
        while let Some(piece) = part.next_data().await.map_err(unreadable)? {
            value.extend_from_slice(&piece);
        }
        fields.add(name, value)?;
    }
    Ok(())
}

/// Fields after the file, such as the submit button, are ignored. A second file is an error.
async fn skip_rest(form: &mut Multipart<Metered>) -> Result<(), Failure> {
    while let Some(mut part) = next_part(form).await? {
        if part_name(&mut part).await?.name == FILE {
            return Err(Failure::of(Code::IncorrectNumberOfFiles));
        }
    }
    Ok(())
}

async fn next_part(form: &mut Multipart<Metered>) -> Result<Option<Part<'_, Metered>>, Failure> {
    match form.next_part().await {
        // An epilogue follows the last boundary.
        Err(Error::StreamPartNotLast) => Ok(None),
        next => next.map_err(unreadable),
    }
}

async fn part_name(part: &mut Part<'_, Metered>) -> Result<PartName, Failure> {
    while let Some(header) = part.next_header().await.map_err(unreadable)? {
        if header.name.eq_ignore_ascii_case("content-disposition") {
            let disposition = parse_content_disposition(header.value).ok_or_else(malformed)?;
            let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
            return Ok(PartName {
                name: text(disposition.name.ok_or_else(malformed)?).to_ascii_lowercase(),
                file_name: text(disposition.file_name.unwrap_or_default()),
            });
        }
    }
    Err(malformed())
}

fn boundary(content_type: &HeaderValue) -> Option<Boundary> {
    let mut parameters = content_type.to_str().ok()?.split(';').filter_map(|it| it.split_once('='));
    let (_, value) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("boundary"))?;
    Boundary::new(value.trim().trim_matches('"').as_bytes()).ok()
}

fn malformed() -> Failure {
    Failure::of(Code::MalformedPostRequest)
}

fn unreadable(error: Error) -> Failure {
    match error {
        Error::StreamReadFailed(cause) => cause.downcast_ref().unwrap_or(&BodyFailure::Cut).into(),
        Error::HeaderSizeExceeded { .. } => Failure::of(Code::MaxPostPreDataLengthExceeded),
        _ => malformed(),
    }
}

/// A failure as the error of a body, which can pass through the engine.
fn in_body(Failure { code, message, .. }: Failure) -> BodyFailure {
    BodyFailure::Rejected { code, message: message.into_owned() }
}

impl Stream for File {
    type Item = Result<Bytes, BodyFailure>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let next = match ready!(self.form.poll_event(cx)) {
            Ok(Some(Event::Piece(piece))) => {
                self.received += piece.len() as u64;
                let fits = self.received <= *self.sizes.end();
                fits.then_some(Some(piece)).ok_or_else(|| Failure::of(Code::EntityTooLarge))
            }
            Ok(None) if self.received < *self.sizes.start() => {
                Err(Failure::of(Code::EntityTooSmall))
            }
            Ok(None) => Ok(None),
            Ok(Some(Event::Fields(_))) => Err(malformed()),
            Err(failure) => Err(failure),
        };
        Poll::Ready(next.map_err(in_body).transpose())
    }
}

impl Stream for Metered {
    type Item = Result<Bytes, Error>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if self.held.is_empty() {
            match ready!(self.body.poll_next_unpin(cx)) {
                Some(Ok(piece)) => self.held = piece,
                end => return Poll::Ready(end.map(|it| it.map_err(Error::StreamReadFailed))),
            }
        }
        let allowance = self.allowance.load(Ordering::Relaxed);
        if allowance == 0 {
            let exceeded = in_body(Failure::of(Code::MaxPostPreDataLengthExceeded));
            return Poll::Ready(Some(Err(Error::stream_read_failed(exceeded))));
        }
        let piece = match usize::try_from(allowance) {
            Ok(allowance) if allowance < self.held.len() => self.held.split_to(allowance),
            _ => std::mem::take(&mut self.held),
        };
        self.allowance.store(allowance - piece.len() as u64, Ordering::Relaxed);
        Poll::Ready(Some(Ok(piece)))
    }
}
