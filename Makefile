# Thin targets over cmake, ctest and the scripts of tools/. `make` alone explains them.

PRESET ?= dev
CORES  := $(shell nproc 2>/dev/null || echo 2)
JOBS   ?= $(CORES)
# One test can wait for a server while the others compute. More would only disturb each other.
TESTS  ?= $(shell expr $(CORES) + 1)
ARGS   ?=
T      ?= 60
GROUP  ?=
ONLY   ?=
STORE  ?=
GATE   ?=
SERVERS ?= redis redis-acl redis-tls redis-sentinel redis-cluster postgres postgres-tls mariadb mariadb-tls etcd etcd-tls etcd-cluster zookeeper zookeeper-cluster

# $(call CONFIGURE,PRESET[,FOLDER]): CMake reads CXX only in a new build folder, so another CXX starts afresh.
USER_CXX  = $(if $(filter default,$(origin CXX)),,$(CXX))
CONFIGURE = cmake --preset $(1)$(shell grep -qsxF 'NEBIS_CXX:INTERNAL=$(USER_CXX)' build/$(or $(2),$(1))/CMakeCache.txt || echo ' --fresh')
BUILD     = $(call CONFIGURE,$(1)) >/dev/null && cmake --build --preset $(1) -j$(JOBS)

# Configuring finds the packages that were just installed. It takes seconds, so one test does without it where it can.
RUNNER    = tools/run-tests --preset $(PRESET) --jobs $(JOBS) --tests $(TESTS)
RUN_TESTS = $(call CONFIGURE,$(PRESET)) >/dev/null && $(RUNNER)
RUN_ONLY  = $(if $(shell grep -sxF '$(ONLY)' build/$(PRESET)/test-names.txt),$(RUNNER),$(RUN_TESTS)) --only '$(ONLY)'

# `run`, `example` and `run-orders` have a build folder of their own, configured without the parts that need more packages.
# `make test` finds its objects in ccache. The argument, ON or OFF, is for all drivers but SQLite.
BUILD_RUN = $(call CONFIGURE,$(PRESET),$(PRESET)-run) -B build/$(PRESET)-run -DNEBIS_BUILD_DEMO=ON \
	$(foreach part,TESTS PROOF BENCH CONFORMANCE,-DNEBIS_BUILD_$(part)=OFF) -DNEBIS_WITH_MONGODB=OFF \
	$(foreach driver,MYSQL POSTGRES REDIS ETCD ZOOKEEPER DTM ELASTICSEARCH,-DNEBIS_WITH_$(driver)=$(1)) >/dev/null \
	&& cmake --build build/$(PRESET)-run -j$(JOBS)

.DEFAULT_GOAL := help
TARGETS := $(shell sed -n 's/^\([a-z-]*\):.*\#\# .*/\1/p' $(MAKEFILE_LIST))
.PHONY: $(TARGETS)

##@ Everyday

run:  ## Start a demo shop behind the gateway, with the dashboard (ONCE=1: exit after the demo)
	@tools/deps run
	$(call BUILD_RUN,OFF) --target nebis-gateway-show
	build/$(PRESET)-run/bin/nebis-gateway-show --folder build $(if $(ONCE),--once) $(ARGS)

example:  ## Build and run the README's C++ program, whose crash test finds a double charge
	@tools/deps run
	$(call BUILD_RUN,OFF) --target payments
	rm -rf build/example && mkdir build/example
	cp examples/tutorial/nebis.yaml build/example
	cd build/example && ../$(PRESET)-run/bin/payments 2>nebis.log || test $$? = 1 || { cat nebis.log; exit 2; }

test:  ## Test the engine, the gateway, the stores and the Spring starter (ONLY=runtime_test: one program or Java class; GROUP=sql: that group)
	@tools/deps $(if $(filter-out gate,$(GROUP)),test-all,test)
	$(if $(filter-out gate,$(GROUP)),@tools/newer-libraries)
	$(if $(ONLY),$(RUN_ONLY),$(RUN_TESTS) --group $(or $(GROUP),gate)) -- $(ARGS)

test-all: deps  ## Run each group of tests whose inputs have changed since it last passed
	$(RUN_TESTS) --stale

stale:  ## List those groups, with their minutes
	@tools/stale

build: deps  ## Build everything into build/dev/ (PRESET=release: into build/release/)
	$(call BUILD,$(PRESET))

fmt:  ## Format the sources, and update the links to tests in the documents
	@tools/deps lint
	@tools/lint/format --fix
	@tools/lint/web --fix
	@tools/lint/links --fix

lint:  ## Check the formatting, and run the linters and the repository's own checks
	@tools/deps lint
	@tools/newer-libraries
	@$(call CONFIGURE,dev) >/dev/null
	@tools/lint/all

# With ARGS no package is installed: the caller chooses the drivers and provides their libraries.
install:  ## Install the library and `nebis` into PREFIX (default build/prefix; ARGS=-DNEBIS_WITH_MYSQL=OFF omits a driver)
	@$(if $(ARGS),NEBIS_SKIP_DEPS=1 )tools/deps install
	cmake --fresh --preset install $(ARGS)
	cmake --build build/install -j$(JOBS)
	cmake --install build/install --prefix $(or $(PREFIX),build/prefix)
	@cat build/install/left-out.txt

docs:  ## Build the manual and the API references into build/site/, to read offline
	@tools/deps docs
	@tools/site/build

clean:  ## Remove build/
	rm -rf build

help:  ## Show this list
	@awk -F ':.*## ' '/^##@ / { print "\n" substr($$0, 5) } /^[a-z-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	@printf '\nVariables: PRESET=%s JOBS=%s ARGS=… (passed to the program behind a target)\n' $(PRESET) $(JOBS)

##@ More demos

run-orders:  ## Start the C++ order service and send it duplicates (ONCE=1: exit after the demo)
	@tools/deps drivers
	$(call BUILD_RUN,ON) --target nebis-order-show
	build/$(PRESET)-run/bin/nebis-order-show $(if $(ONCE),--once)

run-cluster:  ## Run three order services while killing them and their servers (STORE=postgres or mysql)
	@tools/deps servers
	$(call BUILD,$(PRESET)) --target nebis-order-cluster
	build/$(PRESET)/bin/nebis-order-cluster --store $(or $(STORE),postgres) $(ARGS)

run-drogon:  ## Run two Drogon order services on PostgreSQL and Redis, and kill them under duplicates
	@tools/deps servers
	@tools/newer-libraries
	$(call BUILD,$(PRESET)) --target drogon_orders
	examples/drogon/run build/$(PRESET)/bin/drogon_orders $(ARGS)

run-spring:  ## Run the Spring Boot services while killing them (ARGS=orders, hosts, chain, checkout, rpc, seata, slow or slow-gateway: only that scene)
	@tools/deps test
	$(call BUILD,$(PRESET)) --target nebis nebis_c nebis-faultproxy
	tools/maven compile
	examples/spring/scenes/run --library build/$(PRESET)/lib/libnebis.so --nebis build/$(PRESET)/bin/nebis $(ARGS)

run-receipts:  ## Run twelve mishaps on Django and Express shops with each form of receipts, behind two gateways (ARGS='--only deadlock')
	@tools/deps servers
	$(call BUILD,$(PRESET)) --target nebis
	examples/receipts/run build/$(PRESET)/bin/nebis $(ARGS)

servers: deps  ## Start real servers on free loopback ports, until Ctrl-C (SERVERS=…)
	@tools/servers up $(SERVERS)

##@ Packages

deps:  ## Install the Debian 12 packages for all tests and linters
	@tools/deps test-all
	@tools/newer-libraries

install-spring:  ## Install the Spring starters and the crash test into the local Maven repository
	@tools/deps spring
	$(call CONFIGURE,install) -DNEBIS_SPRING_ONLY=ON >/dev/null && cmake --build build/install -j$(JOBS) --target nebis_c
	tools/install-spring --library build/install/lib/libnebis.so $(ARGS)

# The Debian packages have every component, so a missing library must fail their build.
PACKS_DEBS = $(if $(filter tarball jar image middleware,$(ARGS)),$(filter debs,$(ARGS)),debs)
ALL_PARTS  = $(foreach part,KAFKA RABBITMQ ROCKETMQ GRPC COAP MONGODB ELASTICSEARCH,-DNEBIS_WITH_$(part)=ON)

package:  ## Build Debian packages, a tarball, the Spring jars and the middleware into build/packages/ (ARGS='jar macos-aarch64': only that)
ifeq ($(ARGS),middleware)
	@tools/deps middleware
else
	@tools/deps package
	tools/package build/install $(ARGS) --check
	CXX= cmake --fresh --preset install -DCMAKE_INSTALL_PREFIX=/usr $(if $(PACKS_DEBS),$(ALL_PARTS)) >/dev/null
	cmake --build build/install -j$(JOBS) $(if $(filter debs tarball image,$(ARGS)),,$(if $(filter jar,$(ARGS)),--target nebis_c))
endif
	rm -rf build/packages
	tools/package build/install $(ARGS)

release:  ## Build all packages and the container image for a tag (TAG=v1.2.3; needs root)
	@grep -qF "project(Nebis VERSION $${TAG#v} " CMakeLists.txt || { echo 'TAG must be v and the version in CMakeLists.txt' >&2; exit 2; }
	@tools/deps image
	$(MAKE) package ARGS='jar debs image middleware'
	tests/packaging/start_test.py build/packages

##@ More tests

test-long: deps  ## Run the long tests: torture, soak, broker chaos, mutations and builds of other projects
	@tools/deps portable
	$(RUN_TESTS) --group long -- $(ARGS)

sanitize: deps  ## Run the unit, race and kill tests under ThreadSanitizer, then AddressSanitizer and UBSan
	$(call BUILD,tsan)
	tools/run-ctest tsan -j$(TESTS)
	$(call BUILD,asan)
	tools/run-ctest asan -j$(TESTS)

conformance: build  ## Run the conformance suites on every store and lock service, and print one table
	@tools/conformance build/$(PRESET)

coverage: deps  ## Measure line and branch coverage of src/protocol and src/identify
	@tools/coverage $(JOBS)

crowded: build  ## Run several copies of each test at once, to find flaky ones (ARGS='-L race --rounds 10')
	tools/crowded build/$(PRESET) $(ARGS)

test-shuffled: build  ## Repeat a group of tests under load, in random order (GROUP=spring ARGS='--rounds 3 --seed 7')
	tools/shuffled build/$(PRESET) '$(GROUP)' $(ARGS)

test-mysql: build  ## Run the MariaDB tests on MySQL 8.0.30 or newer (MYSQLD=/path/to/mysqld)
	tools/test-mysql '$(MYSQLD)' --preset $(PRESET) -j$(TESTS) $(ARGS)

test-servers: build  ## Install other server versions and run the conformance and set-up tests on them (ARGS=postgres: one family)
	TESTS=$(TESTS) tools/test-servers build/$(PRESET) $(ARGS)

test-platforms:  ## Build the starter for all platforms, and test it under Wine and QEMU (ARGS=windows-x86_64: one target)
	@tools/deps platforms
	$(call BUILD,$(PRESET)) --target nebis_c
	tools/test-platforms --library build/$(PRESET)/lib/libnebis.so $(ARGS)

test-newest: deps  ## Build and run the unit tests with conda-forge's newest g++, clang and Boost (ARGS=clang++: one compiler)
	JOBS=$(JOBS) tools/test-newest $(ARGS)

test-systems:  ## Run the README's commands in a clean Debian 12 and 13 (needs root; ARGS=--resume: continue after a failure)
	@tools/deps systems
	tools/test-systems $(ARGS)

test-package: deps package test-image  ## Install, run, upgrade and purge the packages in a clean Debian 12 (needs root; ARGS=windows-x86_64: a jar for that platform)
	NEBIS_PACKAGE_ARGS='$(ARGS)' tools/servers run --strict postgres -- tests/packaging/clean_root_test.py build/packages

test-image: deps package  ## Build the container image with buildah, and run the Compose and Kubernetes files in it (needs root)
	@tools/deps image
	tests/packaging/image_test.py build/packages

##@ Verification

explore:  ## Check every interleaving of the protocol's state machines
	@tools/deps develop
	$(call BUILD,release) --target nebis-explore
	build/release/bin/nebis-explore $(ARGS)

model: deps  ## Check the protocol model with Spin
	proof/model/check $(ARGS)

sim:  ## Simulate fleets of the real engine with 20,000 seeds
	@tools/deps develop
	$(call BUILD,release) --target nebis-sim
	build/release/bin/nebis-sim $(or $(ARGS),--seeds 20000 --pace 1000)

torture: deps  ## Kill and pause the order service under load, then audit it (STORE=… GATE=…; ARGS=--gateway: through gateways)
	$(call BUILD,release) --target nebis-torture $(if $(filter --gateway,$(ARGS)),nebis)
	build/release/bin/nebis-torture $(if $(STORE),--store $(STORE)) $(if $(GATE),--gate $(GATE)) $(ARGS)

torture-upgrade: deps  ## Run the torture on PostgreSQL during an upgrade from release 0.9.0 and a rollback
	$(call BUILD,release) --target nebis-torture nebis
	JOBS=$(JOBS) tests/compat/mixed-fleet build/release $(or $(FROM),39c54453) $(ARGS)

torture-matrix: deps  ## Run the torture for every store, lock service and kind of fault (ARGS='--cycles 1 --store mysql')
	$(call BUILD,release) --target nebis-torture
	proof/torture/matrix $(ARGS)

soak: deps  ## Run the torture for T seconds and watch for resource leaks (T=300, 20m or 2h)
	$(call BUILD,release) --target nebis-soak
	build/release/bin/nebis-soak --time $(T) $(if $(STORE),--store $(STORE)) $(if $(GATE),--gate $(GATE)) $(ARGS)

chaos: build  ## Run the tests of the faults in proof/coverage.md, and those labelled long
	tools/chaos build/$(PRESET) $(ARGS)

mutate: deps  ## Break each rule of the protocol once, and check that the tests notice
	proof/mutate/mutate $(ARGS)

fuzz: deps  ## Fuzz each parser for T seconds (T=60)
	$(call BUILD,fuzz)
	tools/fuzz --seconds $(T) $(ARGS)

##@ Benchmarks

bench: deps  ## Run the SQLite, memory and HTTP benchmarks (ARGS=--no-compare: without the previous release)
	$(call BUILD,release) --target nebis-bench
	bench/run nebis-bench --json build/bench.json $(ARGS)

bench-engines: deps  ## Run the benchmarks on database servers
	$(call BUILD,release) --target nebis-bench-engines
	bench/run nebis-bench-engines --json build/bench-engines.json $(ARGS)

bench-records: deps  ## Measure lists and searches among 5 million records, in SQLite and PostgreSQL
	$(call BUILD,release) --target nebis-bench-records
	bench/run nebis-bench-records --json build/bench-records.json $(ARGS)

bench-gateway:  ## Compare the gateway's CPU time with nginx, haproxy and Fiber (ARGS='--only replay --rounds 3')
	@tools/deps bench
	$(call BUILD,release) --target nebis
	bench/run gateway --json build/bench-gateway.json $(ARGS)

bench-adapters: deps  ## Measure each adapter's throughput with and without Nebis (ARGS='kafka --rounds 3')
	$(call BUILD,release) --target bench_adapters
	bench/adapters/run build/release/bin $(ARGS)

bench-spring: deps  ## Compare the Spring Boot starter with a hand-written aspect (ARGS='--only mariadb --rounds 3')
	$(call BUILD,release) --target nebis_c
	bench/run spring --json build/bench-spring.json $(ARGS)

bench-slow-commits:  ## Measure a Spring method with and without Nebis while commits take 50 ms and 1 s
	@tools/deps test
	$(call BUILD,$(PRESET)) --target nebis_c nebis-faultproxy
	tools/maven compile
	bench/slow_store/commits build/$(PRESET)

bench-slow-scenes:  ## Keep each store slow for ten minutes, and compare Spring and the gateway with a plain service (ARGS='--only mysql')
	@tools/deps test
	$(call BUILD,$(PRESET)) --target nebis nebis_c nebis-faultproxy
	tools/maven compile
	bench/slow_store/scenes build/$(PRESET) $(ARGS)

bench-figures:  ## Measure the figures of docs/performance.md and write them into it (ARGS=spring: only that part)
	@tools/deps bench
	$(call BUILD,release) --target nebis nebis_c nebis-bench nebis-bench-engines
	bench/measure-figures $(ARGS)
	bench/update-figures
