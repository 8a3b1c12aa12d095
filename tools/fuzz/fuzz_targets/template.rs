//! The templates of declarative repositories: see [`coffer_fuzz::declarative::templates`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| coffer_fuzz::declarative::templates(data));
