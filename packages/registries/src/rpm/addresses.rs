//! Checks that an upstream's lists send clients to no other address, where dnf and yum would present
//! their key. A list that cannot be read fails the check.
//!
//! A client may hold an older `repomd.xml` than the cache, and the upstream can give a file another
//! type in the next one. So the name of a file decides how it is checked, and a `repomd.xml` passes
//! only if each list has a name that gets the right check.

mod sqlite;
mod zchunk;

use std::io::{BufRead, BufReader, Read};

use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};

use super::repodata::{DEPTH_MAX, Entry, Repomd};
use crate::archive;
use crate::index::unpacked_max;
use crate::text::{extension, is_word};

/// The most bytes of a tag or a text.
const EVENT_MAX: u64 = 8 << 20;
/// The XML lists from which clients take addresses. libsolv reads the first three with one parser.
const LISTS: [&str; 5] = ["primary", "filelists", "other", "prestodelta", "deltainfo"];

/// The encoding of a list that can have addresses. No client falls back from one to another.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    /// Also in zchunk.
    Xml,
    Sqlite,
}

impl Form {
    fn of_type(kind: &str) -> Option<Self> {
        if kind == "primary_db" {
            return Some(Self::Sqlite);
        }
        LISTS.contains(&kind.trim_end_matches("_zck")).then_some(Self::Xml)
    }

    pub(super) fn of_path(path: &str) -> Option<Self> {
        let name = path.rsplit_once("repodata/")?.1.rsplit('/').next()?;
        if name.contains(".sqlite") {
            name.contains("primary").then_some(Self::Sqlite)
        } else {
            LISTS.iter().any(|it| name.contains(it)).then_some(Self::Xml)
        }
    }

    /// Whether a list, which may be compressed, names no other address.
    pub(crate) fn is_local(self, mut packed: &[u8]) -> bool {
        let most = unpacked_max(packed);
        let check = |list: &mut dyn BufRead| {
            let mut list = Read::take(list, most);
            let is_local = match self {
                Self::Xml => local_locations(&mut list).is_some(),
                Self::Sqlite => sqlite::check(&mut list).is_some(),
            };
            is_local && list.limit() > 0
        };
        match packed.strip_prefix(zchunk::MAGIC) {
            Some(rest) => zchunk::open(rest).is_some_and(|it| check(&mut BufReader::new(it))),
            None => archive::decompress(&mut packed).is_ok_and(|mut it| check(&mut it)),
        }
    }
}

pub(super) fn is_local_repomd(bytes: &[u8]) -> bool {
    let is_checked = |Entry { kind, location, .. }: &Entry| {
        let href = &location.href;
        // Clients rewrite other paths, and the cache takes `.rpm` for a package.
        let is_plain = href.split('/').all(|it| is_word(it, "._+-")) && extension(href) != "rpm";
        Form::of_type(kind)
            .map_or(!href.is_empty(), |form| is_plain && Form::of_path(href) == Some(form))
    };
    // yum also finds entries that are nested in other elements.
    Repomd::parse(bytes).is_some_and(|it| {
        it.data.iter().all(is_checked) && local_locations(bytes) == Some(it.data.len())
    })
}

/// The same for the XML of one package.
pub(super) fn is_local_package(text: &str) -> bool {
    !text.contains("location") || local_locations(text.as_bytes()).is_some()
}

/// The number of `location` elements, if no address in the XML leads elsewhere. It rejects what
/// clients could read differently: other encodings, and document types, which can add attributes.
fn local_locations(xml: impl BufRead) -> Option<usize> {
    let mut reader = quick_xml::Reader::from_reader(xml.take(EVENT_MAX));
    reader.config_mut().expand_empty_elements = true;
    let (mut buffer, mut depth, mut count) = (Vec::new(), 0, 0);
    let mut is_in_filename = false;
    loop {
        buffer.clear();
        match reader.read_event_into(&mut buffer).ok()? {
            Event::End(_) => (depth, is_in_filename) = (usize::checked_sub(depth, 1)?, false),
            // The address of a delta is a text, which must be in one piece.
            Event::Text(it) if is_in_filename => (!it.into_inner().contains("://")).then_some(())?,
            _ if is_in_filename => return None,
            Event::Start(it) => {
                let name = without_prefix(it.name().0);
                is_in_filename = name == "filename";
                if is_in_filename || name == "location" {
                    has_local_attributes(&it).then_some(())?;
                }
                count += usize::from(name == "location");
                depth += 1;
            }
            Event::Decl(it) => {
                let encoding = it.encoding().transpose().ok()?;
                encoding.is_none_or(|it| it.eq_ignore_ascii_case("utf-8")).then_some(())?;
            }
            Event::Text(it) if depth == 0 => it.into_inner().trim().is_empty().then_some(())?,
            Event::DocType(_) => return None,
            Event::Eof => return (depth == 0).then_some(count),
            _ => {}
        }
        // UTF-16 has zeros, and so has the header of an `.lzma` file that poses as XML.
        if depth > DEPTH_MAX || reader.get_ref().limit() == 0 || buffer.contains(&0) {
            return None;
        }
        reader.get_mut().set_limit(EVENT_MAX);
    }
}

fn without_prefix(name: &str) -> &str {
    name.rsplit_once(':').map_or(name, |(_, local)| local)
}

fn has_local_attributes(element: &BytesStart<'_>) -> bool {
    element.attributes().with_checks(false).all(|attribute| {
        attribute.is_ok_and(|it| match without_prefix(it.key.0) {
            "base" => it.value.is_empty(),
            "href" => unescape(&it.value).is_ok_and(|href| !href.contains("://")),
            _ => true,
        })
    })
}
