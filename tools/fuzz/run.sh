#!/usr/bin/env bash
# Builds the fuzzer, and runs all targets or the named ones. Fails if any target fails.
#   tools/fuzz/run.sh [TARGET...]
#   tools/fuzz/run.sh --list
# FUZZ_SECONDS is the time for each target (120), and FUZZ_JOBS how many run at once (one per core).
# Inputs collect in tools/fuzz/corpus/, and those that fail in tools/fuzz/artifacts/.
set -euo pipefail
build=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:-$(dirname "${BASH_SOURCE[0]}")/../../target}")/fuzz
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

seconds=${FUZZ_SECONDS:-120} jobs=${FUZZ_JOBS:-$(nproc)}
# To libFuzzer, a time of 0 means forever.
if [[ ! $seconds =~ ^[1-9][0-9]*$ || ! $jobs =~ ^[1-9][0-9]*$ ]]; then
    echo 'FUZZ_SECONDS and FUZZ_JOBS must be positive numbers' >&2
    exit 2
fi

# The flags of `cargo fuzz build --sanitizer none`. No sanitizer: Coffer has no `unsafe` of its own,
# and a sanitizer needs a nightly toolchain.
flags=(
    --cfg fuzzing
    -Cpasses=sancov-module
    -Cllvm-args=-sanitizer-coverage-level=4
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters
    -Cllvm-args=-sanitizer-coverage-pc-table
    -Cllvm-args=-sanitizer-coverage-trace-compares
    -Cllvm-args=-sanitizer-coverage-stack-depth
    -Cllvm-args=-simplifycfg-branch-fold-threshold=0
    -Ccodegen-units=1
    -Cdebug-assertions
    -Coverflow-checks
)
# With --target, the flags do not reach build scripts and macros, which could not link with them.
host=$(rustc --print host-tuple)
RUSTFLAGS="${flags[*]} ${RUSTFLAGS:-}" CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_OPT_LEVEL=1 \
    cargo build --locked --package coffer-fuzz --features libfuzzer --bin coffer-fuzz \
    --target "$host" --target-dir "$build"
fuzzer=$build/$host/debug/coffer-fuzz

known=$(FUZZ_TARGET=list "$fuzzer")
if [[ ${1:-} == --list ]]; then
    echo "$known"
    exit
fi
mapfile -t targets <<<"$known"
if (($#)); then targets=("$@"); fi
for target in "${targets[@]}"; do
    if ! grep --quiet --line-regexp --fixed-strings -- "$target" <<<"$known"; then
        echo "unknown fuzz target \"$target\"; the targets are: ${known//$'\n'/, }" >&2
        exit 2
    fi
done

# fuzz TARGET POSITION
fuzz() {
    local target=$1 log=$build/logs/$1.log
    local corpus=tools/fuzz/corpus/$1 artifacts=tools/fuzz/artifacts/$1 words=tools/fuzz/words/$1.dict
    local options=(-max_total_time="$seconds" -artifact_prefix="$artifacts/" -len_control=20 -print_final_stats=1)
    if [[ -f $words ]]; then options+=(-dict="$words"); fi
    mkdir -p "$corpus" "$artifacts" "$build/logs"
    echo "[$2] fuzzing $target for $seconds s"
    if FUZZ_TARGET=$target "$fuzzer" "${options[@]}" "$corpus" >"$log" 2>&1; then
        echo "PASSED: fuzz, $target: $(sed -nE 's/^#([0-9]+)\s+DONE\s+/\1 runs, /p' "$log")"
    else
        # One write, so that the output of other targets does not cut into it.
        cat <<REPORT
$(grep -avE '^#|NEW_(FUNC|PC)|# Uses:' "$log" | tail -n 60)
To repeat it: FUZZ_TARGET=$target $fuzzer $artifacts/FILE
FAILED: fuzz, $target: see $log
REPORT
        return 1
    fi
}
export -f fuzz
export build fuzzer seconds

for index in "${!targets[@]}"; do
    echo "${targets[index]} $((index + 1))/${#targets[@]}"
done | xargs --max-args 2 --max-procs "$jobs" bash -c 'fuzz "$@"' fuzz || {
    echo 'fuzzing failed; the inputs are in tools/fuzz/artifacts/' >&2
    exit 1
}
echo "all ${#targets[@]} fuzz targets passed"
