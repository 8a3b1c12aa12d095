//! What publishers send: archives, npm's attachment, manifests of images, READMEs.
#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    if let Some((kind, bytes)) = input.split_first() {
        coffer_package_registries::fuzzing::published(*kind, bytes);
    }
});
