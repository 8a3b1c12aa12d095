# The versions of the tools in the Makefile and in go-programs.txt are not covered.
version: 2

multi-ecosystem-groups:
  # The image must be built with the pinned toolchain, so both change together.
  rust:
    schedule: {interval: monthly}
  test-clients:
    schedule: {interval: monthly}

updates:
  - package-ecosystem: cargo
    directory: /
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    groups:
      crates:
        patterns: ["*"]
        update-types: [minor, patch]
    ignore:
      # The exact pins in the manifests, which give the reasons.
      - dependency-name: iam-rs
      - dependency-name: jsonschema*
      - dependency-name: leptos*
      - dependency-name: raft
      - dependency-name: s3s*
      - dependency-name: wasm-bindgen*
      # Each of their versions requires one version of wasm-bindgen.
      - dependency-name: js-sys
      - dependency-name: web-sys
      # It follows the version that leptos uses.
      - dependency-name: gloo-net

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule: {interval: monthly}
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: docker
    directory: /
    multi-ecosystem-group: rust
    patterns: ["*"]

  - package-ecosystem: rust-toolchain
    directory: /
    multi-ecosystem-group: rust
    patterns: ["*"]

  - package-ecosystem: pip
    directories: [/tests, /tests/clients/more, /tests/clients/packages, /tests/deploy]
    multi-ecosystem-group: test-clients
    patterns: ["*"]

  - package-ecosystem: npm
    directories:
      - /tests/clients/js
      - /tests/clients/oidc
      - /tests/clients/packages/npm
      - /tests/clients/packages/npm12
      - /tests/clients/packages/yarn
      - /tests/console
      - /tests/lint
    multi-ecosystem-group: test-clients
    patterns: ["*"]
    # The tests cover particular major versions of these.
    ignore:
      - {dependency-name: npm, update-types: ["version-update:semver-major"]}
      - {dependency-name: yarn, update-types: ["version-update:semver-major"]}

  - package-ecosystem: gomod
    directories: [/tests/clients/go/*, /tests/linearizability]
    multi-ecosystem-group: test-clients
    patterns: ["*"]

  - package-ecosystem: maven
    directory: /tests/clients/java
    multi-ecosystem-group: test-clients
    patterns: ["*"]

  - package-ecosystem: cargo
    directory: /tests/clients/rust
    multi-ecosystem-group: test-clients
    patterns: ["*"]
