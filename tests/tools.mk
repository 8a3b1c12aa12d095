# Installs what tests, linters and benchmarks need into .tools. The Makefile includes this file.
# Versions are pinned here or in the files that the rules name, and a changed pin installs anew.

.PHONY: tools prerequisites browser bench-peers clean-tools

ACTIONLINT_VERSION := 1.7.12
CARGO_DENY_VERSION := 0.19.0
DEVPI_PACKAGES     := devpi-server==6.22.1 devpi-client==7.3.0
DOTNET_VERSION     := 10.0.401
GARAGE_VERSION     := 2.2.0
HELM_VERSION       := 4.2.0
HF_PACKAGES        := huggingface_hub==2.10.0 transformers==5.27.1 datasets==5.3.0 jinja2
LLVM_COV_VERSION   := 0.8.5
MAVEN_VERSION      := 3.10.3
MAVEN_SHA256       := b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1
MDBOOK_VERSION     := 0.5.2
MINIO_VERSION      := 2025.01.20.14.49.07
MYPY_VERSION       := 2.5.0
NEXTEST_VERSION    := 0.9.132
RUFF_VERSION       := 0.17.9
TRIVY_VERSION      := 0.70.0
VAULT_VERSION      := 2.0.1
VERDACCIO_VERSION  := 6.10.4
VERSITYGW_VERSION  := v1.12.0

VENV       := $(TOOLS)/venv
PROGRAMS   := $(TOOLS)/conda/programs/.installed
ACTIONLINT := $(TOOLS)/bin/actionlint-$(ACTIONLINT_VERSION)
CARGO_DENY := $(TOOLS)/bin/cargo-deny-$(CARGO_DENY_VERSION)
CHECKER    := $(TOOLS)/bin/linearizability
GARAGE     := $(TOOLS)/bin/garage-$(GARAGE_VERSION)
LLVM_COV   := $(TOOLS)/bin/cargo-llvm-cov-$(LLVM_COV_VERSION)
MC         := $(TOOLS)/bin/mc
MDBOOK     := $(TOOLS)/bin/mdbook-$(MDBOOK_VERSION)
MINIO      := $(TOOLS)/bin/minio-$(MINIO_VERSION)
MYPY       := $(TOOLS)/mypy-$(MYPY_VERSION)/.installed
NEXTEST    := $(TOOLS)/bin/cargo-nextest-$(NEXTEST_VERSION)
RCLONE     := $(TOOLS)/bin/rclone
RUFF       := $(TOOLS)/ruff-$(RUFF_VERSION)/.installed
TRIVY      := $(TOOLS)/bin/trivy-$(TRIVY_VERSION)
VAULT      := $(TOOLS)/bin/vault
VERDACCIO  := $(TOOLS)/bin/verdaccio-$(VERDACCIO_VERSION)
VERSITYGW  := $(TOOLS)/bin/versitygw-$(VERSITYGW_VERSION)

# Everything that `make test` needs.
tools: prerequisites browser $(PROGRAMS) $(NEXTEST) $(CHECKER) $(MC) $(MINIO) $(RCLONE) $(VAULT) \
       $(patsubst %,$(TOOLS)/%/.installed,venv js console pypi npm zig-0.15.2)

test-more-clients: $(TOOLS)/bin/mailpit

# If a peer cannot be installed, the goals that need it are skipped.
bench-peers:
	-$(MAKE) --keep-going $(VERSITYGW) $(MINIO) $(GARAGE) $(RCLONE) $(MC) $(VERDACCIO) $(VAULT)

clean-tools:
	rm -rf $(TOOLS)

# --- From the system -------------------------------------------------------------------------

prerequisites:
	@missing=$$(for program in curl $(PYTHON) micromamba; do hash $$program 2>/dev/null || echo $$program; done); \
	[[ -z $$missing ]] || { echo 'Install' $$missing '(see README.md), and run make again.' >&2; exit 1; }

# conda-forge has no Chromium, so only root can install it. Its headless shell needs a quarter less CPU
# time for the console's tests. Only root's tests use iproute2.
APT_PACKAGES := chromium chromium-headless-shell fonts-dejavu-core iproute2
browser:
	@if ((EUID == 0)) && hash apt-get 2>/dev/null && ! hash chromium chromium-headless-shell ip 2>/dev/null; then \
	  echo 'installing $(APT_PACKAGES)'; apt-get update -qq; \
	  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $(APT_PACKAGES) >/dev/null; \
	elif ! hash chromium 2>/dev/null; then \
	  echo 'Chromium is missing, so the tests of the console will be skipped. To include them, run:'; \
	  echo '    sudo apt-get install chromium fonts-dejavu-core'; \
	fi

# --- From conda-forge ------------------------------------------------------------------------

# $(call conda,DIRECTORY,PACKAGES)
conda = rm -rf $(1); \
	micromamba create --yes --quiet --prefix $(1) --override-channels --channel conda-forge $(2)

# $(call prebuilt,PACKAGE=VERSION,PROGRAM) installs the program as the target of the rule.
prebuilt = $(call conda,$(TOOLS)/conda/$(2),$(1)); mkdir -p $(@D); ln -sf ../conda/$(2)/bin/$(2) $@

# Only these are linked, because the rest of that directory would hide programs of the system.
LINKED := $(addprefix bin/,go gofmt gpg gpg-agent gpgconf node npm npx openssl restic shellcheck skopeo xz) \
          sbin/nginx
$(PROGRAMS): tests/programs.txt | prerequisites
	$(call conda,$(@D),--file $<)
	mkdir -p $(TOOLS)/bin
	ln -sf $(LINKED:%=../conda/programs/%) $(TOOLS)/bin
	touch $@

$(ACTIONLINT): | prerequisites
	$(call prebuilt,actionlint=$(ACTIONLINT_VERSION),actionlint)
$(CARGO_DENY): | prerequisites
	$(call prebuilt,cargo-deny=$(CARGO_DENY_VERSION),cargo-deny)
$(GARAGE): | prerequisites
	$(call prebuilt,garage=$(GARAGE_VERSION),garage)
$(LLVM_COV): | prerequisites
	$(call prebuilt,cargo-llvm-cov=$(LLVM_COV_VERSION),cargo-llvm-cov)
$(MC): | prerequisites
	$(call prebuilt,minio-client=2025.08.13.08.35.41,mc)
$(MDBOOK): | prerequisites
	$(call prebuilt,mdbook=$(MDBOOK_VERSION),mdbook)
$(MINIO): | prerequisites
	$(call prebuilt,minio-server=$(MINIO_VERSION),minio)
$(NEXTEST): | prerequisites
	$(call prebuilt,cargo-nextest=$(NEXTEST_VERSION),cargo-nextest)
$(RCLONE): | prerequisites
	$(call prebuilt,rclone=1.73.3,rclone)
$(TRIVY): | prerequisites
	$(call prebuilt,trivy=$(TRIVY_VERSION),trivy)
$(VAULT): | prerequisites
	$(call prebuilt,vault=$(VAULT_VERSION),vault)
$(TOOLS)/bin/etcd: | prerequisites
	$(call prebuilt,etcd=3.4.16,etcd)
$(TOOLS)/bin/helm: | prerequisites
	$(call prebuilt,kubernetes-helm=$(HELM_VERSION),helm)
$(TOOLS)/bin/mailpit: | prerequisites
	$(call prebuilt,mailpit=1.30.1,mailpit)
$(TOOLS)/bin/rabbitmq-server: | prerequisites
	$(call prebuilt,rabbitmq-server=4.2.5,rabbitmq-server)
$(TOOLS)/bin/traefik: | prerequisites
	$(call prebuilt,traefik=3.7.1,traefik)

# It uses the machine's JDK.
$(TOOLS)/bin/gradle: | prerequisites
	$(call prebuilt,--no-deps gradle=9.3.1,gradle)

$(TOOLS)/bin/kube-apiserver: | prerequisites
	$(call prebuilt,kubernetes-server=1.34.3,kube-apiserver)
	ln -sf ../conda/kube-apiserver/bin/kube-controller-manager $(@D)

$(TOOLS)/conda/dotnet/.installed: | prerequisites
	$(call conda,$(@D),dotnet-sdk=$(DOTNET_VERSION))
	touch $@

# --- Python ----------------------------------------------------------------------------------

PIP := -m pip install --quiet --disable-pip-version-check

# Each is recreated when its requirements change, so that no leftover can make a test pass.
$(VENV)/.installed: tests/requirements.txt
$(TOOLS)/more/.installed: tests/clients/more/requirements.txt
$(TOOLS)/deploy/.installed: tests/deploy/requirements.txt tests/requirements.txt
$(TOOLS)/pypi/.installed: tests/clients/packages/requirements.txt
$(TOOLS)/poetry/.installed: tests/guides/packages-poetry.txt
$(TOOLS)/devpi/.installed: PIP_PACKAGES := $(DEVPI_PACKAGES)
$(TOOLS)/hf/.installed: PIP_PACKAGES := $(HF_PACKAGES)
$(RUFF): PIP_PACKAGES := ruff==$(RUFF_VERSION)
$(MYPY): PIP_PACKAGES := --no-compile mypy==$(MYPY_VERSION)
$(RUFF) $(MYPY) $(patsubst %,$(TOOLS)/%/.installed,venv more deploy pypi poetry devpi hf):
	rm -rf $(@D)
	$(PYTHON) -m venv $(@D)
	$(@D)/bin/python $(PIP) $(PIP_PACKAGES) $(^:%=--requirement %)
	touch $@

$(TOOLS)/consumers/.installed: tests/clients/events/requirements.txt | $(VENV)/.installed
	rm -rf $(@D)
	$(VENV)/bin/python $(PIP) --target $(@D) --requirement $<
	touch $@

$(TOOLS)/zig-%/.installed: | $(VENV)/.installed
	rm -rf $(@D)
	$(VENV)/bin/python $(PIP) --no-compile --target $(@D) ziglang==$*
	touch $@

# --- JavaScript ------------------------------------------------------------------------------

NPM_FLAGS := --no-audit --no-fund --ignore-scripts --loglevel=error

$(TOOLS)/js/.installed: tests/clients/js/package.json tests/clients/js/package-lock.json
$(TOOLS)/console/.installed: tests/console/package.json tests/console/package-lock.json
$(TOOLS)/lint/.installed: tests/lint/package.json tests/lint/package-lock.json
$(TOOLS)/npm/.installed: $(wildcard tests/clients/packages/npm/package*.json)
$(TOOLS)/yarn/.installed: $(wildcard tests/clients/packages/yarn/package*.json)
$(TOOLS)/npm12/.installed: $(wildcard tests/clients/packages/npm12/package*.json)
$(TOOLS)/oidc/.installed: $(wildcard tests/clients/oidc/package*.json)
$(TOOLS)/octokit/.installed: $(wildcard tests/clients/packages/github/package*.json)
$(patsubst %,$(TOOLS)/%/.installed,js console lint npm npm12 octokit oidc yarn): | $(PROGRAMS)
	rm -rf $(@D); mkdir -p $(@D); cp $^ $(@D)
	npm --prefix $(@D) ci $(NPM_FLAGS)
	touch $@

$(VERDACCIO): | $(PROGRAMS)
	npm install --prefix $(TOOLS)/$(@F) $(NPM_FLAGS) verdaccio@$(VERDACCIO_VERSION)
	ln -sf ../$(@F)/node_modules/.bin/verdaccio $@

$(TOOLS)/bin/verdaccio: $(VERDACCIO)
	ln -sf $(<F) $@

# --- Go --------------------------------------------------------------------------------------

export GOTOOLCHAIN := auto
GO_BUILD := CGO_ENABLED=0 GOFLAGS='-buildvcs=false -mod=readonly' go build -ldflags='-s -w'

# Porcupine, an outside checker, judges the histories of simulated and real clusters.
$(CHECKER): $(wildcard tests/linearizability/*.go tests/linearizability/go.*) | $(PROGRAMS)
	cd tests/linearizability && $(GO_BUILD) -o $@ .

$(TOOLS)/go/litestream: $(wildcard tests/clients/go/litestream/go.*) | $(PROGRAMS)
	@echo 'building litestream (a minute or two)'
	cd $(<D) && $(GO_BUILD) -o $@ tool

# The conformance suite of the OCI distribution specification, and further clients for images.
$(TOOLS)/oci/.installed: tests/clients/packages/go-programs.txt | $(PROGRAMS)
	@echo 'building the OCI conformance suite, crane, oras and regctl (a few minutes)'
	rm -rf $(@D)
	CGO_ENABLED=0 GOBIN=$(@D) xargs -n 1 go install -ldflags='-s -w' < $<
	touch $@

$(VERSITYGW): | $(PROGRAMS)
	@echo 'building versitygw (a few minutes)'
	CGO_ENABLED=0 GOBIN=$(@D) go install github.com/versity/versitygw/cmd/versitygw@$(VERSITYGW_VERSION)
	mv $(@D)/versitygw $@

# --- Java and Rust ---------------------------------------------------------------------------

# Without a JDK, the tests that need one are skipped with a message. In CI this fails.
needs_java = if ! command -v java >/dev/null; then \
	  echo 'java is missing; the tests that need it are skipped' >&2; [[ "$${CI:-}" != true ]]; exit; \
	fi

# It uses the machine's JDK. Its version decides those of its plugins.
$(TOOLS)/bin/mvn:
	@$(needs_java); \
	rm -rf $(TOOLS)/maven; mkdir -p $(TOOLS)/maven $(@D); cd $(TOOLS)/maven; \
	curl --fail --silent --show-error --location --output maven.tar.gz \
	  https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$(MAVEN_VERSION)/apache-maven-$(MAVEN_VERSION)-bin.tar.gz; \
	sha256sum --check --quiet <<<'$(MAVEN_SHA256)  maven.tar.gz'; \
	tar --extract --strip-components 1 --file maven.tar.gz; rm maven.tar.gz; \
	ln -sf ../maven/bin/mvn $@

# Maven's cache stays inside this directory, too. `java` runs the test from its source.
$(TOOLS)/java/.installed: tests/clients/java/pom.xml
$(TOOLS)/kafka/.installed: tests/clients/events/pom.xml
$(TOOLS)/java/.installed $(TOOLS)/kafka/.installed: | $(TOOLS)/bin/mvn
	@$(needs_java); \
	rm -rf $(@D)/lib; \
	$(TOOLS)/bin/mvn --batch-mode --quiet --file $< -Dmaven.repo.local=$(@D)/repository validate \
	  dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=$(@D)/lib; \
	touch $@

$(TOOLS)/rust/.installed: $(wildcard tests/clients/rust/Cargo.* tests/clients/rust/src/*) | toolchain
	CARGO_INCREMENTAL=0 cargo build --locked --manifest-path tests/clients/rust/Cargo.toml \
	  --target-dir $(TOOLS)/rust
	touch $@
