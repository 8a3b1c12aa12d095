//! `build.zig.zon`: see [`coffer_fuzz::zig::manifests`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| coffer_fuzz::zig::manifests(data));
