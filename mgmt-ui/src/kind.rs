//! Chooses the preview for an object from its content type and file extension.

/// Extensions of text files, which clients often upload as `application/octet-stream`.
const TEXT_EXTENSIONS: &str = "c cfg conf cpp css go h htm html ini java js log properties py rb rs \
                               sh sql svg tf toml txt xml yaml yml";

/// How an object is previewed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Image,
    Audio,
    Video,
    Pdf,
    /// A zip or tar file, whose entries the server lists.
    Archive,
    Text(Syntax),
    /// There is no preview.
    Other,
}

/// How a text is rendered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Syntax {
    Plain,
    /// CSV or TSV.
    Delimited,
    /// JSON or JSON Lines.
    Json,
    Markdown,
}

/// The preview for this content type and file name. HTML and SVG can contain scripts, so they are
/// plain text.
pub(crate) fn of(content_type: &str, name: &str) -> Kind {
    let content_type = content_type.split(';').next().unwrap_or_default().trim();
    let content_type = content_type.to_ascii_lowercase();
    let (class, subtype) = content_type.split_once('/').unwrap_or_default();
    let name = name.to_ascii_lowercase();
    let name = name.replace(".tar.gz", ".tgz");
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    match (class, subtype, extension) {
        ("image", _, _) if subtype.starts_with("svg") => Kind::Text(Syntax::Plain),
        ("image", _, _) => Kind::Image,
        ("audio", _, _) => Kind::Audio,
        ("video", _, _) => Kind::Video,
        (_, "pdf", _) | (_, _, "pdf") => Kind::Pdf,
        (_, "zip" | "x-tar", _) | (_, _, "zip" | "jar" | "whl" | "tar" | "tgz" | "crate") => {
            Kind::Archive
        }
        // Clients label `data.csv.gz` as `text/csv`.
        (_, _, "gz" | "bz2" | "xz" | "zst") => Kind::Other,
        (_, "csv" | "tab-separated-values", _) | (_, _, "csv" | "tsv") => {
            Kind::Text(Syntax::Delimited)
        }
        (_, "markdown", _) | (_, _, "md" | "markdown") => Kind::Text(Syntax::Markdown),
        (_, "jsonl", _) | (_, _, "json" | "jsonl" | "ndjson") => Kind::Text(Syntax::Json),
        _ if subtype.ends_with("json") => Kind::Text(Syntax::Json),
        (_, _, "png" | "jpg" | "jpeg" | "gif" | "webp" | "avif") => Kind::Image,
        (_, _, "mp3" | "wav" | "flac" | "ogg" | "m4a") => Kind::Audio,
        (_, _, "mp4" | "webm" | "mov") => Kind::Video,
        _ if class == "text"
            || ["xml", "yaml", "javascript"].iter().any(|end| subtype.ends_with(end))
            || TEXT_EXTENSIONS.split(' ').any(|known| known == extension) =>
        {
            Kind::Text(Syntax::Plain)
        }
        _ => Kind::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_preview_follows_type_and_extension() {
        for (content_type, name, kind) in [
            ("image/jpeg", "a", Kind::Image),
            ("binary/octet-stream", "a.PNG", Kind::Image),
            ("video/mp4", "a", Kind::Video),
            ("audio/ogg", "a", Kind::Audio),
            ("", "a.pdf", Kind::Pdf),
            ("application/gzip", "a.tar.gz", Kind::Archive),
            ("text/csv", "a.csv.gz", Kind::Other),
            ("application/vnd.ms-excel", "a.csv", Kind::Text(Syntax::Delimited)),
            ("application/x-ndjson", "a", Kind::Text(Syntax::Json)),
            ("text/plain", "README.md", Kind::Text(Syntax::Markdown)),
            ("binary/octet-stream", "a.TOML", Kind::Text(Syntax::Plain)),
            ("binary/octet-stream", "a.exe", Kind::Other),
            ("", "", Kind::Other),
        ] {
            assert_eq!(of(content_type, name), kind, "{content_type} {name}");
        }
    }

    #[test]
    fn markup_that_could_run_is_plain_text() {
        for (content_type, name) in
            [("Image/SVG+XML; charset=utf-8", "a.png"), ("text/html", "a"), ("", "a.svg")]
        {
            assert_eq!(of(content_type, name), Kind::Text(Syntax::Plain), "{content_type} {name}");
        }
    }
}
