//! Shows the differences between two texts, line by line.

use leptos::prelude::*;

use crate::diff::{Change, Diff, LINES_MAX, Line};
use crate::{format, text};

/// A unified diff from `old` to `new`, or a sentence if they are equal.
pub(crate) fn view(old: &str, new: &str) -> AnyView {
    let Diff { lines, added, removed, truncated, approximate } = Diff::between(old, new);
    if lines.is_empty() {
        return view! { <p class="sub">{text::diff_none()}</p> }.into_any();
    }
    let mut summary = vec![text::diff_summary(added, removed)];
    summary.extend(approximate.then(text::diff_approximate));
    summary.extend(truncated.then(|| text::diff_truncated(LINES_MAX)));
    let lines: Vec<_> = lines.into_iter().map(line).collect();
    view! {
        <div class="diff">
            <p class="sub">{summary.join(" ")}</p>
            <div class="diff-lines" role="group" aria-label=text::diff_title() tabindex="0"
                data-server="">{lines}</div>
        </div>
    }
    .into_any()
}

fn line(Line { change, old, new, text }: Line) -> AnyView {
    let number = |number: Option<usize>| number.map(|it| it.to_string()).unwrap_or_default();
    let text = format::without_bidi(&text);
    let content = match change {
        Change::Unchanged => view! { <span>{text}</span> }.into_any(),
        Change::Gap => view! { <span>{"⋯".to_owned()}</span> }.into_any(),
        Change::Removed => view! { <del>{text}</del> }.into_any(),
        Change::Added => view! { <ins>{text}</ins> }.into_any(),
    };
    view! { <div><i>{number(old)}</i><i>{number(new)}</i>{content}</div> }.into_any()
}
