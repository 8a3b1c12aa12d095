//! Tables, and lists of facts. Markup that is written out in each page would be compiled for each.

use coffer_types::calendar;
use leptos::prelude::*;

use super::{button, sorting};
use crate::format;
use crate::icon::icon;

/// A table. Each column has its classes and its heading, and sorts the rows unless it is `unseen`.
/// If the rows are only some of all, and no link to a next page says so, put it in a `partial` box.
pub(crate) fn table(columns: Vec<(&'static str, String)>, rows: Vec<AnyView>) -> AnyView {
    table_with(None, columns, rows)
}

/// The same, with a control as the heading of a narrow first column.
pub(crate) fn table_with(
    control: Option<AnyView>,
    columns: Vec<(&'static str, String)>,
    rows: Vec<AnyView>,
) -> AnyView {
    let name = sorting::name(&columns);
    let mut headers = Vec::from_iter(control.map(|control| header("tight", control)));
    for (class, heading) in columns {
        let (name, column) = (name.clone(), headers.len());
        let inside = if rows.len() < 2 || heading.is_empty() || class.contains("unseen") {
            heading.into_any()
        } else {
            button("sort", heading, move || sorting::toggle(&name, column))
        };
        headers.push(header(class, inside));
    }
    request_animation_frame(sorting::arrange_all);
    view! {
        <div class="scroll" tabindex="0">
            <table class="table" data-sort=name>
                <thead>{row(headers)}</thead><tbody>{rows}</tbody>
            </table>
        </div>
    }
    .into_any()
}

fn header(class: &'static str, inside: AnyView) -> AnyView {
    view! { <th class=class>{inside}</th> }.into_any()
}

/// A row of cells.
pub(crate) fn row(cells: Vec<AnyView>) -> AnyView {
    view! { <tr>{cells}</tr> }.into_any()
}

/// A cell.
pub(crate) fn cell(class: &'static str, inside: AnyView) -> AnyView {
    view! { <td class=class>{inside}</td> }.into_any()
}

/// A cell that shows a rounded form of `value`, and sorts by the exact one.
pub(crate) fn rounded(class: &'static str, value: Option<u64>, inside: AnyView) -> AnyView {
    view! { <td class=class data-value=value.map(|it| it.to_string())>{inside}</td> }.into_any()
}

/// A cell with something that the server says.
pub(crate) fn datum(class: &'static str, text: String) -> AnyView {
    view! { <td class=class data-server="">{with_whole_dates(&text)}</td> }.into_any()
}

/// Splits a text into what precedes its first date, that date, and the rest.
fn split_at_date(text: &str) -> Option<(&str, &str, &str)> {
    text.match_indices('-').find_map(|(hyphen, _)| {
        let (before, rest) = text.split_at_checked(hyphen.checked_sub("YYYY".len())?)?;
        let (date, after) = rest.split_at_checked("YYYY-MM-DD".len())?;
        calendar::parse_day(date).map(|_| (before, date, after))
    })
}

/// The server's text, in which a line does not break at the hyphens of a date.
fn with_whole_dates(text: &str) -> AnyView {
    let text = format::without_bidi(text);
    let Some((before, date, after)) = split_at_date(&text) else { return text.into_any() };
    let (before, date, after) = (before.to_owned(), date.to_owned(), with_whole_dates(after));
    view! { {before}<time>{date}</time>{after} }.into_any()
}

/// A cell with a name that leads to its page, and perhaps something beside it.
pub(crate) fn named(to: String, outline: &'static str, name: String, beside: AnyView) -> AnyView {
    let link = view! {
        <a class="name" href=to>{icon(outline)}<span data-server="">{name}</span>{beside}</a>
    };
    cell("", link.into_any())
}

/// A cell with a name that has no page.
pub(crate) fn name(outline: &'static str, name: String) -> AnyView {
    let name =
        view! { <span class="name">{icon(outline)}<span data-server="">{name}</span></span> };
    cell("", name.into_any())
}

/// A second line of a cell, with what stands in the columns that a phone has no room for.
pub(crate) fn narrow(mut text: String) -> AnyView {
    text = format::without_bidi(&text);
    // An attribute cannot hold markup, so word joiners keep the date together.
    if let Some((before, date, after)) = split_at_date(&text) {
        text = format!("{before}{}{after}", date.replace('-', "-\u{2060}"));
    }
    view! { <p class="narrow" data-below=text></p> }.into_any()
}

/// Names, each with what the server says about it.
pub(crate) fn facts(facts: Vec<(String, String)>) -> AnyView {
    let fact = |(name, value): (String, String)| {
        view! { <dt>{name}</dt><dd data-server="">{with_whole_dates(&value)}</dd> }.into_any()
    };
    view! { <dl class="facts">{facts.into_iter().map(fact).collect::<Vec<_>>()}</dl> }.into_any()
}
