//! A chart of one or two series over time. All charts of a page share one cursor, and each says below
//! itself what its series were there.

use std::fmt::Write as _;
use std::sync::Arc;

use coffer_mgmt_api::Period;
use leptos::ev;
use leptos::prelude::*;

use super::anew::anew;
use super::card::{card, swatch};
use crate::plot::{self, Axis, SIDE};
use crate::{browser, format, text};

/// The classes of the first and the second series.
const PENS: [&str; 2] = ["s1", "s3"];

/// What a series measures.
#[derive(Clone, Copy)]
pub(crate) enum Unit {
    /// Events, drawn in thousandths a second.
    Count,
    /// Bytes, drawn per second.
    Bytes,
    /// Microseconds.
    Time,
}

impl Unit {
    fn drawn(self, figure: u64, seconds: u32) -> u64 {
        match self {
            Self::Count => figure.saturating_mul(1_000) / u64::from(seconds.max(1)),
            Self::Bytes => figure / u64::from(seconds.max(1)),
            Self::Time => figure,
        }
    }

    fn top(self, highest: u64) -> u64 {
        match self {
            Self::Count | Self::Time => plot::round_up(highest.max(200)),
            Self::Bytes => highest.clamp(2_048, 1 << 60).next_power_of_two(),
        }
    }

    fn label(self, drawn: u64) -> String {
        match self {
            Self::Count if (1..100).contains(&drawn) => format!("0.{drawn:03}/s"),
            Self::Count => format::rate(drawn, 1_000) + "/s",
            Self::Bytes => format::bytes(drawn) + "/s",
            Self::Time => self.figure(drawn),
        }
    }

    /// The figure of a whole period, for a table.
    pub(crate) fn figure(self, figure: u64) -> String {
        match self {
            Self::Count => format::count(figure),
            Self::Bytes => format::bytes(figure),
            Self::Time => {
                let (figure, unit) = format::brief(figure);
                format!("{figure} {unit}")
            }
        }
    }
}

/// One line: its name, and its figure in a period.
pub(crate) struct Series(pub(crate) fn() -> String, pub(crate) fn(&Period) -> Option<u64>);

/// What a chart shows.
pub(crate) struct Chart {
    pub(crate) title: fn() -> String,
    pub(crate) unit: Unit,
    pub(crate) series: &'static [Series],
}

impl Chart {
    /// The card. `cursor` is a position from 0 to [`SIDE`].
    pub(crate) fn view(
        &'static self,
        axis: Axis,
        periods: Arc<[Period]>,
        cursor: RwSignal<u32>,
    ) -> AnyView {
        let drawing = self.drawing(axis, &periods);
        let point = move |event: ev::PointerEvent| {
            let width = event_target::<web_sys::Element>(&event).client_width();
            let [x, width] = [event.offset_x(), width].map(|it| it.try_into().unwrap_or(0));
            cursor.set(format::share(x, width, SIDE).try_into().unwrap_or(0));
        };
        let rule = move || {
            let x = percent(cursor.get().into());
            format!(r#"<line class="rule" x1="{x}" x2="{x}" y2="100%"/>"#)
        };
        let legend = move || {
            let period = axis.at(&periods, cursor.get().into());
            let each = self.series.iter().zip(PENS).map(|(series, pen)| {
                let value = period.and_then(|period| self.value(series, period));
                let value = value.map_or_else(|| "–".to_owned(), |value| self.unit.label(value));
                swatch(pen, text::is_now(series.0(), value))
            });
            each.collect::<Vec<_>>()
        };
        let inside = view! {
            <div class="in">
                <div class="chart" aria-hidden="true" data-server="" on:pointermove=point>
                    <svg inner_html=drawing></svg><svg inner_html=rule></svg>
                </div>
                <p class="legend">{anew(legend)}</p>
            </div>
        };
        card("c6", (self.title)(), ().into_any(), inside.into_any())
    }

    fn value(&self, series: &Series, period: &Period) -> Option<u64> {
        series.1(period).map(|figure| self.unit.drawn(figure, period.seconds))
    }

    /// Grid, labels and lines as SVG. It has only figures and texts of our own, never a name.
    fn drawing(&self, axis: Axis, periods: &[Period]) -> String {
        let highest = |series| periods.iter().filter_map(|period| self.value(series, period)).max();
        let top = self.unit.top(self.series.iter().filter_map(highest).max().unwrap_or(0));
        let mut svg = plot::grid(top, &|value| self.unit.label(value));
        for (x, class) in [(0, ""), (SIDE, "e")] {
            let (time, x) = (browser::local(axis.time(x)), percent(x));
            let _ =
                write!(svg, r#"<text class="{class}" x="{x}" y="100%" dy="17">{time:.16}</text>"#);
        }
        // Only the newest start has the word: those of several would run into each other.
        let mut word = text::started();
        for period in periods.iter().rev().filter(|period| period.started) {
            let (x, word) = (percent(axis.span(period).0), std::mem::take(&mut word));
            let _ = write!(svg, r#"<line class="start" x1="{x}" x2="{x}" y2="100%"/>"#);
            let _ = write!(svg, r#"<text class="e" x="{x}" y="-7">{word}</text>"#);
        }
        let _ = write!(svg, r#"<svg viewBox="0 0 {SIDE} {SIDE}" preserveAspectRatio="none">"#);
        for (series, pen) in self.series.iter().zip(PENS) {
            let path = axis.line(periods, top, &|period| self.value(series, period));
            let _ = write!(svg, r#"<path class="{pen}" d="{path}"/>"#);
        }
        svg + "</svg>"
    }
}

fn percent(x: u64) -> String {
    format!("{}.{:02}%", x / 100, x % 100)
}
