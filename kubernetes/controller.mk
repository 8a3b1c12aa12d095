# The Kubernetes controller, a cargo workspace of its own. The Makefile includes this file.

.PHONY: controller check-controller-lock test-controller

CONTROLLER_TARGET := $(TARGET)/kubernetes
CONTROLLER_CARGO  := --locked --manifest-path kubernetes/Cargo.toml --target-dir $(CONTROLLER_TARGET)

controller: toolchain
	cargo build --release $(CONTROLLER_CARGO)
	@echo 'built $(CONTROLLER_TARGET)/release/coffer-controller'

# Its lock file also covers the crates that it shares with the server, and so can become outdated.
check-controller-lock: toolchain
	cargo update --quiet --locked --workspace --manifest-path kubernetes/Cargo.toml

# Its linters and unit tests, then the binary against a real API server and real stores.
test-controller: build-server $(TOOLS)/deploy/.installed $(CARGO_DENY) \
                 $(addprefix $(TOOLS)/bin/,helm etcd kube-apiserver kubectl)
	cargo fmt --manifest-path kubernetes/Cargo.toml --check
	$(CARGO_DENY) --manifest-path kubernetes/Cargo.toml --locked \
	  check --config deny.toml --allow license-exception-not-encountered --allow unused-wrapper \
	  bans licenses sources
	cargo clippy --all-targets $(CONTROLLER_CARGO) -- -D warnings
	cargo test $(CONTROLLER_CARGO)
	cargo build $(CONTROLLER_CARGO)
	export CONTROLLER_BIN=$(CONTROLLER_TARGET)/debug/coffer-controller; $(DEPLOY_TESTS) controller

$(TOOLS)/bin/kubectl: | prerequisites
	$(call prebuilt,kubernetes-client=1.34.3,kubectl)
