//! A bar chart of downloads per day.

use std::fmt::Write as _;

use coffer_package_types::DailyDownloads;
use leptos::prelude::*;

use crate::plot::{self, SIDE};
use crate::{format, parts, text};

/// The chart, and its figures as a table that can be unfolded.
pub(super) fn view(days: &[DailyDownloads]) -> AnyView {
    let rows = days.iter().rev().map(|day| {
        parts::row(vec![
            parts::datum("", day.date.clone()),
            parts::datum("r", format::count(day.downloads)),
        ])
    });
    let table = parts::table(vec![("", text::utc_day()), ("r", text::downloads())], rows.collect());
    let label = text::downloads_in(format::count(sum(days)), days.len());
    view! {
        <div class="in daily">
            <div class="chart" role="img" aria-label=label data-server="">
                <svg inner_html=drawing(days)></svg>
            </div>
            <details><summary class="sub">{text::show_table()}</summary>{table}</details>
        </div>
    }
    .into_any()
}

pub(super) fn sum(days: &[DailyDownloads]) -> u64 {
    days.iter().fold(0, |sum, day| sum.saturating_add(day.downloads))
}

fn drawing(days: &[DailyDownloads]) -> String {
    // This is markup, so only digits and hyphens of a date get into it.
    let date =
        |day: &DailyDownloads| day.date.replace(|c: char| !c.is_ascii_digit() && c != '-', "");
    let top = plot::round_up(days.iter().map(|day| day.downloads).max().unwrap_or(0));
    let mut svg = plot::grid(top, &format::count);
    let [first, last] = [days.first(), days.last()].map(|day| day.map(date).unwrap_or_default());
    let _ = write!(svg, r#"<text y="100%" dy="17">{first}</text>"#);
    let _ = write!(svg, r#"<text class="e" x="100%" y="100%" dy="17">{last}</text>"#);
    // A day is 10 units wide: a bar of 8, with a gap on each side.
    let width = days.len() * 10;
    let _ = write!(svg, r#"<svg viewBox="0 0 {width} {SIDE}" preserveAspectRatio="none">"#);
    for (index, day) in days.iter().enumerate().filter(|(_, day)| day.downloads > 0) {
        let height = format::share(day.downloads, top, SIDE).max(SIDE / 100);
        let (x, y) = (index * 10 + 1, SIDE - height);
        let _ = write!(svg, r#"<rect x="{x}" y="{y}" width="8" height="{height}">"#);
        let _ =
            write!(svg, "<title>{}: {}</title></rect>", date(day), format::count(day.downloads));
    }
    svg + "</svg>"
}
