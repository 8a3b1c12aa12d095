//! Turns untrusted Markdown into a flat list of steps that build DOM nodes.
//!
//! Element and attribute names come only from this module, raw HTML stays text, images are never
//! loaded, and nesting is bounded. It needs no browser, so its tests run on the host.

use std::collections::BTreeMap;

use coffer_types::markdown::bounded;
use pulldown_cmark::{Alignment, Event, LinkType, Options, Parser, Tag, TagEnd};

/// Elements nested deeper than this are dropped; their text is kept.
const MAX_DEPTH: usize = 32;

/// The most elements and texts in a preview. A browser needs seconds to lay out many more.
const PREVIEW_NODES_MAX: usize = 20_000;

const OPTIONS: Options =
    Options::ENABLE_TABLES.union(Options::ENABLE_STRIKETHROUGH).union(Options::ENABLE_TASKLISTS);

/// Returns the URL for a link that has no scheme, or `None` to show only its text.
pub(crate) type Resolve<'a> = &'a dyn Fn(&str) -> Option<String>;

/// One step of building a document. Every `Open` has a matching `Close`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Open(Element),
    Text(String),
    Close,
}

/// An HTML element without its children.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Element {
    pub(crate) tag: &'static str,
    pub(crate) attributes: Vec<(&'static str, String)>,
}

impl Element {
    fn new(tag: &'static str) -> Self {
        Self { tag, attributes: Vec::new() }
    }

    fn with(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.attributes.push((name, value.into()));
        self
    }
}

const HEADINGS: [&str; 6] = ["h1", "h2", "h3", "h4", "h5", "h6"];

/// Whether `tag` is one of `h1` to `h6`.
pub(crate) fn is_heading(tag: &str) -> bool {
    HEADINGS.contains(&tag)
}

/// Parses `source` as `CommonMark` with GitHub's tables, task lists and strikethrough.
pub(crate) fn parse(source: &str, resolve: Resolve<'_>) -> Vec<Step> {
    let mut builder = Builder::default();
    for event in Parser::new_ext(source, OPTIONS) {
        match event {
            Event::Start(tag) => builder.start(tag, resolve),
            Event::End(tag) => builder.end(tag),
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => builder.text(&text),
            Event::Code(code) => {
                builder.open(Some(Element::new("code")));
                builder.text(&code);
                builder.close();
            }
            Event::SoftBreak => builder.text(" "),
            Event::HardBreak => builder.empty("br"),
            Event::Rule => builder.empty("hr"),
            Event::TaskListMarker(is_done) => builder.text(if is_done { "☑ " } else { "☐ " }),
            // Not enabled in `OPTIONS`.
            Event::InlineMath(_) | Event::DisplayMath(_) | Event::FootnoteReference(_) => {}
        }
    }
    builder.steps
}

/// The start of `source` that can be rendered without freezing the page.
pub(crate) fn excerpt(source: &str) -> &str {
    let source = bounded(source);
    let events = Parser::new_ext(source, OPTIONS).into_offset_iter();
    let mut nodes = events.filter(|(event, _)| !matches!(event, Event::End(_)));
    nodes.nth(PREVIEW_NODES_MAX).and_then(|(_, range)| source.get(..range.start)).unwrap_or(source)
}

#[derive(Default)]
struct Builder {
    steps: Vec<Step>,
    /// For each tag that has started and not ended, whether it became an element.
    stack: Vec<bool>,
    /// The columns of the current table, and the position in it.
    alignments: Vec<Alignment>,
    column: usize,
    in_header: bool,
}

impl Builder {
    fn start(&mut self, tag: Tag<'_>, resolve: Resolve<'_>) {
        let element = match tag {
            Tag::Paragraph => Element::new("p"),
            Tag::Heading { level, .. } => Element::new(HEADINGS[level as usize - 1]),
            Tag::BlockQuote(_) => Element::new("blockquote"),
            Tag::CodeBlock(_) | Tag::HtmlBlock => Element::new("pre"),
            Tag::List(Some(first)) => Element::new("ol").with("start", first.to_string()),
            Tag::List(None) => Element::new("ul"),
            Tag::Item => Element::new("li"),
            Tag::Emphasis => Element::new("em"),
            Tag::Strong => Element::new("strong"),
            Tag::Strikethrough => Element::new("del"),
            Tag::Table(alignments) => {
                self.alignments = alignments;
                // Wide tables scroll inside the page, also with the keyboard.
                self.open(Some(Element::new("div").with("class", "scroll").with("tabindex", "0")));
                Element::new("table")
            }
            Tag::TableHead | Tag::TableRow => {
                self.in_header = tag == Tag::TableHead;
                self.column = 0;
                Element::new("tr")
            }
            Tag::TableCell => self.cell(),
            Tag::Link { link_type: LinkType::Email, dest_url, .. } => {
                return self.open(link(&format!("mailto:{dest_url}"), resolve));
            }
            Tag::Link { dest_url, .. } => return self.open(link(&dest_url, resolve)),
            // Loading an image would tell its host who reads the document. The alt text remains.
            Tag::Image { .. } => Element::new("span").with("class", "alt"),
            _ => return self.open(None),
        };
        self.open(Some(element));
    }

    fn cell(&mut self) -> Element {
        let cell = Element::new(if self.in_header { "th" } else { "td" });
        self.column += 1;
        match self.alignments.get(self.column - 1) {
            Some(Alignment::Right) => cell.with("class", "r"),
            _ => cell,
        }
    }

    fn end(&mut self, tag: TagEnd) {
        self.close();
        if tag == TagEnd::Table {
            self.close();
        }
    }

    fn open(&mut self, element: Option<Element>) {
        let element = element.filter(|_| self.stack.len() < MAX_DEPTH);
        self.stack.push(element.is_some());
        self.steps.extend(element.map(Step::Open));
    }

    fn close(&mut self) {
        if self.stack.pop() == Some(true) {
            self.steps.push(Step::Close);
        }
    }

    fn empty(&mut self, tag: &'static str) {
        self.open(Some(Element::new(tag)));
        self.close();
    }

    fn text(&mut self, text: &str) {
        match self.steps.last_mut() {
            Some(Step::Text(last)) => last.push_str(text),
            _ => self.steps.push(Step::Text(text.to_owned())),
        }
    }
}

fn link(url: &str, resolve: Resolve<'_>) -> Option<Element> {
    let lowercase = url.to_ascii_lowercase();
    if ["https://", "http://", "mailto:"].iter().any(|scheme| lowercase.starts_with(scheme)) {
        let link = Element::new("a").with("href", url).with("target", "_blank");
        return Some(link.with("rel", "noopener noreferrer nofollow"));
    }
    if url.contains(':') {
        return None;
    }
    Some(Element::new("a").with("href", resolve(url)?))
}

/// Generates the anchors of a document's headings as GitHub does, so that the same links work in
/// both places.
#[derive(Default)]
pub(crate) struct Anchors {
    used: BTreeMap<String, usize>,
}

impl Anchors {
    /// The anchor of the next heading.
    pub(crate) fn next(&mut self, heading: &str) -> String {
        let is_kept = |c: &char| c.is_alphanumeric() || matches!(c, '-' | '_' | ' ');
        let slug: String = heading.to_lowercase().chars().filter(is_kept).collect();
        let slug = slug.replace(' ', "-");
        let count = self.used.entry(slug.clone()).or_default();
        *count += 1;
        if *count == 1 { slug } else { format!("{slug}-{}", *count - 1) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The steps as `tag(children)`, with the target of each link.
    fn shape(source: &str) -> String {
        let show = |step| match step {
            Step::Open(Element { tag: "a", attributes }) => format!("a[{}](", attributes[0].1),
            Step::Open(element) => format!("{}(", element.tag),
            Step::Text(text) => text,
            Step::Close => ")".to_owned(),
        };
        parse(source, &|_| None).into_iter().map(show).collect()
    }

    #[test]
    fn common_markup_becomes_elements() {
        assert_eq!(shape("# A `b`\n\n- *c*"), "h1(A code(b))ul(li(em(c)))");
        assert_eq!(shape("|a|\n|-|\n|b|"), "div(table(tr(th(a))tr(td(b))))");
    }

    #[test]
    fn html_stays_text_and_images_are_not_loaded() {
        assert_eq!(shape("<script>x</script>"), "pre(<script>x</script>)");
        assert_eq!(shape("a <img src=x>"), "p(a <img src=x>)");
        assert_eq!(shape("![logo](https://example.com/a.png)"), "p(span(logo))");
    }

    #[test]
    fn only_web_and_mail_links_are_kept() {
        assert_eq!(shape("[a](https://example.com)"), "p(a[https://example.com](a))");
        assert_eq!(shape("<a@example.com>"), "p(a[mailto:a@example.com](a@example.com))");
        for url in ["javascript:x", "JaVa&#115;cript:x", "data:text/html,x", "//host", "/users"] {
            assert_eq!(shape(&format!("[a]({url})")), "p(a)", "{url}");
        }
    }

    #[test]
    fn nesting_is_bounded() {
        let expected = format!("{}deep{}", "blockquote(".repeat(MAX_DEPTH), ")".repeat(MAX_DEPTH));
        assert_eq!(shape(&format!("{} deep", ">".repeat(5_000))), expected);
    }

    #[test]
    fn an_excerpt_has_a_bounded_number_of_elements() {
        let padded =
            format!("{}|\n{}|\n{}\n", "|a".repeat(250), "|-".repeat(250), "x\n".repeat(250));
        for source in
            [padded.repeat(600), padded.replace('\n', "\r\n").repeat(600), "*é* ".repeat(20_000)]
        {
            let steps = parse(excerpt(&source), &|_| None);
            let elements = steps.iter().filter(|step| matches!(step, Step::Open(_))).count();
            assert!(
                (PREVIEW_NODES_MAX / 4..PREVIEW_NODES_MAX * 2).contains(&elements),
                "{elements}"
            );
        }
        let ordinary = "# A\n\n|a|b|\n|-|-|\n|c|d|\n\n".repeat(500);
        assert_eq!(excerpt(&ordinary), ordinary);
    }

    #[test]
    fn anchors_match_those_of_github() {
        let mut anchors = Anchors::default();
        assert_eq!(anchors.next("What `s3.listen` does?"), "what-s3listen-does");
        assert_eq!([anchors.next("Limits"), anchors.next("Limits")], ["limits", "limits-1"]);
    }
}
