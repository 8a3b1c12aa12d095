# Coffer's commands. Everything here works from a fresh clone with git, make, a C compiler,
# rustup, curl and Python 3.15; clients in Go, JavaScript and Java are tested if Go, npm and a JDK are
# installed, and the console if npm, Chromium and nginx are. Nothing needs root, and only the
# toolchain is installed outside this directory. CARGO_TARGET_DIR is respected.

SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: help run toolchain build-tests test test-rust test-slow test-clients test-console \
        pictures record-packages test-more-clients test-small-drive test-all soak fuzz \
        bench check lint fmt clippy tidy doc deny ruff biome shellcheck tools clean-tools \
        test-deploy soak-single-node soak-cluster vet mypy actionlint qualify test-qualify \
        scan-dependencies scan-image bench-peers bench-summary docs quick-lint test-upgrade lint-build

export PATH := $(HOME)/.cargo/bin:$(PATH):/usr/local/go/bin

TOOLCHAIN := $(shell sed -n 's/^channel = "\(.*\)"$$/\1/p' rust-toolchain.toml)
TARGET    := $(abspath $(or $(CARGO_TARGET_DIR),target))
TOOLS     := $(CURDIR)/.tools
DATA      ?= ./data
IMAGE     ?= coffer
PYTHON    ?= python3
VENV      := $(TOOLS)/venv

CARGO_DENY_VERSION := 0.19.0
MDBOOK_VERSION     := 0.5.2
NEXTEST_VERSION    := 0.9.132
RUFF_VERSION       := 0.17.9
VERSITYGW_VERSION  := v1.12.0
MINIO_VERSION      := 2025.01.20.14.49.07
GARAGE_VERSION     := 2.2.0
VAULT_VERSION      := 2.0.1
VERDACCIO_VERSION  := 6.10.4
DEVPI_PACKAGES     := devpi-server==6.22.1 devpi-client==7.3.0
HF_PACKAGES        := huggingface_hub==2.10.0 transformers==5.27.1 datasets==5.3.0 jinja2
DOTNET_VERSION     := 10.0.401
HELM_VERSION       := v4.2.0
MAVEN_VERSION      := 3.10.3
MAVEN_SHA256       := b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1
ACTIONLINT_VERSION := 1.7.12
LLVM_COV_VERSION   := 0.8.5
MYPY_VERSION       := 2.5.0
TRIVY_VERSION      := 0.70.0

JOBS := $(shell nproc)
# The black-box tests spend much of their time waiting, so more run at once than there are cores.
TEST_THREADS ?= $(shell echo $$(($(JOBS) + 2)))
# In .config/nextest.toml, a test takes three slots. Two more are for the tests that only wait.
TEST_SLOTS   := $(shell echo $$((3 * $(TEST_THREADS) + 2)))

# How much the simulator runs: seeds in `make test`, and power cuts in `make soak`, a twentieth of
# them at least in each of the places where it cuts. Then for how many seconds each fuzz target
# runs.
TEST_SEEDS           ?= 200
TEST_DRIVE_SEEDS     ?= 80
TEST_SCENARIO_SEEDS  ?= 48
TEST_FEED_SEEDS      ?= 12
TEST_CLUSTER_SEEDS   ?= 3
SOAK_CLUSTER_SEEDS   ?= 2000
SOAK_SCENARIO_SEEDS  ?= 1600
SOAK_FEED_SEEDS      ?= 1000
SOAK_CRASH_SEEDS     ?= 500
SOAK_DRIVE_SEEDS     ?= 2000
SOAK_ROT_SEEDS       ?= 100
SOAK_CUTS            ?= 100000
FUZZ_SECONDS         ?= 120

help:
	@echo 'make run       build, and start a store in $(DATA)'
	@echo 'make release   the optimised binary: $(TARGET)/release/coffer'
	@echo 'make package   a tarball and a Debian package in $(TARGET)/package'
	@echo 'make client    the remote commands without the server'
	@echo 'make controller  the Kubernetes controller for buckets and keys'
	@echo 'make image     the container image $(IMAGE); make test-image tries it'
	@echo 'make dist      all files of a release, for amd64 and arm64; make test-dist tries them'
	@echo 'make docs      the manual as a site with search, in target/book'
	@echo 'make check     formatting, linters, repository rules, doc links, licences'
	@echo 'make test      unit tests, simulated power cuts, real clients, the console in a browser'
	@echo 'make test-all  check, test, slow tests, more clients, a small drive, deployment, installation, soak'
	@echo 'make soak      $(SOAK_CUTS) simulated power cuts, then the fuzz targets'
	@echo 'make qualify   load, soak, faults, coverage and an SBOM, in one report; takes hours'
	@echo 'make bench     measure every performance goal; fails if one is missed'

# --- Running ---------------------------------------------------------------------------------

run: toolchain
	cargo build --locked --profile quick --package coffer
	exec $(TARGET)/quick/coffer serve $(DATA)

docs: $(TOOLS)/bin/mdbook-$(MDBOOK_VERSION)
	$< build

# An installed toolchain is not updated, so that this works without a network.
toolchain:
	@command -v rustup >/dev/null || { \
	  echo 'rustup is missing; install it from https://rustup.rs and run make again' >&2; exit 1; }
	@have=$$(rustup component list --toolchain $(TOOLCHAIN) --installed 2>/dev/null || true); \
	for part in cargo clippy rustfmt rust-std-wasm32-unknown-unknown; do \
	  if ! grep -q "^$$part" <<<"$$have"; then \
	    rustup toolchain install $(TOOLCHAIN) --no-self-update --profile minimal \
	      --component clippy --component rustfmt --target wasm32-unknown-unknown; \
	    break; \
	  fi; \
	done

# --- Checking --------------------------------------------------------------------------------

check: lint doc

lint: quick-lint clippy tidy

# The checks that compile nothing of Coffer.
quick-lint: fmt ruff mypy biome shellcheck actionlint vet deny check-client-dependencies check-controller-lock

vet:
	@$(call without,go); cd tests/linearizability; gofmt -d . | (! grep .); \
	CGO_ENABLED=0 go vet -mod=readonly .

biome: $(TOOLS)/lint/.installed
	@$(call without,npm); \
	$(TOOLS)/lint/node_modules/.bin/biome lint --error-on-warnings --no-errors-on-unmatched

shellcheck:
	@$(call without,shellcheck); tests/lint/shellcheck.sh

ruff: $(TOOLS)/ruff-$(RUFF_VERSION)/bin/ruff
	$< check --no-cache

$(TOOLS)/ruff-$(RUFF_VERSION)/bin/ruff:
	$(PYTHON) -m venv $(TOOLS)/ruff-$(RUFF_VERSION)
	$(@D)/python -m pip install --quiet --disable-pip-version-check ruff==$(RUFF_VERSION)

mypy: $(TOOLS)/mypy-$(MYPY_VERSION)/bin/mypy
	$< --config-file tests/lint/mypy.ini --cache-dir $(TARGET)/mypy

$(TOOLS)/mypy-$(MYPY_VERSION)/bin/mypy:
	$(PYTHON) -m venv $(TOOLS)/mypy-$(MYPY_VERSION)
	$(@D)/python -m pip install --quiet --disable-pip-version-check --no-compile mypy==$(MYPY_VERSION)

actionlint: $(TOOLS)/bin/actionlint-$(ACTIONLINT_VERSION)
	@$(call without,$<); $< .github/workflows/*.yaml

fmt: toolchain
	cargo fmt --all --check
	cargo fmt --manifest-path tests/clients/rust/Cargo.toml --check

# `--all-targets` omits more_clients, which has `test = false`. The console is checked where
# server/console compiles it, to share its macros.
clippy: toolchain
	cargo clippy --locked --workspace --all-targets -- -D warnings
	cargo clippy --locked --workspace --test more_clients -- -D warnings
	cargo clippy --locked --package coffer-mgmt-ui --target wasm32-unknown-unknown \
	  --profile console-fast --target-dir $(TARGET)/wasm -- -D warnings

tidy: toolchain
	cargo xtask tidy

# Links in comments must lead somewhere, private items included.
doc: toolchain
	RUSTDOCFLAGS='-D rustdoc::broken_intra_doc_links' cargo doc --locked --workspace --no-deps \
	  --document-private-items

# Advisories are left out on purpose: their database is a git repository that CI cannot reach.
# Run `make scan-dependencies` where there is a network.
deny: $(TOOLS)/bin/cargo-deny-$(CARGO_DENY_VERSION)
	$< --manifest-path Cargo.toml check bans licenses sources

# With micromamba, large tools are taken prebuilt from conda-forge. Otherwise they are compiled.
MICROMAMBA := $(shell command -v micromamba)

# $(call prebuilt,PACKAGE=VERSION,PROGRAM) installs the program as the target of the rule.
prebuilt = $(MICROMAMBA) create --yes --quiet --prefix $(TOOLS)/conda/$(2) --override-channels \
	  --channel conda-forge $(1); \
	mkdir -p $(@D); ln -sf ../conda/$(2)/bin/$(2) $@

# $(call compiled,CRATE,VERSION), without optimisation: that would take longer than it saves.
compiled = CARGO_TARGET_DIR=$(TOOLS)/build cargo install --locked --debug --force --root $(TOOLS) \
	  $(1)@$(2); \
	rm -rf $(TOOLS)/build; mv $(TOOLS)/bin/$(1) $@

# $(call install,CRATE,VERSION), prebuilt if possible.
install = $(if $(MICROMAMBA),$(call prebuilt,$(1)=$(2),$(1)),$(call compiled,$(1),$(2)))

$(TOOLS)/bin/cargo-deny-$(CARGO_DENY_VERSION): | toolchain
	$(call install,cargo-deny,$(CARGO_DENY_VERSION))

$(TOOLS)/bin/mdbook-$(MDBOOK_VERSION): | toolchain
	$(call install,mdbook,$(MDBOOK_VERSION))

$(TOOLS)/bin/actionlint-$(ACTIONLINT_VERSION):
ifdef MICROMAMBA
	$(call prebuilt,actionlint=$(ACTIONLINT_VERSION),actionlint)
else
	@$(call without,go); \
	GOBIN=$(@D) go install github.com/rhysd/actionlint/cmd/actionlint@v$(ACTIONLINT_VERSION); \
	mv $(@D)/actionlint $@
endif

# --- Testing ---------------------------------------------------------------------------------

# The targets that share this build name the whole workspace: for a part of it, cargo would choose
# other features of shared crates, and compile those crates again.
build-tests: toolchain
	cargo build --locked --workspace --bins --tests

# `clippy`, `tidy` and `build-tests` in one pass, for an empty target directory. Cargo ignores
# `--test` beside `--tests`.
lint-build: toolchain
	export RUSTC_WRAPPER=$(CURDIR)/tests/lint/clippy_wrapper.sh; \
	cargo build --locked --workspace --bins --tests --examples --timings; \
	cargo build --locked --workspace --test more_clients
	$(TARGET)/debug/xtask tidy .

NEXTEST := $(TOOLS)/bin/cargo-nextest-$(NEXTEST_VERSION)
SUMMARY := 2>&1 | $(TARGET)/debug/xtask summary

# $(call nextest,ARGUMENTS) runs tests, for the summary. Those that skip themselves say so in a file.
nextest = { export SKIPPED_TESTS=$$(mktemp); \
	  $(NEXTEST) nextest run --locked --workspace --no-output-indent --test-threads $(TEST_SLOTS) $(1) \
	    || echo "BROKEN: nextest"; \
	  cat $$SKIPPED_TESTS; rm $$SKIPPED_TESTS; }
BLACKBOX := --ignore-default-filter --test blackbox

# $(call simulate,NAME,ARGUMENTS) counts as one test in the summary.
simulate = if nice -n 19 $(TARGET)/debug/simulator --jobs $(JOBS) $(2); then \
	  echo 'PASSED: simulator, $(1)'; else echo 'FAILED: simulator, $(1)'; fi

# Porcupine, an outside checker, judges the histories of simulated and real clusters.
CHECKER   := $(TOOLS)/bin/linearizability
HISTORIES := $(TARGET)/histories

# Unit and property tests, the conformance suites, and real clients against the real binary.
# Simulations and doc tests do not depend on real time, so they run while the other tests wait.
# The seeds below 120 are run by a test in tools/simulator/tests/histories.rs.
test: tools build-tests
	@{ { $(call simulate,power cuts,--seeds 120..$(TEST_SEEDS)); \
	     $(call simulate,several drives,--seeds 0..$(TEST_DRIVE_SEEDS) --drives 1..8); \
	     $(call simulate,scenarios,--seeds 0..$(TEST_SCENARIO_SEEDS) --scenario all); \
	     $(call simulate,feed,--seeds 0..$(TEST_FEED_SEEDS) --scenario feed); \
	     $(call simulate,replicas,--seeds 0..$(TEST_FEED_SEEDS) --scenario replicas); \
	     $(call simulate,cluster,--seeds 0..$(TEST_CLUSTER_SEEDS) --cluster --nodes 3); \
	     cargo test --locked --workspace --doc || echo 'BROKEN: doc tests'; \
	   } > $(TARGET)/seeds.log 2>&1 & \
	  $(call nextest); \
	  echo 'waiting for the simulations'; wait; cat $(TARGET)/seeds.log; \
	  echo 'NOT RUN: make $(SLOW_TESTS) (in make test-all), and make test-image'; \
	} $(SUMMARY)

# The tests that .config/nextest.toml leaves out of `make test`.
test-slow: tools build-tests
	@$(call nextest,--ignore-default-filter --filterset 'not default()') $(SUMMARY)

# Without the black-box tests; needs nothing but the toolchain.
test-rust: toolchain
	cargo test --locked --workspace --no-fail-fast --exclude coffer-tests

# Only the black-box tests, or those whose names contain ONLY.
test-clients: tools build-tests
	@$(call nextest,$(BLACKBOX) $(ONLY)) $(SUMMARY)

# Only the console in a real browser. Each page is photographed.
test-console: tools build-tests
	@$(call nextest,$(BLACKBOX) console::) $(SUMMARY)
	@echo 'pictures of all pages: $(TARGET)/screenshots/index.html'

# Replaces the manual's pictures. The README's is taken from a store after an hour of traffic.
PICTURES := welcome-key-light happened-readers-dark
pictures: test-console
	mkdir -p docs/pictures
	cp $(PICTURES:%=$(TARGET)/screenshots/%.png) docs/pictures/

# Clients that take too long to install to be tested in every run.
test-more-clients: tools build-tests $(TOOLS)/more/.installed $(TOOLS)/go/litestream \
                   $(TOOLS)/java/.installed $(TOOLS)/yarn/.installed $(TOOLS)/oci/.installed \
                   $(TOOLS)/npm12/.installed $(TOOLS)/rust/.installed $(TOOLS)/oidc/.installed \
                   $(TOOLS)/octokit/.installed $(TOOLS)/kafka/.installed $(TOOLS)/consumers/.installed \
                   $(TOOLS)/bin/helm $(if $(MICROMAMBA),$(TOOLS)/bin/rabbitmq-server $(TOOLS)/bin/gradle) \
                   $(patsubst %,$(TOOLS)/zig-%/.installed,0.14.1 0.16.0 0.17.1)
	@$(call nextest,--test more_clients $(ONLY)) $(SUMMARY)

# Records anew what package tools send, and what they are answered.
record-packages: tools build-tests
	cd tests/clients/packages && COFFER=$(TARGET)/debug/coffer TOOLS=$(TOOLS) \
	  $(VENV)/bin/python -B record.py

# Tests a full drive, on a file system of 2 GiB in memory.
test-small-drive: build-tests $(VENV)/.installed
	COFFER_BIN=$(TARGET)/debug/coffer tests/small_drive.sh $(TARGET)/debug/small_drive
	COFFER=$(TARGET)/debug/coffer tests/small_drive.sh $(VENV)/bin/python -B \
	  tests/clients/packages/full_drive.py

DEPLOY_TESTS := cd tests/deploy && PATH="$(TOOLS)/deploy/bin:$(TOOLS)/bin:$$PATH:/usr/sbin" \
  COFFER_BIN=$(TARGET)/debug/coffer IMAGE=$(IMAGE) PACKAGES=$(TARGET)/package \
  TOOLCHAIN=$(TOOLCHAIN) python -B -m unittest --verbose

# The chart, the unit with docs/operations, the proxies and the alerts. What needs a program that is
# missing, or root, is skipped with a message.
test-deploy: test-controller build-tests $(TOOLS)/deploy/.installed $(TOOLS)/bin/helm \
             $(if $(MICROMAMBA),$(addprefix $(TOOLS)/bin/,etcd kube-apiserver traefik))
	$(DEPLOY_TESTS) chart chart_cluster chart_ingress chart_authorities chart_api \
	  service upgrade versions proxies caprover monitoring

# A rolling upgrade of real nodes under load, from the last release.
RELEASED        := be12eb54
PREVIOUS_COFFER ?= $(TOOLS)/bin/coffer-$(RELEASED)
test-upgrade: build-tests $(VENV)/.installed $(PREVIOUS_COFFER)
	cd tests/clients/cluster && COFFER=$(TARGET)/debug/coffer PREVIOUS_COFFER=$(PREVIOUS_COFFER) \
	  $(VENV)/bin/python -B rollouts.py Upgrade

$(TOOLS)/bin/coffer-$(RELEASED): | toolchain
	mkdir -p $(TOOLS)/released $(@D)
	git archive $(RELEASED) | tar -x -C $(TOOLS)/released
	cd $(TOOLS)/released && CARGO_INCREMENTAL=0 cargo build --locked --package coffer --target-dir target \
	  --no-default-features --config profile.dev.package.coffer-storage-engine.opt-level=0
	mv $(TOOLS)/released/target/debug/coffer $@
	rm -rf $(TOOLS)/released

$(TOOLS)/bin/helm:
ifdef MICROMAMBA
	$(call prebuilt,kubernetes-helm=$(HELM_VERSION:v%=%),helm)
else
	@if command -v helm >/dev/null; then exit; fi; $(call without,go); \
	echo 'building helm (a few minutes)'; \
	CGO_ENABLED=0 GOBIN=$(@D) go install helm.sh/helm/v4/cmd/helm@$(HELM_VERSION)
endif

$(TOOLS)/bin/etcd:
	$(call prebuilt,etcd=3.4.16,etcd)

$(TOOLS)/bin/kube-apiserver:
	$(call prebuilt,kubernetes-server=1.34.3,kube-apiserver)
	ln -sf ../conda/kube-apiserver/bin/kube-controller-manager $(@D)

$(TOOLS)/bin/traefik:
	$(call prebuilt,traefik=3.7.1,traefik)

# `make bench` is not included: its results depend on the machine, and a person has to judge them.
SLOW_TESTS := test-slow test-more-clients test-small-drive test-deploy test-install test-upgrade \
              test-guides-applications test-guides-packages check-client test-qualify soak
test-all: check test $(SLOW_TESTS)

# The clients of the black-box tests. Their versions are pinned; a changed pin rebuilds the client.
tools: $(VENV)/.installed $(TOOLS)/js/.installed $(TOOLS)/console/.installed \
       $(TOOLS)/bin/rclone $(TOOLS)/bin/mc $(TOOLS)/pypi/.installed $(TOOLS)/npm/.installed \
       $(TOOLS)/zig-0.15.2/.installed $(CHECKER) $(NEXTEST)

$(NEXTEST): | toolchain
	$(call install,cargo-nextest,$(NEXTEST_VERSION))

ifdef MICROMAMBA
$(TOOLS)/bin/rclone:
	$(call prebuilt,rclone=1.73.3,rclone)
$(TOOLS)/bin/mc:
	$(call prebuilt,minio-client=2025.08.13.08.35.41,mc)
else
$(TOOLS)/bin/rclone $(TOOLS)/bin/mc: $(TOOLS)/bin/%: $(TOOLS)/go/%
	mkdir -p $(@D); ln -sf ../go/$* $@
endif

# Recreated when the pinned requirements change, so that no leftover can make a test pass.
$(VENV)/.installed: tests/requirements.txt
	@command -v curl >/dev/null || { echo 'curl is missing; the tests paste its line' >&2; exit 1; }
	rm -rf $(VENV)
	$(PYTHON) -m venv $(VENV)
	$(VENV)/bin/python -m pip install --quiet --disable-pip-version-check --requirement $<
	touch $@

$(TOOLS)/more/.installed: tests/clients/more/requirements.txt
$(TOOLS)/deploy/.installed: tests/deploy/requirements.txt tests/requirements.txt
$(TOOLS)/pypi/.installed: tests/clients/packages/requirements.txt
$(TOOLS)/more/.installed $(TOOLS)/deploy/.installed $(TOOLS)/pypi/.installed:
	rm -rf $(@D)
	$(PYTHON) -m venv $(@D)
	$(@D)/bin/python -m pip install --quiet --disable-pip-version-check $(^:%=--requirement %)
	touch $@

$(TOOLS)/consumers/.installed: tests/clients/events/requirements.txt | $(VENV)/.installed
	rm -rf $(@D)
	$(VENV)/bin/python -m pip install --quiet --disable-pip-version-check --target $(@D) --requirement $<
	touch $@

# It uses the machine's JDK.
$(TOOLS)/bin/gradle:
	$(call prebuilt,--no-deps gradle=9.3.1,gradle)

VAULT := $(TOOLS)/bin/vault
tools: $(if $(MICROMAMBA),$(VAULT))
$(VAULT):
	$(call prebuilt,vault=$(VAULT_VERSION),vault)

$(TOOLS)/bin/rabbitmq-server:
	$(call prebuilt,rabbitmq-server=4.2.5,rabbitmq-server)

$(TOOLS)/zig-%/.installed: | $(VENV)/.installed
	rm -rf $(@D)
	$(VENV)/bin/python -m pip install --quiet --disable-pip-version-check --no-compile \
	  --target $(@D) ziglang==$*
	touch $@

$(TOOLS)/rust/.installed: $(wildcard tests/clients/rust/Cargo.* tests/clients/rust/src/*) | toolchain
	CARGO_INCREMENTAL=0 cargo build --locked --manifest-path tests/clients/rust/Cargo.toml \
	  --target-dir $(TOOLS)/rust
	touch $@

# If the tool that builds a client is missing, its test is skipped with a message. In CI this fails.
without = if ! command -v $(1) >/dev/null; then \
	  echo '$(1) is missing; the checks that need it are skipped' >&2; \
	  [[ "$${CI:-}" != true ]]; exit; \
	fi

$(TOOLS)/js/.installed: tests/clients/js/package.json tests/clients/js/package-lock.json
$(TOOLS)/console/.installed: tests/console/package.json tests/console/package-lock.json
$(TOOLS)/lint/.installed: tests/lint/package.json tests/lint/package-lock.json
$(TOOLS)/npm/.installed: $(wildcard tests/clients/packages/npm/package*.json)
$(TOOLS)/yarn/.installed: $(wildcard tests/clients/packages/yarn/package*.json)
$(TOOLS)/npm12/.installed: $(wildcard tests/clients/packages/npm12/package*.json)
$(TOOLS)/oidc/.installed: $(wildcard tests/clients/oidc/package*.json)
$(TOOLS)/octokit/.installed: $(wildcard tests/clients/packages/github/package*.json)
$(patsubst %,$(TOOLS)/%/.installed,js console lint npm npm12 octokit oidc yarn):
	@$(call without,npm); \
	rm -rf $(@D); mkdir -p $(@D); cp $^ $(@D); \
	npm --prefix $(@D) ci --no-audit --no-fund --ignore-scripts --loglevel=error; \
	touch $@

# It uses the machine's JDK. Its version decides those of its plugins.
$(TOOLS)/bin/mvn:
	@$(call without,java); \
	rm -rf $(TOOLS)/maven; mkdir -p $(TOOLS)/maven $(@D); cd $(TOOLS)/maven; \
	curl --fail --silent --show-error --location --output maven.tar.gz \
	  https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$(MAVEN_VERSION)/apache-maven-$(MAVEN_VERSION)-bin.tar.gz; \
	sha256sum --check --quiet <<<'$(MAVEN_SHA256)  maven.tar.gz'; \
	tar --extract --strip-components 1 --file maven.tar.gz; rm maven.tar.gz; \
	ln -sf ../maven/bin/mvn $@

# Maven's cache stays inside this folder, too. `java` runs the test from its source.
$(TOOLS)/java/.installed: tests/clients/java/pom.xml
$(TOOLS)/kafka/.installed: tests/clients/events/pom.xml
$(TOOLS)/java/.installed $(TOOLS)/kafka/.installed: | $(TOOLS)/bin/mvn
	@$(call without,java); \
	rm -rf $(@D)/lib; \
	$(TOOLS)/bin/mvn --batch-mode --quiet --file $< -Dmaven.repo.local=$(@D)/repository validate \
	  dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=$(@D)/lib; \
	touch $@

$(TOOLS)/go/rclone: tests/clients/go/rclone/main.go
$(TOOLS)/go/%: tests/clients/go/%/go.mod tests/clients/go/%/go.sum
	@$(call without,go); \
	echo 'building $* (a minute or two)'; \
	cd tests/clients/go/$* && CGO_ENABLED=0 GOFLAGS='-buildvcs=false -mod=readonly' \
	  go build -ldflags='-s -w' -o $@ tool

$(CHECKER): $(wildcard tests/linearizability/*.go tests/linearizability/go.*)
	@$(call without,go); \
	cd tests/linearizability && CGO_ENABLED=0 GOFLAGS='-buildvcs=false -mod=readonly' go build -o $@ .

# The conformance suite of the OCI distribution specification, and further clients for images.
$(TOOLS)/oci/.installed: tests/clients/packages/go-programs.txt
	@$(call without,go); \
	echo 'building the OCI conformance suite, crane, oras and regctl (a few minutes)'; \
	rm -rf $(@D); \
	CGO_ENABLED=0 GOBIN=$(@D) xargs -n 1 go install -ldflags='-s -w' < $<; \
	touch $@

# One build for all runs: no bug is planted without `--planted`.
SOAK := cargo run --locked --release --package coffer-simulator --features planted-bugs -- --jobs $(JOBS)

# Simulated power cuts, at least a twentieth of them in each place; then drives that come and go;
# then full, copy-on-write and changing drives; then bit rot; then each planted bug; then clusters;
# then fuzzing.
soak: soak-single-node soak-cluster fuzz

soak-single-node: toolchain
	$(SOAK) --seeds 0..1000000000 --cuts 8 --until-cuts $$(($(SOAK_CUTS) / 20)) --cuts-in-all $(SOAK_CUTS)
	$(SOAK) --seeds 0..$(SOAK_DRIVE_SEEDS) --cuts 8 --drives 1..8
	$(SOAK) --seeds 0..$(SOAK_SCENARIO_SEEDS) --scenario all
	$(SOAK) --seeds 0..$(SOAK_FEED_SEEDS) --scenario feed,replicas
	$(SOAK) --seeds 0..$(SOAK_CRASH_SEEDS) --scenario crash,key-service,tiers
	$(SOAK) --seeds 0..$(SOAK_ROT_SEEDS) --ops 150 --cuts 2 --rot
	$(SOAK) --seeds 0..200 --planted

# Porcupine must accept every history of the real code, and reject one without read barriers.
soak-cluster: toolchain $(CHECKER)
	rm -rf $(HISTORIES)
	$(SOAK) --seeds 0..$(SOAK_CLUSTER_SEEDS) --cluster --histories $(HISTORIES)/correct
	@$(call without,go); $(CHECKER) $(HISTORIES)/correct/*
	@echo 'Now with the planted bug NoBarrier, which both checkers must report:'
	$(SOAK) --seeds 0..200 --cluster random --plant NoBarrier --histories $(HISTORIES)/stale \
	  > /dev/null 2>&1 && exit 1 || [[ $$? == 3 ]]
	@$(call without,go); $(CHECKER) $(HISTORIES)/stale/* && exit 1 || [[ $$? == 1 ]]

# All fuzz targets, or those that ONLY names. An input that fails is kept in tools/fuzz/artifacts/.
fuzz: toolchain
	FUZZ_SECONDS=$(FUZZ_SECONDS) tools/fuzz/run.sh $(ONLY)

VERSITYGW := $(TOOLS)/bin/versitygw-$(VERSITYGW_VERSION)
MINIO     := $(TOOLS)/bin/minio-$(MINIO_VERSION)
GARAGE    := $(TOOLS)/bin/garage-$(GARAGE_VERSION)
RCLONE    := $(TOOLS)/bin/rclone
MC        := $(TOOLS)/bin/mc
VERDACCIO := $(TOOLS)/bin/verdaccio-$(VERDACCIO_VERSION)

# They are also the sources of imports.
tools: $(if $(MICROMAMBA),$(MINIO))
test-more-clients: $(MINIO) $(GARAGE) $(TOOLS)/bin/verdaccio $(TOOLS)/devpi/.installed

test-more-clients: $(TOOLS)/hf/.installed $(if $(MICROMAMBA),$(TOOLS)/conda/dotnet/.installed)

$(TOOLS)/conda/dotnet/.installed:
	$(MICROMAMBA) create --yes --quiet --prefix $(@D) --override-channels --channel conda-forge \
	  dotnet-sdk=$(DOTNET_VERSION)
	touch $@

$(TOOLS)/bin/verdaccio: $(VERDACCIO)
	ln -sf $(<F) $@

$(TOOLS)/devpi/.installed: PIP_PACKAGES := $(DEVPI_PACKAGES)
$(TOOLS)/hf/.installed: PIP_PACKAGES := $(HF_PACKAGES)
$(TOOLS)/devpi/.installed $(TOOLS)/hf/.installed:
	rm -rf $(@D)
	$(PYTHON) -m venv $(@D)
	$(@D)/bin/python -m pip install --quiet --disable-pip-version-check $(PIP_PACKAGES)
	touch $@

# $(call name_peer,VARIABLE) passes on an installed peer, unless the environment names another.
name_peer = if [[ -x $($(1)) ]]; then export COFFER_BENCH_$(1)="$${COFFER_BENCH_$(1):-$($(1))}"; fi

# For example: make bench BENCH_FLAGS='--quick --only vs-'
bench: toolchain bench-peers
	cargo build --locked --release --package coffer --package coffer-benches
	$(call name_peer,VERSITYGW); $(call name_peer,MINIO); $(call name_peer,GARAGE); \
	$(call name_peer,RCLONE); $(call name_peer,MC); $(call name_peer,VERDACCIO); $(call name_peer,VAULT); \
	$(TARGET)/release/coffer-bench $(BENCH_FLAGS)

# The figures of docs/performance.md, except those of large stores and builds.
SUMMARY_GOALS := vs-presigned vs-checksum vs-get-10m vs-get-1m-32 vs-verified vs-multipart-versitygw \
  vs-multipart-8 vs-ec vs-3-get-4k-minio vs-3-put-4k-minio vs-3-get-10m-minio vs-3-put-10m-minio \
  s3-put s3-get s3-head s3-delete idle-rss ready-killed growth-memory growth-disk
bench-summary:
	$(MAKE) bench BENCH_FLAGS='--quick $(SUMMARY_GOALS:%=--only %)'

# If a peer cannot be installed, the goals that need it are skipped.
bench-peers: $(VERSITYGW) $(MINIO) $(GARAGE) $(RCLONE) $(MC) $(VERDACCIO) $(if $(MICROMAMBA),$(VAULT))

$(VERDACCIO):
	-npm install --prefix $(TOOLS)/$(@F) --no-audit --no-fund --ignore-scripts --loglevel=error \
	  verdaccio@$(VERDACCIO_VERSION); \
	mkdir -p $(@D); ln -sf ../$(@F)/node_modules/.bin/verdaccio $@

$(MINIO) $(GARAGE):
ifdef MICROMAMBA
	-$(call prebuilt,$(PEER_PACKAGE),$(firstword $(subst -, ,$(@F))))
else
	@echo 'micromamba is missing; nothing is compared with $(@F)' >&2
endif
$(MINIO): PEER_PACKAGE := minio-server=$(MINIO_VERSION)
$(GARAGE): PEER_PACKAGE := garage=$(GARAGE_VERSION)

$(VERSITYGW):
	@if ! command -v go >/dev/null; then \
	  echo 'go is missing; nothing is compared with versitygw' >&2; exit; \
	fi; \
	echo 'building versitygw (a few minutes)'; \
	if CGO_ENABLED=0 GOBIN=$(TOOLS)/bin \
	  go install github.com/versity/versitygw/cmd/versitygw@$(VERSITYGW_VERSION); then \
	  mv $(TOOLS)/bin/versitygw $@; \
	else \
	  echo 'versitygw could not be installed; nothing is compared with it' >&2; \
	fi

# --- Releasing -------------------------------------------------------------------------------

include deploy/release.mk cli/client.mk kubernetes/controller.mk
include tests/guides/applications.mk tests/guides/packages.mk

LLVM_COV := $(TOOLS)/bin/cargo-llvm-cov-$(LLVM_COV_VERSION)
QUALIFY  := COFFER=$(TARGET)/release/coffer $(VENV)/bin/python -B tests/qualify/qualify.py \
  --output $(TARGET)/qualify --generator $(TARGET)/release/coffer-load --llvm-cov $(LLVM_COV)

# $(call faults,FILTERS) runs black-box tests against the release binary.
faults = COFFER_BIN=$(TARGET)/release/coffer cargo test --locked --workspace --no-fail-fast \
  --test blackbox --test more_clients -- --test-threads 1 $(1) $(SUMMARY)

# See tests/qualify/README.md.
qualify: release tools build-tests test-qualify $(LLVM_COV)
	cargo build --locked --release --package coffer --package coffer-benches --bin coffer-load
	rustup component add llvm-tools --toolchain $(TOOLCHAIN)
	$(QUALIFY) $(QUALIFY_FLAGS) \
	  --tests '$(call nextest,--ignore-default-filter) $(SUMMARY)' \
	  --suite doc-tests 'cargo test --locked --workspace --no-fail-fast --doc' \
	  --suite faults-1 '$(call faults,kill_nine:: drives:: rebuild::)' \
	  --suite faults-3 '$(call faults,cluster:: cluster_failures is_cut_off)'

test-qualify:
	cd tests/qualify && $(PYTHON) -B -m unittest --buffer

$(LLVM_COV): | toolchain
	$(call install,cargo-llvm-cov,$(LLVM_COV_VERSION))

# Both scans download their databases.
scan-dependencies: $(TOOLS)/bin/cargo-deny-$(CARGO_DENY_VERSION)
	$< --manifest-path Cargo.toml check advisories

# The image has no package list, so its crates are scanned in the lock file.
TRIVY_FLAGS := --exit-code 1 --severity HIGH,CRITICAL --disable-telemetry
scan-image: $(TOOLS)/bin/trivy-$(TRIVY_VERSION)
	$< image $(TRIVY_FLAGS) --image-src docker --scanners vuln,secret \
	  --image-config-scanners misconfig,secret $(IMAGE)
	$< filesystem $(TRIVY_FLAGS) --scanners vuln Cargo.lock

$(TOOLS)/bin/trivy-$(TRIVY_VERSION):
	@command -v micromamba >/dev/null || { echo 'installing trivy needs micromamba' >&2; exit 1; }
	$(call prebuilt,trivy=$(TRIVY_VERSION),trivy)

clean-tools:
	rm -rf $(TOOLS)
