//! Uploads in chunks, whose bytes are passed on as they arrive.
//!
//! The protocol library keeps a whole chunk in memory until its signature is checked: up to 16 MiB,
//! for as long as the client takes to send it. Uploads do not need this, because nothing is
//! committed before the body has ended cleanly. So here the digest of a chunk is computed while its
//! bytes are passed on, and its signature is checked at its end. If the signature is wrong, the
//! body fails, and what was received is discarded. Documents are left to the library.
//!
//! ```text
//! 10000;chunk-signature=..\r\n <65536 bytes> \r\n  ...  0;chunk-signature=..\r\n trailers
//! ```
//!
//! Each signature covers the one before it; the first covers that of the request, and the last also
//! covers the trailers: <https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-streaming.html> and
//! `-trailers.html`. What is accepted and refused, and with which error, is the same as in the
//! library; the tests compare both.
//!
//! The fast path and anonymous uploads also read unsigned chunks here. Signatures are then optional.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::Stream;
use hyper::header::{AUTHORIZATION, HeaderMap, HeaderName, HeaderValue};
use s3s::stream::aws_chunked_stream::AwsChunkedStreamError as ChunkError;
use s3s::{Body, S3Request, StdError};
use s3s_sigv4::{AmzDate, AuthorizationV4};
use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

use crate::error::BodyFailure;
use crate::sha256::Sha256;

/// The most bytes of a chunk, and so of what is received before a forged chunk is noticed.
pub(crate) const CHUNK_MAX: usize = 16 << 20;
/// The most bytes of the line before a chunk.
const LINE_MAX: usize = 1 << 10;
/// The most bytes of all trailers.
const TRAILERS_MAX: usize = 16 << 10;
const TRAILER_COUNT_MAX: usize = 100;
const EMPTY_SHA256: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/// Checks the signatures of one body, each of which covers the one before.
#[derive(Clone)]
pub(crate) struct Chain {
    secret: Zeroizing<String>,
    date: AmzDate,
    region: String,
    service: String,
    /// Derived for the first signature: most unsigned bodies have none.
    key: Option<Zeroizing<[u8; 32]>>,
    previous: String,
}

impl Chain {
    /// The chain that begins with the signature of a request, which the protocol library has
    /// verified. `None` if the library does not read the body as chunks.
    pub(crate) fn of<T>(request: &S3Request<T>) -> Option<Self> {
        request.trailing_headers.as_ref()?;
        // A request that was signed again, or is read again, no longer has the client's signature.
        if let Some(chain) = request.extensions.get::<Self>() {
            return Some(chain.clone());
        }
        let secret = &request.credentials.as_ref()?.secret_key;
        let authorization = request.headers.get(AUTHORIZATION)?.to_str().ok()?;
        let authorization = AuthorizationV4::parse(authorization).ok()?;
        let date = AmzDate::parse(request.headers.get("x-amz-date")?.to_str().ok()?).ok()?;
        let credential = authorization.credential;
        let (region, service) = (credential.aws_region, credential.aws_service);
        Some(Self::new(secret.expose(), &date, (region, service), authorization.signature))
    }

    /// The chain that begins with the signature `seed`.
    pub(crate) fn new(
        secret: &str,
        date: &AmzDate,
        (region, service): (&str, &str),
        seed: &str,
    ) -> Self {
        Self {
            secret: Zeroizing::new(secret.to_owned()),
            date: date.clone(),
            region: region.to_owned(),
            service: service.to_owned(),
            key: None,
            previous: seed.to_owned(),
        }
    }

    /// Checks the next signature, which covers this text.
    fn check(&mut self, kind: &str, text: &str, signature: &str) -> Result<(), ChunkError> {
        let Self { secret, date, region, service, key, previous } = self;
        let key = key.get_or_insert_with(|| {
            Zeroizing::new(s3s_sigv4::derive_signing_key(secret, date, region, service))
        });
        let (time, scope) =
            (date.fmt_iso8601(), format!("{}/{region}/{service}/aws4_request", date.fmt_date()));
        let text = format!("AWS4-HMAC-SHA256-{kind}\n{time}\n{scope}\n{previous}\n{text}");
        let right = hex(s3s_sigv4::calculate_signature_with_key(&text, key));
        if !bool::from(right.as_bytes().ct_eq(signature.as_bytes())) {
            return Err(ChunkError::SignatureMismatch);
        }
        *previous = right;
        Ok(())
    }
}

/// Decodes a body in chunks. Pure.
pub(crate) struct ChunkReader {
    /// `None` for an anonymous request, in which no signature can be right.
    chain: Option<Chain>,
    needs_signatures: bool,
    /// Bytes of the object that are still to come.
    left: u64,
    place: Place,
    /// The bytes received so far of a line, of the end of a chunk, or of the trailers.
    text: Vec<u8>,
}

enum Place {
    /// In the line before a chunk.
    Line,
    /// In a chunk, or in the line end after its bytes.
    Chunk(Chunk),
    /// After the last chunk.
    Trailers,
}

struct Chunk {
    left: u64,
    signed: Option<Signed>,
    is_last: bool,
}

struct Signed {
    digest: Sha256,
    signature: String,
}

impl ChunkReader {
    /// For an object of `length` bytes.
    pub(crate) fn new(chain: Chain, length: u64) -> Self {
        Self { needs_signatures: true, ..Self::unsigned(chain, length) }
    }

    /// The same for a body whose chunks need no signatures.
    pub(crate) fn unsigned(chain: Chain, length: u64) -> Self {
        Self { chain: Some(chain), ..Self::anonymous(length) }
    }

    /// The same for a request without a signature.
    pub(crate) fn anonymous(length: u64) -> Self {
        Self {
            chain: None,
            needs_signatures: false,
            left: length,
            place: Place::Line,
            text: Vec::new(),
        }
    }

    /// Continues reading in `came`. Returns bytes of the object, or `None` once all of `came` is
    /// read.
    pub(crate) fn read(&mut self, came: &mut Bytes) -> Result<Option<Bytes>, ChunkError> {
        while !came.is_empty() {
            match &mut self.place {
                Place::Line => {
                    let end = came.iter().position(|byte| *byte == b'\n');
                    let part = came.split_to(end.map_or(came.len(), |end| end + 1));
                    if self.text.len() + part.len() > LINE_MAX {
                        let len = self.text.len() + part.len();
                        return Err(ChunkError::ChunkMetaTooLarge(len, LINE_MAX));
                    }
                    self.text.extend_from_slice(&part);
                    if end.is_some() {
                        self.begin_chunk()?;
                    }
                }
                Place::Chunk(chunk) if chunk.left > 0 => {
                    // At most as many bytes as have arrived.
                    let len = usize::try_from(chunk.left).map_or(came.len(), |l| l.min(came.len()));
                    let bytes = came.split_to(len);
                    if let Some(signed) = &mut chunk.signed {
                        signed.digest.update(&bytes);
                    }
                    chunk.left -= len as u64;
                    self.left -= len as u64;
                    return Ok(Some(bytes));
                }
                Place::Chunk(_) => {
                    self.text.extend_from_slice(&came.split_to(1));
                    match &self.text[..] {
                        b"\r" => {}
                        b"\r\n" => self.end_chunk()?,
                        _ => return Err(ChunkError::FormatError),
                    }
                }
                Place::Trailers => {
                    let len = self.text.len() + came.len();
                    if len > TRAILERS_MAX {
                        return Err(ChunkError::TrailersTooLarge(len, TRAILERS_MAX));
                    }
                    self.text.extend_from_slice(&std::mem::take(came));
                }
            }
        }
        Ok(None)
    }

    /// Begins a chunk, once the line before it is complete.
    fn begin_chunk(&mut self) -> Result<(), ChunkError> {
        let (size, signed) = match parse_line(&self.text) {
            Some((size, signature)) => (size, Some(Signed { digest: Sha256::new(), signature })),
            None if self.needs_signatures => return Err(ChunkError::FormatError),
            None => (parse_unsigned_line(&self.text).ok_or(ChunkError::FormatError)?, None),
        };
        self.text.clear();
        if signed.is_some() && size > CHUNK_MAX as u64 {
            let size = usize::try_from(size).unwrap_or(usize::MAX);
            return Err(ChunkError::ChunkDataTooLarge(size, CHUNK_MAX));
        }
        if size > self.left {
            return Err(ChunkError::LengthMismatch);
        }
        let is_last = size == 0;
        self.place = Place::Chunk(Chunk { left: size, signed, is_last });
        // The last chunk has no bytes, and the line end after it belongs to the trailers.
        if is_last { self.end_chunk() } else { Ok(()) }
    }

    /// Checks the signature of a chunk, once all of it has arrived.
    fn end_chunk(&mut self) -> Result<(), ChunkError> {
        self.text.clear();
        if let Place::Chunk(chunk) = std::mem::replace(&mut self.place, Place::Line) {
            if let Some(Signed { digest, signature }) = chunk.signed {
                let text = format!("{EMPTY_SHA256}\n{}", hex(digest.finalize()));
                let chain = self.chain.as_mut().ok_or(ChunkError::SignatureMismatch)?;
                chain.check("PAYLOAD", &text, &signature)?;
            }
            if chunk.is_last {
                self.place = Place::Trailers;
            }
        }
        Ok(())
    }

    /// Checks that the body is complete when it ends. Returns its trailers, if it has any.
    pub(crate) fn finish(&mut self) -> Result<Option<HeaderMap>, StdError> {
        match self.place {
            Place::Trailers => {}
            _ if self.needs_signatures => return Err(Box::new(BodyFailure::Cut)),
            // The caller then misses the announced trailer.
            Place::Line => self.text.clear(),
            Place::Chunk(_) => return Err(Box::new(ChunkError::Incomplete)),
        }
        let trailers = match &self.text[..] {
            b"" | b"\r\n" => None,
            text => Some(read_trailers(self.chain.as_mut(), text, self.needs_signatures)?),
        };
        if self.left > 0 {
            return Err(Box::new(ChunkError::Incomplete));
        }
        Ok(trailers)
    }
}

/// Size and signature of a chunk.
fn parse_line(line: &[u8]) -> Option<(u64, String)> {
    let (size, rest) = line.split_at(line.iter().position(|byte| *byte == b';')?);
    let signature = rest.strip_prefix(b";chunk-signature=")?.strip_suffix(b"\r\n")?;
    let is_size = !size.is_empty() && size.iter().all(u8::is_ascii_hexdigit);
    let size = str::from_utf8(size).ok().filter(|_| is_size)?;
    let size = u64::from_str_radix(size, 16).ok()?;
    (signature.len() == 64).then(|| (size, String::from_utf8_lossy(signature).into_owned()))
}

/// The size of a chunk. Like the library, this ignores text after the digits, unless it is an extension.
fn parse_unsigned_line(line: &[u8]) -> Option<u64> {
    let size =
        line.strip_suffix(b"\r\n").filter(|it| !it.contains(&b';') && !it.contains(&b'\r'))?;
    let digits = size.iter().take_while(|byte| byte.is_ascii_hexdigit()).count();
    u64::from_str_radix(str::from_utf8(&size[..digits]).ok()?, 16).ok()
}

/// Reads trailers and checks their signature, which is one of them.
fn read_trailers(
    chain: Option<&mut Chain>,
    text: &[u8],
    needs_signature: bool,
) -> Result<HeaderMap, ChunkError> {
    let text = str::from_utf8(text).map_err(|_| ChunkError::FormatError)?;
    let lines = text.split('\n').map(|line| line.strip_suffix('\r').unwrap_or(line));
    let (mut trailers, mut signature) = (Vec::new(), None);
    for (count, line) in lines.filter(|line| !line.is_empty()).enumerate() {
        if count == TRAILER_COUNT_MAX {
            return Err(ChunkError::TooManyTrailerHeaders(count + 1, TRAILER_COUNT_MAX));
        }
        let (name, value) = line.split_once(':').ok_or(ChunkError::FormatError)?;
        let (name, value) = (name.to_ascii_lowercase(), value.trim_matches([' ', '\t']));
        if name == "x-amz-trailer-signature" {
            signature = Some(value);
        } else {
            trailers.push((name, value));
        }
    }
    if needs_signature || signature.is_some() {
        trailers.sort_by(|a, b| a.0.cmp(&b.0));
        let signed = trailers.iter().flat_map(|(name, value)| [name.as_str(), ":", value, "\n"]);
        let signed: String = signed.collect();
        let digest = hex(Sha256::checksum(signed.as_bytes()));
        let chain = chain.ok_or(ChunkError::SignatureMismatch)?;
        chain.check("TRAILER", &digest, signature.ok_or(ChunkError::FormatError)?)?;
    }
    let mut headers = HeaderMap::with_capacity(trailers.len());
    for (name, value) in trailers {
        let name = HeaderName::try_from(name).map_err(|_| ChunkError::FormatError)?;
        headers.append(name, HeaderValue::from_str(value).map_err(|_| ChunkError::FormatError)?);
    }
    Ok(headers)
}

fn hex(sum: [u8; 32]) -> String {
    hex_simd::encode_to_string(sum, hex_simd::AsciiCase::Lower)
}

/// The bytes of an object that is sent in chunks.
pub(crate) struct ChunkedBody {
    body: Body,
    came: Bytes,
    reader: ChunkReader,
    /// Set once the stream has ended, if the body has trailers.
    pub(crate) trailers: Option<HeaderMap>,
}

impl ChunkedBody {
    /// Reads them from the body as it was sent.
    pub(crate) fn new(body: Body, reader: ChunkReader) -> Self {
        Self { body, came: Bytes::new(), reader, trailers: None }
    }
}

impl Stream for ChunkedBody {
    type Item = Result<Bytes, StdError>;

    /// Ends without an error only if every signature was right and every byte arrived.
    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = &mut *self;
        loop {
            if let Some(bytes) = this.reader.read(&mut this.came)? {
                return Poll::Ready(Some(Ok(bytes)));
            }
            match ready!(Pin::new(&mut this.body).poll_next(cx)?) {
                Some(came) => this.came = came,
                None => {
                    this.trailers = this.reader.finish()?;
                    return Poll::Ready(None);
                }
            }
        }
    }
}

/// Decodes any bytes, first as if they were such a body and then as if they were trailers.
pub(crate) fn read_any(bytes: &[u8]) {
    let date = AmzDate::parse("20130524T000000Z").expect("the example of the S3 API reference");
    let chain = || Chain::new("secret", &date, ("us-east-1", "s3"), EMPTY_SHA256);
    for mut reader in
        [ChunkReader::new, ChunkReader::unsigned].map(|new| new(chain(), bytes.len() as u64))
    {
        for piece in bytes.chunks(7) {
            let mut piece = Bytes::copy_from_slice(piece);
            while let Ok(Some(_)) = reader.read(&mut piece) {}
        }
        let _ = reader.finish();
    }
    let _ = read_trailers(Some(&mut chain()), bytes, true);
}

#[cfg(test)]
mod tests;
