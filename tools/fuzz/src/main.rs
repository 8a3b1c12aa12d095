//! The fuzzer: libFuzzer around the target that `FUZZ_TARGET` names. `run.sh` builds and runs it.
#![no_main]

use std::sync::LazyLock;

use coffer_fuzz::targets::{self, Target};

static TARGET: LazyLock<Target> = LazyLock::new(targets::from_environment);

// Selected before libFuzzer starts, which would report an exit during a run as a crash.
libfuzzer_sys::fuzz_target!(init: LazyLock::force(&TARGET), |data: &[u8]| (*TARGET)(data));
