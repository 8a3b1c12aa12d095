# Coffer's commands. They work in a fresh clone with the README's prerequisites, and install the
# rest into .tools. Only the Rust toolchain and Chromium go elsewhere. CARGO_TARGET_DIR is respected.

SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: help run docs toolchain check lint quick-lint fmt clippy tidy doc deny ruff mypy biome shellcheck \
        actionlint vet features build-server build-tests lint-build test test-slow test-crate \
        test-clients test-console pictures record-packages test-more-clients test-small-drive \
        test-deploy test-upgrade test-all soak soak-single-node soak-cluster drill fuzz bench \
        drill-one-site drill-two-sites \
        bench-summary qualify test-qualify scan-dependencies scan-image

TOOLCHAIN := $(shell sed -n 's/^channel = "\(.*\)"$$/\1/p' rust-toolchain.toml)
TARGET    := $(abspath $(or $(CARGO_TARGET_DIR),target))
TOOLS     := $(CURDIR)/.tools
DATA      ?= ./data
IMAGE     ?= coffer
PYTHON    ?= python3

export PATH := $(TOOLS)/bin:$(HOME)/.cargo/bin:$(PATH):/usr/sbin

include tests/tools.mk

JOBS := $(shell nproc)
# The black-box tests spend much of their time waiting, so more run at once than there are cores.
TEST_THREADS ?= $(shell echo $$(($(JOBS) + 2)))
# In .config/nextest.toml, a test takes three slots. Two more are for the tests that only wait.
TEST_SLOTS   := $(shell echo $$((3 * $(TEST_THREADS) + 2)))

# How much `make soak` runs: seeds, and power cuts, a twentieth of them at least in each of the places
# where it cuts. Then for how many seconds each fuzz target runs.
SOAK_CLUSTER_SEEDS   ?= 2000
SOAK_SCENARIO_SEEDS  ?= 1600
SOAK_FEED_SEEDS      ?= 1000
SOAK_CRASH_SEEDS     ?= 500
SOAK_DRIVE_SEEDS     ?= 2000
SOAK_ROT_SEEDS       ?= 100
SOAK_CUTS            ?= 100000
DRILL_SEEDS          ?= 50
DRILL_STEPS          ?= 100
DRILL_SITE_SEEDS     ?= $(DRILL_SEEDS)
DRILL_SITE_STEPS     ?= 20
# A seed waits for timers much of the time.
DRILL_JOBS           ?= $(shell echo $$(($(JOBS) + 1)))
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
	@echo 'make test-clients ONLY=NAME          some black-box tests, building only the server'
	@echo 'make test-crate CRATE=DIR ONLY=NAME  some tests of one crate, building only those'
	@echo 'make test-all  check, test, slow tests, more clients, a small drive, deployment, installation, soak'
	@echo 'make soak      $(SOAK_CUTS) simulated power cuts, then the drill and the fuzz targets'
	@echo 'make drill     $(DRILL_SEEDS) seeds of random operations and faults on real processes, at one site and at two'
	@echo 'make qualify   load, soak, faults, coverage and an SBOM, in one report; takes hours'
	@echo 'make bench     measure every performance goal; fails if one is missed'

# --- Running ---------------------------------------------------------------------------------

run: toolchain
	cargo build --locked --profile quick --package coffer
	exec $(TARGET)/quick/coffer serve $(DATA)

docs: $(MDBOOK)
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
quick-lint: fmt ruff mypy biome shellcheck actionlint vet deny features check-client-dependencies \
            check-controller-lock

vet: $(PROGRAMS)
	cd tests/linearizability; gofmt -d . | (! grep .); CGO_ENABLED=0 go vet -mod=readonly .

biome: $(TOOLS)/lint/.installed
	$(<D)/node_modules/.bin/biome lint --error-on-warnings --no-errors-on-unmatched

shellcheck: $(PROGRAMS)
	tests/lint/shellcheck.sh

ruff: $(RUFF)
	$(<D)/bin/ruff check --no-cache

mypy: $(MYPY)
	$(<D)/bin/mypy --config-file tests/lint/mypy.ini --cache-dir $(TARGET)/mypy

actionlint: $(ACTIONLINT) $(PROGRAMS)
	$< .github/workflows/*.yaml

# `make test-crate` shares the workspace's build only while the server's features are the same.
features: toolchain
	@list() { cargo tree --locked --edges no-build --prefix none --format '{p} {f}' "$$@" | sed 's/ (\*)//' | sort -u; }; \
	if comm -23 <(list --package coffer) <(list --workspace) | grep .; then \
	  echo 'tests give these crates more features; add them to [dev-dependencies] in server/Cargo.toml' >&2; \
	  exit 1; \
	fi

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
	$(BUILD) --bin xtask
	$(TARGET)/debug/xtask tidy .

# Links in comments must lead somewhere, private items included.
doc: toolchain
	RUSTDOCFLAGS='-D rustdoc::broken_intra_doc_links' cargo doc --locked --workspace --no-deps \
	  --document-private-items

# Advisories are left out on purpose: their database is a git repository that CI cannot reach.
# Run `make scan-dependencies` where there is a network.
deny: $(CARGO_DENY)
	$< --manifest-path Cargo.toml check bans licenses sources

# --- Testing ---------------------------------------------------------------------------------

# A build names the whole workspace and a test. Otherwise cargo would choose other features of shared
# crates, and compile those crates again.
BUILD := cargo build --locked --workspace --test blackbox

build-server: toolchain
	$(BUILD) --bin coffer --bin xtask

build-tests: toolchain
	cargo build --locked --workspace --bins --tests

# `clippy`, `tidy` and `build-tests` in one pass, for a fresh clone. Cargo ignores
# `--test` beside `--tests`.
lint-build: toolchain
	export RUSTC_WRAPPER=$(CURDIR)/tests/lint/clippy_wrapper.sh; \
	cargo build --locked --workspace --bins --tests --examples --timings; \
	cargo build --locked --workspace --test more_clients
	$(TARGET)/debug/xtask tidy .

SUMMARY := 2>&1 | $(TARGET)/debug/xtask summary

# $(call nextest,ARGUMENTS) runs tests, for the summary. Those that skip themselves say so in a file.
nextest = { export SKIPPED_TESTS=$$(mktemp); \
	  $(NEXTEST) nextest run --locked --no-output-indent --test-threads $(TEST_SLOTS) $(1) \
	    || echo "BROKEN: nextest"; \
	  cat $$SKIPPED_TESTS; rm $$SKIPPED_TESTS; }
EVERY_TEST := --workspace --ignore-default-filter
BLACKBOX   := $(EVERY_TEST) --test blackbox

# `make test` runs one part of the simulator's seeds, and one of the slow tests. The commit chooses
# which, and `make test ROTATION=N` repeats the choice of another run.
ROTATION   ?= $(shell echo $$((16#$$({ git rev-parse 'HEAD^{tree}' 2>/dev/null || echo 0; } | cut -c 1-6))))
SEED_PARTS := 3
SLOW_PARTS := 12

# $(call simulate,NAME,FIRST,END,ARGUMENTS) runs this rotation's part of the seeds FIRST..END, and
# counts as one test in the summary.
simulate = part=$$(($(ROTATION) % $(SEED_PARTS))); \
	seeds=$$(($(2) + ($(3) - $(2)) * part / $(SEED_PARTS)))..$$(($(2) + ($(3) - $(2)) * (part + 1) / $(SEED_PARTS))); \
	if nice -n 19 $(TARGET)/debug/simulator --jobs $(JOBS) --seeds $$seeds $(4); then \
	  echo "PASSED: simulator, $(1) $$seeds"; else echo "FAILED: simulator, $(1) $$seeds"; fi

# The first 40 seeds of power cuts are run by a test in tools/simulator/tests/histories.rs.
SIMULATIONS = $(call simulate,power cuts,40,200); \
	$(call simulate,several drives,0,80,--drives 1..8); \
	$(call simulate,scenarios,0,48,--scenario all); \
	$(call simulate,feed,0,12,--scenario feed); \
	$(call simulate,replicas,0,12,--scenario replicas); \
	$(call simulate,cluster,0,3,--cluster --nodes 3)

# Prints this rotation's slow tests, to be appended to a filterset.
SLOW_PART = $(NEXTEST) nextest list --locked --cargo-quiet $(EVERY_TEST) --filterset 'not default()' \
	  --partition slice:$$(($(ROTATION) % $(SLOW_PARTS) + 1))/$(SLOW_PARTS) --message-format oneline \
	| sed 's/.* \(.*\)/| test(=\1)/' | paste -s -d ' '

# Unit and property tests, the conformance suites, and real clients against the real binary.
# Simulations and doc tests do not depend on real time, so they run while the other tests wait.
test: tools build-tests
	@slow=$$($(SLOW_PART)); \
	{ { $(SIMULATIONS); cargo test --locked --workspace --doc || echo 'BROKEN: doc tests'; \
	  } > $(TARGET)/seeds.log 2>&1 & \
	  $(call nextest,$(EVERY_TEST) --filterset "default() $$slow"); \
	  echo 'waiting for the simulations'; wait; cat $(TARGET)/seeds.log; \
	  echo 'NOT RUN: the seeds and slow tests of rotations other than ROTATION=$(ROTATION) (in make test-slow)'; \
	  echo 'NOT RUN: make $(SLOW_TESTS) (in make test-all), and make test-image'; \
	} $(SUMMARY)

# All of the simulator's fixed seeds, and all slow tests of .config/nextest.toml.
test-slow: SEED_PARTS := 1
test-slow: tools build-tests
	@{ { $(SIMULATIONS); } > $(TARGET)/seeds.log 2>&1 & \
	  $(call nextest,$(EVERY_TEST) --filterset 'not default()'); \
	  echo 'waiting for the simulations'; wait; cat $(TARGET)/seeds.log; \
	} $(SUMMARY)

# The tests of the crate in the directory CRATE, or those whose names contain ONLY. Naming `coffer`
# gives it the features of the other builds; that package has no tests, so it is not compiled.
test-crate: PACKAGE = $(if $(CRATE),$(shell sed -n '0,/^name = "\(.*\)"$$/s//\1/p' $(CRATE)/Cargo.toml))
test-crate: toolchain $(NEXTEST)
	@$(if $(CRATE),,echo 'Name the directory of a crate: make test-crate CRATE=s3-gateway' >&2; exit 1)
	$(BUILD) --bin xtask
	@$(call nextest,--ignore-default-filter --package coffer --package $(PACKAGE) $(ONLY)) $(SUMMARY)

# Only the black-box tests, or those whose names contain ONLY.
test-clients: tools build-server
	@$(call nextest,$(BLACKBOX) $(ONLY)) $(SUMMARY)

# Only the console in a real browser. Each page is photographed.
test-console: tools build-server
	@$(call nextest,$(BLACKBOX) console::) $(SUMMARY)
	@echo 'pictures of all pages: $(TARGET)/screenshots/index.html'

# Replaces the manual's pictures. The README's is taken from a store after an hour of traffic.
PICTURES := welcome-key-light happened-readers-dark
pictures: test-console
	mkdir -p docs/pictures
	cp $(PICTURES:%=$(TARGET)/screenshots/%.png) docs/pictures/

# Clients that take too long to install to be tested in every run.
test-more-clients: tools build-server $(TOOLS)/more/.installed $(TOOLS)/go/litestream \
                   $(TOOLS)/java/.installed $(TOOLS)/yarn/.installed $(TOOLS)/oci/.installed \
                   $(TOOLS)/npm12/.installed $(TOOLS)/rust/.installed $(TOOLS)/oidc/.installed \
                   $(TOOLS)/octokit/.installed $(TOOLS)/kafka/.installed $(TOOLS)/consumers/.installed \
                   $(addprefix $(TOOLS)/bin/,helm rabbitmq-server gradle verdaccio) $(GARAGE) \
                   $(TOOLS)/devpi/.installed $(TOOLS)/hf/.installed $(TOOLS)/conda/dotnet/.installed \
                   $(patsubst %,$(TOOLS)/zig-%/.installed,0.14.1 0.16.0 0.17.1)
	@$(call nextest,--workspace --test more_clients $(ONLY)) $(SUMMARY)

# Records anew what package tools send, and what they are answered.
record-packages: tools build-server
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
test-deploy: test-controller build-server $(TOOLS)/deploy/.installed \
             $(addprefix $(TOOLS)/bin/,helm etcd kube-apiserver traefik)
	$(DEPLOY_TESTS) chart chart_cluster chart_ingress chart_authorities chart_api \
	  service upgrade versions proxies caprover monitoring

# A rolling upgrade of real nodes under load, and the upgrade of a pair, from the last release.
RELEASED        := 9a1d7471
PREVIOUS_COFFER ?= $(TOOLS)/bin/coffer-$(RELEASED)
test-upgrade: build-server $(VENV)/.installed $(PREVIOUS_COFFER)
	cd tests/clients/cluster && COFFER=$(TARGET)/debug/coffer PREVIOUS_COFFER=$(PREVIOUS_COFFER) \
	  $(VENV)/bin/python -B rollouts.py Upgrade
	cd tests/clients/site && COFFER=$(TARGET)/debug/coffer PREVIOUS_COFFER=$(PREVIOUS_COFFER) \
	  $(VENV)/bin/python -B upgrading.py

$(TOOLS)/bin/coffer-$(RELEASED): | toolchain
	mkdir -p $(TOOLS)/released $(@D)
	git archive $(RELEASED) | tar -x -C $(TOOLS)/released
	cd $(TOOLS)/released && CARGO_INCREMENTAL=0 cargo build --locked --package coffer --target-dir target \
	  --no-default-features --config profile.dev.package.coffer-storage-engine.opt-level=0
	mv $(TOOLS)/released/target/debug/coffer $@
	rm -rf $(TOOLS)/released

# `make bench` is not included: its results depend on the machine, and a person has to judge them.
SLOW_TESTS := test-slow test-more-clients test-small-drive test-deploy test-install test-upgrade \
              test-guides-applications test-guides-packages check-client test-qualify soak
test-all: check test $(SLOW_TESTS)

# One build for all runs: no bug is planted without `--planted`.
SOAK := cargo run --locked --release --package coffer-simulator --features planted-bugs -- --jobs $(JOBS)

# Simulated power cuts, at least a twentieth of them in each place; then drives that come and go;
# then full, copy-on-write and changing drives; then bit rot; then each planted bug; then clusters;
# then real processes; then fuzzing.
soak: soak-single-node soak-cluster drill fuzz

soak-single-node: toolchain
	$(SOAK) --seeds 0..1000000000 --cuts 8 --until-cuts $$(($(SOAK_CUTS) / 20)) --cuts-in-all $(SOAK_CUTS)
	$(SOAK) --seeds 0..$(SOAK_DRIVE_SEEDS) --cuts 8 --drives 1..8
	$(SOAK) --seeds 0..$(SOAK_SCENARIO_SEEDS) --scenario all
	$(SOAK) --seeds 0..$(SOAK_FEED_SEEDS) --scenario feed,replicas
	$(SOAK) --seeds 0..$(SOAK_CRASH_SEEDS) --scenario crash,key-service,tiers,rehearsal
	$(SOAK) --seeds 0..$(SOAK_ROT_SEEDS) --ops 150 --cuts 2 --rot
	$(SOAK) --seeds 0..200 --planted

HISTORIES := $(TARGET)/histories

# Porcupine must accept every history of the real code, and reject one without read barriers.
soak-cluster: toolchain $(CHECKER)
	rm -rf $(HISTORIES)
	$(SOAK) --seeds 0..$(SOAK_CLUSTER_SEEDS) --cluster --histories $(HISTORIES)/correct
	$(CHECKER) $(HISTORIES)/correct/*
	@echo 'Now with the planted bug NoBarrier, which both checkers must report:'
	$(SOAK) --seeds 0..200 --cluster random --plant NoBarrier --histories $(HISTORIES)/stale \
	  > /dev/null 2>&1 && exit 1 || [[ $$? == 3 ]]
	$(CHECKER) $(HISTORIES)/stale/* && exit 1 || [[ $$? == 1 ]]

# For example: make drill-one-site DRILL_FLAGS='--seeds 7 --verbose'. The steps of a seed that fails
# are kept in $(TARGET)/drill, for `--replay`.
drill: drill-one-site drill-two-sites

DRILL = COFFER=$(TARGET)/debug/coffer $(VENV)/bin/python -B tests/clients/drill/main.py \
  --jobs $(DRILL_JOBS) --output $(TARGET)/drill

drill-one-site: build-server $(VENV)/.installed
	$(DRILL) --seeds 0..$(DRILL_SEEDS) --steps $(DRILL_STEPS) $(DRILL_FLAGS)

drill-two-sites: build-server $(VENV)/.installed
	$(DRILL) --sites --seeds 0..$(DRILL_SITE_SEEDS) --steps $(DRILL_SITE_STEPS) $(DRILL_FLAGS)

# All fuzz targets, or those that ONLY names. An input that fails is kept in tools/fuzz/artifacts/.
fuzz: toolchain
	FUZZ_SECONDS=$(FUZZ_SECONDS) tools/fuzz/run.sh $(ONLY)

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

# --- Releasing -------------------------------------------------------------------------------

include deploy/release.mk cli/client.mk kubernetes/controller.mk
include tests/guides/applications.mk tests/guides/packages.mk

QUALIFY := COFFER=$(TARGET)/release/coffer $(VENV)/bin/python -B tests/qualify/qualify.py \
  --output $(TARGET)/qualify --generator $(TARGET)/release/coffer-load --llvm-cov $(LLVM_COV)

# $(call faults,FILTERS) runs black-box tests against the release binary.
faults = COFFER_BIN=$(TARGET)/release/coffer cargo test --locked --workspace --no-fail-fast \
  --test blackbox --test more_clients -- --test-threads 1 $(1) $(SUMMARY)

# See tests/qualify/README.md.
qualify: release tools build-tests test-qualify $(LLVM_COV)
	cargo build --locked --release --package coffer --package coffer-benches --bin coffer-load
	rustup component add llvm-tools --toolchain $(TOOLCHAIN)
	$(QUALIFY) $(QUALIFY_FLAGS) \
	  --tests '$(call nextest,$(EVERY_TEST)) $(SUMMARY)' \
	  --suite doc-tests 'cargo test --locked --workspace --no-fail-fast --doc' \
	  --suite faults-1 '$(call faults,kill_nine:: drives:: rebuild::)' \
	  --suite faults-3 '$(call faults,cluster:: cluster_failures is_cut_off)'

test-qualify:
	cd tests/qualify && $(PYTHON) -B -m unittest --buffer

# Both scans download their databases.
scan-dependencies: $(CARGO_DENY)
	$< --manifest-path Cargo.toml check advisories

# The image has no package list, so its crates are scanned in the lock file.
TRIVY_FLAGS := --exit-code 1 --severity HIGH,CRITICAL --disable-telemetry
scan-image: $(TRIVY)
	$< image $(TRIVY_FLAGS) --image-src docker --scanners vuln,secret \
	  --image-config-scanners misconfig,secret $(IMAGE)
	$< filesystem $(TRIVY_FLAGS) --scanners vuln Cargo.lock
