#!/usr/bin/env bash
# Builds the tarball and the Debian package from a finished binary. `make package` calls it.
#   package.sh BINARY CARGO-DEB OUTPUT-DIRECTORY
set -euo pipefail
binary=$1 cargo_deb=$2 output=$3
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022

# Both packages hold this tree: the tarball for /usr/local, the Debian package for /usr. The path
# is fixed because the assets in server/Cargo.toml name it.
stage=target/package-stage
rm -rf "$stage"
install -D --strip "$binary" "$stage/bin/coffer"
install -D -m 644 -t "$stage/lib/systemd/system" deploy/coffer.service
install -D -m 644 -t "$stage/share/doc/coffer" README.md CHANGELOG.md LICENSE
cp -r docs "$stage/share/doc/coffer/"
mkdir -p "$stage"/share/{man/man1,bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}
"$binary" man "$stage/share/man/man1"
gzip -9n "$stage"/share/man/man1/*.1
"$binary" completions bash >"$stage/share/bash-completion/completions/coffer"
"$binary" completions zsh >"$stage/share/zsh/site-functions/_coffer"
"$binary" completions fish >"$stage/share/fish/vendor_completions.d/coffer.fish"

read -r _ version _ < <("$binary" --version)
name=coffer-$version-$(uname -m)-linux
mkdir -p "$output"
rm -f "$output"/coffer*.{tar.gz,deb}
tar --create --gzip --file "$output/$name.tar.gz" --directory "$stage" --sort=name \
    --owner=0 --group=0 --transform "s,^,$name/," bin lib share

sed -i 's,/usr/local/bin/coffer,/usr/bin/coffer,' "$stage/lib/systemd/system/coffer.service"
# cargo-deb is built without optimisation, so its own compressors take many minutes. --quiet hides
# a warning for each staged file, that cargo will not build it.
"$cargo_deb" --package coffer --locked --no-build --no-strip --quiet \
    --compress-type gzip --compress-system --output "$output/"
rm -r "$stage"
ls -l "$output"/coffer*.{tar.gz,deb}
