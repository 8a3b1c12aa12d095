//! An XML document as a tree. Text is kept exactly, because spaces are significant in keys, and so is
//! the order of versions and delete markers.

use std::fmt;

use coffer_connectors::s3::S3Error;
use quick_xml::Reader;
use quick_xml::escape::{escape, resolve_predefined_entity};
use quick_xml::events::Event;

const DEPTH_MAX: usize = 16;
const ELEMENTS_MAX: usize = 500_000;

/// An element, without its attributes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Element {
    pub(crate) name: String,
    pub(crate) text: String,
    pub(crate) children: Vec<Self>,
}

impl Element {
    /// The root of a complete document.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, S3Error> {
        let root = str::from_utf8(bytes).ok().and_then(Self::read);
        root.ok_or_else(|| S3Error::invalid(&"it is not a complete XML document"))
    }

    fn read(text: &str) -> Option<Self> {
        let mut reader = Reader::from_str(text);
        reader.config_mut().expand_empty_elements = true;
        let (mut open, mut count) = (Vec::<Self>::new(), 0);
        while open.len() <= DEPTH_MAX && count <= ELEMENTS_MAX {
            match (reader.read_event().ok()?, open.last_mut()) {
                (Event::Start(start), _) => {
                    count += 1;
                    open.push(Self::named(start.local_name().as_ref()));
                }
                (Event::End(_), _) => match (open.pop()?, open.last_mut()) {
                    (closed, Some(parent)) => parent.children.push(closed),
                    (root, None) => return Some(root),
                },
                (Event::Text(text), Some(element)) => element.text.push_str(&text),
                (Event::CData(text), Some(element)) => element.text.push_str(&text),
                (Event::GeneralRef(name), Some(element)) => element.text.push(character(&name)?),
                (Event::Eof, _) => break,
                _ => {}
            }
        }
        None
    }

    pub(crate) fn named(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }

    /// The children with this name.
    pub(crate) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Self> {
        self.children.iter().filter(move |child| child.name == name)
    }

    pub(crate) fn child(&self, name: &str) -> Option<&Self> {
        self.children.iter().find(|child| child.name == name)
    }

    /// The text at a path such as `Owner/ID`; empty if there is none.
    pub(crate) fn text(&self, path: &str) -> &str {
        path.split('/').try_fold(self, Self::child).map_or("", |found| &found.text)
    }
}

/// Resolves a reference. Stores also write control characters this way, although XML forbids it.
fn character(reference: &str) -> Option<char> {
    let Some(number) = reference.strip_prefix('#') else {
        return resolve_predefined_entity(reference)?.chars().next();
    };
    let (digits, radix) = number.strip_prefix('x').map_or((number, 10), |digits| (digits, 16));
    char::from_u32(u32::from_str_radix(digits, radix).ok()?)
}

impl fmt::Display for Element {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = if self.children.is_empty() { self.text.as_str() } else { "" };
        write!(f, "<{}>{}", self.name, escape(text))?;
        self.children.iter().try_for_each(|child| child.fmt(f))?;
        write!(f, "</{}>", self.name)
    }
}
