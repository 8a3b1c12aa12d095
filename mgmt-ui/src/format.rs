//! Sizes, counts and times for people. Whole numbers throughout: a figure is cut off, never rounded
//! up to something that is not there.

use coffer_types::Timestamp;

use crate::text;

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
/// A day in milliseconds.
pub(crate) const DAY: u64 = 24 * HOUR;

/// A number of bytes: the figure with one decimal, and its unit.
pub(crate) fn size(bytes: u64) -> (String, &'static str) {
    const UNITS: [&str; 6] = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
    let mut tenths = u128::from(bytes) * 10;
    let mut unit = 0;
    while tenths >= 10_240 && unit + 1 < UNITS.len() {
        tenths /= 1_024;
        unit += 1;
    }
    let figure = if unit == 0 { bytes.to_string() } else { decimal(tenths) };
    (figure, UNITS[unit])
}

/// A number of bytes in one piece, as `775.4 GiB`.
pub(crate) fn bytes(bytes: u64) -> String {
    let (figure, unit) = size(bytes);
    format!("{figure} {unit}")
}

/// A count with commas between the thousands.
pub(crate) fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::with_capacity(digits.len() * 4 / 3);
    for (at, digit) in digits.char_indices() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// How many a second; with a decimal if there are few.
pub(crate) fn rate(events: u64, seconds: u32) -> String {
    let tenths = u128::from(events) * 10 / u128::from(seconds.max(1));
    match u64::try_from(tenths / 10) {
        Ok(whole) if whole >= 100 => count(whole),
        _ => decimal(tenths),
    }
}

/// A short time: the figure and its unit.
pub(crate) fn brief(micros: u64) -> (String, &'static str) {
    match micros {
        0..1_000 => (micros.to_string(), "µs"),
        1_000..1_000_000 => (decimal(u128::from(micros / 100)), "ms"),
        _ => (decimal(u128::from(micros / 100_000)), "s"),
    }
}

fn decimal(tenths: u128) -> String {
    format!("{}.{}", tenths / 10, tenths % 10)
}

/// Which part of a whole, in units of `scale`; 0 of nothing.
pub(crate) fn share(part: u64, whole: u64, scale: u64) -> u64 {
    let share = u128::from(part) * u128::from(scale) / u128::from(whole.max(1));
    u64::try_from(share).unwrap_or(scale).min(scale)
}

/// A long time in its largest unit.
pub(crate) fn lasting(milliseconds: u64) -> String {
    match milliseconds {
        0..MINUTE => text::under_a_minute(),
        MINUTE..HOUR => text::minutes(milliseconds / MINUTE),
        HOUR..DAY => text::hours(milliseconds / HOUR),
        _ if milliseconds < 2 * DAY => text::one_day(),
        _ => text::days(milliseconds / DAY),
    }
}

/// A number of days, with its unit.
pub(crate) fn days(days: u32) -> String {
    if days == 1 { text::one_day() } else { text::days(count(days.into())) }
}

/// How long ago something was. Clocks differ, so what seems to be ahead is "just now".
pub(crate) fn ago(now: Timestamp, then: Timestamp) -> String {
    let passed = now.as_millis().saturating_sub(then.as_millis());
    if passed < MINUTE { text::just_now() } else { text::ago(lasting(passed)) }
}

/// How long ago a day was, of which only the beginning is known.
pub(crate) fn day(now: Timestamp, then: Timestamp) -> String {
    let passed = now.as_millis().saturating_sub(then.as_millis());
    if passed < DAY { text::today() } else { text::ago(lasting(passed)) }
}

/// Whether a key that was last used on this day should be looked at.
pub(crate) fn is_long_ago(now: Timestamp, then: Timestamp) -> bool {
    now.as_millis().saturating_sub(then.as_millis()) >= 90 * DAY
}

/// In how many days a drive will be full.
pub(crate) fn forecast(days: u32) -> String {
    match days {
        0 | 1 => text::full_in(text::one_day()),
        2..60 => text::full_in(text::days(days)),
        60..730 => text::full_in(text::months((days + 15) / 30)),
        _ => text::full_in(text::years((days + 182) / 365)),
    }
}

/// A text with an uppercase first letter.
pub(crate) fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// A sentence of the server as it stands on a page: with a capital letter and a full stop.
pub(crate) fn sentence(text: &str) -> String {
    let mut sentence = capitalized(text.trim());
    if !sentence.is_empty() && !sentence.ends_with(['.', '!', '?', ':', '`']) {
        sentence.push('.');
    }
    sentence
}

/// A text in which commands stand between backticks, in pieces; `true` is a command.
pub(crate) fn pieces(text: &str) -> Vec<(bool, String)> {
    let parts = text.split('`').enumerate();
    parts
        .filter(|(_, part)| !part.is_empty())
        .map(|(at, part)| (at % 2 == 1, part.to_owned()))
        .collect()
}

/// A name as it can be read: what is invisible in it, or turns the direction of the text, is written
/// as its number. That includes spaces at either end.
pub(crate) fn name(text: &str) -> String {
    let odd = |c: char| {
        c.is_control()
            || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
    };
    let inner = text.len() - text.trim_start().len()..text.trim_end().len();
    escaped(text, &|at, letter| !inner.contains(&at) || odd(letter))
}

/// Free text with its bidirectional controls escaped, so that it reads in the order in which it is
/// stored. Line breaks and joiners stay, because prose and emoji need them.
pub(crate) fn without_bidi(text: &str) -> String {
    escaped(text, &|_, letter| matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'))
}

/// Escapes the characters that `needs_escape` selects by byte offset and value.
fn escaped(text: &str, needs_escape: &dyn Fn(usize, char) -> bool) -> String {
    let mut shown = String::with_capacity(text.len());
    for (at, letter) in text.char_indices() {
        if needs_escape(at, letter) {
            shown.push_str(&coffer_types::printable::code_point(letter));
        } else {
            shown.push(letter);
        }
    }
    shown
}

/// The items of a comma-separated list, without blank ones.
pub(crate) fn list_items(text: &str) -> Vec<String> {
    text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
}

/// A word of a line for a shell, in quotes if it needs them.
pub(crate) fn shell(word: &str) -> String {
    let plain = |c: char| c.is_alphanumeric() || "-_./:,+=@%".contains(c);
    if word.chars().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// Two letters that stand for a name.
pub(crate) fn initials(name: &str) -> String {
    let mut words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    let letters: String = match (words.next(), words.next()) {
        (Some(first), Some(second)) => {
            first.chars().take(1).chain(second.chars().take(1)).collect()
        }
        (Some(only), None) => only.chars().take(2).collect(),
        (None, _) => "?".to_owned(),
    };
    letters.to_uppercase()
}

/// A short duration with its unit.
pub(crate) fn latency(micros: u64) -> String {
    let (figure, unit) = brief(micros);
    format!("{figure} {unit}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_have_units_that_fit() {
        assert_eq!(bytes(0), "0 B");
        assert_eq!(bytes(1_023), "1023 B");
        assert_eq!(bytes(832_581_681_152), "775.4 GiB");
        assert_eq!(bytes(u64::MAX), "16383.9 PiB");
        assert_eq!(count(0), "0");
        assert_eq!(count(999), "999");
        assert_eq!(count(1_204_118), "1,204,118");
        assert_eq!(rate(54_840, 60), "914");
        assert_eq!(rate(100, 60), "1.6");
        assert_eq!(rate(7, 0), "7.0");
        assert_eq!(brief(640), ("640".to_owned(), "µs"));
        assert_eq!(brief(2_499), ("2.4".to_owned(), "ms"));
        assert_eq!(brief(1_300_000), ("1.3".to_owned(), "s"));
        assert_eq!(share(1, 4, 400), 100);
        assert_eq!(share(5, 4, 400), 400);
        assert_eq!(share(0, 0, 400), 0);
    }

    #[test]
    fn times_are_told_in_their_largest_unit() {
        let at = Timestamp::from_millis;
        assert_eq!(ago(at(10 * MINUTE), at(8 * MINUTE)), "2 min ago");
        assert_eq!(ago(at(0), at(HOUR)), "just now");
        assert_eq!(ago(at(30 * HOUR), at(0)), "1 day ago");
        assert_eq!(day(at(23 * HOUR), at(0)), "today");
        assert_eq!(day(at(49 * HOUR), at(0)), "2 days ago");
        assert!(is_long_ago(at(90 * DAY), at(0)) && !is_long_ago(at(89 * DAY), at(0)));
        assert_eq!(lasting(12 * DAY), "12 days");
        assert_eq!(lasting(59 * MINUTE), "59 min");
        assert_eq!(forecast(1), "full in about 1 day");
        assert_eq!(forecast(212), "full in about 7 months");
        assert_eq!(forecast(1_100), "full in about 3 years");
    }

    #[test]
    fn words_of_the_server_are_set() {
        assert_eq!(sentence("the name is taken"), "The name is taken.");
        assert_eq!(sentence("Why?"), "Why?");
        assert_eq!(sentence(" "), "");
        let pieces = pieces("run `coffer signin` there");
        assert_eq!(pieces.len(), 3);
        assert_eq!(pieces[1], (true, "coffer signin".to_owned()));
        assert_eq!(name("a b\u{e9}"), "a b\u{e9}");
        assert_eq!(name(" a b "), "<U+0020>a b<U+0020>");
        assert_eq!(without_bidi("if \u{202e}x\u{200d}\n"), "if <U+202E>x\u{200d}\n");
        assert_eq!(name("exe\u{202e}gnp.\n"), "exe<U+202E>gnp.<U+000A>");
        assert_eq!(shell("s3://photos/2026/"), "s3://photos/2026/");
        assert_eq!(shell("it's $5"), r"'it'\''s $5'");
        assert_eq!(initials("ada"), "AD");
        assert_eq!(initials("grace.hopper@example.com"), "GH");
        assert_eq!(initials("+"), "?");
    }
}
