//! Messages between nodes, and stored entries of the consensus: see [`coffer_fuzz`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| coffer_fuzz::cluster::consensus(data));
