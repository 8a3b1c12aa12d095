//! Figures of several rounds: the median counts, the lowest and highest are reported with it.

use std::fmt;

use super::Reading;
use super::object_section::cpu_us;
use crate::load::Measurement;

/// What the rounds of one server measured.
#[derive(Default)]
pub(super) struct Rounds(Vec<Measurement>);

impl Rounds {
    pub(super) fn add(&mut self, measured: Measurement) {
        self.0.push(measured);
    }

    /// One figure of each round.
    pub(super) fn each(&self, figure: impl Fn(&Measurement) -> f64) -> Vec<f64> {
        self.0.iter().map(figure).collect()
    }

    fn rates(&self) -> Vec<f64> {
        self.each(|round| round.all.per_second)
    }

    /// The reading of a goal that says how many times as fast as another server Coffer is.
    pub(super) fn beside(&self, other: &Self, title: &str, name: &'static str) -> Reading {
        Reading {
            name,
            value: median(&self.rates()) / median(&other.rates()),
            scale: 1.0,
            detail: format!("{} rounds in turn, coffer: {self}; {title}: {other}", self.0.len()),
        }
    }
}

impl fmt::Display for Rounds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} a second, p50 {:.2} ms, p99 {:.2} ms, server CPU {} us",
            spread(&self.rates(), 0),
            median(&self.each(|round| round.all.p50_ms)),
            median(&self.each(|round| round.all.p99_ms)),
            spread(&self.each(cpu_us), 0)
        )
    }
}

/// The sides in the order in which a round measures them. Every second round is in reverse order,
/// so none always comes first.
pub(super) fn turns<T>(sides: &mut [T], round: usize) -> Vec<&mut T> {
    let mut turns: Vec<&mut T> = sides.iter_mut().collect();
    if round % 2 == 1 {
        turns.reverse();
    }
    turns
}

/// The figure in the middle; not a number if there is none.
pub(super) fn median(figures: &[f64]) -> f64 {
    let sorted = sorted(figures);
    match sorted.len() {
        0 => f64::NAN,
        len if len % 2 == 1 => sorted[len / 2],
        len => f64::midpoint(sorted[len / 2 - 1], sorted[len / 2]),
    }
}

/// `median (least to most)`.
pub(super) fn spread(figures: &[f64], digits: usize) -> String {
    let sorted = sorted(figures);
    match sorted.as_slice() {
        [] => "nothing".to_owned(),
        [only] => format!("{only:.digits$}"),
        [least, .., most] => {
            format!("{:.digits$} ({least:.digits$} to {most:.digits$})", median(figures))
        }
    }
}

fn sorted(figures: &[f64]) -> Vec<f64> {
    let mut sorted = figures.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_middle_counts_and_the_outer_ones_are_told() {
        assert!((median(&[3.0, 1.0, 2.0]) - 2.0).abs() < f64::EPSILON);
        assert!((median(&[4.0, 1.0, 2.0, 3.0]) - 2.5).abs() < f64::EPSILON);
        assert!(median(&[]).is_nan());
        assert_eq!(spread(&[3.0, 1.0, 2.0], 1), "2.0 (1.0 to 3.0)");
        assert_eq!(spread(&[7.25], 1), "7.2");
    }

    #[test]
    fn no_side_always_comes_first() {
        let mut sides = ["coffer", "versitygw"];
        assert_eq!(*turns(&mut sides, 0)[0], "coffer");
        assert_eq!(*turns(&mut sides, 1)[0], "versitygw");
    }
}
