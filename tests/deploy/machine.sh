#!/usr/bin/env bash
# Boots a throw-away copy of this machine under systemd, without a network. All that it writes stays
# in memory, except in /mnt, which is the folder SHARED. Run it in a mount name space of its own.
#   unshare --mount machine.sh EMPTY-FOLDER SHARED REPOSITORY BINARY
set -euo pipefail
own=$1 shared=$2 repository=$3 binary=$4
mount -t tmpfs memory "$own"
mkdir "$own"/{changes,work,root}
root=$own/root
mount -t overlay copy -o "lowerdir=/,upperdir=$own/changes,workdir=$own/work" "$root"

# The folder in which `make release` has run.
install -D "$binary" "$root/srv/coffer/target/release/coffer"
cp -r "$repository"/{deploy,README.md} "$root/srv/coffer/"
systemd-id128 new > "$root/etc/machine-id"
# None of this machine's services, timers or mounts, and no Coffer that it may have.
rm -rf "$root"/etc/{systemd/system/*,fstab,coffer}
exec systemd-nspawn --quiet --directory "$root" --machine "coffer-$$" --boot --private-network \
    --register=no --keep-unit --link-journal=no --console=passive --bind "$shared:/mnt" \
    --bind-ro "$repository" --tmpfs /var/lib/coffer:size=400m systemd.unit=basic.target
