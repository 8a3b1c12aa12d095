//! Translates a block of an author's HTML into Markdown events: paragraphs, headings, code blocks
//! and links, with their text. The renderer filters these like all others.

use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, LinkType, Tag, TagEnd};

use super::raw_html::{RawTag, Token, tokens};

/// Elements that separate their text from what is around it, besides headings and `pre`.
const BLOCKS: [&str; 16] = [
    "blockquote",
    "caption",
    "center",
    "dd",
    "details",
    "div",
    "dt",
    "figcaption",
    "hr",
    "li",
    "p",
    "section",
    "summary",
    "table",
    "td",
    "th",
];
/// Elements whose text is not for readers.
const HIDDEN: [&str; 4] = ["script", "style", "template", "title"];

pub(super) enum Item {
    Event(Event<'static>),
    /// Each tag is also passed on, for its image, anchor or line break.
    Tag(RawTag),
}

pub(super) fn items(html: &str) -> Vec<Item> {
    let mut block = Block { items: Vec::new(), end: TagEnd::Paragraph, has_open_link: false };
    block.push(Event::Start(Tag::Paragraph));
    let mut tokens = tokens(html);
    while let Some(token) = tokens.next() {
        match token {
            Token::Text(text) => block.push(Event::Text(text.into())),
            Token::Tag(tag) if !tag.is_end && HIDDEN.contains(&tag.name.as_str()) => {
                tokens.find(|next| matches!(next, Token::Tag(end) if end.name == tag.name));
            }
            Token::Tag(tag) => block.add(tag),
        }
    }
    block.close();
    block.items
}

/// Blocks do not nest, so the events are balanced whatever the author's tags are.
struct Block {
    items: Vec<Item>,
    /// What ends the open block.
    end: TagEnd,
    has_open_link: bool,
}

impl Block {
    fn push(&mut self, event: Event<'static>) {
        self.items.push(Item::Event(event));
    }

    fn add(&mut self, tag: RawTag) {
        if let Some(block) = block_of(&tag.name) {
            self.close();
            let next = if tag.is_end { Tag::Paragraph } else { block };
            self.end = next.to_end();
            self.push(Event::Start(next));
        } else if tag.name == "a" {
            self.close_link();
        }
        let url = tag.attribute("href").filter(|_| tag.name == "a").map(str::to_owned);
        self.items.push(Item::Tag(tag));
        if let Some(url) = url {
            let (dest_url, title, id) = (url.into(), "".into(), "".into());
            self.push(Event::Start(Tag::Link { link_type: LinkType::Inline, dest_url, title, id }));
            self.has_open_link = true;
        }
    }

    fn close_link(&mut self) {
        if std::mem::take(&mut self.has_open_link) {
            self.push(Event::End(TagEnd::Link));
        }
    }

    fn close(&mut self) {
        self.close_link();
        self.push(Event::End(self.end));
    }
}

fn block_of(name: &str) -> Option<Tag<'static>> {
    match name.as_bytes() {
        [b'h', digit @ b'1'..=b'6'] => {
            let level = HeadingLevel::try_from(usize::from(digit - b'0')).ok()?;
            Some(Tag::Heading { level, id: None, classes: Vec::new(), attrs: Vec::new() })
        }
        b"pre" => Some(Tag::CodeBlock(CodeBlockKind::Indented)),
        _ => BLOCKS.contains(&name).then_some(Tag::Paragraph),
    }
}
