# Every job of the project by its name: `make` lists them. Each installs the Debian packages that it needs by itself.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory
.PHONY: help build examples install run test test-rest test-slow test-all test-previous release-check timing demo tutorial-test deb deb-test systemd dist dist-test arm64 deploy-test rollout object-stores postgres tiering ecosystem migration clients dashboard screenshots faults failover hosts growth simulate fuzz mutants reference kafka-listing compat compare sanitize tsan format format-check lint upgrade soak clean

# No job may reach the cluster of the developer's current profile.
export TROUPE_PROFILE := none
# The default is computed once.
JOBS := $(or $(JOBS),$(shell scripts/build-jobs.sh))
install := scripts/install-dependencies.sh
# TROUPE_CCACHE=no builds without ccache.
TROUPE_CCACHE ?= yes
configure = mkdir -p build && cmake --preset $(1) -DTROUPE_CCACHE=$(TROUPE_CCACHE) -DTROUPE_TESTS=$(or $(2),ON) --log-level=WARNING > build/$(1).configure.log || \
  { cat build/$(1).configure.log; exit 1; }
# Builds these targets, which may be tests or examples.
programs = $(call configure,release); cmake --build --preset release -j $(JOBS) --target $(1)
# Unless the tests are configured already, `make build` leaves them out, and so needs none of their packages.
has_tests = $(if $(shell grep -s '^TROUPE_TESTS:BOOL=ON' build/release/CMakeCache.txt),ON,OFF)
# A first build takes 20 to 44 CPU minutes, depending on the machine.
build_minutes = $$(((20 + $(JOBS) - 1) / $(JOBS))) to $$(((44 + $(JOBS) - 1) / $(JOBS)))
formatted = git ls-files '*.cpp' '*.hpp'

### Build and run

help: ## list the targets
	@awk -F ':.*## ' '/^### / { printf "%s%s\n", (groups++ ? "\n" : ""), substr($$0, 5) } \
	  /^[a-z0-9-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' Makefile

build: ## build the release binary: build/release/troupe
	@[ -e build/release/troupe ] || echo "A first build takes $(build_minutes) minutes with $(JOBS) job(s)."
	@$(install) build
	@$(call configure,release,$(has_tests))
	@cmake --build --preset release -j $(JOBS) --target troupe

examples: ## build the examples without the tests: build/release/examples
	@$(install) test
	@$(call programs,examples/all)

PREFIX ?= /usr/local
install: build ## install the headers, libraries and CMake package under PREFIX (/usr/local)
	@cmake --build --preset release -j $(JOBS) --target runtime/all config/all actors/all
	@cmake --install build/release --prefix $(PREFIX) > build/install.log
	@echo "installed under $(PREFIX): build/install.log"

run: build ## run a node in the foreground: Kafka on 127.0.0.1:9092, data in ./troupe-data
	@exec build/release/troupe node

demo: ## stream local text files through a three-node cluster and a pipeline of actors while killing, adding and losing nodes, then verify them
	@$(install) demo
	@$(MAKE) build
	@scripts/demo.sh
	@python3 -B tests/support/sandbox.py python3 -B tests/system/topology/log_pipeline_test.py

clean: ## remove build/
	@rm -rf build

### Test

test: ## run the quick tests: units, virtual time, code rules, a few seeds, and three nodes with kcat and an actor
	@$(install) test
	@$(call programs,quick-tests)
	@ctest --preset release -j $(JOBS) -L '^quick$$'

# Most of these tests wait more than they compute.
TEST_JOBS ?= $(shell echo $$((2 * $(JOBS))))
test-rest: ## build everything and run the tests that `make test` leaves out, except the slowest; EXCEPT=regex skips some
	@$(install) test
	@$(call programs,all)
	@ctest --preset release -j $(TEST_JOBS) -LE '^(quick|slow)$$' $(if $(EXCEPT),-E '$(EXCEPT)')

test-slow: ## run the slowest tests: the installed package, the previous release's examples, every migration and long seeded runs
	@$(install) test-slow hosts
	@$(call programs,all)
	@ctest --preset release -j $(TEST_JOBS) -L '^slow$$'

test-all: test ## run test, test-rest and test-slow
	@$(MAKE) test-rest
	@$(MAKE) test-slow

test-previous: ## run the previous release's guides and tutorial against this build; CASES=regex for some
	@$(install) test hosts
	@$(call programs,all)
	@PYTHONPATH=tests/support python3 -B tests/system/release/previous_tests.py $(TEST_JOBS) '$(CASES)'

release-check: ## run the checks that CI leaves out because they seldom fail: test-slow, test-previous, the packages, the chart, S3 servers, PostgreSQL, other clients, the console and fuzzing
	@.ci/run --release

soak: ## run the long form of every job that CI samples, and a sample of the sanitizers, mutants and compat; takes hours
	@.ci/run --soak

### Code and manual

format: ## run clang-format on every C++ file
	@$(install) format
	@$(formatted) | xargs clang-format -i

format-check: ## fail where clang-format would change something
	@$(install) format
	@$(formatted) | xargs clang-format --dry-run --Werror

lint: ## run clang-tidy, ruff, mypy and shellcheck on the files added since the first release
	@$(install) lint
	@JOBS=$(JOBS) python3 -B scripts/lint.py

reference: build ## rewrite the tables of docs/commands.md, docs/compatibility.md and docs/metrics.md from the code
	@PYTHONPATH=tests/support python3 -B tests/system/manual/reference_test.py --write

kafka-listing: ## rewrite the listing of Kafka's APIs and configs that the tests compare with; needs Java and Maven
	@PYTHONPATH=tests/support python3 -B tests/system/manual/kafka_listing.py

screenshots: build ## rewrite the manual's pictures of the console
	@$(install) dashboard
	@python3 tests/system/dashboard/screenshots.py

tutorial-test: ## follow docs/tutorial.md with the last commit fetched by CMake; builds Troupe once more
	@$(install) test
	@python3 -B tests/system/package/tutorial.py build/fetched -DCMAKE_BUILD_TYPE=None \
	  -DTROUPE_GIT_URL=file://$(CURDIR) -DTROUPE_GIT_TAG=$$(git rev-parse HEAD)

### Packages

deb: build ## build the Debian packages troupe, with a systemd service, and libtroupe-dev: build/deb/*.deb
	@$(install) deb
	@cmake --build --preset release -j $(JOBS) --target runtime/all config/all actors/all
	@scripts/deb/build.sh
	@scripts/deb/build-dev.sh

deb-test: deb ## install that package on this machine, use it, purge it
	@tests/system/deb/run.sh
	@tests/system/deb/dev.sh

systemd: deb ## follow the manual with that package under real systemd, in a QEMU guest (as root)
	@$(install) systemd
	@PYTHONPATH=tests/support python3 -B tests/system/systemd/service.py

dist: build ## build the archive for any Linux, the Python wheel and the Helm chart: build/dist
	@$(install) dist
	@scripts/dist/build.sh

dist-test: dist ## test that wheel, and that archive in an empty root (as root); DEBIANS='bullseye trixie' adds those releases
	@$(install) dist-test
	@$(call programs,example-event_sourcing)
	@tests/system/deploy/dist.sh

arm64: build ## cross-build the archive, wheel and image for arm64, and test them under qemu-user (as root); CASES=dist only builds
	@$(install) arm64
	@JOBS=$(JOBS) tests/system/deploy/arm64.sh $(CASES)

deploy-test: build ## test the image's files in namespaces (as root), the chart, the manifests, alert rules and Grafana queries
	@$(install) deploy
	@tests/system/deploy/run.sh

rollout: build ## install and upgrade the chart under Kubernetes' own controller manager (as root, with micromamba)
	@$(install) deploy
	@tests/system/deploy/rollout.sh $(CASES)

### Tests with other software

object-stores: ## test the S3 client against MinIO, SeaweedFS and Garage (with micromamba); CASES=minio for one
	@$(install) test
	@$(call programs,object-store-client)
	@PYTHONPATH=tests/support python3 -B tests/system/object_store/servers.py $(CASES)

MODEL_SEEDS ?= 1-50
postgres_parts = $(or $(CASES),debian newer model)
postgres: ## test the PostgreSQL actors with Debian's server, a newer one (with micromamba) and a model's MODEL_SEEDS; CASES='debian newer model' for some
	@$(install) test
	@$(call programs,troupe)
	@$(if $(filter debian,$(postgres_parts)),ctest --preset release -j $(JOBS) -R '^(postgres/|manual/postgres_guide)')
	@$(if $(filter newer,$(postgres_parts)),PYTHONPATH=tests/support python3 -B tests/system/postgres/newer.py)
	@$(if $(filter model,$(postgres_parts)),PYTHONPATH=tests/support python3 -B tests/system/postgres/model.py $(MODEL_SEEDS) --jobs $(TEST_JOBS))

ecosystem: build ## test MirrorMaker 2, Kafka Connect, Debezium, Kafka Streams and Spring Kafka; compare Avro with its Java library
	@$(install) ecosystem
	@$(call programs,avro-cases)
	@$(if $(CASES),true,PYTHONPATH=tests/support python3 -B tests/system/avro/against_java.py)
	@PYTHONPATH=tests/support python3 -B tests/system/ecosystem/ecosystem.py $(CASES)

migration: build ## test cluster links from Apache Kafka, with its clients, Streams, Flink and Spark; CASES=trouble for a part
	@$(install) migration
	@PYTHONPATH=tests/support python3 -B tests/system/migration/migration.py $(CASES)

# CASES selects cases of clients, tiering, dashboard, faults, failover and fuzz by name.
clients: build ## test unmodified clients from PyPI, npm, Go and Maven; CASES=--sample for a short run
	@$(install) $(if $(filter --sample,$(CASES)),clients-sample,clients)
	@$(call programs,relay)
	@tests/system/clients/run.sh $(CASES)

tiering: build ## test tiered storage with MinIO, SeaweedFS and Garage (with micromamba); CASES=--sample for MinIO alone
	@$(install) $(if $(filter --sample,$(CASES)),tiering-sample,tiering)
	@PYTHONPATH=tests/support python3 -B tests/system/tiering/servers.py $(CASES)

dashboard: build ## test the console in headless Chromium
	@$(install) dashboard
	@tests/system/dashboard/run.sh $(CASES)

compat: build ## run librdkafka's test suite; rewrites the table in tests/compatibility.md
	@$(install) compat
	@tests/system/compat/run.sh

### Tests of failures

faults: build ## test kill -9, power failures, corruption and full disks
	@$(install) faults
	@$(call programs,tests/system/faults/all)
	@tests/system/faults/run.sh $(CASES)

hosts: needs_java = $(findstring java,$(or $(CASES),java))
hosts: build ## test the manual's cluster on three hosts in namespaces, with names, TLS and a bad network; needs root
	@$(install) hosts $(if $(needs_java),compare)
	@$(if $(needs_java),PYTHONPATH=tests/support python3 -Bc 'import node; node.Kafka.fetch()')
	@$(if $(needs_java),$(call programs,example-transfers))
	@TROUPE_BIN=$(CURDIR)/build/release/troupe PYTHONPATH=tests/support python3 -B tests/support/sandbox.py python3 -B tests/system/hosts/hosts_test.py $(CASES)

failover: build ## test a cluster under crashes, pauses, power failures and network partitions; FAILOVERS=200, CUTS=50 set the rounds, CASES the cases
	@$(install) faults
	@$(call programs,tests/system/faults/all)
	@tests/system/faults/run.sh $(or $(CASES),failover cluster)

upgrade: build ## test a rolling upgrade from the previous release, back and forward again, under load; CASES=15 for one metadata.version, or CASES=guides
	@$(install) upgrade
	@$(call programs,faults-writer faults-verifier example-event_sourcing)
	@tests/system/upgrade/run.sh $(CASES)

# A sample of fewer seeds need not reach every pair of features.
SEEDS ?= 1-1000
VIRTUAL_SECONDS ?= 20
simulation = build/release/tests/simulation/cluster/simulation-cluster --seeds $(SEEDS) --seconds $(VIRTUAL_SECONDS) -j $(JOBS)
simulate: ## simulate a combination of features, faults and disasters for each seed in SEEDS (1-1000, new, new:300), with faults for VIRTUAL_SECONDS
	@$(install) test
	@$(call programs,simulation-cluster test-ordinary_days test-worker)
	@$(if $(filter 1-1000 new,$(SEEDS)),TROUPE_SEEDS=1000) build/release/tests/integration/worker/test-worker -n -r 3600 -s '^(model|topology)_runs$$'
	@$(if $(filter 1-1000 new,$(SEEDS)),TROUPE_SEEDS=300) build/release/tests/simulation/ordinary_days/test-ordinary_days -n -r 3600
	@$(simulation) $(if $(filter 1-1000 new,$(SEEDS)),--coverage)
	@$(simulation) --only --memory 30000
	@$(simulation) --only --brokers 30

FUZZ_SECONDS ?= 30
fuzz: ## fuzz every decoder with libFuzzer for FUZZ_SECONDS each
	@$(install) fuzz
	@tests/fuzz/run.sh $(FUZZ_SECONDS) $(CASES)

mutants: ## run mutation tests: find the seed that detects each planted bug; rewrites tests/mutants.md
	@$(install) mutants
	@JOBS=$(JOBS) scripts/mutants/all.sh $(ROOMS)

# Builds and tests a preset. In CASES, 'net raft' stands for test-net and test-raft, and 'cluster' for three nodes under load.
test_programs = $(filter-out cluster,$(CASES))
sanitized_tests = $(call configure,$(1)); \
  cmake --build --preset $(1) -j $(JOBS) $(if $(test_programs),--target $(test_programs:%=test-%)); \
  ctest --preset $(1) -j $(JOBS) $(if $(test_programs),-L "^test-($$(tr ' ' '|' <<< '$(test_programs)'))$$",$(2))
sanitized_cluster = $(call programs,faults-writer faults-verifier races-many-cpus); $(call configure,$(1)); \
  cmake --build --preset $(1) -j $(JOBS) --target example-event_sourcing; tests/system/races/run.sh $(1)
runs_tests = $(or $(test_programs),$(if $(CASES),,all))
runs_cluster = $(filter cluster,$(or $(CASES),cluster))

sanitize: ## run the tests, except long simulations, and three nodes under load, with the address and undefined-behaviour sanitizers; CASES='raft cluster' for some
	@$(install) sanitize
	@$(if $(runs_tests),$(call sanitized_tests,asan))
	@$(if $(runs_cluster),$(call sanitized_cluster,asan))

tsan: ## run the tests of runtime/, and three nodes under load, with the thread sanitizer; CASES='net cluster' for some
	@$(install) sanitize
	@PYTHONPATH=tests/support python3 -B tests/system/races/build_caf.py
	@$(if $(runs_tests),$(call sanitized_tests,tsan,-L runtime))
	@$(if $(runs_cluster),$(call sanitized_cluster,tsan))

### Speed

timing: ## check the tests' upper bounds on wall time; needs an idle machine
	@$(install) test
	@$(call programs,all)
	@TROUPE_TEST_TIMING=1 ctest --preset release -L '^timing$$'

growth: ## measure a small load beside each kind of state at two sizes; CASES=groups for one, TROUPE_BIN for another binary
	@$(install) test
	@$(if $(TROUPE_BIN),,$(call programs,troupe example-count_orders example-shop))
	@PYTHONPATH=tests/support python3 -B tests/support/sandbox.py python3 -B tests/system/growth/growth.py $(CASES)

compare: build ## benchmark against Apache Kafka; rewrites docs/performance.md
	@$(install) compare
	@$(call programs,tests/bench/all)
	@tests/bench/run.sh
