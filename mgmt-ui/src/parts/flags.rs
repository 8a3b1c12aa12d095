//! The server's messages name the flags of the command line. A control that does the same as a flag
//! registers its label here, and messages then name the control.

use std::cell::RefCell;
use std::rc::{Rc, Weak};

use leptos::prelude::*;

type Control = (&'static str, String);

thread_local! {
    /// Each is dropped with the view that registered it.
    static CONTROLS: RefCell<Vec<Weak<Control>>> = RefCell::default();
}

/// Returns `label`, which stands for `flag` in messages while the calling view is mounted. `flag`
/// is written as in the messages, with the placeholder of its value: `--rename OLD=NEW`. It may
/// also be a command without its argument: `coffer tier claim`.
pub(crate) fn flag(flag: &'static str, label: String) -> String {
    let control = Rc::new((flag, label.clone()));
    CONTROLS.with_borrow_mut(|all| {
        all.retain(|it| it.strong_count() > 0);
        all.push(Rc::downgrade(&control));
    });
    StoredValue::new_local(control);
    label
}

/// Replaces the registered commands in a message with the labels of their controls.
pub(super) fn with_command_labels(message: &str) -> String {
    let controls: Vec<_> =
        CONTROLS.with_borrow(|all| all.iter().filter_map(Weak::upgrade).collect());
    let mut result = message.to_owned();
    for command in message.split('`').skip(1).step_by(2) {
        let without_argument = command.rsplit_once(' ').filter(|(_, last)| !last.starts_with('-'));
        let name = without_argument.map_or(command, |(name, _)| name);
        let is_named = |it: &str| it.starts_with("coffer ") && [command, name].contains(&it);
        if let Some(control) = controls.iter().find(|it| is_named(it.0)) {
            let label = &control.1;
            result = result
                .replace(&format!("run `{command}`"), &format!("use “{label}”"))
                .replace(&format!("`{command}`"), &format!("“{label}”"));
        }
    }
    result
}

/// Replaces the registered flags in prose with the labels of their controls.
pub(super) fn with_labels(prose: &str) -> String {
    let controls: Vec<_> =
        CONTROLS.with_borrow(|all| all.iter().filter_map(Weak::upgrade).collect());
    let (mut result, mut rest) = (String::new(), prose);
    while let Some(at) = rest.find("--") {
        let (before, from_flag) = rest.split_at(at);
        let is_in_word = |c: char| c.is_alphanumeric() || c == '-';
        let found = controls.iter().filter_map(|control| {
            let (flag, label) = &**control;
            let after = from_flag.strip_prefix(flag)?;
            (!before.ends_with(is_in_word) && !after.starts_with(is_in_word))
                .then_some((label, after))
        });
        result.push_str(before);
        if let Some((label, after)) = found.min_by_key(|(_, after)| after.len()) {
            result.extend(["“", label, "”"]);
            rest = after;
        } else {
            result.push_str("--");
            rest = &from_flag[2..];
        }
    }
    result + rest
}
