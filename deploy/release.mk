# The binaries, packages and images that users install, and their tests. The Makefile includes this.
#
# `make dist` needs root on Debian 12, with micromamba, buildah, skopeo, qemu-user and the other
# architecture's C compiler: on amd64, gcc-aarch64-linux-gnu and libc6-dev-arm64-cross.

ARCHITECTURES := amd64 arm64
SYFT_VERSION  := 1.44.0

VERSION  := $(shell sed -n 's/^version = "\(.*\)"$$/\1/p' Cargo.toml)
COMMIT    = $(or $(BUILD_COFFER_COMMIT),$(if $(wildcard .git),$(shell git rev-parse HEAD)))
NATIVE   := $(patsubst x86_64,amd64,$(patsubst aarch64,arm64,$(shell uname -m)))
PACKAGES := $(TARGET)/package
SYFT     := $(TOOLS)/bin/syft-$(SYFT_VERSION)

# These take an architecture by its name in Debian and in images.
cpu        = $(patsubst amd64,x86_64,$(patsubst arm64,aarch64,$(1)))
triple     = $(call cpu,$(1))-unknown-linux-gnu
is_foreign = $(filter-out $(NATIVE),$(1))
binary     = $(TARGET)/$(if $(call is_foreign,$(1)),$(call triple,$(1))/)release/coffer
emulator   = $(if $(call is_foreign,$(1)),qemu-$(call cpu,$(1)) -L /usr/$(call cpu,$(1))-linux-gnu)

# $(call each,NAME) is the targets NAME-amd64 and NAME-arm64, and that of any other machine.
each    = $(addprefix $(1)-,$(sort $(ARCHITECTURES) $(NATIVE)))
FOREIGN := $(call is_foreign,$(ARCHITECTURES))

.PHONY: release package image dist dist-image chart test-install test-image test-architectures \
        test-dist $(foreach name,release package image-root sbom,$(call each,$(name)))

# --- For this machine ------------------------------------------------------------------------

release release-$(NATIVE): toolchain
	cargo build --locked --release --package coffer
	@echo 'built $(TARGET)/release/coffer'

package: package-$(NATIVE)

with_docker = docker info >/dev/null 2>&1 || { \
	  echo 'No docker daemon answers, so there is no image: start one, and run this again.'; exit; }

image:
	@$(with_docker); \
	DOCKER_BUILDKIT=1 docker build --build-arg BUILD_COFFER_COMMIT=$(COMMIT) --tag $(IMAGE) .

# --- For each architecture -------------------------------------------------------------------

$(FOREIGN:%=release-%): release-%: toolchain
	@command -v $(call cpu,$*)-linux-gnu-gcc >/dev/null || { \
	  echo 'install gcc-$(subst _,-,$(call cpu,$*))-linux-gnu, libc6-dev-$*-cross and qemu-user' >&2; \
	  exit 1; }
	rustup target add --toolchain $(TOOLCHAIN) $(call triple,$*)
	cargo build --locked --release --package coffer --target $(call triple,$*) \
	  --config 'target.$(call triple,$*).linker="$(call cpu,$*)-linux-gnu-gcc"'

$(call each,package): package-%: release-%
	deploy/package.sh $(call binary,$*) $* $(call cpu,$*) $(PACKAGES) $(call emulator,$*)

$(call each,image-root): image-root-%: release-%
	rm -rf $(TARGET)/image/$*
	deploy/image-root.sh $(call binary,$*) $* $(TARGET)/image/$*/out

# One SBOM has the crates of the binary. That of the image adds the Debian packages.
$(call each,sbom): sbom-%: image-root-% $(SYFT)
	mkdir -p $(PACKAGES)
	CARGO_BUILD_TARGET=$(call triple,$*) PYTHONPATH=tests/qualify $(PYTHON) -B deploy/crate_sbom.py \
	  $(PACKAGES)/coffer-$(VERSION)-$*.cdx.json
	scanned=$$(mktemp -d); trap 'rm -rf "$$scanned"' EXIT; \
	cp -r $(TARGET)/image/$*/out/{etc,usr,var} $(PACKAGES)/coffer-$(VERSION)-$*.cdx.json "$$scanned"; \
	SYFT_CHECK_FOR_APP_UPDATE=false SYFT_FILE_METADATA_SELECTION=none $(SYFT) scan "dir:$$scanned" \
	  --override-default-catalogers dpkg-db-cataloger,sbom-cataloger --select-catalogers -file \
	  --source-name coffer --source-version $(VERSION) \
	  --output cyclonedx-json=$(PACKAGES)/coffer-$(VERSION)-$*-image.cdx.json

$(SYFT): | prerequisites
	$(call prebuilt,syft=$(SYFT_VERSION),syft)

# --- A release -------------------------------------------------------------------------------

# For example: make dist IMAGE_REPOSITORY=ghcr.io/OWNER/coffer SOURCE_URL=https://github.com/OWNER/coffer
dist: chart $(ARCHITECTURES:%=package-%) $(ARCHITECTURES:%=sbom-%) dist-image
	cd $(PACKAGES) && sha256sum coffer[-_]$(VERSION)[-.]* > SHA256SUMS && cat SHA256SUMS

dist-image: $(ARCHITECTURES:%=image-root-%)
	deploy/image.sh $(TARGET)/image $(PACKAGES)/coffer-$(VERSION)-image.tar \
	  --label org.opencontainers.image.version=$(VERSION) \
	  $(addprefix --label org.opencontainers.image.revision=,$(COMMIT)) \
	  $(addprefix --label org.opencontainers.image.source=,$(SOURCE_URL))

# The chart in the repository names no image. The packaged one names that of its release.
chart: $(TOOLS)/bin/helm
	@$(if $(IMAGE_REPOSITORY),,echo 'set IMAGE_REPOSITORY to where the image will be pushed' >&2; exit 1)
	rm -rf $(TARGET)/chart; mkdir -p $(TARGET); cp -r helm $(TARGET)/chart
	sed -i '0,/^  repository: ""$$/s||  repository: "$(IMAGE_REPOSITORY)"|' $(TARGET)/chart/values.yaml
	helm package $(TARGET)/chart --destination $(PACKAGES) \
	  --version $(VERSION) --app-version $(VERSION)

# --- Tests -----------------------------------------------------------------------------------

# Installs the tarball, the Debian package, and the last commit with `cargo install --git`.
test-install: package build-server $(TOOLS)/deploy/.installed
	$(DEPLOY_TESTS) install

test-image:
	@$(with_docker); $(MAKE) --no-print-directory image $(TOOLS)/deploy/.installed; \
	$(DEPLOY_TESTS) image

RELEASE_TESTS := cd tests/deploy && PATH="$(TOOLS)/deploy/bin:$(TOOLS)/bin:$$PATH:/usr/sbin" \
  COFFER_BIN=$(call binary,$(NATIVE)) PACKAGES=$(PACKAGES) \
  EMULATED_COFFER='$(foreach it,$(firstword $(FOREIGN)),$(call emulator,$(it)) $(call binary,$(it)))' \
  python -B -m unittest --verbose

# The S3 tests under qemu-user, and stores that one architecture writes and the other reads.
test-architectures: $(ARCHITECTURES:%=release-%) $(TOOLS)/deploy/.installed
	$(RELEASE_TESTS) architectures

# Checks the files that `make dist` has left, and publishes them to a Coffer on loopback with the
# commands of release.yaml. It builds nothing, so that it tests exactly those files.
test-dist: $(TOOLS)/deploy/.installed $(TOOLS)/bin/helm
	$(RELEASE_TESTS) dist
