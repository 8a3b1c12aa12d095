#!/usr/bin/env bash
# Collects the files of the container image, for the Dockerfile and for `make dist`. It needs root on
# Debian 12, whose C library and CA certificates it downloads. It installs nothing.
#   image-root.sh BINARY DEBIAN-ARCHITECTURE NEW-DIRECTORY
set -euo pipefail
binary=$(realpath "$1") architecture=$2 root=$(realpath -m "$3")
license=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../LICENSE")
umask 022
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# With its own lists, apt finds the packages of any architecture.
mkdir -p lists/partial
apt=(apt-get -qq -o "Dir::State::Lists=$scratch/lists" -o "Dir::Cache=$scratch"
    -o Dir::State::status=/dev/null -o "APT::Sandbox::User=$(id -un)"
    -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture")
"${apt[@]}" update --error-on=any
"${apt[@]}" download base-files ca-certificates gcc-12-base libc6 libgcc-s1

# Scanners find the packages in status.d, and the distribution in os-release.
mkdir -p "$root"/{data,marker,etc/ssl/certs,var/lib/dpkg/status.d}
for package in *.deb; do
    dpkg-deb --extract "$package" all
    dpkg-deb --field "$package" >"$root/var/lib/dpkg/status.d/${package%%_*}"
done
cd all
cp usr/lib/os-release "$root/etc/"
cp --parents usr/share/doc/*/copyright usr/share/common-licenses/{GPL-3,LGPL-2.1} "$root/"
cp --parents --dereference lib*/ld-linux-*.so.* lib/*/{libc.so.6,libm.so.6,libgcc_s.so.1} "$root/"
chmod a-x "$root"/lib/*/lib*
# The certificates are for the servers that Coffer itself calls. This machine's own bundle could
# contain private authorities.
awk 1 usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"

install -D "$binary" "$root/usr/local/bin/coffer"
install -D -m 644 "$license" "$root/usr/share/doc/coffer/LICENSE"
# A new volume takes its owner and mode from these. Group 0 is for platforms that choose the user.
chmod 770 "$root"/{data,marker}
chown 65532:0 "$root"/{data,marker}
