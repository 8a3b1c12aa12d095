//! Parses sizes as users type them.

/// The number of bytes in text such as `500`, `10 MB` or `1.5GiB`. `KB` is 1,000 bytes; `KiB` and a
/// bare `K` are 1,024.
pub(crate) fn parse(text: &str) -> Option<u64> {
    let text = text.trim().to_ascii_lowercase();
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let factor = match unit.as_bytes() {
        [] | [b'b'] => 1,
        [letter, b'b'] => 1_000_u128.pow(exponent(*letter)?),
        [letter] | [letter, b'i', b'b'] => 1_024_u128.pow(exponent(*letter)?),
        _ => return None,
    };
    let number = number.trim_end();
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: u64 = format!("{whole}{fraction}").parse().ok()?;
    let scale = 10_u128.checked_pow(fraction.len().try_into().ok()?)?;
    (u128::from(digits) * factor / scale).try_into().ok()
}

fn exponent(letter: u8) -> Option<u32> {
    b"kmgt".iter().zip(1..).find_map(|(unit, power)| (*unit == letter).then_some(power))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_take_decimal_and_binary_units() {
        assert_eq!(parse("500"), Some(500));
        assert_eq!(parse(" 10 MB "), Some(10_000_000));
        assert_eq!(parse("1.5GiB"), Some(3 << 29));
        assert_eq!(parse(".5k"), Some(512));
        for invalid in ["", "MB", "-1", "1.2.3", "1 XB", "1 é", "99999999999 TiB"] {
            assert_eq!(parse(invalid), None, "{invalid}");
        }
    }
}
