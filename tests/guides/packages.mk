# The guides for package formats, followed with the real clients. The Makefile includes this file.
# Podman, containerd, apt, dnf, rpm, createrepo-c and a JDK come from the system.

.PHONY: test-guides-packages

GUIDE_PACKAGE_TOOLS := $(addprefix $(TOOLS)/,venv/.installed npm/.installed yarn/.installed \
                         pypi/.installed poetry/.installed zig-0.15.2/.installed bin/helm \
                         bin/cosign bin/crane bin/oras bin/gradle central/.installed)

test-guides-packages: build-server $(GUIDE_PACKAGE_TOOLS)
	cd tests/guides && COFFER=$(TARGET)/debug/coffer TOOLS=$(TOOLS) \
	  $(VENV)/bin/python -B -m unittest discover --verbose --pattern 'packages*.py' $(ONLY:%=-k %)

$(TOOLS)/bin/cosign:
	$(call prebuilt,cosign=3.0.4,cosign)

$(TOOLS)/bin/crane:
	$(call prebuilt,crane=0.21.6,crane)

$(TOOLS)/bin/oras:
	$(call prebuilt,oras=1.2.3,oras)

# It uses the machine's JDK.
$(TOOLS)/bin/sbt:
	$(call prebuilt,--no-deps sbt=1.12.6,sbt)

$(TOOLS)/central/.installed: tests/guides/packages-central.sh | $(TOOLS)/bin/mvn $(TOOLS)/bin/sbt
	@$(needs_java); \
	rm -rf $(@D); \
	$< $(@D) $(TOOLS)/bin/mvn $(TOOLS)/conda/sbt/bin/sbt; \
	touch $@
