//! Writes the documents of the query protocol.

use std::fmt::Display;

use coffer_types::{RequestId, Timestamp};

use crate::xml::escape_into;

/// A sequence of elements.
#[derive(Default)]
pub(super) struct Xml(String);

impl Xml {
    pub(super) fn element(&mut self, name: &str, content: impl FnOnce(&mut Self)) {
        self.0.extend(["<", name, ">"]);
        content(self);
        self.0.extend(["</", name, ">"]);
    }

    /// Text inside the current element.
    pub(super) fn content(&mut self, value: impl Display) {
        // Text from the management API or from a token may hold characters that XML forbids even
        // as references, and clients would reject the whole response.
        escape_into(&mut self.0, &format!("{value}").replace(|c| !fits_xml(c), "\u{fffd}"));
    }

    pub(super) fn text(&mut self, name: &str, value: impl Display) {
        self.element(name, |out| out.content(value));
    }

    /// A time in whole seconds.
    pub(super) fn time(&mut self, name: &str, time: Timestamp) {
        let time = jiff::Timestamp::from_second(time.as_secs().cast_signed());
        self.text(name, time.unwrap_or(jiff::Timestamp::MAX));
    }

    pub(super) fn list<T>(
        &mut self,
        name: &str,
        items: impl IntoIterator<Item = T>,
        write: impl Fn(&mut Self, T),
    ) {
        self.element(name, |out| {
            for item in items {
                out.element("member", |out| write(out, item));
            }
        });
    }

    /// The response to an action whose result these elements are.
    pub(super) fn into_result(self, action: &str, namespace: &str, id: RequestId) -> String {
        let mut out = Self::default();
        out.element(&format!("{action}Result"), |out| out.0.push_str(&self.0));
        out.element("ResponseMetadata", |out| out.text("RequestId", id));
        out.into_document(&format!("{action}Response"), namespace)
    }

    pub(super) fn into_document(self, root: &str, namespace: &str) -> String {
        format!("<{root} xmlns=\"{namespace}\">{}</{root}>", self.0)
    }
}

/// A value that XML cannot hold would break every listing that shows it.
pub(super) fn fits_xml(character: char) -> bool {
    matches!(character, '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'..)
}
