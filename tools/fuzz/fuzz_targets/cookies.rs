//! Cookies of the console: see [`coffer_access::fuzzing`].
#![no_main]

libfuzzer_sys::fuzz_target!(|header: &str| coffer_access::fuzzing::cookies(header));
