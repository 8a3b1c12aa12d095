//! Asks before a navigation discards unsaved edits.

use std::cell::RefCell;
use std::rc::{Rc, Weak};

use leptos::ev;
use leptos::prelude::*;

use crate::text;

/// Returns true while an editor has unsaved edits.
type IsDirty = dyn Fn() -> bool;

thread_local! {
    /// The guards of the editors on the page. Each is dropped with the view that registered it.
    static GUARDS: RefCell<Vec<Weak<IsDirty>>> = RefCell::default();
}

/// While the calling view is mounted and `is_dirty` returns true, links, shortcuts, Back, reloading
/// and closing the tab ask for confirmation. Navigations that replace the history entry do not.
///
/// A page that navigates after saving must make `is_dirty` false first.
pub(crate) fn guard(is_dirty: impl Fn() -> bool + 'static) {
    let is_dirty: Rc<IsDirty> = Rc::new(is_dirty);
    GUARDS.with_borrow_mut(|guards| {
        guards.retain(|guard| guard.strong_count() > 0);
        guards.push(Rc::downgrade(&is_dirty));
    });
    StoredValue::new_local(is_dirty);
}

/// Returns true if nothing would be lost, or the user agrees to lose it. This uses the browser's
/// blocking dialog because Back has to be accepted or undone before the router sees it.
pub(crate) fn confirm_leaving() -> bool {
    !any_dirty() || window().confirm_with_message(&text::discard_unsaved()).unwrap_or(true)
}

/// Makes the browser ask before it unloads a page with unsaved edits.
pub(crate) fn guard_unload() {
    let _ = window_event_listener(ev::beforeunload, |event| {
        if any_dirty() {
            event.prevent_default();
        }
    });
}

fn any_dirty() -> bool {
    let guards = GUARDS.with_borrow(Clone::clone);
    guards.iter().filter_map(Weak::upgrade).any(|is_dirty| untrack(|| is_dirty()))
}
