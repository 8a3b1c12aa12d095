//! A README as HTML in which nothing runs and nothing is loaded.
//!
//! No HTML of the author is kept, so none has to be cleaned: every tag is written by the renderer.

use coffer_types::markdown::with_bounded_tables;
use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd, html};

/// The most bytes of the links of one README: a definition may be used thousands of times.
const LINKS_MAX: usize = 256 << 10;
/// How deep quotes and lists may nest.
const DEPTH_MAX: usize = 32;

pub(crate) fn html(markdown: &str) -> String {
    // For each open tag, whether it is written.
    let (mut open, mut room) = (Vec::new(), LINKS_MAX);
    let markdown = with_bounded_tables(markdown.trim_start_matches('\u{feff}'));
    let events = Parser::new_ext(markdown, Options::ENABLE_STRIKETHROUGH | Options::ENABLE_TABLES);
    let events = events.filter_map(|event| match event {
        Event::Start(tag) => {
            let tag = harmless(tag, &mut room).filter(|_| open.len() < DEPTH_MAX);
            open.push(tag.is_some());
            tag.map(Event::Start)
        }
        Event::End(end) => open.pop()?.then_some(Event::<'_>::End(end as TagEnd)),
        Event::InlineHtml(tag) if is_line_break(&tag) => Some(Event::HardBreak),
        Event::Html(_) | Event::InlineHtml(_) => None,
        other => Some(other),
    });
    let mut out = String::new();
    html::push_html(&mut out, without_empty_links(events.take(100_000)));
    out
}

/// A table cell has no other way to break a line, and without it two words would become one.
fn is_line_break(tag: &str) -> bool {
    tag.trim_matches(['<', '>', '/', ' ']).eq_ignore_ascii_case("br")
}

/// A link around an image without alternative text would be invisible, yet take the focus.
fn without_empty_links<'a>(
    events: impl Iterator<Item = Event<'a>>,
) -> impl Iterator<Item = Event<'a>> {
    let mut events = events.peekable();
    std::iter::from_fn(move || {
        loop {
            let event = events.next()?;
            let is_empty_link = matches!(event, Event::Start(Tag::Link { .. }))
                && events.next_if(|next| matches!(next, Event::End(TagEnd::Link))).is_some();
            if !is_empty_link {
                return Some(event);
            }
        }
    })
}

/// Of a picture and of a link that leads nowhere useful, only the text stays.
fn harmless<'a>(tag: Tag<'a>, room: &mut usize) -> Option<Tag<'a>> {
    match &tag {
        Tag::Image { .. } | Tag::HtmlBlock => None,
        Tag::CodeBlock(_) => Some(Tag::CodeBlock(CodeBlockKind::Indented)),
        Tag::Link { link_type, dest_url, title, .. } => {
            *room = room.checked_sub(dest_url.len() + title.len())?;
            let is_web =
                ["https://", "http://", "mailto:"].iter().any(|it| dest_url.starts_with(it));
            (is_web || *link_type == LinkType::Email).then_some(tag)
        }
        _ => Some(tag),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_runs_and_nothing_is_loaded() {
        let hostile = "<script>x()</script>\n\n<b onclick=x()>a</b> [b](javascript:x()) \
                       ![c](https://e.org/c.png) [d](https://e.org/\"onclick=\"x) [e](/s3/a)";
        let shown = "<p>a b c <a href=\"https://e.org/%22onclick=%22x\">d</a> e</p>\n";
        assert_eq!(html(hostile), shown);
        assert_eq!(html(&">".repeat(10_000)).matches("<blockquote>").count(), DEPTH_MAX);
    }
}
