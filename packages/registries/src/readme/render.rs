//! Markdown as HTML in which nothing runs, and nothing is loaded from an address of the author's.
//!
//! No tag of the author is kept, so none has to be cleaned: every tag is written by the renderer.

use std::collections::BTreeMap;

use coffer_types::markdown::bounded;
use percent_encoding::percent_decode_str;
use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

use super::highlight::Language;
use super::html_block::{self, Item};
use super::raw_html::{self, RawTag, Token};

/// The most bytes of the links of one README: a definition may be used thousands of times.
const LINKS_MAX: usize = 256 << 10;
/// How deep quotes and lists may nest.
const DEPTH_MAX: usize = 32;
const EVENTS_MAX: usize = 100_000;

/// Gives the URL to load for the one that an author wrote, or `None` to show the image's text.
type ImageUrl<'a> = &'a mut dyn FnMut(&str) -> Option<String>;

/// What needs the support of the page around the text.
#[derive(Default)]
pub(crate) struct Extras<'a> {
    pub(crate) highlights: bool,
    /// Whether headings get ids, and links to them are kept. Only one text of a page may have them.
    pub(crate) has_anchors: bool,
    pub(crate) image_url: Option<ImageUrl<'a>>,
}

pub(crate) fn html(markdown: &str) -> String {
    html_with(markdown, Extras::default())
}

pub(crate) fn html_with(markdown: &str, extras: Extras<'_>) -> String {
    let markdown = bounded(markdown.trim_start_matches('\u{feff}'));
    let events = Parser::new_ext(markdown, Options::ENABLE_STRIKETHROUGH | Options::ENABLE_TABLES);
    let mut filter = Filter { extras, ..Filter::default() };
    for event in events.take(EVENTS_MAX) {
        filter.push(event);
    }
    // A text that was cut short must not take in the rest of the page.
    while !filter.open.is_empty() {
        filter.close();
    }
    let mut out = String::new();
    pulldown_cmark::html::push_html(&mut out, filter.events.into_iter());
    out
}

/// Turns the author's events into those that are written.
#[derive(Default)]
struct Filter<'t, 'e> {
    extras: Extras<'e>,
    events: Vec<Event<'t>>,
    /// For each open tag, its end if it is written.
    open: Vec<Option<TagEnd>>,
    link_bytes: usize,
    /// The index of the open heading in `events`.
    heading: Option<usize>,
    /// How many headings have each id.
    headings: BTreeMap<String, usize>,
    /// That of the open code block, if it is highlighted.
    language: Option<&'static Language>,
    /// The text of that block, or of an open block of HTML.
    block: String,
}

impl<'t> Filter<'t, '_> {
    fn push(&mut self, event: Event<'t>) {
        match event {
            Event::Start(tag) => {
                let tag = if self.open.len() < DEPTH_MAX { self.start(tag) } else { None };
                self.open.push(tag.as_ref().map(Tag::to_end));
                self.events.extend(tag.map(Event::Start));
            }
            Event::End(end) => {
                self.end(end);
                self.close();
            }
            Event::Text(text) if self.language.is_some() => self.block.push_str(&text),
            Event::Html(text) => self.block.push_str(&text),
            Event::InlineHtml(html) => {
                if let Some(Token::Tag(tag)) = raw_html::tokens(&html).next() {
                    self.push_tag(&tag);
                }
            }
            other => self.events.push(other),
        }
    }

    fn push_tag(&mut self, tag: &RawTag) {
        let event = self.rewrite(tag);
        self.events.extend(event);
    }

    /// Of an image that is not available and of a link that leads nowhere useful, only the text
    /// stays.
    fn start(&mut self, mut tag: Tag<'t>) -> Option<Tag<'t>> {
        match &mut tag {
            Tag::HtmlBlock => return None,
            Tag::Heading { .. } if self.extras.has_anchors => {
                self.heading = Some(self.events.len());
            }
            Tag::CodeBlock(kind) => {
                if let CodeBlockKind::Fenced(info) = &*kind {
                    self.language = Language::of(info).filter(|_| self.extras.highlights);
                }
                *kind = CodeBlockKind::Indented;
            }
            Tag::Image { dest_url, title, .. } => {
                self.spend(title.len())?;
                *dest_url = self.image_url(dest_url)?.into();
            }
            Tag::Link { link_type, dest_url, title, .. } => {
                self.spend(dest_url.len() + title.len())?;
                let is_web =
                    ["https://", "http://", "mailto:"].iter().any(|it| dest_url.starts_with(it));
                if !is_web && *link_type != LinkType::Email {
                    let name = dest_url.strip_prefix('#').filter(|_| self.extras.has_anchors)?;
                    let id = anchor(&percent_decode_str(name).decode_utf8_lossy());
                    *dest_url = format!("#{id}").into();
                }
            }
            _ => {}
        }
        Some(tag)
    }

    fn end(&mut self, end: TagEnd) {
        match end {
            TagEnd::CodeBlock => {
                if let Some(language) = self.language.take() {
                    language.highlight(&std::mem::take(&mut self.block), &mut self.events);
                }
            }
            TagEnd::HtmlBlock => {
                for item in html_block::items(&std::mem::take(&mut self.block)) {
                    match item {
                        Item::Event(event) => self.push(event),
                        Item::Tag(tag) => self.push_tag(&tag),
                    }
                }
            }
            TagEnd::Heading(_) => {
                if let Some(start) = self.heading.take() {
                    self.name_heading(start);
                }
            }
            _ => {}
        }
    }

    /// Closes the innermost tag, or removes it if it shows nothing. A link around an image without
    /// alternative text, for example, would be invisible, yet take the focus.
    fn close(&mut self) {
        let Some(end) = self.open.pop().flatten() else { return };
        let is_blank = |event: &Event<'_>| matches!(event, Event::Text(it) if it.trim().is_empty());
        if matches!(end, TagEnd::Link | TagEnd::Paragraph | TagEnd::Heading(_))
            && let Some(last) = self.events.iter().rposition(|event| !is_blank(event))
            && matches!(self.events[last], Event::Start(_))
        {
            self.events.truncate(last);
        } else {
            self.events.push(Event::End(end));
        }
    }

    /// Gives a heading the id that GitHub does, for which authors write their links.
    fn name_heading(&mut self, start: usize) {
        let texts = self.events[start..].iter().filter_map(|event| match event {
            Event::Text(text) | Event::Code(text) => Some(&**text),
            _ => None,
        });
        let kept = texts.flat_map(str::chars).filter(|c| c.is_alphanumeric() || " -_".contains(*c));
        let name = anchor(&kept.collect::<String>().replace(' ', "-"));
        let count = self.headings.entry(name.clone()).or_default();
        if let Event::Start(Tag::Heading { id, .. }) = &mut self.events[start] {
            *id = Some(if *count == 0 { name } else { format!("{name}-{count}") }.into());
        }
        *count += 1;
    }

    /// The image, line break or anchor that a tag of the author's stands for.
    fn rewrite(&mut self, tag: &RawTag) -> Option<Event<'t>> {
        let html = match tag.name.as_str() {
            // A table cell has no other way to break a line.
            "br" => return Some(Event::HardBreak),
            "img" => {
                let alt = tag.attribute("alt").unwrap_or_default().to_owned();
                let Some(url) = tag.attribute("src").and_then(|it| self.image_url(it)) else {
                    return Some(Event::Text(alt.into()));
                };
                let pixels = |name| tag.attribute(name)?.trim_end_matches("px").parse::<u16>().ok();
                let (width, height) = (pixels("width"), pixels("height"));
                maud::html! { img src=(url) alt=(alt) width=[width] height=[height]; }
            }
            element => {
                let name = tag.attribute("name").filter(|_| element == "a");
                let id = anchor(tag.attribute("id").or(name).filter(|_| self.extras.has_anchors)?);
                maud::html! { span id=(id) {} }
            }
        };
        Some(Event::InlineHtml(html.into_string().into()))
    }

    fn image_url(&mut self, source: &str) -> Option<String> {
        self.spend(source.len())?;
        let url = self.extras.image_url.as_mut()?(source)?;
        self.spend(url.len()).map(|()| url)
    }

    fn spend(&mut self, bytes: usize) -> Option<()> {
        self.link_bytes = Some(self.link_bytes + bytes).filter(|sum| *sum <= LINKS_MAX)?;
        Some(())
    }
}

/// The prefix keeps an author's ids apart from those of the page. Alone, it names the whole README.
fn anchor(name: &str) -> String {
    match name.trim_start_matches("user-content-") {
        "" => "readme".to_owned(),
        // GitHub's links keep the variation selector of an emoji, which headings lose here.
        name => format!("readme-{}", name.to_lowercase().replace('\u{fe0f}', "")),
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

    fn on_page(markdown: &str) -> String {
        let mut image_url = |url: &str| (url == "a.png").then(|| "/a".to_owned());
        let extras =
            Extras { highlights: true, has_anchors: true, image_url: Some(&mut image_url) };
        html_with(markdown, extras)
    }

    #[test]
    fn links_find_headings_and_anchors() {
        let html = on_page("# C++ `Use`\n# C++ use\n[a](#C-use-1) <a name='\"X'></a> [b](#%C3%A9)");
        for expected in [
            r#"<h1 id="readme-c-use">"#,
            r#"<h1 id="readme-c-use-1">"#,
            r##"<a href="#readme-c-use-1">a</a>"##,
            r#"<span id="readme-&quot;x"></span>"#,
            r##"<a href="#readme-%C3%A9">b</a>"##,
        ] {
            assert!(html.contains(expected), "{expected} in {html}");
        }
        let html = on_page("# \u{1f6e0}\u{fe0f} Build\n[a](#%EF%B8%8F-build)");
        assert_eq!(html.matches("readme--build").count(), 2, "{html}");
    }

    #[test]
    fn images_get_only_the_urls_and_attributes_of_the_renderer() {
        let text = "![a](a.png) ![b](b.png)\n\n<p align=center>\n<!-- <img src=a.png> -->\n\
                    <IMG onerror=x() alt='\"c'\n src=\"a.png\" width=20px height=x()></p>";
        let shown = "<p><img src=\"/a\" alt=\"a\" /> b</p>\n\
                     <p>\n\n<img src=\"/a\" alt=\"&quot;c\" width=\"20\"></p>\n";
        assert_eq!(on_page(text), shown);
    }

    #[test]
    fn blocks_of_html_keep_their_text_headings_and_links() {
        for (block, shown) in [
            (
                "<div align=center>\n<H1>A &amp; B</H1>\n<b>Fast</b><br clear=all>small\n</div>",
                r#"<h1 id="readme-a--b">A &amp; B</h1><p>Fast<br />small</p>"#,
            ),
            (
                "<details><summary>More</summary>\n\n*a*\n\n</details>",
                "<p>More</p><p><em>a</em></p>",
            ),
            (
                "<p><a href='https://e.org/?a&amp;b'>c</a>&middot;<a href=javascript:x()>d",
                r#"<p><a href="https://e.org/?a&amp;b">c</a>·d</p>"#,
            ),
            ("<p><img alt='a > b' src=//e.org/a.png>", "<p>a &gt; b</p>"),
            ("<p><a href=https://e.org> <img src=b.png> </a></p>", ""),
            (
                "<p>1 < 2 &lt;script&gt; &no; *a* & b",
                "<p>1 &lt; 2 &lt;script&gt; &amp;no; *a* &amp; b</p>",
            ),
            ("<div><style>a{}</style><!-- b -->c<script>d", "<p>c</p>"),
            ("<p>&amp;lt;b&amp;gt; &#60;i&#62;", "<p>&amp;lt;b&amp;gt; &lt;i&gt;</p>"),
            ("<p><img alt='&lt;b&gt;&quot;' alt=c src=b.png>", "<p>&lt;b&gt;\"</p>"),
            ("<p><a href='&#106;avascript:x()'>a</a href=https://e.org>b", "<p>ab</p>"),
            ("<table><tr><td>a<td>b</table>", "<p>a</p><p>b</p>"),
            ("<pre>a  <i>b</i></pre>", "<pre><code>a  b</code></pre>"),
        ] {
            assert_eq!(on_page(block).replace('\n', ""), shown, "{block}");
        }
    }

    #[test]
    fn a_text_that_is_cut_short_closes_its_tags() {
        assert!(html(&format!("> {}", "a\n".repeat(EVENTS_MAX / 2))).ends_with("</blockquote>\n"));
    }

    #[test]
    fn highlighted_code_stays_text() {
        let shown = "<pre><code><span class=\"hl-keyword\">const</span> a = \
                     <span class=\"hl-string\">'&lt;'</span>; \
                     <span class=\"hl-comment\">// &lt;b&gt;</span>\n</code></pre>\n";
        let text = "```zig\nconst a = '<'; // <b>\n```";
        assert_eq!(on_page(text).replace("&#39;", "'"), shown);
        assert!(!html(text).contains("span"));
    }
}
