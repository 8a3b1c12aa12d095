//! What the readers of multipart forms share.

use bytes::Bytes;
use futures::Stream;
use s3s_multipart::{Boundary, Part, parse_content_disposition};

use crate::failure::Failure;

pub(crate) type Piece = Result<Bytes, s3s_multipart::Error>;

/// `None` if the body is no multipart form.
pub(crate) fn boundary(request: &super::Exchange<'_>) -> Option<Boundary> {
    let content_type = request.header(hyper::header::CONTENT_TYPE)?;
    let boundary = content_type.split(';').find_map(|it| it.trim().strip_prefix("boundary="))?;
    Boundary::new(boundary.trim_matches('"').as_bytes()).ok()
}

/// The name of a part, and that of its file.
pub(crate) async fn disposition(
    part: &mut Part<'_, impl Stream<Item = Piece> + Send + Unpin>,
) -> Result<(String, String), Failure> {
    let mut names = Default::default();
    while let Some(header) = part.next_header().await.map_err(malformed)? {
        let is_it = header.name.eq_ignore_ascii_case("content-disposition");
        if let Some(found) = parse_content_disposition(header.value).filter(|_| is_it) {
            let text =
                |it: Option<&[u8]>| String::from_utf8_lossy(it.unwrap_or_default()).into_owned();
            names = (text(found.name), text(found.file_name));
        }
    }
    Ok(names)
}

pub(crate) fn malformed(error: s3s_multipart::Error) -> Failure {
    match error {
        s3s_multipart::Error::StreamReadFailed(cause) if cause.is::<Failure>() => {
            *cause.downcast().expect("it is one")
        }
        other => Failure::invalid(format!("the body is not a form: {other}")),
    }
}
