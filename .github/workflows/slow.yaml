# The parts of `make test-all` that ci.yaml leaves out.
name: Slow tests

on:
  schedule:
    - cron: "41 1 * * 3,6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

env:
  CARGO_INCREMENTAL: "0"

jobs:
  slow:
    name: ${{ matrix.target }}
    runs-on: ubuntu-24.04
    # A hosted runner stops a job after 360 minutes.
    timeout-minutes: ${{ matrix.minutes }}
    strategy:
      fail-fast: false
      matrix:
        # The runner has Chromium, nginx and Docker.
        include:
          - {target: test-slow, minutes: 180, packages: fonts-dejavu-core strace}
          - target: test-more-clients
            minutes: 350
            packages: podman buildah slapd ldap-utils strace pebble libfaketime iproute2 nats-server dnf rpm createrepo-c gnupg zip docker-registry
          - {target: test-small-drive, minutes: 90}
          - {target: test-deploy, minutes: 120, packages: caddy prometheus systemd-container}
          - {target: test-install, minutes: 240, packages: systemd-container}
          - {target: test-upgrade, minutes: 90}
          - {target: test-guides-applications, minutes: 120}
          - target: test-guides-packages
            minutes: 120
            packages: podman containerd dnf rpm createrepo-c dpkg-dev gnupg
          - {target: check-client, minutes: 60, packages: gcc-mingw-w64-x86-64-win32}
          - {target: test-qualify, minutes: 15}
          - {target: soak-single-node, minutes: 350}
          - {target: soak-cluster, minutes: 350}
          - {target: fuzz, minutes: 150}
    env:
      MAKE_TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v7
        # `cargo install --git` needs the whole history.
        with: {persist-credentials: false, fetch-depth: 0}
      - name: Free disk space
        run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet /usr/local/.ghcup
      - uses: ./.github/actions/setup
      - name: Install packages
        if: matrix.packages
        env:
          PACKAGES: ${{ matrix.packages }}
        run: |
          # The tests start their own servers, so the packages must not start any.
          printf '#!/bin/sh\nexit 101\n' | sudo install -m 755 /dev/stdin /usr/sbin/policy-rc.d
          sudo apt-get update
          xargs sudo DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends <<<"$PACKAGES"
      # Ubuntu confines slapd to the directories of the system's own server.
      - name: Let slapd use temporary directories
        if: contains(matrix.packages, 'slapd')
        run: |
          if sudo grep --quiet slapd /sys/kernel/security/apparmor/profiles; then
            sudo apparmor_parser --remove /etc/apparmor.d/usr.sbin.slapd
          fi
      # Without root, the tests that mount, boot a machine or partition the network are skipped.
      - name: make ${{ matrix.target }}
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make "$MAKE_TARGET"
      - name: Take back the files
        if: always()
        run: sudo chown --recursive "$USER" . ~/.cargo
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: ${{ matrix.target }}
          if-no-files-found: ignore
          path: |
            target/screenshots
            target/fuzz/logs
            tools/fuzz/artifacts
