#!/usr/bin/env bash
# A RUSTC_WRAPPER that runs clippy during a build, on the dependencies that the build has compiled.
# `cargo clippy` would check all of them again. The programs that it builds are the same as without it.
# Only what cargo compiles is linted, so this needs a fresh clone.
set -euo pipefail
rustc=$1
shift
[[ -n ${CARGO_PRIMARY_PACKAGE:-} ]] || exec "$rustc" "$@"

# Clippy is a whole compiler that only optimises less. For a test, that saves checking the types twice.
[[ " $* " != *' --test '* ]] || exec clippy-driver "$@" -D warnings

# The unit tests of a library include all its code, so it is linted with those.
has_no_tests=$(sed -n '/^\[lib\]/,/^$/{/^test = false/p}' "$CARGO_MANIFEST_PATH")
if [[ " $* " != *' --crate-type lib '* || -n $has_no_tests ]]; then
    scratch=$(mktemp -d)
    arguments=() previous=
    for argument in "$@"; do
        if [[ $previous == --out-dir ]]; then argument=$scratch; fi
        # Cargo would take JSON messages for those of the build, and it filters the forced warnings itself.
        case $argument in
            --emit=* | --error-format=* | --json=* | --force-warn=*) ;;
            *) arguments+=("$argument") ;;
        esac
        previous=$argument
    done
    status=0
    clippy-driver "${arguments[@]}" --emit=metadata -D warnings || status=$?
    rm -r "$scratch"
    ((status == 0)) || exit "$status"
fi
exec "$rustc" "$@" -D warnings
