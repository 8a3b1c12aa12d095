//! Keeps the keyboard focus in the listing when a link replaces its rows.

use leptos::prelude::*;
use web_sys::{Element, MouseEvent};

use crate::browser;

const FIRST_ROW: &str = ".objects tbody a";
const SORTED_HEADER: &str = ".objects th[aria-sort] a";
/// Takes the focus if there are no rows.
const TOOLBAR: &str = ".listing > header :is(a, button)";

/// The selector of the element that gets the focus once the next rows have loaded.
#[derive(Clone, Copy)]
pub(super) struct FocusTarget(StoredValue<Option<&'static str>>);

impl FocusTarget {
    pub(super) fn new() -> Self {
        Self(StoredValue::new(None))
    }

    /// Chooses the target for a click. A pointer needs none, and focusing would scroll the page.
    pub(super) fn remember(self, click: &MouseEvent) {
        let is_in =
            |selector| matches!(event_target::<Element>(click).closest(selector), Ok(Some(_)));
        let is_keyboard = click.detail() == 0;
        let target = if is_in("th") { SORTED_HEADER } else { FIRST_ROW };
        self.0.set_value((is_keyboard && is_in("a")).then_some(target));
    }

    /// Focuses the target after the rows are rendered, unless the user has moved on.
    pub(super) fn restore(self) {
        let Some(target) = self.0.try_update_value(Option::take).flatten() else { return };
        request_animation_frame(move || {
            if document().active_element().is_none_or(|focused| focused.tag_name() == "BODY") {
                let _ =
                    browser::find(target).or_else(|| browser::find(TOOLBAR)).map(|it| it.focus());
            }
        });
    }
}
