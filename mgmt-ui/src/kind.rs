//! What an object is, as far as the console shows it.

/// The most bytes of a text that is shown.
const TEXT_MAX: u64 = 1 << 20;
/// Endings of files that are texts, whatever their content type says.
const TEXTS: [&str; 16] = [
    "cfg", "conf", "csv", "htm", "html", "ini", "json", "log", "md", "sql", "svg", "toml", "txt",
    "xml", "yaml", "yml",
];

/// How something is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// As a picture.
    Picture,
    /// With a player.
    Sound,
    /// With a player.
    Film,
    /// As text.
    Text,
    /// Not at all.
    Other,
}

/// What an object of this content type, name and size is. An SVG can contain scripts, so it is a
/// text.
pub(crate) fn of(content_type: &str, name: &str, size: u64) -> Kind {
    let content_type = content_type.split(';').next().unwrap_or_default().trim();
    let content_type = content_type.to_ascii_lowercase();
    let (class, kind) = content_type.split_once('/').unwrap_or_default();
    let ending = name.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase());
    let has_text = kind.ends_with("json") || kind.ends_with("xml") || kind.ends_with("yaml");
    match class {
        "image" if !kind.starts_with("svg") => Kind::Picture,
        "audio" => Kind::Sound,
        "video" => Kind::Film,
        _ if size > TEXT_MAX => Kind::Other,
        "text" | "image" => Kind::Text,
        _ if has_text || ending.is_some_and(|it| TEXTS.contains(&it.as_str())) => Kind::Text,
        _ => Kind::Other,
    }
}

/// Whether bytes that were read as UTF-8 are a text, and would be the same when they are written.
pub(crate) fn is_text(read: &str) -> bool {
    !read.contains(['\0', '\u{fffd}'])
        && with_line_ends(&read.replace('\r', ""), read.contains('\r')) == read
}

/// A text as it is stored. Browsers end each line of a text area with `\n`, whatever it had before.
pub(crate) fn with_line_ends(typed: &str, crlf: bool) -> String {
    if crlf { typed.replace('\n', "\r\n") } else { typed.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_shown_that_could_run() {
        for (content_type, name, kind) in [
            ("image/jpeg", "a", Kind::Picture),
            ("Image/SVG+XML; charset=utf-8", "a", Kind::Text),
            ("text/html", "a.html", Kind::Text),
            ("video/mp4", "a", Kind::Film),
            ("audio/ogg", "a", Kind::Sound),
            ("application/json", "a", Kind::Text),
            ("binary/octet-stream", "a.TOML", Kind::Text),
            ("binary/octet-stream", "a.exe", Kind::Other),
            ("", "", Kind::Other),
        ] {
            assert_eq!(of(content_type, name, 10), kind, "{content_type} {name}");
        }
        assert_eq!(of("text/plain", "a", TEXT_MAX + 1), Kind::Other);
        assert_eq!(of("video/mp4", "a", u64::MAX), Kind::Film);
        assert!(is_text("a\r\nb") && !is_text("a\r\nb\n") && !is_text("a\rb"));
        assert!(is_text("a\nb") && !is_text("a\u{fffd}"));
    }
}
