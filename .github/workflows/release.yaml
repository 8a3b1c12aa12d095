# Builds the tarball and the Debian package for a tag, and attaches them to its release.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

jobs:
  package:
    runs-on: ubuntu-24.04
    # The binary needs the glibc that it was linked with, and Debian 12's is older than the runner's.
    # Make installs the pinned toolchain.
    container: rust:1-bookworm
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Compare the tag with the version
        run: |
          version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "the tag is $GITHUB_REF_NAME, but Cargo.toml has version $version" >&2
            exit 1
          fi
      # No cache, so that nothing from another run gets into a release.
      - run: make package
      - name: Write checksums
        working-directory: target/package
        run: sha256sum coffer*.tar.gz coffer*.deb > SHA256SUMS
      - uses: actions/upload-artifact@v4
        with: {name: packages, path: target/package, if-no-files-found: error}

  # The only job that can write, and it runs no code of the repository or its dependencies.
  publish:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v5
        with: {name: packages}
      - run: sha256sum --check SHA256SUMS
      - name: Attach the files
        run: |
          files=(coffer*.tar.gz coffer*.deb SHA256SUMS)
          if gh release view "$GITHUB_REF_NAME" > /dev/null; then
            gh release upload "$GITHUB_REF_NAME" "${files[@]}"
          else
            changes=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md
            gh release create "$GITHUB_REF_NAME" "${files[@]}" --verify-tag \
              --notes "See the [changes and upgrade notes]($changes)."
          fi
