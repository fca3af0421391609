# `make` lists the main targets. Each one creates .venv from the lock file when needed.

.DEFAULT_GOAL := help
.PHONY: help demo demo-lab demo-cni demo-topology demo-rollout demo-routers demo-controllers test test-ci test-all test-files test-slow durations test-newest test-pods test-tools check sim faults bench soak peers conformance docs dist
MAKEFLAGS += --no-print-directory

BIN := .venv/bin
PYTEST := $(BIN)/python -m pytest
# Each file runs on one worker, in the order of tests/support/runner/components.py. The workers are tuned for two cores.
# The quick tests have two, because each worker imports all of them. The other tests often wait for a server.
SPREAD := --dist loadfile --no-loadscope-reorder
# For the command line: options of pytest, one area, test files, and CONTINUE=1 for test-all.
OPTIONS :=
AREA :=
FILES :=
CONTINUE :=
AREA_FILES = $(or $(wildcard $(addsuffix /$(AREA),tests tests/unit tests/cluster tests/peers)),$(error no directory of tests is named $(AREA)))
IS_CONTINUED := $(filter 1,$(CONTINUE))
PASSED_FILES := build/test-all-passed.txt
IS_ROOT := $(filter 0,$(shell id -u))
TESTS := $(PYTEST) $(SPREAD) -m 'not soak$(if $(IS_ROOT),, and not root)'
ROOT_NOTE := $(if $(IS_ROOT),true,echo 'left out: the tests with FRR routers in network namespaces. They need root')
# A test run starts Python thousands of times, so keep bytecode even if the environment disables it.
export PYTHONDONTWRITEBYTECODE :=

# YANG models and sample projects are not ours to distribute, so the caller names them; see docs/develop/conformance.md.
ifneq ($(CONFORMANCE_DATA),)
YANG ?= $(CONFORMANCE_DATA)/yang
NAC ?= $(CONFORMANCE_DATA)/nac/iosxe
RELEASES ?= $(wildcard $(CONFORMANCE_DATA)/yang-releases)
YANG_OPER ?= $(wildcard $(CONFORMANCE_DATA)/yang-oper)
YANG_XR ?= $(CONFORMANCE_DATA)/yang-xr/24.4.2
NAC_XR ?= $(CONFORMANCE_DATA)/nac-xr
CONTROLLERS ?= $(CONFORMANCE_DATA)/nac
MORE_CONTROLLERS ?= $(wildcard $(CONFORMANCE_DATA)/nac-large)
endif

HAS_CONFORMANCE_DATA := $(YANG)$(NAC)$(CONTROLLERS)$(YANG_XR)

help:
	@echo 'make demo         the main job on this machine: Network as Code goes from a signed commit to three switches'
	@echo '                  the other jobs: demo-rollout, demo-routers, demo-controllers, demo-cni, demo-topology, demo-lab'
	@echo 'make test         the quick tests: each guarantee, the write guards, and one signed commit that reaches a switch'
	@echo '                  every level in the test directories of one name: make test AREA=devices, AREA=e2e'
	@echo 'make check        format, lint, types, layers, sizes, hidden ifs, generated files and workflows'
	@echo '.ci/run           what a change must pass: make check docs test test-ci'
	@echo 'make test-all     every level, for a release; after a failure: make test-all CONTINUE=1'
	@echo 'make conformance  the drivers and adapters against the models of Cisco: make conformance CONFORMANCE_DATA=DIR'
	@echo 'make bench        the headline measurements, as a table and as JSON; OPTIONS=--all for the rest'
	@echo 'make docs         builds the documentation'
	@echo 'make dist         builds the wheel, sdist, chart and SBOM into dist/'
	@echo 'CONTRIBUTING.md has the other targets.'

.venv/.synced: uv.lock pyproject.toml tools/setup.sh
	@tools/setup.sh

.venv/.runtime: uv.lock pyproject.toml tools/setup.sh
	@tools/setup.sh runtime

test-tools:
	@tools/setup.sh test-tools $(if $(YANG)$(YANG_XR),conformance)

demo: .venv/.runtime
	@$(BIN)/gitops-ctl demo

demo-lab: .venv/.runtime
	@$(BIN)/gitops-ctl demo lab

demo-cni: .venv/.runtime
	@$(BIN)/gitops-ctl demo cni

demo-topology: .venv/.runtime
	@$(BIN)/gitops-ctl demo topology

demo-rollout: .venv/.runtime
	@$(BIN)/gitops-ctl demo rollout

demo-routers: .venv/.runtime
	@$(BIN)/gitops-ctl demo routers

demo-controllers: .venv/.runtime
	@$(BIN)/gitops-ctl demo controllers

# A mark in the test's own file gives its level; see CONTRIBUTING.md. Programs are downloaded while the first tests run.
test: .venv/.synced
ifeq ($(AREA),)
	@$(BIN)/python -m tools.peers --quick --beside $(TESTS) -n 2 --level quick $(OPTIONS)
else ifeq ($(AREA),conformance)
	@$(MAKE) conformance
else ifeq ($(AREA),pods)
	@$(MAKE) test-pods
else
	@$(MAKE) test-files FILES='$(AREA_FILES)'
endif

test-ci: .venv/.synced
	@$(TESTS) -n 4 --level ci $(OPTIONS)

# Missing programs are named before anything runs. A failure does not stop the other tests.
test-all: test-tools .venv/.synced
	@$(if $(IS_CONTINUED),,rm -f $(PASSED_FILES))
	@$(if $(HAS_CONFORMANCE_DATA),,echo 'left out: conformance: CONFORMANCE_DATA does not name its input; see docs/develop/conformance.md')
	@$(BIN)/python -m tools.peers --beside \
		$(MAKE) -j1 --keep-going test-files $(if $(HAS_CONFORMANCE_DATA),conformance) OPTIONS="--passed=$(PASSED_FILES) $(OPTIONS)" \
		|| { echo 'to run only the files that have not passed, add CONTINUE=1 to this command' >&2; exit 1; }
	@rm -f $(PASSED_FILES)
	@$(if $(IS_CONTINUED),echo 'left out: the files that passed before. If you changed the product since then: run all again for a release')

# A test waits for the components that it needs.
test-files: test-tools .venv/.synced
	@$(TESTS) -n 4 $(OPTIONS) $(FILES)
	@$(ROOT_NOTE)

test-slow: test-tools .venv/.synced
	@$(BIN)/python -m tools.peers --beside $(TESTS) -n 4 --level slow $(OPTIONS)
	@$(ROOT_NOTE)

test-newest: test-tools .venv/.synced
	@$(TESTS) -n 4 --newest $(OPTIONS)

durations:
	@$(MAKE) test-all OPTIONS=--durations=100

test-pods: .venv/.synced
	@$(BIN)/python -m tools.pods

check: .venv/.synced
	@$(BIN)/ruff format --check --quiet . || { echo 'format: run .venv/bin/ruff format .'; exit 1; }
	@$(BIN)/ruff check --quiet .
	@$(BIN)/mypy
	@$(BIN)/lint-imports
	@$(BIN)/python -m tools.check_sizes
	@$(BIN)/python -m tools.check_hidden_ifs
	@$(BIN)/python -m gitops_ctl.api.schemas.generate --check
	@$(BIN)/python -m tools.render_install --check
	@$(BIN)/python -m tools.check_workflows

# ONLY is an expression of pytest -k, such as 'rollout and no_boot'.  Simulations are CPU-bound: one worker per core.
sim: .venv/.synced
	@$(PYTEST) -n auto --dist worksteal -m simulation -k '$(ONLY)'

faults: test-tools .venv/.synced
	@$(BIN)/python -m tools.peers --beside $(BIN)/python -m tools.faults

bench: .venv/.synced
	@$(BIN)/python -m tools.peers --quick
	@$(BIN)/python -m tools.bench $(OPTIONS)

# The seed selects the cases and faults of each sample, so another day tries others.
soak: export SIMULATION_SEED ?= $(shell date +%Y%m%d)
soak: test-tools .venv/.synced
	@echo "SIMULATION_SEED=$$SIMULATION_SEED"
	@$(PYTEST) -n 5 $(SPREAD) -m 'soak or property' --sample $$SIMULATION_SEED --hypothesis-profile random --timeout 1800 $(OPTIONS) $(if $(AREA),$(AREA_FILES))

peers: test-tools .venv/.synced
	@$(BIN)/python -m tools.peers
	@$(PYTEST) -m peers

# Each input is optional, and the tests that need a missing one are left out.
CONFORMANCE_FILES := $(or $(FILES),$(wildcard tests/conformance/test_*.py tests/conformance/*/test_*.py))
WITHOUT_INPUT := $(addprefix tests/conformance/,$(if $(YANG),,test_%) $(if $(CONTROLLERS),,network_controllers/%) \
	$(if $(YANG_XR),,iosxr/%) $(if $(YANG_OPER),,test_operational.py test_upgrade.py) $(if $(RELEASES),,test_releases.py test_health.py test_stages.py test_unmapped_leaves.py))

conformance: .venv/.synced
ifneq ($(CONTROLLERS),)
	@test -d '$(CONTROLLERS)/catalyst_center' -a -d '$(CONTROLLERS)/sdwan' || { echo 'make conformance: set CONTROLLERS to the directory with catalyst_center/ and sdwan/ (CONTROLLERS=$(CONTROLLERS))' >&2; exit 2; }
endif
ifneq ($(YANG_XR),)
	@test -f '$(YANG_XR)/Cisco-IOS-XR-um-hostname-cfg.yang' || { echo 'make conformance: set YANG_XR to the directory with the models of IOS XR 24.4.2 (YANG_XR=$(YANG_XR))' >&2; exit 2; }
	@test -d '$(NAC_XR)' || { echo 'make conformance: set NAC_XR to the directory with module/ and oper-replies/ (NAC_XR=$(NAC_XR))' >&2; exit 2; }
endif
ifneq ($(YANG)$(NAC)$(if $(CONTROLLERS)$(YANG_XR),,required),)
	@test -f '$(YANG)/load-order.txt' || { echo 'make conformance: set YANG to the directory with load-order.txt and 17.15.1/ (YANG=$(YANG))' >&2; exit 2; }
	@test -d '$(NAC)' || { echo 'make conformance: set NAC to a directory of Network as Code projects for IOS-XE (NAC=$(NAC))' >&2; exit 2; }
endif
ifneq ($(filter-out $(WITHOUT_INPUT),$(CONFORMANCE_FILES)),)
	@GITOPS_CTL_YANG='$(abspath $(YANG))' GITOPS_CTL_NAC='$(abspath $(NAC))' GITOPS_CTL_YANG_OPER='$(abspath $(YANG_OPER))' \
		GITOPS_CTL_YANG_RELEASES='$(abspath $(RELEASES))' GITOPS_CTL_YANG_XR='$(abspath $(YANG_XR))' GITOPS_CTL_NAC_XR='$(abspath $(NAC_XR))' \
		GITOPS_CTL_NAC_CONTROLLERS='$(abspath $(CONTROLLERS))' GITOPS_CTL_NAC_MORE_CONTROLLERS='$(abspath $(MORE_CONTROLLERS))' \
		$(PYTEST) -n 2 $(SPREAD) -m 'not soak' $(OPTIONS) $(filter-out $(WITHOUT_INPUT),$(CONFORMANCE_FILES))
endif
	@$(foreach file,$(filter $(WITHOUT_INPUT),$(CONFORMANCE_FILES)),echo 'left out: $(file): its input is not named';) true

docs: .venv/.synced
	@$(BIN)/mkdocs build --strict

dist: .venv/.synced
	@$(BIN)/python -m tools.dist
