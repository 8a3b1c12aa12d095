//! One file on its way: in one piece if it is small, else in parts.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::fmt::Write as _;
use std::rc::Rc;
use std::sync::LazyLock;

use coffer_mgmt_api::{ListParts, ListUploads, Part, Upload};
use coffer_types::ObjectKey;
use crc::{CRC_64_NVME, Crc, Table};
use futures::stream::{self, StreamExt, TryStreamExt};
use gloo_net::http::Method;
use js_sys::Uint8Array;
use js_sys::futures::JsFuture;
use leptos::prelude::*;
use web_sys::Blob;

use super::batch::{AT_ONCE, Batch};
use super::{Job, Uploads};
use crate::api::{self, Failed};
use crate::{browser, plan, s3, s3_error, text};

/// How many open uploads of the same key are looked at, the newest first.
const LOOKED_AT: usize = 3;
/// How often a multipart upload is begun, if a proxy rejects its parts.
const TRIES: usize = 3;
/// Milliseconds for the server to commit a request that it had received before it was aborted.
const SETTLE: i32 = 1_000;
const SUM_HEADER: &str = "x-amz-checksum-crc64nvme";
/// Bytes that are hashed at once.
const PIECE: u32 = 256 << 10;

/// Its tables are computed when they are needed: they are larger than the pages of the console.
static SUM: LazyLock<Crc<u64, Table<16>>> =
    LazyLock::new(|| Crc::<u64, Table<16>>::new(&CRC_64_NVME));

/// Sends one file.
pub(super) struct Sender<'a> {
    uploads: Uploads,
    batch: &'a Batch,
    job: &'a Job,
    /// Whether an object with this key may be replaced.
    replaces: bool,
    /// The ID of its multipart upload, once it has one.
    upload: RefCell<Option<String>>,
    /// Whether a request that would store the object has had no definite response.
    may_be_stored: Cell<bool>,
}

/// Why a file is not stored.
pub(super) enum Stop {
    /// Its key is taken.
    Taken,
    /// A proxy refuses bodies of this size.
    TooLarge,
    /// Its batch was canceled.
    Canceled,
    /// The server says why, or the file cannot be read any more.
    Failed(String),
}

/// An upload that goes on.
struct Open {
    id: String,
    part_size: u64,
    /// The parts that an earlier attempt has stored.
    stored: HashMap<u16, Part>,
}

impl<'a> Sender<'a> {
    pub(super) fn new(uploads: Uploads, batch: &'a Batch, job: &'a Job, replaces: bool) -> Self {
        let (upload, may_be_stored) = Default::default();
        Self { uploads, batch, job, replaces, upload, may_be_stored }
    }

    /// Sends the file. What fails on the way is tried again.
    pub(super) async fn send(&self) -> Result<(), Stop> {
        let stop = match self.batch.unless_canceled(Box::pin(self.transfer())).await {
            // The key may be taken by an earlier attempt, whose response was lost.
            Some(Err(Stop::Taken)) => Stop::Taken,
            Some(sent) => return sent,
            None => Stop::Canceled,
        };
        self.discard_parts().await;
        if !self.may_be_stored.get() {
            return Err(stop);
        }
        browser::sleep(SETTLE).await;
        match self.is_stored().await {
            Some(true) => Ok(()),
            Some(false) => Err(stop),
            None => Err(Stop::Failed(text::upload_outcome_unknown())),
        }
    }

    /// This also makes a completion fail that is still on its way. If it does not succeed, the
    /// bucket's settings list the upload.
    async fn discard_parts(&self) {
        if let Some(id) = self.upload.take().filter(|_| self.uploads.is_signed_in(self.batch)) {
            let _ = s3::abort_upload(&self.batch.bucket, &self.job.key, &id).await;
        }
    }

    /// Whether the object has this file's content; `None` if that cannot be checked.
    async fn is_stored(&self) -> Option<bool> {
        if !self.uploads.is_signed_in(self.batch) {
            return None;
        }
        let mode = [("x-amz-checksum-mode".to_owned(), "ENABLED".to_owned())];
        let headers = match s3::call(Method::HEAD, &self.url(&[]), &mode, "").await {
            Ok(response) => response.headers(),
            Err(failed) => return (failed.status() == 404).then_some(false),
        };
        let Some(stored) = headers.get(SUM_HEADER) else { return Some(false) };
        let (mut digest, mut first) = (SUM.digest(), 0);
        while first < self.size() {
            let end = self.size().min(first + plan::PART);
            let (bytes, _) = read(&slice(&self.job.file, first, end).ok()?).await.ok()?;
            digest.update(&bytes.to_vec());
            first = end;
        }
        Some(stored == sum_header(digest.finalize()).1)
    }

    /// Sends a request that stores the object.
    async fn commit<T>(
        &self,
        request: impl Future<Output = Result<T, Failed>>,
    ) -> Result<(), Failed> {
        let before = self.may_be_stored.replace(true);
        request.await.map(drop).inspect_err(|failed| {
            if (400..500).contains(&failed.status()) {
                self.may_be_stored.set(before);
            }
        })
    }

    async fn transfer(&self) -> Result<(), Stop> {
        let whole_max = if self.is_small() { plan::SMALL_PART } else { plan::PART };
        if self.size() <= whole_max {
            match self.in_one_piece().await {
                Err(Stop::TooLarge) => self.uploads.small.set(true),
                sent => return sent,
            }
        }
        for _ in 0..TRIES {
            match self.in_parts().await {
                Err(Stop::TooLarge) if !self.is_small() => self.uploads.small.set(true),
                Err(Stop::TooLarge) => break,
                sent => return sent,
            }
        }
        Err(Stop::Failed(text::too_large_for_proxy()))
    }

    fn size(&self) -> u64 {
        self.job.size
    }

    fn is_small(&self) -> bool {
        self.uploads.small.get_untracked()
    }

    fn url(&self, query: &[(&str, &str)]) -> String {
        s3::url(&self.batch.bucket, &self.job.key, query)
    }

    fn key(&self) -> Result<ObjectKey, Stop> {
        ObjectKey::parse(self.job.key.as_str()).map_err(|error| Stop::Failed(error.to_string()))
    }

    /// Headers of the request that makes the object.
    fn condition(&self) -> Vec<(String, String)> {
        let free = ("if-none-match".to_owned(), "*".to_owned());
        if self.replaces { Vec::new() } else { vec![free] }
    }

    fn described(&self, mut headers: Vec<(String, String)>) -> Vec<(String, String)> {
        let kind = self.job.file.type_();
        let kind = if kind.is_empty() { "application/octet-stream".to_owned() } else { kind };
        headers.push(("content-type".to_owned(), kind));
        headers
    }

    async fn in_one_piece(&self) -> Result<(), Stop> {
        let (bytes, sum) = read(&self.job.file).await?;
        let mut headers = self.described(self.condition());
        headers.push(sum_header(sum));
        let url = self.url(&[]);
        self.insist(async || self.commit(self.bytes(&url, &headers, &bytes)).await).await
    }

    async fn in_parts(&self) -> Result<(), Stop> {
        if !self.replaces && self.is_taken().await? {
            return Err(Stop::Taken);
        }
        let open = match self.find().await? {
            Some(open) => open,
            None => self.begin().await?,
        };
        *self.upload.borrow_mut() = Some(open.id.clone());
        let parts = plan::parts(self.size(), open.part_size);
        let parts = parts.ok_or_else(|| Stop::Failed(text::too_large_for_proxy()))?;
        let (mut etags, mut missing) = (BTreeMap::new(), Vec::new());
        for (number, first, end) in parts {
            match open.stored.get(&number).filter(|part| part.size == end - first) {
                Some(part) if part.crc64nvme == Some(hex(self.sum(first, end).await?)) => {
                    etags.insert(number, part.etag.clone());
                    self.batch.sent.update(|sent| *sent += part.size);
                    self.batch.found.update(|found| *found += part.size);
                }
                _ => missing.push((number, first, end)),
            }
        }
        let sending = stream::iter(missing).map(|part| self.part(&open.id, part));
        etags.extend(sending.buffer_unordered(AT_ONCE).try_collect::<Vec<_>>().await?);
        self.complete(&open.id, &etags).await
    }

    async fn is_taken(&self) -> Result<bool, Stop> {
        let key = self.key()?;
        let url = s3::url(&self.batch.bucket, key.as_str(), &[]);
        let look = async || match s3::call(Method::HEAD, &url, &[], "").await {
            Ok(_) => Ok(true),
            // For a valid key: the object exists, but needs a customer's key or a disabled one.
            Err(failed) if failed.status() == 400 => Ok(true),
            // Whoever may not list is not told; then the server looks when the upload is complete.
            Err(failed) if matches!(failed.status(), 403 | 404) => Ok(false),
            Err(failed) => Err(failed),
        };
        self.insist(look).await
    }

    /// The newest open upload of this key that has a part of this file.
    async fn find(&self) -> Result<Option<Open>, Stop> {
        let list = ListUploads { prefix: String::new(), key: Some(self.key()?), after: None };
        let look = async || match api::call(&self.batch.bucket, &list).await {
            // Whoever may not see open uploads begins anew.
            Err(failed) if failed.status() == 403 => Ok(Vec::new()),
            listed => listed.map(|listed| listed.uploads),
        };
        let listed = self.insist(look).await?;
        for Upload { id, .. } in listed.into_iter().rev().take(LOOKED_AT) {
            let have = self.have(&id).await?;
            let Some(part) = have.values().max_by_key(|part| part.size) else {
                continue;
            };
            let first = u64::from(part.number - 1) * part.size;
            let fits = part.size > 0
                && first + part.size <= self.size()
                && (part.size <= plan::SMALL_PART || !self.is_small());
            if fits && part.crc64nvme == Some(hex(self.sum(first, first + part.size).await?)) {
                return Ok(Some(Open { id, part_size: part.size, stored: have }));
            }
        }
        Ok(None)
    }

    async fn begin(&self) -> Result<Open, Stop> {
        let part_size =
            if self.is_small() { plan::SMALL_PART } else { plan::part_size(self.size()) };
        let kinds =
            [("x-amz-checksum-algorithm", "CRC64NVME"), ("x-amz-checksum-type", "FULL_OBJECT")];
        let kinds = kinds.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let headers = self.described(kinds.into());
        let url = self.url(&[("uploads", "")]);
        let begin = async || {
            let begun = s3::call(Method::POST, &url, &headers, "").await?;
            let text = begun.text().await.map_err(|_| Failed::Away)?;
            s3_error::element(&text, "UploadId").ok_or(Failed::Away)
        };
        Ok(Open { id: self.insist(begin).await?, part_size, stored: HashMap::new() })
    }

    /// The stored parts of an upload. There are none if it has just ended, or if the user may not
    /// list them: uploading needs only `s3:PutObject`.
    async fn have(&self, upload: &str) -> Result<HashMap<u16, Part>, Stop> {
        let mut have = HashMap::new();
        let mut list = ListParts { key: self.key()?, upload: upload.to_owned(), after: 0 };
        loop {
            let request = async || match api::call(&self.batch.bucket, &list).await {
                Err(failed) if matches!(failed.status(), 403 | 404) => Ok(None),
                page => page.map(Some),
            };
            let Some(page) = self.insist(request).await? else { return Ok(HashMap::new()) };
            list.after = page.parts.last().map_or(list.after, |part| part.number);
            have.extend(page.parts.into_iter().map(|part| (part.number, part)));
            if !page.more {
                return Ok(have);
            }
        }
    }

    /// Uploads a part, and returns its number and ETag.
    async fn part(&self, upload: &str, part: (u16, u64, u64)) -> Result<(u16, String), Stop> {
        let (number, first, end) = part;
        let (bytes, sum) = read(&slice(&self.job.file, first, end)?).await?;
        let url = self.url(&[("partNumber", &number.to_string()), ("uploadId", upload)]);
        let headers = [sum_header(sum)];
        Ok((number, self.insist(async || self.bytes(&url, &headers, &bytes).await).await?))
    }

    /// The ETags make this fail if another client has replaced a part meanwhile.
    async fn complete(&self, upload: &str, etags: &BTreeMap<u16, String>) -> Result<(), Stop> {
        let mut list = String::from("<CompleteMultipartUpload>");
        for (number, etag) in etags {
            let _ =
                write!(list, "<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>");
        }
        list.push_str("</CompleteMultipartUpload>");
        let url = self.url(&[("uploadId", upload)]);
        let headers = self.condition();
        let complete = async || self.commit(s3::call(Method::POST, &url, &headers, &list)).await;
        self.insist(complete).await
    }

    /// Sends bytes, and counts them while they go. Returns their ETag.
    async fn bytes(
        &self,
        url: &str,
        headers: &[(String, String)],
        body: &Uint8Array,
    ) -> Result<String, Failed> {
        let length = u64::from(body.length());
        let (gone, sent) = (Rc::new(Cell::new(0)), self.batch.sent.clone());
        let count = {
            let (gone, sent) = (Rc::clone(&gone), sent.clone());
            move |loaded: u64| {
                let loaded = loaded.min(length);
                sent.update(|sent| *sent = (*sent + loaded).saturating_sub(gone.get()));
                gone.set(loaded);
            }
        };
        let answer = s3::put(url, headers, body, count).await;
        let counted = if answer.is_ok() { length } else { 0 };
        sent.update(|sent| *sent = (*sent + counted).saturating_sub(gone.get()));
        answer
    }

    /// Tries until the server has answered, however long it is away.
    async fn insist<T>(&self, attempt: impl AsyncFn() -> Result<T, Failed>) -> Result<T, Stop> {
        let mut wait = 500;
        loop {
            self.uploads.may_send(self.batch).await;
            let in_flight = super::InFlight::new(self.uploads);
            let response = attempt().await;
            drop(in_flight);
            let failed = match response {
                Ok(answer) => {
                    if self.batch.trouble.with_untracked(Option::is_some) {
                        self.batch.trouble.set(None);
                    }
                    return Ok(answer);
                }
                Err(failed) => failed,
            };
            match failed.status() {
                412 => return Err(Stop::Taken),
                413 => return Err(Stop::TooLarge),
                // Gone, signed out, too slow or too busy: that passes.
                0 | 401 | 408 | 429 | 502..=504 => {}
                _ if failed.is("RequestTimeout") => {}
                _ => return Err(Stop::Failed(failed.words().0)),
            }
            self.batch.trouble.set(Some(failed.words().0));
            browser::sleep(wait).await;
            wait = (wait * 2).min(8_000);
        }
    }

    async fn sum(&self, first: u64, end: u64) -> Result<u64, Stop> {
        read(&slice(&self.job.file, first, end)?).await.map(|(_, sum)| sum)
    }
}

#[allow(clippy::cast_precision_loss)] // files are smaller than 2^53 bytes
fn slice(file: &Blob, first: u64, end: u64) -> Result<Blob, Stop> {
    file.slice_with_f64_and_f64(first as f64, end as f64).map_err(|_| unreadable())
}

/// A file or a part of it, and its CRC-64/NVME.
async fn read(bytes: &Blob) -> Result<(Uint8Array, u64), Stop> {
    let bytes = JsFuture::from(bytes.array_buffer()).await.map_err(|_| unreadable())?;
    let bytes = Uint8Array::new(&bytes);
    let mut digest = SUM.digest();
    let mut first = 0;
    while first < bytes.length() {
        let end = bytes.length().min(first + PIECE);
        digest.update(&bytes.subarray(first, end).to_vec());
        first = end;
    }
    Ok((bytes, digest.finalize()))
}

/// The file was changed or removed since it was chosen.
fn unreadable() -> Stop {
    Stop::Failed(text::unreadable_file())
}

fn hex(sum: u64) -> String {
    format!("{sum:016x}")
}

fn sum_header(sum: u64) -> (String, String) {
    let letters: String = sum.to_be_bytes().map(char::from).iter().collect();
    let sum = window().btoa(&letters).expect("each letter is a byte");
    (SUM_HEADER.to_owned(), sum)
}
