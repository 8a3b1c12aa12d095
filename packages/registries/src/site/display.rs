//! Formats numbers and sizes for readers.

/// A number with thousands separators.
pub(super) fn number(value: u64) -> String {
    match value / 1_000 {
        0 => value.to_string(),
        thousands => format!("{},{:03}", number(thousands), value % 1_000),
    }
}

/// A number followed by a noun with a regular plural.
pub(super) fn counted(value: u64, noun: &str) -> String {
    format!("{} {noun}{}", number(value), if value == 1 { "" } else { "s" })
}

pub(super) fn size(bytes: u64) -> String {
    let units = [(40, "TiB"), (30, "GiB"), (20, "MiB"), (10, "KiB")];
    let Some((shift, unit)) = units.into_iter().find(|(shift, _)| bytes >> *shift > 0) else {
        return format!("{bytes} B");
    };
    let tenths = (u128::from(bytes) * 10 + (1_u128 << (shift - 1))) >> shift;
    format!("{}.{} {unit}", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_grouped_and_nouns_agree() {
        assert_eq!([0, 999, 1_000, 12_003_040].map(number), ["0", "999", "1,000", "12,003,040"]);
        assert_eq!([0, 1, 2].map(|n| counted(n, "star")), ["0 stars", "1 star", "2 stars"]);
    }

    #[test]
    fn sizes_are_rounded_to_one_decimal() {
        let sizes = [1_023, 1_024, 2_040, 5 << 30].map(size);
        assert_eq!(sizes, ["1023 B", "1.0 KiB", "2.0 KiB", "5.0 GiB"]);
    }
}
