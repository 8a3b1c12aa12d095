//! A whole multipart upload as one operation: create it, send its parts in turn, complete it.

use std::time::Duration;

use super::client::{CallError, Client, Request};
use super::http::{Connection, Sink};
use super::listing::{element, error_code};
use super::uploads::{Upload, completion_of, tag_in};

/// The upload of one object, on one connection.
pub(super) struct MultipartPut<'a> {
    pub(super) client: &'a Client,
    pub(super) connection: &'a mut Connection,
    /// The encoded path of the object.
    pub(super) path: &'a str,
    /// For each request.
    pub(super) timeout: Duration,
}

impl MultipartPut<'_> {
    pub(super) async fn send(mut self, body: &[u8], part_size: usize) -> Result<(), CallError> {
        let created = self.post("uploads=", b"").await?;
        let id = element(&created, "UploadId").ok_or(CallError::Without("UploadId"))?;
        // Only for its queries: the key is already in the path.
        let upload = Upload { key: String::new(), id };
        let mut tags = Vec::new();
        for (number, part) in (1..).zip(body.chunks(part_size)) {
            let mut query = String::new();
            upload.write_query(number, &mut query);
            tags.push(self.put_part(&query, part).await?);
        }
        let mut query = String::new();
        upload.write_id(&mut query);
        let document = completion_of(tags.iter().map(String::as_str));
        let completed = self.post(&query, document.as_bytes()).await?;
        tag_in(&completed, "<CompleteMultipartUploadResult").map(drop)
    }

    async fn post(&mut self, query: &str, body: &[u8]) -> Result<Vec<u8>, CallError> {
        let request =
            Request { method: "POST", path: self.path, query, body, ..Request::default() };
        self.client.call_on(self.connection, request, self.timeout).await
    }

    /// Returns the part's entity tag.
    async fn put_part(&mut self, query: &str, body: &[u8]) -> Result<String, CallError> {
        let request = Request { method: "PUT", path: self.path, query, body, ..Request::default() };
        let mut head = Vec::new();
        self.client.head(request, &mut head);
        let mut response = PartResponse::default();
        let exchange = self.connection.exchange(&head, body, true, &mut response);
        let result = tokio::time::timeout(self.timeout, exchange).await;
        match result.map_err(|_| CallError::Timeout(self.timeout))??.status {
            200 => response.tag.ok_or(CallError::Without("ETag")),
            status => Err(CallError::Status { status, code: response.code.unwrap_or_default() }),
        }
    }
}

#[derive(Default)]
struct PartResponse {
    tag: Option<String>,
    code: Option<String>,
}

impl Sink for PartResponse {
    fn head(&mut self, bytes: &[u8]) {
        self.tag = String::from_utf8_lossy(bytes).lines().find_map(|line| {
            let (name, value) = line.split_once(':')?;
            name.eq_ignore_ascii_case("etag").then(|| value.trim().to_owned())
        });
    }

    fn take(&mut self, _status: u16, bytes: &[u8]) {
        self.code = self.code.take().or_else(|| error_code(bytes));
    }
}
