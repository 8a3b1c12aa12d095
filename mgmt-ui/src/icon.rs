//! Icons: outlines on a grid of 16, in the colour of the text beside them. They never stand alone:
//! the word is in the text, or in the name of the button.

use leptos::prelude::*;

/// The mark of the product, on a grid of 20.
const MARK: &str = r#"<path d="M3 8.5 5 3.5h10l2 5v8H3zM3 8.5h14"/>
    <circle cx="10" cy="11.7" r="1.5"/><path d="M10 13.2v1.3"/>"#;

pub(crate) const HOME: &str = r#"<path d="M2.5 13.5v-6L8 3l5.5 4.5v6z"/>"#;
pub(crate) const BUCKET: &str = r#"<path d="M2.5 4h11l-1.3 9.5H3.8z"/>
    <path d="M2.5 4c0-1 2.5-1.7 5.5-1.7S13.5 3 13.5 4"/>"#;
pub(crate) const PACKAGE: &str =
    r#"<path d="M8 1.8 13.5 4.8v6.4L8 14.2l-5.5-3V4.8zM2.5 4.8 8 7.8l5.5-3M8 7.8v6.4"/>"#;
pub(crate) const CONNECT: &str = r#"<rect x="1.8" y="2.8" width="12.4" height="10.4" rx="1.3"/>
    <path d="m4.5 6 2 2-2 2M8.5 10.2h3"/>"#;
pub(crate) const SESSIONS: &str = r#"<rect x="1.8" y="3" width="12.4" height="8" rx="1.2"/>
    <path d="M5.5 13.5h5M8 11v2.5"/>"#;
pub(crate) const PERSON: &str = r#"<circle cx="8" cy="5.2" r="2.5"/>
    <path d="M3.2 13.5c.4-2.6 2.3-4 4.8-4s4.4 1.4 4.8 4"/>"#;
pub(crate) const PEOPLE: &str = r#"<circle cx="6" cy="5.5" r="2.3"/>
    <path d="M1.8 13c.3-2.3 2-3.6 4.2-3.6s3.9 1.3 4.2 3.6M10.8 3.5a2.2 2.2 0 0 1 0 4.2"/>
    <path d="M12 9.6c1.3.5 2.1 1.7 2.3 3.4"/>"#;
pub(crate) const KEY: &str =
    r#"<circle cx="5" cy="10.5" r="2.7"/><path d="m7 8.6 6-6M11 4.6l1.7 1.7"/>"#;
pub(crate) const LOCK: &str = r#"<rect x="3" y="7" width="10" height="6.8" rx="1.2"/><path d="M5.3 7V5a2.7 2.7 0 0 1 5.4 0v2"/>"#;
pub(crate) const POLICY: &str = r#"<path d="M8 1.8 13 3.6v4c0 3.2-2 5.4-5 6.6-3-1.2-5-3.4-5-6.6v-4z"/>
    <path d="m5.8 8 1.6 1.6 2.9-3.1"/>"#;
pub(crate) const CHART: &str = r#"<path d="M2.5 2.5v11h11M5 10l2.5-3.5 2.3 2L13.3 4"/>"#;
pub(crate) const CLOCK: &str = r#"<circle cx="8" cy="8" r="6"/><path d="M8 4.5V8l2.3 1.5"/>"#;
pub(crate) const SLIDERS: &str = r#"<path d="M2.5 5h11M2.5 11h11M6 3v4M10 9v4"/>"#;
pub(crate) const NODES: &str =
    r#"<path d="M2 2.5h12V7H2zM2 9h12v4.5H2zM4.5 4.8h.01M4.5 11.3h.01"/>"#;
pub(crate) const PLUS: &str = r#"<path d="M8 3v10M3 8h10"/>"#;
pub(crate) const THEME: &str =
    r#"<path d="M12.8 9.8A5.5 5.5 0 0 1 6.2 3.2a5.5 5.5 0 1 0 6.6 6.6z"/>"#;
pub(crate) const LEAVE: &str = r#"<path d="M6.5 2.5h-4v11h4M10 5l3 3-3 3M13 8H6"/>"#;
pub(crate) const GOOD: &str =
    r#"<circle cx="8" cy="8" r="6"/><path d="m5.5 8.2 1.7 1.7 3.3-3.6"/>"#;
pub(crate) const WARNING: &str = r#"<path d="M8 2.2 14.3 13H1.7zM8 6.3v3.2M8 11.3h.01"/>"#;
pub(crate) const BAD: &str =
    r#"<circle cx="8" cy="8" r="6"/><path d="m5.8 5.8 4.4 4.4M10.2 5.8l-4.4 4.4"/>"#;
pub(crate) const COPY: &str = r#"<rect x="5.5" y="5.5" width="8" height="8" rx="1.2"/>
    <path d="M3.5 10.5h-1v-8h8v1"/>"#;

pub(crate) const FOLDER: &str = r#"<path d="M1.8 4.3V13h12.4V5.5H7.5L6 3.5H1.8z"/>"#;
pub(crate) const FILE: &str = r#"<path d="M9 1.8H3.8v12.4h8.4V5zM9 1.8V5h3.2"/>"#;
pub(crate) const IMAGE: &str =
    r#"<path d="M2 2.8h12v10.4H2zM2 11l3.5-3.5 3 3 2-2L14 12M10.5 5.7h.01"/>"#;
pub(crate) const VIDEO: &str = r#"<path d="M1.8 4h8.7v8H1.8zM10.5 7l3.7-2v6l-3.7-2"/>"#;
pub(crate) const AUDIO: &str = r#"<path d="M2.5 7v2M5.3 4.5v7M8 2.5v11M10.7 5.5v5M13.5 7v2"/>"#;
pub(crate) const ARCHIVE: &str = r#"<path d="M2 2.8h12v3H2zM3 5.8v7.4h10V5.8M6.5 8.5h3"/>"#;
pub(crate) const TABLE: &str = r#"<path d="M2 2.8h12v10.4H2zM2 6.3h12M2 9.7h12M6.3 2.8v10.4"/>"#;
pub(crate) const CODE: &str = r#"<path d="M5.5 4.5 2 8l3.5 3.5M10.5 4.5 14 8l-3.5 3.5"/>"#;
pub(crate) const DOCUMENT: &str = r#"<path d="M9 1.8H3.8v12.4h8.4V5zM6 8h4M6 10.8h4"/>"#;
pub(crate) const MORE: &str = r#"<path stroke-width="2.4" d="M3 8h.01M8 8h.01M13 8h.01"/>"#;
pub(crate) const PULSE: &str = r#"<path d="M1.5 8h3l2-5 3 10 2-5h3"/>"#;
pub(crate) const FIND: &str = r#"<circle cx="7" cy="7" r="4"/><path d="m10 10 3.5 3.5"/>"#;
pub(crate) const UPLOAD: &str = r#"<path d="M8 11V2.8M4.8 6 8 2.8 11.2 6M2.5 13.5h11"/>"#;
pub(crate) const DOWNLOAD: &str = r#"<path d="M8 2.5v8.2M4.8 7.5 8 10.7l3.2-3.2M2.5 13.5h11"/>"#;
pub(crate) const DELETE: &str =
    r#"<path d="M2.8 4.3h10.4M6.2 4.3V2.5h3.6v1.8M4.2 4.3l.6 9.2h6.4l.6-9.2"/>"#;
pub(crate) const CLOSE: &str = r#"<path d="m4 4 8 8M12 4l-8 8"/>"#;
pub(crate) const PAUSE: &str = r#"<path d="M5.5 3.5v9M10.5 3.5v9"/>"#;
pub(crate) const GO_ON: &str = r#"<path d="M5 3.2 12.5 8 5 12.8z"/>"#;
pub(crate) const SHARE: &str = r#"<circle cx="4" cy="8" r="1.8"/><circle cx="12" cy="3.8" r="1.8"/>
    <circle cx="12" cy="12.2" r="1.8"/><path d="m5.6 7.2 4.8-2.6M5.6 8.8l4.8 2.6"/>"#;
pub(crate) const LINK: &str = r#"<path d="m7 4.6 1.3-1.3a3.1 3.1 0 0 1 4.4 4.4L11.4 9"/>
    <path d="m9 11.4-1.3 1.3a3.1 3.1 0 0 1-4.4-4.4L4.6 7M6 10l4-4"/>"#;
pub(crate) const EDIT: &str =
    r#"<path d="m2.5 13.5.7-3.2 7.8-7.8 2.5 2.5-7.8 7.8zM9.3 4.2l2.5 2.5"/>"#;
pub(crate) const RENAME: &str =
    r#"<path d="M8.5 5H1.8v6h6.7M13 5h1.2v6H13M10.8 3v10M9.3 2.8h3M9.3 13.2h3"/>"#;
pub(crate) const MOVE: &str =
    r#"<path d="M1.8 3.5V13h12.4V5.5H7.5L6 3.5zM5.3 9.3h5.2M8.8 7.5l1.8 1.8L8.8 11"/>"#;
pub(crate) const NEW_FOLDER: &str =
    r#"<path d="M1.8 3.5V13h12.4V5.5H7.5L6 3.5zM8 7.5v3.6M6.2 9.3h3.6"/>"#;
pub(crate) const REWIND: &str =
    r#"<path d="M2.5 8a5.5 5.5 0 1 0 1.7-4L2.5 5.7M2.5 2.7v3h3M8 5.2V8l2 1.3"/>"#;
pub(crate) const RESTORE: &str = r#"<path d="m5.5 3-3 3 3 3M2.5 6h7.3a3.5 3.5 0 0 1 0 7H6"/>"#;
pub(crate) const SORT: &str = r#"<path d="m5 6 3-3 3 3M5 10l3 3 3-3"/>"#;
pub(crate) const SORT_UP: &str = r#"<path d="M8 13V3M4.5 6.5 8 3l3.5 3.5"/>"#;
pub(crate) const SORT_DOWN: &str = r#"<path d="M8 3v10M4.5 9.5 8 13l3.5-3.5"/>"#;
pub(crate) const JOBS: &str =
    r#"<path d="m2.2 4.5 1.3 1.3 2.2-2.5M2.2 11l1.3 1.3 2.2-2.5M8.3 4.7h5.5M8.3 11.2h5.5"/>"#;
pub(crate) const BOOK: &str = r#"<path d="M8 4.2C6.7 3 4.6 2.8 1.8 3v9.5c2.8-.2 4.9 0 6.2 1.2z"/>
    <path d="M8 4.2C9.3 3 11.4 2.8 14.2 3v9.5c-2.8-.2-4.9 0-6.2 1.2"/>"#;
pub(crate) const MENU: &str = r#"<path d="M2.5 4h11M2.5 8h11M2.5 12h11"/>"#;

/// An icon from its outline.
pub(crate) fn icon(outline: &'static str) -> AnyView {
    view! {
        <svg width="16" height="16" viewBox="0 0 16 16" fill="none" stroke="currentColor"
            stroke-width="1.4" stroke-linecap="round" stroke-linejoin="round" aria-hidden="true"
            inner_html=outline></svg>
    }
    .into_any()
}

/// The mark and the name of the product.
pub(crate) fn mark() -> AnyView {
    view! {
        <div class="mark">
            <svg width="20" height="20" viewBox="0 0 20 20" fill="none" stroke="currentColor"
                stroke-width="1.7" stroke-linejoin="round" aria-hidden="true"
                inner_html=MARK></svg>
            <span data-server="">"Coffer"</span>
        </div>
    }
    .into_any()
}
