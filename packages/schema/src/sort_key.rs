//! Encodes values as text whose byte order is their sort order, for the keys of index rows.
//!
//! No key is a prefix of another with the same order and direction, so keys can be
//! concatenated. The format is stored, and must not change:
//!
//! | Value | Bytes |
//! |---|---|
//! | null, or not a scalar | `00` |
//! | text | `01`, the UTF-8 with `00` and `01` escaped as `01 01` and `01 02`, `00` |
//! | number | `02`, its `f64` made sortable, two bytes for an integer's distance from that, its text |
//! | version | `03`, three integers, `03` and an integer for each further number, `01` and identifiers or `02` for a release, the build in natural order |
//! | other text among versions | `01`, the text in natural order |
//!
//! An integer is its length and its big-endian bytes. Natural order is like text, but each run of
//! digits is its length and its significant digits, and the counts of leading zeros follow the `00`.
//! Descending order inverts every byte. The bytes are written in Base64 without padding, with an
//! alphabet in ASCII order.

use semver::{BuildMetadata, Prerelease};

use crate::value::Value;

const ALPHABET: &[u8; 64] = b"-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz";

const END: u8 = 0;
const TEXT: u8 = 1;
const NUMBER: u8 = 2;
const VERSION: u8 = 3;

const PRERELEASE: u8 = 1;
const RELEASE: u8 = 2;
const FURTHER_NUMBER: u8 = 3;

const NUMERIC_IDENTIFIER: u8 = 1;
const TEXT_IDENTIFIER: u8 = 2;

/// How values compare. A value that does not fit the order sorts as text, below all that do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Strings by their UTF-8 bytes; JSON numbers by value, above all strings.
    Text,
    /// Numbers, and strings that hold a number, by value.
    Number,
    /// By Semantic Versioning 2.0, extended to `v1.2.3`, `1.2`, `1.2.3.4` and `2024.01.15`; build
    /// metadata breaks ties. In other text, runs of digits compare as numbers.
    Semver,
}

/// Which end comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// Lowest first.
    Ascending,
    /// Highest first.
    Descending,
}

/// A semantic version, or one of the spellings that are common in its place.
struct Version<'a> {
    /// The text before the prerelease and the build.
    core: &'a str,
    /// At least three. Further ones do not end with a zero.
    numbers: Vec<u64>,
    prerelease: Option<&'a str>,
    build: &'a str,
}

impl<'a> Version<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let split =
            |text: &'a str, at| text.split_once(at).map_or((text, None), |(a, b)| (a, Some(b)));
        let (rest, build) = split(text, '+');
        let (core, prerelease) = split(rest, '-');
        let digits = core.strip_prefix(['v', 'V']).unwrap_or(core);
        // A lone number can be a commit hash or the year of a date, and must not outrank releases.
        if (digits == core && !core.contains('.'))
            || prerelease.is_some_and(|it| it.is_empty() || Prerelease::new(it).is_err())
            || build.is_some_and(|it| it.is_empty() || BuildMetadata::new(it).is_err())
        {
            return None;
        }
        let mut numbers =
            digits.split('.').map(|number| number.parse().ok()).collect::<Option<Vec<u64>>>()?;
        let significant = numbers.iter().rposition(|number| *number != 0).map_or(0, |at| at + 1);
        numbers.resize(significant.max(3), 0);
        Some(Self { core, numbers, prerelease, build: build.unwrap_or_default() })
    }

    /// Whether its numbers are written as Semantic Versioning requires.
    fn is_canonical(&self) -> bool {
        self.core.split('.').eq(self.numbers[..3].iter().map(u64::to_string))
    }
}

/// The key of `value`, made of letters, digits, `-` and `_`. Null sorts lowest.
pub fn sort_key(value: &Value, order: Order, direction: Direction) -> String {
    let mut bytes = Vec::new();
    match (value, value.to_text()) {
        (_, None) => bytes.push(END),
        (Value::Number(number), Some(text)) if order != Order::Semver => {
            push_number(&mut bytes, number, &text);
        }
        (_, Some(text)) => {
            if order == Order::Semver {
                if let Some(version) = Version::parse(&text) {
                    push_version(&mut bytes, &version);
                } else {
                    bytes.push(TEXT);
                    push_natural(&mut bytes, &text);
                }
            } else if order == Order::Number
                && let Ok(number) = text.parse()
            {
                push_number(&mut bytes, &number, &text);
            } else {
                bytes.push(TEXT);
                push_text(&mut bytes, &text);
            }
        }
    }
    encode(&bytes, direction)
}

/// Whether `version` is a version with a prerelease part.
pub fn is_prerelease(version: &str) -> bool {
    Version::parse(version).is_some_and(|version| version.prerelease.is_some())
}

/// If `key` begins with the key of a prerelease: a key just below every prerelease with the same
/// numbers. A descending scan that continues after it skips them all, without reading any.
pub fn past_prereleases(key: &str, direction: Direction) -> Option<String> {
    let mut bytes = decode(key, direction);
    let end_of_integer = |at: usize| Some(at + 1 + usize::from(*bytes.get(at)?));
    let first = (bytes.first() == Some(&VERSION)).then_some(1)?;
    let mut at = end_of_integer(end_of_integer(end_of_integer(first)?)?)?;
    while bytes.get(at) == Some(&FURTHER_NUMBER) {
        at = end_of_integer(at + 1)?;
    }
    (bytes.get(at) == Some(&PRERELEASE)).then(|| {
        bytes[at] = END;
        encode(&bytes[..=at], direction)
    })
}

/// The bytes of the key at the start of `text`.
fn decode(text: &str, direction: Direction) -> Vec<u8> {
    let mask = if direction == Direction::Descending { 0xff } else { 0 };
    let (mut bytes, mut bits, mut count) = (Vec::with_capacity(text.len()), 0_usize, 0);
    for digit in text.bytes().map_while(|letter| ALPHABET.binary_search(&letter).ok()) {
        (bits, count) = ((bits << 6) | digit, count + 6);
        if count >= 8 {
            count -= 8;
            bytes.push(u8::try_from((bits >> count) & 0xff).expect("eight bits") ^ mask);
        }
    }
    bytes
}

fn push_text(bytes: &mut Vec<u8>, text: &str) {
    push_escaped(bytes, text.as_bytes());
    bytes.push(END);
}

fn push_escaped(bytes: &mut Vec<u8>, text: &[u8]) {
    for &byte in text {
        if byte <= 1 {
            bytes.extend([1, byte + 1]);
        } else {
            bytes.push(byte);
        }
    }
}

/// Like `push_text`, but `build-9` sorts below `build-10`.
fn push_natural(bytes: &mut Vec<u8>, text: &str) {
    let mut leading_zeros = Vec::new();
    for run in text.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()) {
        if !run[0].is_ascii_digit() {
            push_escaped(bytes, run);
            continue;
        }
        let zeros = run.iter().take_while(|digit| **digit == b'0').count();
        // The length is written as a digit, so that it cannot be taken for other text.
        match u8::try_from(run.len() - zeros) {
            Ok(length @ ..9) => bytes.push(b'0' + length),
            _ => {
                bytes.push(b'9');
                push_integer(bytes, (run.len() - zeros) as u64);
            }
        }
        bytes.extend(&run[zeros..]);
        push_integer(&mut leading_zeros, zeros as u64);
    }
    bytes.push(END);
    bytes.extend(leading_zeros);
}

fn push_integer(bytes: &mut Vec<u8>, integer: u64) {
    let length =
        integer.to_be_bytes().iter().skip_while(|byte| **byte == 0).fold(0, |length, _| length + 1);
    bytes.push(length);
    bytes.extend(&integer.to_be_bytes()[8 - usize::from(length)..]);
}

#[expect(clippy::cast_possible_truncation, reason = "the float was rounded from a 64-bit integer")]
fn push_number(bytes: &mut Vec<u8>, number: &serde_json::Number, text: &str) {
    const SIGN: u64 = 1 << 63;
    // Adding zero turns -0 into 0.
    let float = number.as_f64().unwrap_or_default() + 0.0;
    let bits = float.to_bits();
    bytes.push(NUMBER);
    bytes.extend(if bits & SIGN == 0 { bits | SIGN } else { !bits }.to_be_bytes());
    // Integers above 2^53 share a float, but are at most 1,024 away from it.
    let distance = number.as_i128().map_or(0, |integer| integer - float as i128);
    bytes.extend((distance as i16).cast_unsigned().wrapping_add(1 << 15).to_be_bytes());
    // "1" and "1.0" are different versions, and need different rows.
    push_text(bytes, text);
}

fn push_version_core(bytes: &mut Vec<u8>, version: &Version<'_>) {
    bytes.push(VERSION);
    for (position, number) in version.numbers.iter().enumerate() {
        if position >= 3 {
            bytes.push(FURTHER_NUMBER);
        }
        push_integer(bytes, *number);
    }
}

fn push_version(bytes: &mut Vec<u8>, version: &Version<'_>) {
    push_version_core(bytes, version);
    if let Some(prerelease) = version.prerelease {
        bytes.push(PRERELEASE);
        for identifier in prerelease.split('.') {
            if identifier.bytes().all(|byte| byte.is_ascii_digit()) {
                // There are no leading zeros, so the longer number is the greater.
                bytes.push(NUMERIC_IDENTIFIER);
                push_integer(bytes, identifier.len() as u64);
                bytes.extend(identifier.bytes());
            } else {
                bytes.push(TEXT_IDENTIFIER);
                push_text(bytes, identifier);
            }
        }
        bytes.push(END);
    } else {
        bytes.push(RELEASE);
    }
    if version.is_canonical() {
        push_natural(bytes, version.build);
    } else {
        // `1.0`, `v1.0.0` and `1.0.0` need different rows. No build contains a `+`.
        push_natural(bytes, &format!("{}+{}", version.build, version.core));
    }
}

fn encode(bytes: &[u8], direction: Direction) -> String {
    let mask = if direction == Direction::Descending { 0xff } else { 0 };
    let mut text = String::with_capacity(bytes.len() * 4 / 3 + 1);
    for group in bytes.chunks(3) {
        let byte = |at: usize| group.get(at).map_or(0, |byte| usize::from(byte ^ mask));
        let bits = (byte(0) << 16) | (byte(1) << 8) | byte(2);
        text.extend((0..=group.len()).map(|at| char::from(ALPHABET[(bits >> (18 - 6 * at)) & 63])));
    }
    text
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use semver::Version;

    use super::Direction::{Ascending, Descending};
    use super::*;

    /// The suffixes would reverse the order if one key were a prefix of the other.
    fn assert_below(low: &Value, high: &Value, order: Order) {
        let key = |value, direction, suffix| sort_key(value, order, direction) + suffix;
        assert!(key(low, Ascending, "~") < key(high, Ascending, "!"), "{low:?} < {high:?}");
        assert!(key(high, Descending, "~") < key(low, Descending, "!"), "{high:?} > {low:?}");
    }

    #[test]
    fn values_sort_in_their_order() {
        for (order, sorted) in [
            (
                Order::Text,
                r#"[null, "", "\u0000", "\u0001", "10", "9", "a", "a\u0000", "ab", 9, 10]"#,
            ),
            (
                Order::Number,
                r#"["x", -1e300, -2, "-1.5", 0, "1", "1.0", 9, "10", 9007199254740992, 9007199254740993, 18446744073709551614, 18446744073709551615, 1e300]"#,
            ),
            (
                Order::Semver,
                r#"["2024", "nightly", "0.0.0", "1.0.0-2", "1.0.0-11", "1.0.0-a", "1.0.0-a.1", "1.0.0-a.b", "1.0.0", "1.0.0+b", "9.0.0", "10.0.0", "256.0.0"]"#,
            ),
            (
                Order::Semver,
                r#"["1.1.0rc1", "9", "09", "10", "99999999", "100000000", "1000000000", "b9", "b10", "1.0-a", "1.0.0", "1.0", "v1.0.0", "1.0.0+9", "1.0.0+10", "1.0.0.9", "1.0.0.10-a", "1.0.0.10", "1.9", "v1.10.0", "v2", "2024.01.15"]"#,
            ),
        ] {
            let values = Value::parse(sorted.as_bytes()).unwrap();
            for pair in values.as_list().unwrap().windows(2) {
                assert_below(&pair[0], &pair[1], order);
            }
        }
    }

    #[test]
    fn a_scan_can_skip_the_prereleases_of_a_version() {
        let key = |version: &str| sort_key(&version.into(), Order::Semver, Descending);
        let bound = past_prereleases(&key("2.0.0-rc.1"), Descending).unwrap();
        assert!(key("2.0.0-0") + "~" < bound && bound < key("1.99.0"));
        let bound = past_prereleases(&key("v2.0.0.1-rc.1"), Descending).unwrap();
        assert!(key("2.0.0.1-0") + "~" < bound && bound < key("2.0.0"));
        for release in ["2.0.0", "1.1.1+a-b", "1.2.3.1", "nightly-1", ""] {
            assert_eq!(past_prereleases(&(key(release) + ".-F-."), Descending), None, "{release}");
        }
    }

    #[test]
    fn golden_keys() {
        assert_eq!(
            sort_key(&"1.2.3-rc.1+b".into(), Order::Semver, Descending),
            "zEvyzjryzEvxYOnzzjvynjySzk"
        );
        let key = |version: &str| sort_key(&version.into(), Order::Semver, Ascending);
        assert_eq!(key("v1.0.0.2"), "-k30---2-F719rNlBHskAY-iBI7---30-F3-");
        assert_eq!(key("b010"), "-L7mBI---F3");
        assert_eq!(sort_key(&"abc".into(), Order::Text, Ascending), "-L4XNk-");
        assert_eq!(sort_key(&7_u64.into(), Order::Number, Ascending), "-g-R--------V--r--");
    }

    fn version() -> impl Strategy<Value = Version> {
        let identifier = prop::sample::select(&["0", "9", "10", "a", "a-", "B", "1a"][..]);
        ([0..3_u64, 254..258, 0..2], prop::collection::vec(identifier, 0..3)).prop_map(
            |([major, minor, patch], pre)| Version {
                pre: Prerelease::new(&pre.join(".")).unwrap(),
                ..Version::new(major, minor, patch)
            },
        )
    }

    proptest! {
        #[test]
        fn different_versions_have_different_keys(a in "v?[01.+-]{0,7}", b in "v?[01.+-]{0,7}") {
            let key = |text: &str| sort_key(&text.into(), Order::Semver, Ascending);
            prop_assert_eq!(key(&a) == key(&b), a == b);
        }

        #[test]
        fn keys_agree_with_the_semver_crate(a in version(), b in version()) {
            let same_core = Version { pre: b.pre.clone(), ..a.clone() };
            for b in [b, same_core].iter().filter(|b| **b != a) {
                assert_below(&(&a).min(b).to_string().into(), &(&a).max(b).to_string().into(), Order::Semver);
            }
        }
    }
}
