//! Uploads through `XMLHttpRequest`, because `fetch` does not report their progress.

use coffer_mgmt_api::{CONSOLE_ACTS, CONSOLE_HEADER, Problem};
use js_sys::futures::JsFuture;
use js_sys::{Object, Promise};
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{ProgressEvent, XmlHttpRequest};

use crate::api::Failed;
use crate::browser::whole;
use crate::{s3_error, text};

/// One PUT request. Clones refer to the same request.
#[derive(Clone)]
pub(crate) struct Put(XmlHttpRequest);

impl Put {
    /// Prepares the request.
    pub(crate) fn open<'a>(
        url: &str,
        headers: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, Failed> {
        let request = XmlHttpRequest::new().map_err(|_| Failed::Away)?;
        request.open("PUT", url).map_err(|_| Failed::Away)?;
        for (name, value) in headers.into_iter().chain([(CONSOLE_HEADER, CONSOLE_ACTS)]) {
            request.set_request_header(name, value).map_err(|_| Failed::Away)?;
        }
        Ok(Self(request))
    }

    /// Sends bytes, a file or a form, and returns the response body. `progress` receives the
    /// number of bytes sent so far. Dropping the future aborts the request.
    pub(crate) async fn send(
        &self,
        body: &Object,
        mut progress: Box<dyn FnMut(u64)>,
    ) -> Result<String, Failed> {
        let request = &self.0;
        let on_progress = Closure::<dyn FnMut(ProgressEvent)>::new(move |event: ProgressEvent| {
            progress(whole(event.loaded()));
        });
        if let Ok(upload) = request.upload() {
            upload.set_onprogress(Some(on_progress.as_ref().unchecked_ref()));
        }
        let _abort = AbortOnDrop(self);
        let ended = Promise::new(&mut |resolve, _| request.set_onloadend(Some(&resolve)));
        request.send_with_opt_buffer_source(Some(body)).map_err(|_| Failed::Away)?;
        let _ = JsFuture::from(ended).await;
        let response = request.response_text().ok().flatten().unwrap_or_default();
        match request.status().unwrap_or_default() {
            0 => Err(Failed::Away),
            200..300 => Ok(response),
            status => Err(failure(status, &response)),
        }
    }

    /// The `ETag` header of the response.
    pub(crate) fn etag(&self) -> String {
        self.0.get_response_header("etag").ok().flatten().unwrap_or_default()
    }

    /// Makes a pending [`send`](Self::send) fail with [`Failed::Away`].
    pub(crate) fn abort(&self) {
        let _ = self.0.abort();
    }
}

struct AbortOnDrop<'a>(&'a Put);

impl Drop for AbortOnDrop<'_> {
    fn drop(&mut self) {
        // Aborting a finished request would discard its response headers.
        if self.0.0.ready_state() != XmlHttpRequest::DONE {
            self.0.abort();
        }
    }
}

/// An error of the gateway, of the management port, or of a proxy before them.
pub(crate) fn failure(status: u16, body: &str) -> Failed {
    if let Ok(problem) = serde_json::from_str(body) {
        return Failed::Problem(problem);
    }
    let element = |name| s3_error::element(body, name);
    let (title, hint, field) = Default::default();
    let (kind, request_id) = (element("Code"), element("RequestId"));
    let (kind, request_id) = (kind.unwrap_or_default(), request_id.unwrap_or_default());
    let detail = element("Message").unwrap_or_else(|| text::status(status));
    let code = kind.clone();
    Failed::Problem(Problem { kind, code, title, status, detail, request_id, hint, field })
}
