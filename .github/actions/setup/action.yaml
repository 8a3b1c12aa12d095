name: Set up
description: Installs the languages that the Makefile needs, which then installs its own tools.
runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with: {python-version: "3.11"}
    - uses: actions/setup-node@v5
      with: {node-version: "20"}
    - uses: actions/setup-go@v6
      with: {go-version: "1.26", cache: false}
    - uses: mamba-org/setup-micromamba@v2
      with: {init-shell: none}
    - uses: actions/cache@v4
      with:
        path: ~/.cargo/registry/cache
        key: crates-${{ github.job }}-${{ hashFiles('Cargo.lock') }}
    - run: make toolchain
      shell: bash
