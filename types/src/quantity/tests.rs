//! Accepted spellings with their exact values, and rejected ones with their reasons.

use std::time::Duration;

use proptest::prelude::*;
use serde::de::{IntoDeserializer, value};

use super::QuantityError::{
    CalendarUnit, Comma, NotADuration, NotASize, TooFine, TooLarge, UnitOrder,
};
use super::{optional_size, parse_duration, parse_size};

#[test]
fn sizes_have_exact_values() {
    for (texts, bytes) in [
        (&["0", "0 GiB", "0.0 k"][..], 0),
        (&["65536", "65_536", " 64 KiB ", "64k", "64K", "64Ki", "65536 B", "65536 bytes"], 65_536),
        (&["128Mi", "128MiB", "128M", "128m", "128\u{a0}mib", "128 mebibytes"], 128 << 20),
        (&["0.5 GiB", ".5Gi", "0.500g"], 512 << 20),
        (&["1 GB", "1gb", "1000 MB", "0.001 TB", "1 Gigabyte"], 1_000_000_000),
        (&["1.5 TiB", "1536Gi"], 3 << 39),
        (&["2 PiB"], 2 << 50),
        (&["0.1 GiB"], 107_374_182),
        (&["8.2 MB"], 8_200_000),
        (&["18446744073709551615"], u64::MAX),
    ] {
        for text in texts {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
        }
    }
}

#[test]
fn other_sizes_are_rejected_with_the_reason() {
    for (texts, error) in [
        (
            &["", "KiB", ".", "_", "-1", "1 TiBB", "1e6", "1 000", "1.2.3 MB", "1 Mbit"][..],
            NotASize,
        ),
        (&["1,5 GiB", "1,000"], Comma),
        (&["1.5", "1.000", "0.5 B", "0.0001 kB", "0.0000000000000000001 PiB"], TooFine),
        (&["18446744073709551616", "16384 PiB", &"9".repeat(38), &"9".repeat(50)], TooLarge),
    ] {
        for text in texts {
            assert_eq!(parse_size(text), Err(error), "{text}");
        }
    }
}

#[test]
fn a_field_takes_a_number_a_text_or_null() {
    fn read<'de>(field: impl IntoDeserializer<'de>) -> Result<Option<u64>, value::Error> {
        optional_size(field.into_deserializer())
    }
    assert_eq!((read(7_u64), read("2 Ki"), read(())), (Ok(Some(7)), Ok(Some(2_048)), Ok(None)));
    assert!(read("1,5 GB").expect_err("rejected").to_string().contains("is ambiguous"));
    assert!(read(-1_i64).is_err() && read(1.5_f64).is_err());
}

#[test]
fn durations_have_exact_values() {
    for (texts, millis) in [
        (&["0 s", "0h0m"][..], 0),
        (&["500ms", "0.5 s", "500_000 us", "500 milliseconds"], 500),
        (&["15 minutes", "15m", "15 min", "15 Mins", "900 s", "0.25h"], 900_000),
        (&["1h30m", "1h 30m", "1 hour, 30 minutes", "1.5 h", "90min", "1h30m0s"], 5_400_000),
        (&["1d12h", "1.5 days", "36H"], 129_600_000),
        (&["2w", "14 d", "1 week 7 days"], 1_209_600_000),
        (&["18446744073709551615 ms"], u64::MAX),
    ] {
        for text in texts {
            assert_eq!(parse_duration(text), Ok(Duration::from_millis(millis)), "{text}");
        }
    }
}

#[test]
fn other_durations_are_rejected_with_the_reason() {
    for (texts, error) in [
        (&["", "30", "0", "s", "1h30", "-1 s", "1 h ago", "01:30", "1h,", "1 x"][..], NotADuration),
        (&["1,5 h"], Comma),
        (&["1M", "1 month", "2y", "1y6mo"], CalendarUnit),
        (&["1h1h", "30m1h"], UnitOrder),
        (&["0.5 ns"], TooFine),
        (&["18446744073709551616 ms", "999999999999999999999999999999 w"], TooLarge),
    ] {
        for text in texts {
            assert_eq!(parse_duration(text), Err(error), "{text}");
        }
    }
}

proptest! {
    #[test]
    fn no_text_overflows(text in "([0-9_]{0,42}[.,]?[0-9]{0,20} ?(w|d|ms|PiB|k|é)?){1,3}") {
        let _ = (parse_size(&text), parse_duration(&text));
    }
}
