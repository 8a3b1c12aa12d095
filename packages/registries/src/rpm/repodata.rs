//! Reads an upstream's `repomd.xml`, and its lists one package at a time.

use std::io::{self, Read};

use coffer_types::Timestamp;
use quick_xml::events::Event;
use serde::Deserialize;

use crate::archive;
use crate::checksum::Checksum;
use crate::index::{PACKAGES_MAX, unpacked_max};
use crate::text::without_bom;

const ELEMENT_MAX: u64 = 32 << 20;
/// Lists nest five deep. The parser keeps the name of each open element.
pub(super) const DEPTH_MAX: usize = 16;
/// `repomd.xml` has a few kilobytes, and is parsed for many requests.
const REPOMD_MAX: usize = 256 << 10;

#[derive(Deserialize)]
pub(super) struct Repomd {
    pub(super) data: Vec<Entry>,
}

/// A `data` element of `repomd.xml`, or a `package` of either list.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Entry {
    #[serde(rename = "@type")]
    pub(super) kind: String,
    #[serde(rename = "@pkgid")]
    pub(super) id: String,
    pub(super) name: String,
    pub(super) arch: String,
    pub(super) checksum: Element,
    pub(super) location: Element,
    version: Element,
    time: Element,
    format: Details,
    timestamp: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Element {
    #[serde(rename = "$text")]
    pub(super) text: String,
    #[serde(rename = "@href")]
    pub(super) href: String,
    #[serde(rename = "@type")]
    kind: String,
    #[serde(rename = "@epoch")]
    epoch: String,
    #[serde(rename = "@ver")]
    version: String,
    #[serde(rename = "@rel")]
    release: String,
    #[serde(rename = "@file")]
    seconds: String,
}

#[derive(Default, Deserialize)]
struct Details {
    #[serde(default, alias = "rpm:obsoletes")]
    obsoletes: Relations,
}

#[derive(Default, Deserialize)]
struct Relations {
    #[serde(default, alias = "rpm:entry")]
    entry: Vec<Relation>,
}

#[derive(Deserialize)]
struct Relation {
    #[serde(rename = "@name")]
    name: String,
}

impl Repomd {
    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        if bytes.len() > REPOMD_MAX {
            return None;
        }
        let parsed: Self =
            quick_xml::de::from_str(str::from_utf8(without_bom(bytes)).ok()?).ok()?;
        parsed.get("primary").is_some().then_some(parsed)
    }

    /// The date of its newest list, in seconds since 1970, which is what dnf compares. Some have a fraction.
    pub(super) fn date(&self) -> u64 {
        let seconds = |it: &Entry| it.timestamp.trim().split('.').next()?.parse::<u64>().ok();
        self.data.iter().filter_map(seconds).max().unwrap_or_default()
    }

    pub(super) fn get(&self, kind: &str) -> Option<&Entry> {
        self.data.iter().find(|it| it.kind == kind)
    }
}

impl Entry {
    pub(super) fn parse(text: &str) -> io::Result<Self> {
        quick_xml::de::from_str(text).map_err(io::Error::other)
    }

    /// The names of the packages that it replaces.
    pub(super) fn obsoletes(&self) -> impl Iterator<Item = &str> {
        self.format.obsoletes.entry.iter().map(|it| &*it.name)
    }

    pub(super) fn sum(&self) -> Option<Checksum> {
        let Element { kind, text, .. } = &self.checksum;
        Checksum::new(if kind == "sha" { "sha1" } else { kind }, text.trim())
    }

    pub(super) fn version(&self) -> String {
        format!("{}-{}", self.version.version, self.version.release)
    }

    pub(super) fn version_with_epoch(&self) -> String {
        format!("{}:{}", self.version.epoch.parse::<u32>().unwrap_or(0), self.version())
    }

    pub(super) fn published(&self) -> Option<Timestamp> {
        self.time.seconds.parse::<u64>().ok()?.checked_mul(1_000).map(Timestamp::from_millis)
    }
}

/// For a package that is at another address than its list: that address, and its XML without it.
pub(super) fn split_base(package: &str) -> Option<(&str, String)> {
    const ATTRIBUTE: &str = "xml:base=";
    let element = package.find("<location")?;
    let start = element + package[element..].split('>').next()?.find(ATTRIBUTE)?;
    let (quote, rest) = package[start + ATTRIBUTE.len()..].split_at_checked(1)?;
    let (base, after) = rest.split_once(quote)?;
    Some((base, [&package[..start], after].concat()))
}

/// Passes each package of a list, which may be compressed, with its XML.
pub(super) fn each_package(
    mut packed: &[u8],
    visit: &mut dyn FnMut(Entry, &str),
) -> io::Result<()> {
    let most = unpacked_max(packed);
    let mut reader =
        quick_xml::Reader::from_reader(archive::decompress(&mut packed)?.take(ELEMENT_MAX));
    let (mut buffer, mut element, mut depth) = (Vec::new(), Vec::new(), 0);
    let mut count = 0;
    while reader.buffer_position() < most && count <= PACKAGES_MAX && depth <= DEPTH_MAX {
        buffer.clear();
        let event = reader.read_event_into(&mut buffer).map_err(io::Error::other)?;
        let before = depth;
        match &event {
            // A client would take a nested one for a package whose name was never checked.
            Event::Start(it) | Event::Empty(it)
                if (it.name().0 == "package") != (depth == 1)
                    || (it.name().0 == "name" && depth != 2) =>
            {
                break;
            }
            Event::Start(_) => depth += 1,
            Event::End(_) if depth == 1 => return Ok(()),
            Event::Empty(_) if depth == 0 => return Ok(()),
            Event::End(_) => depth -= 1,
            Event::Eof => break,
            _ => {}
        }
        if before.max(depth) > 1 {
            quick_xml::Writer::new(&mut element).write_event(event)?;
        }
        if (before, depth) == (2, 1) {
            let text = str::from_utf8(&element).map_err(io::Error::other)?;
            visit(Entry::parse(text)?, text);
            element.clear();
            count += 1;
            reader.get_mut().set_limit(ELEMENT_MAX);
        }
    }
    Err(io::Error::other(format!(
        "it is truncated, has unexpected elements, or has more than {most} bytes or {PACKAGES_MAX} \
         packages"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nesting_is_limited() {
        let list = |depth| {
            let nested = ["<a>".repeat(depth), "</a>".repeat(depth)].concat();
            format!("<metadata><package>{nested}</package></metadata>")
        };
        assert!(each_package(list(3).as_bytes(), &mut |_, _| {}).is_ok());
        assert!(each_package(list(DEPTH_MAX).as_bytes(), &mut |_, _| {}).is_err());
    }
}
