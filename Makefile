# `make` lists the targets. Each one creates .venv from the lock file when needed.

.DEFAULT_GOAL := help
.PHONY: help demo demo-lab demo-cni demo-topology demo-rollout demo-routers demo-controllers test test-rest test-gate test-changed test-files test-all test-slow durations test-newest test-pods test-tools check sim faults bench soak peers conformance docs dist
MAKEFLAGS += --no-print-directory

BIN := .venv/bin
PYTEST := $(BIN)/python -m pytest
# Each file runs on one worker, in the order of tests/support/runner/scheduling.py. Many tests wait for a server, so there
# are more workers than the two cores that this is tuned for.
SPREAD := --dist loadfile --no-loadscope-reorder
LEVELS := $(BIN)/python -m tools.levels
# For the command line: options of pytest, one area, and test files.
OPTIONS :=
AREA :=
FILES :=
QUICK := $(BIN)/python -m tools.peers --quick --beside $(PYTEST) -n 3 $(SPREAD) -m 'not soak' --tier quick $(OPTIONS)
IS_ROOT := $(filter 0,$(shell id -u))
SLOW := $(PYTEST) -n 4 $(SPREAD) -m 'not soak$(if $(IS_ROOT),, and not root)'
ROOT_NOTE := $(if $(IS_ROOT),true,echo 'left out: the test with FRR routers in network namespaces. It needs root')
# A test run starts Python thousands of times, so keep bytecode even if the environment disables it.
export PYTHONDONTWRITEBYTECODE :=

# YANG models and sample projects are not ours to distribute, so the caller names them; see docs/howto/conformance.md.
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

help:
	@echo 'make demo          the main job on this machine: Network as Code goes from a signed commit to three switches'
	@echo 'make demo-lab      Kubernetes objects from signed commits: drift, a refused commit, a prune'
	@echo 'make demo-cni      a cluster moves from kube-proxy to Cilium and back, with pull requests on a real Gitea'
	@echo 'make demo-topology racks come into an inventory in Git, with a real Kueue and Node Feature Discovery'
	@echo 'make demo-rollout  twelve switches are upgraded, approved by a pull request on a real Gitea; then one fails'
	@echo 'make demo-routers  one commit adds a BGP session between a switch and an IOS-XR router; a wrong one is undone on both'
	@echo 'make demo-controllers  sites and IP pools go from a drift report to a simulated Catalyst Center'
	@echo 'make test          the main job on a real API server, guarantees, write guards, compatibility, and the cheapest other tests'
	@echo '                   all tests of one area, slow ones included: make test AREA=devices'
	@echo '.ci/run            what a change must pass: make check docs test test-rest test-gate test-changed'
	@echo 'make test-rest     the other quick tests'
	@echo 'make test-gate     more tests of the guarantees, on real components'
	@echo 'make test-changed  the slow tests of the areas that recent commits touched, or those since CI_BASE=COMMIT'
	@echo 'make test-all      every quick and slow test: browser, Kueue, Gitea; netconfd with CONFORMANCE_DATA=DIR'
	@echo 'make durations     runs make test-all, and records what each file takes'
	@echo 'make test-newest   compiles the newest Kubernetes and Gitea, and runs the tests that depend on their releases'
	@echo 'make test-pods     builds the image and runs the chart in real Pods: on kind, or as root on a node of its own'
	@echo 'make check         format, lint, types, layers, sizes, generated files, workflows: what a commit must pass'
	@echo 'make sim           a fault at every I/O point of every simulation, for hours; a part: make sim ONLY=rollout'
	@echo 'make faults        tests of docs/what-can-go-wrong.md and of the guarantees'
	@echo 'make bench         the headline measurements, as a table and as JSON; OPTIONS=--all for the rest'
	@echo 'make soak          the tests at full size, for hours; a part: make soak AREA=trust'
	@echo 'make peers         builds the real components and runs the tests against them'
	@echo 'make conformance   all of the following: make conformance CONFORMANCE_DATA=DIR'
	@echo '                   the IOS-XE mapping against netconfd and libyang: make conformance YANG=DIR NAC=DIR [YANG_OPER=DIR] [RELEASES=DIR]'
	@echo '                   the controller adapters on the upstream example projects: make conformance CONTROLLERS=DIR [MORE_CONTROLLERS=DIR]'
	@echo '                   the IOS-XR driver against netconfd and libyang: make conformance YANG_XR=DIR NAC_XR=DIR'
	@echo 'make docs          builds the documentation'
	@echo 'make dist          builds the wheel, sdist, chart and SBOM into dist/'

.venv/.synced: uv.lock pyproject.toml tools/setup.sh
	@tools/setup.sh

.venv/.runtime: uv.lock pyproject.toml tools/setup.sh
	@tools/setup.sh runtime

test-tools:
	@tools/setup.sh test-tools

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

# tests/levels.toml says which file is in which level or area, and tests/support/runner/tiers.py which test is quick.
test: .venv/.synced
ifeq ($(AREA),)
	@files=$$($(LEVELS) files test) && $(QUICK) $$files
else
	@$(LEVELS) area '$(AREA)'
endif

test-rest: .venv/.synced
	@files=$$($(LEVELS) files rest) && $(QUICK) $$files

test-gate: test-tools .venv/.synced
	@files=$$($(LEVELS) files gate) && $(SLOW) --tier slow --prebuilt $(OPTIONS) $$files

# STARTED is when .ci/run began, as Unix time.
test-changed: test-tools .venv/.synced
	@$(LEVELS) changed $(if $(STARTED),--started '$(STARTED)')

# For tools/levels. A test waits for the components that it needs.
test-files: test-tools .venv/.synced
	@$(SLOW) $(OPTIONS) $(FILES)
	@$(ROOT_NOTE)

test-slow: test-tools .venv/.synced
	@$(BIN)/python -m tools.peers --beside $(SLOW) --tier slow $(OPTIONS)
	@$(ROOT_NOTE)

test-newest: test-tools .venv/.synced
	@$(PYTEST) -n 4 $(SPREAD) -m 'not soak' --tier newest

# The slow tests come last, because their components are compiled meanwhile.
test-all: test-tools .venv/.synced
ifneq ($(YANG)$(NAC)$(CONTROLLERS)$(YANG_XR),)
	@$(BIN)/python -m tools.peers --beside $(MAKE) -j1 test test-rest conformance test-slow AREA=
else
	@$(BIN)/python -m tools.peers --beside $(MAKE) -j1 test test-rest test-slow AREA=
	@echo 'left out: conformance: CONFORMANCE_DATA does not name its input; see docs/howto/conformance.md'
endif

# The components are built first, because a build would slow the tests beside it.
durations: .venv/.synced
	@$(BIN)/python -m tools.peers
	@$(MAKE) test-all OPTIONS=--record-durations

test-pods: .venv/.synced
	@$(BIN)/python -m tools.pods

check: .venv/.synced
	@$(BIN)/ruff format --check --quiet . || { echo 'format: run .venv/bin/ruff format .'; exit 1; }
	@$(BIN)/ruff check --quiet .
	@$(BIN)/mypy
	@$(BIN)/lint-imports
	@$(BIN)/python -m tools.check_sizes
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

soak: test-tools .venv/.synced
	@files=$$($(if $(AREA),$(LEVELS) files '$(AREA)')) && \
		$(PYTEST) -n auto $(SPREAD) -m 'soak or property' --hypothesis-profile random --timeout 7200 $(OPTIONS) $$files

peers: test-tools .venv/.synced
	@$(BIN)/python -m tools.peers
	@$(PYTEST) -m peers

# Each input is optional, and the tests that need a missing one are left out.
CONFORMANCE_FILES := $(or $(FILES),$(wildcard tests/conformance/test_*.py tests/conformance/*/test_*.py))
WITHOUT_INPUT := $(addprefix tests/conformance/,$(if $(YANG),,test_%) $(if $(CONTROLLERS),,network_controllers/%) \
	$(if $(YANG_XR),,iosxr/%) $(if $(YANG_OPER),,test_operational.py test_upgrade.py) $(if $(RELEASES),,test_releases.py test_health.py test_unmapped_leaves.py))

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
		$(PYTEST) -n 2 $(SPREAD) -m 'not soak' --tier slow $(OPTIONS) $(filter-out $(WITHOUT_INPUT),$(CONFORMANCE_FILES))
endif
	@$(foreach file,$(filter $(WITHOUT_INPUT),$(CONFORMANCE_FILES)),echo 'left out: $(file): its input is not named';) true

docs: .venv/.synced
	@$(BIN)/mkdocs build --strict

dist: .venv/.synced
	@$(BIN)/python -m tools.dist
