//! A row of a group's index (see [`coffer_fuzz`]), and that of a drive's scrub.
#![no_main]

use coffer_storage_engine::format::scrub::Scrub;

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    coffer_fuzz::metadata::row(data);
    if let Some(scrub) = Scrub::parse(data) {
        assert_eq!(Scrub::parse(&scrub.encode()), Some(scrub));
    }
});
