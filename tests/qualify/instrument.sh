#!/usr/bin/env bash
# A RUSTC_WORKSPACE_WRAPPER for coverage. RUSTFLAGS would also put counters into the dependencies,
# such as the inner loops of hashes. The wrapper of cargo-llvm-cov would also reach the console,
# and wasm32 has no profiler.
exec "$@" -C instrument-coverage -C "link-arg=-DPROFILE_PATH=\"$LLVM_PROFILE_FILE\"" \
    -C "link-arg=$(dirname "${BASH_SOURCE[0]}")/profile_path.c"
