//! A chart of one or two series over time. All charts of a page share one cursor, and each says below
//! itself what its series were there.

use std::fmt::Write as _;
use std::ops::Range;
use std::sync::Arc;

use coffer_mgmt_api::Period;
use leptos::ev;
use leptos::prelude::*;

use super::anew::anew;
use super::card::{card, swatch, within};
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
    /// Bytes at one moment.
    Size,
    /// Milliseconds of CPU time, drawn as a share of one core.
    Cpu,
}

impl Unit {
    fn drawn(self, figure: u64, seconds: u32) -> u64 {
        match self {
            Self::Count => figure.saturating_mul(1_000) / u64::from(seconds.max(1)),
            Self::Bytes | Self::Cpu => figure / u64::from(seconds.max(1)),
            Self::Time | Self::Size => figure,
        }
    }

    fn top(self, highest: u64) -> u64 {
        match self {
            Self::Count | Self::Time | Self::Cpu => plot::round_up(highest.max(200)),
            Self::Bytes | Self::Size => highest.clamp(2_048, 1 << 60).next_power_of_two(),
        }
    }

    fn label(self, drawn: u64) -> String {
        match self {
            Self::Count if (1..100).contains(&drawn) => format!("0.{drawn:03}/s"),
            Self::Count => format::rate(drawn, 1_000) + "/s",
            Self::Bytes => format::bytes(drawn) + "/s",
            Self::Time | Self::Size => self.figure(drawn),
            Self::Cpu => format!("{}.{}%", drawn / 10, drawn % 10),
        }
    }

    /// The figure of a whole period, for a table.
    pub(crate) fn figure(self, figure: u64) -> String {
        match self {
            Self::Count => format::count(figure),
            Self::Bytes | Self::Size => format::bytes(figure),
            Self::Time => format::latency(figure),
            Self::Cpu => format::latency(figure.saturating_mul(1_000)),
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

/// The pointer that the charts of a page share. Positions are from 0 to [`SIDE`].
#[derive(Clone, Copy)]
pub(crate) struct Cursor {
    pub(crate) position: RwSignal<u64>,
    /// The title of the chart under the pointer.
    hovered: RwSignal<Option<String>>,
    drag_start: RwSignal<Option<u64>>,
    /// Receives the time that was selected by dragging.
    zoom: Callback<Axis>,
}

impl Cursor {
    /// It starts at the newest period.
    pub(crate) fn new(zoom: Callback<Axis>) -> Self {
        let (hovered, drag_start) = Default::default();
        Self { position: RwSignal::new(SIDE), hovered, drag_start, zoom }
    }

    fn follow(self, event: &ev::PointerEvent) {
        let width = event_target::<web_sys::Element>(event).client_width();
        let [x, width] = [event.offset_x(), width].map(|it| it.try_into().unwrap_or(0));
        self.position.set(format::share(x, width, SIDE).min(SIDE));
    }

    fn start_drag(self, event: &ev::PointerEvent) {
        self.follow(event);
        // So that the drag can end outside the chart.
        let _ = event_target::<web_sys::Element>(event).set_pointer_capture(event.pointer_id());
        self.drag_start.set(Some(self.position.get_untracked()));
    }

    fn selection(self) -> Option<Range<u64>> {
        let (start, end) = (self.drag_start.get()?, self.position.get());
        // A click or a tap moves a little too.
        (start.abs_diff(end) > SIDE / 50).then(|| start.min(end)..start.max(end))
    }

    fn end_drag(self, axis: Axis) {
        let selection = untrack(|| self.selection());
        self.drag_start.set(None);
        if let Some(Range { start, end }) = selection {
            self.zoom.run(Axis::between(axis.time(start), axis.time(end)));
        }
    }

    fn svg(self) -> String {
        if let Some(Range { start, end }) = self.selection() {
            let (x, width) = (percent(start), percent(end - start));
            return format!(r#"<rect class="selected" x="{x}" width="{width}" height="100%"/>"#);
        }
        let x = percent(self.position.get());
        format!(r#"<line class="rule" x1="{x}" x2="{x}" y2="100%"/>"#)
    }
}

impl Chart {
    /// The card. `width` is its class in the grid.
    pub(crate) fn view(
        &'static self,
        width: &'static str,
        axis: Axis,
        periods: Arc<[Period]>,
        cursor: Cursor,
    ) -> AnyView {
        let drawing = self.drawing(axis, &periods);
        let period = Signal::derive(move || axis.at(&periods, cursor.position.get()).copied());
        let legend = move || {
            let each = self.series.iter().zip(PENS).map(|(series, pen)| {
                let value = period.get().and_then(|period| self.value(series, &period));
                let value = value.map_or_else(|| "–".to_owned(), |value| self.unit.label(value));
                swatch(pen, text::is_now(series.0(), value))
            });
            within("legend", each.collect::<Vec<_>>().into_any())
        };
        let tooltip = move || {
            cursor.hovered.get().filter(|title| *title == (self.title)())?;
            let (time, x) = (browser::local(period.get()?.began), cursor.position.get());
            let class = if x > SIDE / 2 { "tooltip before" } else { "tooltip" };
            Some(view! { <div class=class style:left=percent(x)><b>{time}</b>{legend()}</div> })
        };
        let leave = move |_| {
            cursor.hovered.set(None);
            cursor.drag_start.set(None);
        };
        let inside = view! {
            <div class="in">
                <div class="chart zooms" aria-hidden="true" data-server=""
                    on:pointerenter=move |_| cursor.hovered.set(Some((self.title)()))
                    on:pointermove=move |event| cursor.follow(&event)
                    on:pointerdown=move |event| cursor.start_drag(&event)
                    on:pointerup=move |_| cursor.end_drag(axis) on:pointerleave=leave>
                    <svg inner_html=drawing></svg><svg inner_html=move || cursor.svg()></svg>
                    {anew(tooltip)}
                </div>
                {anew(legend)}
            </div>
        };
        card(width, (self.title)(), ().into_any(), inside.into_any())
    }

    /// The first series alone, without axes.
    pub(crate) fn sparkline(&self, axis: Axis, periods: &[Period]) -> AnyView {
        let lines = self.lines(&self.series[..1], axis, periods);
        view! { <div class="chart spark" aria-hidden="true" inner_html=lines></div> }.into_any()
    }

    fn value(&self, series: &Series, period: &Period) -> Option<u64> {
        series.1(period).map(|figure| self.unit.drawn(figure, period.seconds))
    }

    fn top(&self, periods: &[Period]) -> u64 {
        let highest = |series| periods.iter().filter_map(|period| self.value(series, period)).max();
        self.unit.top(self.series.iter().filter_map(highest).max().unwrap_or(0))
    }

    /// Grid, labels and lines as SVG. It has only figures and texts of our own, never a name.
    fn drawing(&self, axis: Axis, periods: &[Period]) -> String {
        let mut svg = plot::grid(self.top(periods), &|value| self.unit.label(value));
        // Month and day, or hour and minute.
        let part = if axis.tick_step() >= 86_400_000 { 5..10 } else { 11..16 };
        for tick in axis.ticks(browser::utc_offset()) {
            let (time, x) = (browser::local(tick), percent(axis.position(tick)));
            let label = time.get(part.clone()).unwrap_or_default();
            let _ = write!(svg, r#"<line x1="{x}" x2="{x}" y2="103%"/>"#);
            let _ = write!(svg, r#"<text class="tick" x="{x}" y="100%" dy="17">{label}</text>"#);
        }
        // Only the newest start has the word: those of several would run into each other.
        let mut word = text::started();
        for period in periods.iter().rev().filter(|period| period.started) {
            let (x, word) = (axis.span(period).0, std::mem::take(&mut word));
            let (class, x) = (if x > SIDE / 2 { "e" } else { "" }, percent(x));
            let _ = write!(svg, r#"<line class="start" x1="{x}" x2="{x}" y2="100%"/>"#);
            let _ = write!(svg, r#"<text class="{class}" x="{x}" y="-7">{word}</text>"#);
        }
        svg + &self.lines(self.series, axis, periods)
    }

    fn lines(&self, series: &[Series], axis: Axis, periods: &[Period]) -> String {
        let mut svg = format!(r#"<svg viewBox="0 0 {SIDE} {SIDE}" preserveAspectRatio="none">"#);
        for (series, pen) in series.iter().zip(PENS) {
            let path = axis.line(periods, self.top(periods), &|period| self.value(series, period));
            if pen == PENS[0] {
                let _ = write!(svg, r#"<path class="area" d="{}"/>"#, plot::area(&path));
            }
            let _ = write!(svg, r#"<path class="{pen}" d="{path}"/>"#);
        }
        svg + "</svg>"
    }
}

fn percent(x: u64) -> String {
    format!("{}.{:02}%", x / 100, x % 100)
}
