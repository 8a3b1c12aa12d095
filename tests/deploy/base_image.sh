#!/usr/bin/env bash
# For a machine that gets packages but cannot pull images: makes a stand-in for the Dockerfile's base
# image, under the same name and with the same layout. Needs root, debootstrap and rustup.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
name=$(sed -n 's/^FROM \(rust:[^ ]*\).*/\1/p' Dockerfile)
version=${name#rust:}
root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

debootstrap --variant=minbase --include=ca-certificates,gcc,libc6-dev "${name##*-}" "$root"
rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/usr/share/{doc,locale}
# Packages may come through a mirror that only this machine's certificates vouch for.
cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
cp "$(command -v rustup)" "$root/rustup-init"
RUSTUP_HOME=$root/usr/local/rustup CARGO_HOME=$root/usr/local/cargo RUSTUP_INIT_SKIP_PATH_CHECK=yes \
    "$root/rustup-init" -y --no-modify-path --profile minimal --default-toolchain "${version%%-*}"
rm "$root/rustup-init"
tar -C "$root" -c . | docker import \
    --change 'ENV RUSTUP_HOME=/usr/local/rustup CARGO_HOME=/usr/local/cargo' \
    --change 'ENV PATH=/usr/local/cargo/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' \
    - "$name"
