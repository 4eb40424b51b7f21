# Everything works from a fresh checkout: each target first installs what it needs and is missing (scripts/setup).
# Build folders are build/<preset> (CMakePresets.json); the release program is build/zef.

.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory
SECONDS ?= 60
unexport SECONDS
ROUNDS ?= 100
SEEDS ?= 100
FIRST ?= 1
FORGERIES ?= 10000
FROM ?= dfdb293
MINUTES ?= 60
ACCOUNTS ?= 1000000
PREFIX ?= /usr/local

.PHONY: help setup setup-build setup-package setup-test setup-stores setup-lint setup-arm64 build install package run test \
  long crash copies stores slow update join rehearsal model sim soak mutants repin forgeries bench bench-wide measure format lint asan tsan fuzz arm64 graph reference \
  thorough clean image kubernetes s3 hosted browsers setup-browsers setup-image setup-kubernetes setup-s3 setup-hosted

help: ## what can be made
	@sed -n 's/^\([a-z0-9-]*\):.*## /  make \1|/p' $(MAKEFILE_LIST) | column -t -s '|'

setup: ## install all Debian packages that are missing, for whatever follows
	@scripts/setup
setup-build setup-package setup-test setup-stores setup-lint setup-arm64 setup-image setup-kubernetes setup-s3 \
  setup-hosted setup-browsers: setup-%:
	@scripts/setup $*

build: setup-build ## the release program build/zef
	@scripts/build release zef
	@ln -sfn release/zef build/zef

install: build ## the program with its manual page, shell completion and systemd units, below PREFIX=/usr/local
	@cmake --install build/release --prefix "$(PREFIX)" --component program

package: setup-package ## Debian packages: zef, and libzef-dev for programs in C++
	@scripts/package

image: setup-image build ## the container image build/zef-image.tar, named IMAGE=localhost/zef:VERSION; needs no Docker
	@scripts/image build/zef build/zef-image.tar --name "$(IMAGE)"

run: setup-build ## start a small network, move money through it, show what happens (zef demo)
	@scripts/build release zef
	@ln -sfn release/zef build/zef
	@build/zef demo

test: setup-test ## build and run the tests, except the long ones; THOROUGH=1: also those in tests/thorough.txt
	@scripts/test release -LE long
	@echo 'Left to make long: Ceph and Azurite, the lying proxy, and longer scenarios.'
	@echo 'Left to .ci/run and make thorough: models, the simulation and its tests, mutants, sanitizers, fuzzers, arm64,'
	@echo 'Kubernetes, and the tests in tests/thorough.txt.'

long: setup-stores ## the long tests: real object stores, the lying proxy, longer scenarios; THOROUGH=1: also drills and crash rounds
	@scripts/test release -L long

crash: setup-test ## kill and stop processes of a network under load, in ROUNDS=100 rounds
	@scripts/build release zef_crash_rounds
	@build/release/tests/networks/zef_crash_rounds --rounds $(ROUNDS)

copies: setup-test ## two copies of a wallet pay at one moment, ROUNDS=100 times, while processes are stopped and killed
	@scripts/build release zef_copy_races
	@build/release/tests/networks/zef_copy_races --races $(ROUNDS)

stores: setup-stores ## real object stores: their tests, ROUNDS=100 rounds of crashes; with 100 or more, a power cut and all drills
	@scripts/build release zef zef_store_tests zef_real_store_tests zef_crash_rounds
	@ZEF_SOURCE=$(CURDIR) ROUNDS=$(ROUNDS) tests/stores/run build/release/src/zef_store_tests \
		build/release/tests/stores/zef_real_store_tests build/release/tests/networks/zef_crash_rounds build/release/zef

s3: setup-s3 ## SeaweedFS as a store, with ROUNDS=100 rounds of crashes; MinIO and Garage are refused (needs micromamba)
	@scripts/build release zef zef_store_tests zef_crash_rounds
	@ROUNDS=$(ROUNDS) tests/stores/run-s3 build/release/src/zef_store_tests build/release/tests/networks/zef_crash_rounds \
		build/release/zef

kubernetes: ## the image and the chart on a real cluster; SCENARIOS=Pool: only that one (needs root and micromamba)
	@tests/kubernetes/run $(SCENARIOS)

hosted: setup-hosted build ## check the files for Cloud Run, Container Apps and Fargate offline (needs micromamba)
	@ZEF="$(CURDIR)/build/zef" ZEF_SOURCE="$(CURDIR)" PYTHONPATH=tests/e2e PATH="$(CURDIR)/build/tools/hosted/bin:$$PATH" \
		python3 -B tests/deploy/hosted.py

browsers: setup-browsers build ## the web UI's main paths in Firefox and WebKitGTK, and over HTTPS behind nginx
	@ZEF="$(CURDIR)/build/zef" ZEF_SOURCE="$(CURDIR)" NGINX="$(CURDIR)/tests/proxy/nginx/usr/sbin/nginx" \
		python3 -B tests/e2e/browsers.py

slow: setup-test ## ROUNDS=100 rounds of crashes and the drills, on a store with 20 to 40 ms of latency
	@scripts/build release zef_measure zef_crash_rounds
	@scripts/slow-store build/release/zef_measure build/release/tests/networks/zef_crash_rounds $(ROUNDS)

update: setup-test ## replace the release FROM=dfdb293 by this one, process by process, while people pay
	@scripts/build release zef
	@earlier=$$(scripts/earlier $(FROM)) && export ZEF="$(CURDIR)/build/release/zef" ZEF_EARLIER="$$earlier" && \
		export ZEF_SOURCE="$(CURDIR)" && python3 -B tests/e2e/update.py Update EarlierClients

rehearsal_environment = ZEF="$(CURDIR)/build/release/zef" PYTHONPATH=tests/e2e \
	ZEF_USED_ACCOUNTS="$(CURDIR)/build/release/tests/rehearsal/zef_used_accounts"

join: setup-test ## time a repair, two joins, a sweep and a change of fees among ACCOUNTS=1000000 used accounts; ARGS=--help
	@scripts/build release zef zef_used_accounts
	@rm -rf build/join
	@$(rehearsal_environment) python3 -B tests/rehearsal/join.py build/join --accounts "$(ACCOUNTS)" $(ARGS)

rehearsal: setup-test ## MINUTES=60 of payments, faults and operators' tasks, with ACCOUNTS=1000000 and the schedule SEED=1
	@scripts/build release zef zef_used_accounts
	@rm -rf build/rehearsal
	@earlier=$$(scripts/earlier $(FROM)) && $(rehearsal_environment) \
		PROMETHEUS="$(CURDIR)/tests/monitoring/prometheus/usr/bin" python3 -B tests/rehearsal/rehearse.py build/rehearsal \
		--earlier "$$earlier" --minutes "$(MINUTES)" --accounts "$(ACCOUNTS)" --seed "$(or $(SEED),1)"

sim: setup-test ## test the simulation, then simulate SEEDS=100 networks with faults and Byzantine participants, from seed FIRST=1
	@scripts/test mutants
	@scripts/cached build/mutants/zef_sim --seeds $$(($(SEEDS) / 2 + 1)) --first $(FIRST) --scenario contention
	@scripts/cached build/mutants/zef_sim --seeds $(SEEDS) --first $(FIRST) --scenario groups
	@scripts/cached build/mutants/zef_sim --seeds $$(($(SEEDS) / 5 + 1)) --first $(FIRST) --scenario flood
	@scripts/cached build/mutants/zef_sim --seeds $$(($(SEEDS) / 5 + 1)) --first $(FIRST) --scenario rounds
	@scripts/cached build/mutants/zef_sim --seeds $$(($(SEEDS) / 5 + 1)) --first $(FIRST) --scenario single
	@scripts/cached build/mutants/zef_sim --seeds $(SEEDS) --first $(FIRST) --scenario storage
	@scripts/cached build/mutants/zef_sim --seeds $$((2 * $(SEEDS))) --first $(FIRST) --scenario handover
	@scripts/cached build/mutants/zef_sim --seeds $(SEEDS) --first $(FIRST) --scenario healing
	@scripts/cached build/mutants/zef_sim --seeds $$(($(SEEDS) / 5 + 1)) --first $(FIRST) --scenario cooling
	@scripts/cached build/mutants/zef_sim --seeds $(SEEDS) --first $(FIRST)

soak: setup-build ## the same for MINUTES=60, with new seeds, in ten scenarios
	@scripts/build mutants zef_simulate
	@status=0; for scenario in '' epochs copies contention groups rounds flood storage cooling handover healing; do \
	  build/mutants/zef_sim --minutes $$((($(MINUTES) + 9) / 10)) --first $$(date +%s) $${scenario:+--scenario $$scenario} || status=1; \
	done; exit $$status

mutants: setup-test ## break each rule in turn: its pinned seed or unit test must detect the fault; THOROUGH=1: and pass otherwise
	@scripts/mutants

repin: setup-lint ## find new seeds for the mutants that their seeds miss, and write them into sim/mutants.cpp
	@scripts/mutants --repin

forgeries: setup-test ## audit FORGERIES=10000 forged publications, from seed FIRST=1: each lie must reach status 1
	@scripts/build release zef_forgeries
	@build/release/tests/forgeries/zef_forgeries --first $(FIRST) --count $(FORGERIES)

bench: setup-test ## micro-benchmarks, and the cost of a transfer
	@scripts/bench

bench-wide: setup-test ## time every feature at 1, 10 and 100 times its usual size; ROWS=payout: only the rows that match
	@scripts/build release zef
	@ZEF="$(CURDIR)/build/release/zef" PYTHONPATH=tests/e2e python3 -B tests/wide/bench.py '$(ROWS)'

measure: setup-build ## one benchmark or drill of the code, such as ARGS='bench core' or ARGS='drill flood'
	@scripts/build release zef_measure >&2
	@build/release/zef_measure $(or $(ARGS),--help)

format: setup-lint ## format the sources
	@scripts/format

lint: setup-lint ## check format, and run the linters and type checkers; THOROUGH=1: all C++ tests, and each file alone
	@scripts/format --check
	@scripts/lint

model: setup-build ## search all states of the instance protocol, of the fencing of logs, of the anchor, and of changes of the committee
	@scripts/build release zef_model_search
	@scripts/cached build/release/zef_model

asan: setup-stores ## tests with AddressSanitizer and UndefinedBehaviorSanitizer; THOROUGH=1: all that can run there
	@scripts/test asan

tsan: setup-test ## tests with ThreadSanitizer; THOROUGH=1: whole networks too
	@scripts/test tsan

fuzz: setup-test ## every fuzzer for SECONDS=60; THOROUGH=1: with all code sanitized
	@scripts/fuzz $(SECONDS)

arm64: setup-arm64 ## cross-compile for arm64, and run the crypto, protocol and shard tests under qemu-user
	@scripts/arm64 test

graph: build ## regenerate the module graph in docs/internals/architecture.md
	@scripts/graph build/release/modules.mmd

reference: setup-test ## regenerate the references for commands, metrics and exit statuses in docs/reference, and the table of supported combinations
	@scripts/build release zef_reference
	@build/release/tests/e2e/zef_reference write docs/reference
	@python3 -B tests/e2e/payer_matrix.py --table write

thorough: ## the checks of .ci/run and those that do not fit its time: some hours; resumes, or runs only STAGES='a b'
	@.ci/run thorough $(STAGES)

clean: ## remove all that was built
	@rm -rf build
