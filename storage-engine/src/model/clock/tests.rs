//! The ages of dates under every short sequence of clock errors, and under downtime.

use super::*;

const DAY: i64 = 24;
const YEAR: i64 = 365 * DAY;

/// A clock that counts hours, and its jumps.
struct Scene {
    clock: i64,
    jumps: Vec<ClockJump>,
}

fn at(hour: i64) -> Timestamp {
    Timestamp::from_millis(hour.unsigned_abs() * 3_600_000)
}

fn hours(count: i64) -> Duration {
    Duration::from_hours(count.unsigned_abs())
}

impl Scene {
    fn new(offset: i64) -> Self {
        Self { clock: 50 * YEAR + offset, jumps: Vec::new() }
    }

    fn jump(&mut self, by: i64) {
        self.jumps.extend(ClockJump::between(at(self.clock), at(self.clock + by), false));
        self.clock += by;
    }

    fn history(&self) -> ClockHistory {
        ClockHistory::new(&self.jumps, at(self.clock))
    }

    fn age_of(&self, date: Timestamp) -> Duration {
        at(self.clock).since(self.history().counts_from(date))
    }
}

/// Runs with each error of the clock in turn, then with the right clock, and writes every hour.
fn check_errors(offsets: [i64; 3], stay: i64) {
    let (mut scene, mut written, mut offset) = (Scene::new(offsets[0]), Vec::new(), offsets[0]);
    let mut has_gone_back = false;
    for next in offsets.into_iter().chain([0]) {
        has_gone_back |= next < offset;
        scene.jump(next - std::mem::replace(&mut offset, next));
        for _ in 0..2 {
            written.push((at(scene.clock), scene.clock - offset));
            scene.clock += stay;
            // Otherwise a short jump ahead that has lasted cannot be told from downtime.
            if has_gone_back || stay < DAY / 8 {
                for &(date, real) in &written {
                    let age = hours(scene.clock - offset - real);
                    assert!(scene.age_of(date) <= age, "{offsets:?}, {stay} h: {date:?}");
                }
            }
        }
    }
    scene.clock += 100 * DAY;
    for (date, _) in written {
        assert!(scene.age_of(date) >= hours(90 * DAY), "{offsets:?}, {stay} h: {date:?}");
    }
}

#[test]
fn no_wrong_clock_makes_a_date_older_or_keeps_it_young() {
    let offsets = [0, 3 * DAY, -3 * DAY, 10 * YEAR, -6 * YEAR];
    for first in offsets {
        for second in offsets {
            for third in offsets {
                check_errors([first, second, third], 1);
                check_errors([first, second, third], 2 * DAY);
            }
        }
    }
}

#[test]
fn downtime_counts_after_a_day_of_operation_and_raises_no_alert() {
    let mut scene = Scene::new(0);
    let before = at(scene.clock);
    scene.jump(20 * DAY);
    let after = at(scene.clock);
    scene.clock += 23;
    assert_eq!((scene.age_of(before), scene.age_of(after)), (hours(23), hours(23)));
    assert_eq!(scene.history().confirmed(), before.plus(hours(23)));
    assert_eq!(scene.history().alert(), None);
    scene.clock += 1;
    assert_eq!((scene.age_of(before), scene.age_of(after)), (hours(21 * DAY), hours(DAY)));
    assert_eq!(scene.history().confirmed(), at(scene.clock));
    assert_eq!(scene.history().relevant_jumps(), scene.jumps);
    scene.clock += 30 * DAY;
    assert_eq!(scene.history().relevant_jumps(), []);
}

#[test]
fn a_long_jump_never_counts_and_raises_an_alert_for_a_day() {
    for (by, text) in [(31 * DAY, "31 days ahead"), (-2, "2 hours back")] {
        let mut scene = Scene::new(0);
        let before = at(scene.clock - 10);
        scene.jump(by);
        let alert = scene.history().alert().expect("an alert");
        assert_eq!(alert.to_string(), format!("the clock has jumped {text}"));
        scene.clock += DAY;
        assert_eq!(scene.history().alert(), None);
        scene.clock += YEAR;
        assert_eq!(scene.age_of(before), hours(10 + DAY + YEAR + by.min(0)));
        assert_eq!(scene.history().relevant_jumps(), scene.jumps);
    }
}

#[test]
fn the_correction_of_a_clock_that_stood_still_makes_nothing_older() {
    let mut scene = Scene::new(0);
    let written = at(scene.clock);
    scene.jumps.extend(ClockJump::between(at(scene.clock + 1), at(scene.clock + 10 * DAY), true));
    scene.clock += 12 * DAY;
    assert_eq!(scene.age_of(written), hours(1 + 2 * DAY));
}

#[test]
fn only_the_newest_jumps_are_kept() {
    let mut scene = Scene::new(0);
    for _ in 0..JUMPS_MAX {
        scene.jump(-YEAR);
        scene.jump(YEAR);
    }
    scene.jump(-2);
    let kept = scene.history().relevant_jumps();
    assert_eq!((kept.len(), kept.last()), (JUMPS_MAX, scene.jumps.last()));
}

#[test]
fn a_jump_that_two_starts_have_found_counts_once() {
    let day = |days: u64| Timestamp::default().plus(Duration::from_hours(24 * days));
    let second = Duration::from_secs(1);
    for wrong in [day(600), day(1_400)] {
        let first = ClockJump { from: wrong, to: day(1_000), was_running: false };
        let again = ClockJump { from: wrong.plus(second), to: day(1_000).plus(second), ..first };
        let history = ClockHistory::new(&[first, again], day(1_002));
        assert!((first.to..=again.to).contains(&history.counts_from(wrong)));
        assert_eq!(history.relevant_jumps(), [first, again]);
    }
}
