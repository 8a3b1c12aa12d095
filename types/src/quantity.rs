//! Sizes and durations as people write them: `128Mi`, `0.5 GiB`, `1h30m`, `15 minutes`.
//!
//! Settings, flags and the management API all use these two parsers. Arithmetic is exact, without
//! floating point. Nothing is guessed: a text with two possible meanings is an error.

#[cfg(test)]
mod tests;

use std::fmt;
use std::time::Duration;

use serde::Deserializer;
use serde::de::{self, Visitor};

const SECOND: u128 = 1_000_000_000;
/// Digits after the decimal point. With this bound, a fraction times any unit fits in `u128`.
const DECIMALS_MAX: u32 = 18;

/// Why a text is not a size or a duration. The message reads well after the quoted text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuantityError {
    /// No number, or an unknown unit.
    #[error("is not a size such as 65536, 128 MiB or 0.5 GB")]
    NotASize,
    /// No number, or a missing or unknown unit.
    #[error("is not a time with its unit such as 500 ms, 30 s, 1h30m or 7 days")]
    NotADuration,
    /// `1,500` is 1.5 in some countries and 1500 in others.
    #[error("is ambiguous: write a decimal point, and no comma between thousands")]
    Comma,
    /// Months and years, and `M`, which may mean minutes or months.
    #[error("is ambiguous: write minutes as min, and months or years as a number of days")]
    CalendarUnit,
    /// `1h1h` or `30m1h`.
    #[error("repeats a unit or has them out of order: write the largest first, as in 1h30m")]
    UnitOrder,
    /// A fraction of a byte or of a nanosecond.
    #[error("is a fraction of the smallest unit")]
    TooFine,
    /// More than 64 bits of bytes or of milliseconds.
    #[error("is too large")]
    TooLarge,
}

/// A number of bytes, rounded down. Units are case-insensitive: `kB`, `MB` and so on are powers of
/// 1000, while `KiB`, `Ki` and plain `K` are powers of 1024.
///
/// # Errors
/// If the text is malformed or ambiguous, or the size does not fit in 64 bits.
pub fn parse_size(text: &str) -> Result<u64, QuantityError> {
    let (number, unit) = Decimal::split(text.trim(), QuantityError::NotASize)?;
    let factor = size_unit(&unit.trim_start().to_ascii_lowercase())?;
    // `1.000` is more likely a thousand bytes than one.
    if factor == 1 && number.scale > 1 {
        return Err(QuantityError::TooFine);
    }
    u64::try_from(number.times(factor)?).map_err(|_| QuantityError::TooLarge)
}

/// A duration of one or more terms, each with its unit, the largest first. A day has 24 hours.
///
/// # Errors
/// If the text is malformed or ambiguous, or its milliseconds do not fit in 64 bits.
pub fn parse_duration(text: &str) -> Result<Duration, QuantityError> {
    let (mut rest, mut nanos, mut previous) = (text.trim(), 0_u128, u128::MAX);
    loop {
        let (number, after) = Decimal::split(rest, QuantityError::NotADuration)?;
        let (unit, after) = split_while(after.trim_start(), char::is_alphabetic);
        let factor = duration_unit(unit)?;
        if factor >= std::mem::replace(&mut previous, factor) {
            return Err(QuantityError::UnitOrder);
        }
        nanos = nanos.saturating_add(number.times(factor)?);
        if after.is_empty() {
            break;
        }
        rest = after.strip_prefix(',').unwrap_or(after).trim_start();
    }
    let millis = u64::try_from(nanos / 1_000_000).map_err(|_| QuantityError::TooLarge)?;
    let remainder = u64::try_from(nanos % 1_000_000).map_err(|_| QuantityError::TooLarge)?;
    Ok(Duration::from_millis(millis) + Duration::from_nanos(remainder))
}

/// For `#[serde(deserialize_with)]`: `null`, a number of bytes, or a text for [`parse_size`].
///
/// # Errors
/// If the value is none of these.
pub fn optional_size<'de, D: Deserializer<'de>>(value: D) -> Result<Option<u64>, D::Error> {
    value.deserialize_any(SizeVisitor)
}

struct SizeVisitor;

impl Visitor<'_> for SizeVisitor {
    type Value = Option<u64>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a number of bytes, or a size such as \"128 MiB\"")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_u64<E: de::Error>(self, bytes: u64) -> Result<Self::Value, E> {
        Ok(Some(bytes))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Self::Value, E> {
        parse_size(text).map(Some).map_err(|error| E::custom(format_args!("{text:?} {error}")))
    }
}

fn size_unit(unit: &str) -> Result<u128, QuantityError> {
    const PREFIXES: [(&str, &str, &str); 5] = [
        ("k", "kilo", "kibi"),
        ("m", "mega", "mebi"),
        ("g", "giga", "gibi"),
        ("t", "tera", "tebi"),
        ("p", "peta", "pebi"),
    ];
    let word = unit.strip_suffix("bytes").or_else(|| unit.strip_suffix("byte"));
    if matches!(unit, "" | "b") || word == Some("") {
        return Ok(1);
    }
    for (power, (letter, decimal, binary)) in (1..).zip(PREFIXES) {
        let suffix = unit.strip_prefix(letter);
        if suffix == Some("b") || word == Some(decimal) {
            return Ok(1_000_u128.pow(power));
        }
        if matches!(suffix, Some("" | "i" | "ib")) || word == Some(binary) {
            return Ok(1_024_u128.pow(power));
        }
    }
    Err(QuantityError::NotASize)
}

/// Nanoseconds in a unit.
fn duration_unit(unit: &str) -> Result<u128, QuantityError> {
    if unit == "M" {
        return Err(QuantityError::CalendarUnit);
    }
    Ok(match unit.to_ascii_lowercase().as_str() {
        "ns" | "nanosecond" | "nanoseconds" => 1,
        "us" | "µs" | "microsecond" | "microseconds" => 1_000,
        "ms" | "msec" | "msecs" | "millis" | "millisecond" | "milliseconds" => 1_000_000,
        "s" | "sec" | "secs" | "second" | "seconds" => SECOND,
        "m" | "min" | "mins" | "minute" | "minutes" => 60 * SECOND,
        "h" | "hr" | "hrs" | "hour" | "hours" => 3_600 * SECOND,
        "d" | "day" | "days" => 86_400 * SECOND,
        "w" | "wk" | "wks" | "week" | "weeks" => 7 * 86_400 * SECOND,
        "mo" | "mos" | "month" | "months" | "y" | "yr" | "yrs" | "year" | "years" => {
            return Err(QuantityError::CalendarUnit);
        }
        _ => return Err(QuantityError::NotADuration),
    })
}

/// The number `whole + fraction / scale`.
#[derive(Clone, Copy)]
struct Decimal {
    whole: u128,
    fraction: u128,
    scale: u128,
}

impl Decimal {
    /// The number at the start of a text, and what follows it. Underscores may group digits.
    fn split(text: &str, malformed: QuantityError) -> Result<(Self, &str), QuantityError> {
        let is_digit = |c: char| c.is_ascii_digit() || c == '_';
        let (whole, rest) = split_while(text, is_digit);
        let (fraction, rest) = match rest.strip_prefix('.') {
            Some(rest) => split_while(rest, is_digit),
            None => ("", rest),
        };
        if digits(whole).chain(digits(fraction)).next().is_none() {
            return Err(malformed);
        }
        if rest.starts_with(',') {
            return Err(QuantityError::Comma);
        }
        let append = |number: u128, digit| number.checked_mul(10)?.checked_add(digit);
        let whole = digits(whole).try_fold(0, append).ok_or(QuantityError::TooLarge)?;
        let decimals = u32::try_from(digits(fraction).count()).ok();
        let decimals = decimals.filter(|it| *it <= DECIMALS_MAX).ok_or(QuantityError::TooFine)?;
        let fraction = digits(fraction).try_fold(0, append).ok_or(QuantityError::TooFine)?;
        Ok((Self { whole, fraction, scale: 10_u128.pow(decimals) }, rest))
    }

    /// Rounds down, but never to zero: for several settings, zero means "no limit".
    fn times(self, factor: u128) -> Result<u128, QuantityError> {
        let part = self.fraction * factor / self.scale;
        match self.whole.checked_mul(factor).and_then(|whole| whole.checked_add(part)) {
            None => Err(QuantityError::TooLarge),
            Some(0) if self.fraction > 0 => Err(QuantityError::TooFine),
            Some(product) => Ok(product),
        }
    }
}

fn digits(text: &str) -> impl Iterator<Item = u128> {
    text.chars().filter_map(|c| c.to_digit(10)).map(u128::from)
}

fn split_while(text: &str, belongs: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c| !belongs(c)).unwrap_or(text.len()))
}
