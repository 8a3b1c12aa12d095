# The programs that the application guides run. Included by the Makefile.

.PHONY: test-guides-applications

APPLICATIONS := $(TOOLS)/applications

CONDA_aws      := awscli=2.36.47
CONDA_compose  := docker-compose=5.5.1
CONDA_postgres := postgresql=18.6
CONDA_restic   := restic=0.18.1
CONDA_tofu     := opentofu=1.11.5 terraform-provider-aws=6.46.0
APPLICATIONS_FROM_CONDA := \
  $(patsubst %,$(APPLICATIONS)/%/.installed,aws compose postgres restic tofu)

# All pages, or those whose tests' names contain ONLY.
test-guides-applications: build-server browser $(RCLONE) $(ACTIONLINT) \
    $(patsubst %,$(TOOLS)/%/.installed,js java console) \
    $(patsubst %,$(APPLICATIONS)/%/.installed,python go rust) \
    $(APPLICATIONS_FROM_CONDA)
	cd tests/guides && COFFER=$(TARGET)/debug/coffer TOOLS=$(TOOLS) \
	  $(PYTHON) -B -m unittest --verbose applications $(ONLY:%=-k %)

$(APPLICATIONS_FROM_CONDA): $(APPLICATIONS)/%/.installed: tests/guides/applications.mk | prerequisites
	$(call conda,$(@D),$(CONDA_$*))
	touch $@

$(APPLICATIONS)/python/.installed: tests/guides/applications-requirements.txt
	rm -rf $(@D)
	$(PYTHON) -m venv $(@D)
	$(@D)/bin/python -m pip install --quiet --disable-pip-version-check --no-compile --no-deps \
	  --requirement $<
	touch $@

# The two SDKs are compiled here, so that a test compiles only the program on its page.
$(APPLICATIONS)/go/.installed: $(wildcard tests/guides/applications-go/go.*) | $(PROGRAMS)
	mkdir -p $(@D)
	cd $(<D) && CGO_ENABLED=0 GOCACHE=$(@D)/cache go build -mod=readonly \
	  github.com/aws/aws-sdk-go-v2/config github.com/aws/aws-sdk-go-v2/service/s3
	touch $@

$(APPLICATIONS)/rust/.installed: tests/guides/applications-rust.lock | toolchain
	mkdir -p $(@D)/src
	cp $< $(@D)/Cargo.lock
	sed -n '/^```toml/,/^```/{/```/!p}; $$a[workspace]' docs/guides/sdk-rust.md > $(@D)/Cargo.toml
	echo 'fn main() {}' > $(@D)/src/main.rs
	CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=false cargo build --locked \
	  --manifest-path $(@D)/Cargo.toml --target-dir $(@D)/target
	touch $@
