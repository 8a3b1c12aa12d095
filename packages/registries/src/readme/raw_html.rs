//! Splits an author's HTML into text and tags, with character references resolved. No tag is copied
//! to a page: the renderer reads a few attributes, and writes tags of its own.

use std::mem::take;

use html5gum::emitters::callback::{CallbackEmitter, CallbackEvent};
use html5gum::{Span, Tokenizer};

/// Further attributes are ignored, so that a tag takes little more memory than its text.
const ATTRIBUTES_MAX: usize = 64;

#[derive(Default)]
pub(crate) struct RawTag {
    /// In lower case.
    pub(crate) name: String,
    pub(crate) is_end: bool,
    /// The bytes of the names and values of its attributes.
    pub(crate) size: usize,
    attributes: Vec<(String, String)>,
}

pub(crate) enum Token {
    Text(String),
    Tag(RawTag),
}

/// The tokens outside comments. As in a browser, a tag or comment that does not end hides the rest.
pub(crate) fn tokens(html: &str) -> impl Iterator<Item = Token> {
    let string = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (mut tag, mut is_kept) = (RawTag::default(), false);
    let emitter = CallbackEmitter::new(move |event: CallbackEvent<'_>, _: Span<()>| {
        match event {
            CallbackEvent::String { value } => return Some(Token::Text(string(value))),
            CallbackEvent::OpenStartTag { name } => {
                tag = RawTag { name: string(name), ..RawTag::default() };
            }
            CallbackEvent::AttributeName { name } => {
                tag.size += name.len();
                is_kept = tag.attributes.len() < ATTRIBUTES_MAX;
                tag.attributes.extend(is_kept.then(|| (string(name), String::new())));
            }
            CallbackEvent::AttributeValue { value } => {
                tag.size += value.len();
                if is_kept && let Some((_, kept)) = tag.attributes.last_mut() {
                    kept.push_str(&String::from_utf8_lossy(value));
                }
            }
            CallbackEvent::CloseStartTag { .. } => return Some(Token::Tag(take(&mut tag))),
            CallbackEvent::EndTag { name } => {
                let end = RawTag { name: string(name), is_end: true, ..RawTag::default() };
                return Some(Token::Tag(end));
            }
            _ => {}
        }
        None
    });
    Tokenizer::new_with_emitter(html, emitter).flatten()
}

impl RawTag {
    /// The first attribute of this lower-case name. One without a value is empty.
    pub(crate) fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(own, _)| own == name).map(|(_, value)| value.as_str())
    }
}
