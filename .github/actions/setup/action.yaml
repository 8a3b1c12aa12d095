name: Set up
description: Installs the languages that the Makefile needs, which then installs its own tools.
runs:
  using: composite
  steps:
    - uses: actions/setup-python@v7
      with: {python-version-file: .python-version}
    - uses: actions/setup-java@v6
      with: {distribution: temurin, java-version: "25"}
    - uses: mamba-org/setup-micromamba@v3
      with: {init-shell: none}
    - uses: actions/cache@v6
      with:
        path: ~/.cargo/registry/cache
        key: crates-${{ github.job }}-${{ hashFiles('Cargo.lock') }}
    - run: make toolchain
      shell: bash
