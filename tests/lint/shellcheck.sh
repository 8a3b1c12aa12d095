#!/usr/bin/env bash
# Runs shellcheck on every file whose name or first line says that it is a shell script.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# These files are older than the check. New files are not added here.
exempt=(.ci/run tests/deploy/base_image.sh tests/deploy/machine.sh tests/small_drive.sh)

paths=("${exempt[@]/#/:!}")
{
    git ls-files --cached --others --exclude-standard -- '*.sh' '*.bash' "${paths[@]}"
    git grep --untracked -InE '^#!.*[/ ](ba|da)?sh\b' -- "${paths[@]}" | sed -n 's/:1:#!.*//p'
} | sort -u | xargs --delimiter '\n' --no-run-if-empty shellcheck
