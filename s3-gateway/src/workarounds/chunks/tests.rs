//! Bodies in signed chunks, read here and by the protocol library: the results must be the same.

use std::sync::{Arc, Mutex};

use coffer_storage_engine::object::ObjectError;
use futures::{FutureExt, StreamExt, stream};
use http_body_util::StreamBody;
use hyper::Request;
use hyper::body::Frame;
use proptest::prelude::*;
use s3s::auth::SimpleAuth;
use s3s::config::{S3Config, StaticConfigProvider};
use s3s::dto::{PutObjectInput, PutObjectOutput};
use s3s::service::S3ServiceBuilder;
use s3s::{S3, S3Response, S3Result};

use super::*;
use crate::error::{Code, Failure};

const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
const HASH: &str = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER";
const SIGNED: [&str; 5] =
    ["host", "x-amz-content-sha256", "x-amz-date", "x-amz-decoded-content-length", "x-amz-trailer"];
const SCOPE: (&str, &str) = ("us-east-1", "s3");

fn date() -> AmzDate {
    AmzDate::parse("20130524T000000Z").expect("valid")
}

/// The request that a body belongs to, and its signature.
fn request(length: usize) -> (Request<Body>, String) {
    let length = length.to_string();
    let values = ["localhost", HASH, &date().fmt_iso8601(), &length, "x-amz-checksum-crc32"];
    let headers: Vec<_> = SIGNED.into_iter().zip(values).collect();
    let canonical = s3s_sigv4::create_canonical_request(
        "PUT",
        "/bucket/key",
        &[("", ""); 0],
        &headers,
        s3s_sigv4::Payload::MultipleChunksWithTrailer,
    );
    let text = s3s_sigv4::create_string_to_sign(&canonical, &date(), SCOPE.0, SCOPE.1);
    let seed = s3s_sigv4::calculate_signature(&text, SECRET, &date(), SCOPE.0, SCOPE.1);
    let authorization = format!(
        "AWS4-HMAC-SHA256 Credential=key/20130524/us-east-1/s3/aws4_request,\
         SignedHeaders={},Signature={seed}",
        SIGNED.join(";")
    );
    let mut request = Request::put("/bucket/key").header(AUTHORIZATION, authorization);
    for (name, value) in headers {
        request = request.header(name, value);
    }
    (request.body(Body::empty()).expect("valid"), seed)
}

/// Signs with the library's functions.
struct Sender {
    key: [u8; 32],
    previous: String,
}

impl Sender {
    fn new(length: usize) -> Self {
        let key = s3s_sigv4::derive_signing_key(SECRET, &date(), SCOPE.0, SCOPE.1);
        Self { key, previous: request(length).1 }
    }

    fn sign(&self, text: &str) -> String {
        hex(s3s_sigv4::calculate_signature_with_key(text, &self.key))
    }

    fn chunk(&mut self, bytes: &[u8]) -> Vec<u8> {
        let data = [Bytes::copy_from_slice(bytes)];
        let data = if bytes.is_empty() { &[][..] } else { &data[..] };
        let (region, service) = SCOPE;
        let text =
            s3s_sigv4::create_chunk_string_to_sign(&date(), region, service, &self.previous, data);
        self.previous = self.sign(&text);
        let line = format!("{:x};chunk-signature={}\r\n", bytes.len(), self.previous);
        let end = if bytes.is_empty() { &b""[..] } else { b"\r\n" };
        [line.as_bytes(), bytes, end].concat()
    }

    /// The end of a body, with a trailer or without.
    fn end(&mut self, trailer: Option<&str>) -> Vec<u8> {
        let mut end = self.chunk(b"");
        if let Some(trailer) = trailer {
            let (region, service) = SCOPE;
            let text = s3s_sigv4::create_trailer_string_to_sign(
                &date(),
                region,
                service,
                &self.previous,
                format!("{trailer}\n").as_bytes(),
            );
            let signature = self.sign(&text);
            let lines = format!("{trailer}\r\nx-amz-trailer-signature:{signature}\r\n");
            end.extend_from_slice(lines.as_bytes());
        }
        end.extend_from_slice(b"\r\n");
        end
    }
}

fn travelling(body: &[u8], step: usize) -> Body {
    let pieces: Vec<_> = body.chunks(step).map(Bytes::copy_from_slice).collect();
    let frames = stream::iter(pieces).map(|piece| Ok::<_, StdError>(Frame::data(piece)));
    Body::http_body(StreamBody::new(frames))
}

/// The bytes of an object, or the error that the client gets.
type Read = Result<Vec<u8>, Code>;

async fn gather(mut stream: impl Stream<Item = Result<Bytes, StdError>> + Unpin) -> Read {
    let mut read = Vec::new();
    while let Some(piece) = stream.next().await {
        match piece {
            Ok(piece) => read.extend_from_slice(&piece),
            Err(error) => return Err(Failure::from(ObjectError::Body(error)).code),
        }
    }
    Ok(read)
}

/// Records what the library reads.
#[derive(Clone, Default)]
struct Judge(Arc<Mutex<Option<Read>>>);

#[async_trait::async_trait]
impl S3 for Judge {
    async fn put_object(
        &self,
        request: S3Request<PutObjectInput>,
    ) -> S3Result<S3Response<PutObjectOutput>> {
        let read = gather(request.input.body.expect("there")).await;
        *self.0.lock().expect("one thread") = Some(read);
        Ok(S3Response::new(PutObjectOutput::default()))
    }
}

fn by_library(body: &[u8], step: usize, length: usize) -> Read {
    let mut config = S3Config::default();
    config.aws_chunked_stream_max_chunk_size = CHUNK_MAX;
    // The request has a date in 2013.
    config.presigned_url_max_skew_time_secs = u32::MAX;
    let judge = Judge::default();
    let mut library = S3ServiceBuilder::new(judge.clone());
    library.set_config(Arc::new(StaticConfigProvider::new(Arc::new(config))));
    library.set_auth(SimpleAuth::from_single("key", SECRET));
    let request = request(length).0.map(|_| travelling(body, step));
    let answer = library.build().call(request).now_or_never().expect("nothing is waited for");
    let read = judge.0.lock().expect("one thread").take();
    read.unwrap_or_else(|| panic!("{answer:?}"))
}

fn read_here(body: &[u8], step: usize, length: usize) -> (Read, Option<HeaderMap>) {
    let chain = Chain::new(SECRET, &date(), SCOPE, &request(length).1);
    let reader = ChunkReader::new(chain, length as u64);
    let mut chunks = ChunkedBody::new(travelling(body, step), reader);
    let read = gather(&mut chunks).now_or_never().expect("all of it is there");
    (read, chunks.trailers)
}

fn object(len: usize) -> Vec<u8> {
    (0..len).map(|at| u8::try_from(at * 7 % 251).expect("small")).collect()
}

/// An object in chunks of these sizes, for a request that announces a length.
fn encode(sizes: &[usize], announced: usize, trailer: Option<&str>) -> (Vec<u8>, Vec<u8>) {
    let object = object(sizes.iter().sum());
    let (mut sender, mut body, mut left) = (Sender::new(announced), Vec::new(), &object[..]);
    for size in sizes {
        let (chunk, rest) = left.split_at(*size);
        body.extend(sender.chunk(chunk));
        left = rest;
    }
    body.extend(sender.end(trailer));
    (object, body)
}

const TRAILER: Option<&str> = Some("x-amz-checksum-crc32:AAAAAA==");

#[test]
fn any_split_of_the_bytes_gives_the_same_object_and_trailers() {
    let (object, body) = encode(&[100, 1, 300], 401, TRAILER);
    for step in 1..=body.len() {
        let (read, trailers) = read_here(&body, step, object.len());
        assert_eq!(read.as_ref(), Ok(&object), "{step}");
        let trailers = trailers.expect("there");
        assert_eq!(trailers.len(), 1);
        assert_eq!(trailers["x-amz-checksum-crc32"], "AAAAAA==");
    }
}

#[test]
fn every_signature_counts() {
    let (object, body) = encode(&[100, 50, 300], 450, TRAILER);
    let marks: Vec<_> =
        (0..body.len()).filter(|at| body[*at..].starts_with(b"signature")).collect();
    assert_eq!(marks.len(), 5, "three chunks, the last one and the trailer");
    for mark in marks {
        let mut forged = body.clone();
        let digit = &mut forged[mark + 20];
        *digit = if *digit == b'0' { b'1' } else { b'0' };
        let told = read_here(&forged, 64, object.len()).0;
        assert_eq!(told, Err(Code::SignatureDoesNotMatch), "{mark}");
        assert_eq!(told, by_library(&forged, 64, object.len()), "{mark}");
    }
}

#[test]
fn a_body_that_ends_early_is_not_a_shorter_one() {
    let (object, body) = encode(&[100, 50], 150, None);
    // The line end after the last chunk is not required.
    for len in 0..body.len() - 2 {
        let told = read_here(&body[..len], 64, object.len()).0;
        assert_eq!(told, Err(Code::IncompleteBody), "{len}");
    }
}

#[test]
fn what_is_malformed_or_too_large_is_refused() {
    let signature = "0".repeat(64);
    for (line, code) in [
        (format!("zz;chunk-signature={signature}\r\n"), Code::IncompleteBody),
        (format!("+5;chunk-signature={signature}\r\n"), Code::IncompleteBody),
        (format!(";chunk-signature={signature}\r\n"), Code::IncompleteBody),
        ("5\r\nhello\r\n".to_owned(), Code::IncompleteBody),
        (format!("5;chunk-signature={signature}0\r\n"), Code::IncompleteBody),
        (format!("1000001;chunk-signature={signature}\r\n"), Code::EntityTooLarge),
        ("5".repeat(1_025), Code::InvalidRequest),
    ] {
        assert_eq!(read_here(line.as_bytes(), 2_000, 32 << 20).0, Err(code), "{line}");
    }
    let many = "a:b\r\n".repeat(101);
    let long = format!("a:{}\r\n", "b".repeat(16 << 10));
    for trailers in [many, long] {
        let mut body = Sender::new(0).chunk(b"");
        body.extend_from_slice(trailers.as_bytes());
        assert_eq!(read_here(&body, 500, 0).0, Err(Code::MalformedTrailer));
        assert_eq!(by_library(&body, 500, 0), Err(Code::MalformedTrailer));
    }
}

proptest! {
    #[test]
    fn the_library_reads_the_same(
        sizes in prop::collection::vec(1..3_000_usize, 0..6),
        step in 1..5_000_usize,
        has_trailer: bool,
        off in prop::option::weighted(0.2, -1..=1_isize),
        change in prop::option::of((any::<prop::sample::Index>(), 1..=255_u8)),
    ) {
        // One fault at a time: which of two is reported first does not matter.
        let off = off.filter(|_| change.is_none()).unwrap_or(0);
        let length = sizes.iter().sum::<usize>().saturating_add_signed(off);
        let (object, mut body) = encode(&sizes, length, TRAILER.filter(|_| has_trailer));
        if let Some((at, bits)) = change {
            let at = at.index(body.len());
            body[at] ^= bits;
        }
        let told = read_here(&body, step, length).0;
        if change.is_none() && length == object.len() {
            prop_assert_eq!(told.as_ref(), Ok(&object));
        }
        prop_assert_eq!(told, by_library(&body, step, length));
    }
}
