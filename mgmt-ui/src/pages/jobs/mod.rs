//! The Jobs page, and the tray that shows running jobs on every page.

use leptos::prelude::*;

use crate::{parts, text};

pub(crate) const PATH: &str = "/jobs";

/// The Jobs page.
pub(crate) fn page() -> AnyView {
    parts::head(text::jobs(), String::new(), ().into_any())
}
