# Thin targets over cmake, ctest and the scripts of tools/. `make` alone explains them.

PRESET ?= dev
JOBS   ?= $(shell nproc)
# Tests wait for servers, leases and disks more than they compute.
TESTS  ?= $(shell expr 2 '*' $$(nproc) + 1)
ARGS   ?=
T      ?= 60
STORE  ?=
GATE   ?=
SERVERS ?= redis redis-acl redis-tls redis-sentinel redis-cluster postgres postgres-tls mariadb mariadb-tls etcd etcd-tls etcd-cluster zookeeper zookeeper-cluster

# clang 14's sanitizers can't run where the kernel scatters addresses over 32 bits; where we may, turn that off.
FIXED  := $(shell setarch -R true 2>/dev/null && echo setarch -R)

BUILD   = cmake --preset $(1) >/dev/null && cmake --build --preset $(1) -j$(JOBS)

.DEFAULT_GOAL := help
TARGETS := $(shell sed -n 's/^\([a-z-]*\):.*\#\# .*/\1/p' $(MAKEFILE_LIST))
.PHONY: $(TARGETS)

help:      ## this text
	@sed -n 's/^\([a-z-]*\): *[^#]*## /  make \1|/p' $(MAKEFILE_LIST) | column -t -s'|'
	@echo "Variables: PRESET=$(PRESET) JOBS=$(JOBS) ONCE=1 (run: end after the show) ARGS=… (for the program behind a target)"

deps:      ## install the Debian 12 packages that the tests need; asks first on a terminal
	@tools/deps test

build: deps  ## build everything into build/dev/ (PRESET=release, asan, …: into build/PRESET/)
	$(call BUILD,$(PRESET))

# `run`, `run-orders` and `example` have a build folder of their own, configured without the parts that need more packages.
# It is not optimized, so that it builds sooner; PRESET=release is.
BUILD_RUN = cmake --preset $(PRESET) -B build/$(PRESET)-run -DCMAKE_CXX_FLAGS_DEBUG=-O0 \
	$(foreach part,TESTS PROOF BENCH CONFORMANCE,-DNEBIS_BUILD_$(part)=OFF) >/dev/null \
	&& cmake --build build/$(PRESET)-run -j$(JOBS)

run:       ## a toy shop behind `nebis gateway`: one order, sent fifty times, then traffic for the dashboard; ONCE=1 ends after the show
	@tools/deps run
	$(BUILD_RUN) --target nebis-gateway-show
	build/$(PRESET)-run/bin/nebis-gateway-show --folder build $(if $(ONCE),--once) $(ARGS)

run-orders:  ## the C++ order service, shown on real HTTP; ONCE=1 ends after the show
	@tools/deps run
	$(BUILD_RUN) --target nebis-order-show
	build/$(PRESET)-run/bin/nebis-order-show $(if $(ONCE),--once)

example:   ## the README's example, run in an empty folder
	@tools/deps run
	$(BUILD_RUN) --target charge
	rm -rf build/example && mkdir build/example
	cd build/example && touch nebis.yaml && ../$(PRESET)-run/bin/charge

run-cluster: deps  ## three order services, Redis with Sentinels and a database, killed again and again (STORE=postgres, mysql)
	$(call BUILD,$(PRESET)) --target nebis-order-cluster
	build/$(PRESET)/bin/nebis-order-cluster --store $(or $(STORE),postgres) $(ARGS)

run-spring: deps  ## Spring Boot order services on Redis and MariaDB, then with Seata, sent duplicates and killed (ARGS=orders: one)
	$(call BUILD,$(PRESET)) --target nebis nebis_jni
	tools/maven compile
	examples/spring/scenes/run --library build/$(PRESET)/lib/libnebis_jni.so --nebis build/$(PRESET)/bin/nebis $(ARGS)

servers: deps  ## real servers on free loopback ports, addresses printed; until Ctrl-C (SERVERS=…)
	@tools/servers up $(SERVERS)

test: build  ## all tests but the long ones; then a search for planted secrets in all that they wrote
	tools/run-ctest $(PRESET) -j$(TESTS)
	build/$(PRESET)/bin/nebis-find-secrets build/$(PRESET)/Testing/Temporary/LastTest.log

test-mysql: build  ## MariaDB's tests on a real MySQL (MYSQLD=/path/to/mysqld, 8.0.30 or newer)
	tools/test-mysql '$(MYSQLD)' --preset $(PRESET) -j$(TESTS) $(ARGS)

test-servers: build  ## conformance and set-up tests on current server versions, which it installs (ARGS=postgres: one family)
	TESTS=$(TESTS) tools/test-servers build/$(PRESET) $(ARGS)

test-newest: deps  ## the libraries, the program and the unit tests with conda-forge's newest g++, clang and Boost (ARGS=clang++: one)
	JOBS=$(JOBS) tools/test-newest $(ARGS)

crowded: build  ## each test as several copies at once, to find those that pass by luck (ARGS='-L race --rounds 10')
	tools/crowded build/$(PRESET) $(ARGS)

sanitize: deps  ## unit, race and kill tests under ThreadSanitizer, then Address- and UndefinedBehaviorSanitizer
	$(call BUILD,tsan)
	$(FIXED) tools/run-ctest tsan -j$(TESTS)
	$(call BUILD,asan)
	$(FIXED) tools/run-ctest asan -j$(TESTS)

sanitize-quick: sanitize-quick-build  ## what CI runs of that: race tests under ThreadSanitizer, parsers and codecs under the other two
	$(FIXED) tools/run-ctest tsan-race -j$(TESTS)
	$(FIXED) tools/run-ctest asan-parser -j$(TESTS)

.PHONY: sanitize-quick-build
sanitize-quick-build: deps
	cmake --preset tsan >/dev/null && cmake --build --preset tsan-race -j$(JOBS)
	cmake --preset asan >/dev/null && cmake --build --preset asan-parser -j$(JOBS)

explore: deps  ## every interleaving of the protocol's machines; a violation prints its shortest trace
	$(call BUILD,release) --target nebis-explore
	build/release/bin/nebis-explore $(ARGS)

model: deps  ## the protocol and its batches in Promela, checked by Spin; the article's and the broken ones must be convicted
	proof/model/check $(ARGS)

sim: deps  ## fleets of the real engine in simulated time, 20 000 seeds; a violation prints the command that repeats it
	$(call BUILD,release) --target nebis-sim
	build/release/bin/nebis-sim $(or $(ARGS),--seeds 20000 --pace 1000)

torture: deps  ## the order service under load, killed and stopped at random, then audited (STORE=… GATE=…; ARGS=--gateway: two gateways)
	$(call BUILD,release) --target nebis-torture $(if $(filter --gateway,$(ARGS)),nebis)
	build/release/bin/nebis-torture $(if $(STORE),--store $(STORE)) $(if $(GATE),--gate $(GATE)) $(ARGS)

torture-upgrade: deps  ## the same on PostgreSQL, while the services are upgraded from release 0.1.0 and rolled back
	$(call BUILD,release) --target nebis-torture nebis
	JOBS=$(JOBS) tests/compat/mixed-fleet build/release 9053da9 $(ARGS)

torture-matrix: deps  ## a few faults of each kind on every store behind every gate; takes long (ARGS='--cycles 1 --store mysql')
	$(call BUILD,release) --target nebis-torture
	proof/torture/matrix $(ARGS)

soak: deps  ## the same for T seconds (T=300, also 20m, 2h), with memory, descriptors, threads, connections and table size watched for drift
	$(call BUILD,release) --target nebis-soak
	build/release/bin/nebis-soak --time $(T) $(if $(STORE),--store $(STORE)) $(if $(GATE),--gate $(GATE)) $(ARGS)

conformance: build  ## every store and every lock through its suite, on real servers; one table, case × driver
	@tools/conformance build/$(PRESET)

chaos: build  ## the faults of proof/coverage.md and the long tests, on real servers; prints its seed, keeps histories
	tools/chaos build/$(PRESET) $(ARGS)

mutate: deps  ## break each rule of the protocol once: the proofs have to notice
	proof/mutate/mutate $(ARGS)

fuzz: deps  ## look for inputs that break the parsers, T seconds for each (T=60); a crash file is replayed by `make test`
	$(call BUILD,fuzz)
	tools/fuzz --seconds $(T) $(ARGS)

bench: deps  ## measure against the floor; a missed `bound` fails the run, an `aim` never does
	$(call BUILD,release) --target nebis-bench
	build/release/bin/nebis-bench --json build/bench.json $(ARGS)

bench-engines: deps  ## the same with Redis and PostgreSQL, on servers of its own
	$(call BUILD,release) --target nebis-bench-engines
	build/release/bin/nebis-bench-engines --json build/bench-engines.json $(ARGS)

bench-records: deps  ## lists and searches among 5 million records, in SQLite and PostgreSQL
	$(call BUILD,release) --target nebis-bench-records
	build/release/bin/nebis-bench-records --json build/bench-records.json $(ARGS)

bench-gateway:  ## the gateway's CPU time for a request, beside nginx, haproxy and Fiber (ARGS='--only replay --rounds 3')
	@tools/deps bench
	$(call BUILD,release) --target nebis
	bench/gateway/run --json build/bench-gateway.json $(ARGS)

bench-adapters: deps  ## each adapter's rate, beside the same without Nebis and the engine alone (ARGS='kafka --rounds 3')
	$(call BUILD,release) --target bench_adapters
	bench/adapters/run build/release/bin $(ARGS)

bench-spring: deps  ## the Spring Boot starter beside a hand-written aspect, with 64 threads (ARGS='--only mariadb --rounds 3')
	$(call BUILD,release) --target nebis_jni
	bench/spring/run build/release/lib/libnebis_jni.so --json build/bench-spring.json $(ARGS)

coverage: deps  ## lines and branches of src/protocol and src/identify
	@tools/coverage $(JOBS)

lint: deps  ## formatting, clang-tidy, ruff, mypy, Checkstyle, ESLint, tsc, shellcheck, dependency arrows, headers alone, tables that name tests, hygiene
	@tools/lint/all

fmt:       ## format the sources in place, and link the tests that documents name
	@tools/lint/format --fix
	@tools/lint/web --fix
	@tools/lint/links --fix

# With ARGS no package is installed: the caller chooses the drivers and provides their libraries.
install:   ## the library and `nebis` into PREFIX (default build/prefix); ARGS=-DNEBIS_WITH_MYSQL=OFF leaves a driver out
	$(if $(ARGS),,@tools/deps install)
	cmake --fresh --preset install $(ARGS)
	cmake --build build/install -j$(JOBS)
	cmake --install build/install --prefix $(or $(PREFIX),build/prefix)

install-spring:  ## the Spring Boot starter, with the release build of the engine inside, into the local Maven repository
	@tools/deps spring
	cmake --preset install >/dev/null && cmake --build build/install -j$(JOBS) --target nebis_jni
	tools/install-spring --library build/install/lib/libnebis_jni.so $(ARGS)

package:   ## Debian packages, a self-contained tarball and the Spring jar, into build/packages/ (ARGS=tarball: only that)
	@tools/deps package
	cmake --fresh --preset install -DCMAKE_INSTALL_PREFIX=/usr >/dev/null
	cmake --build build/install -j$(JOBS)
	rm -rf build/packages
	tools/package build/install $(ARGS)

test-package: deps package  ## lintian; then install, run, upgrade and purge the packages in a clean Debian 12; needs root
	tools/servers run postgres redis -- tests/packaging/clean_root_test.py build/packages

clean:     ## remove build/
	rm -rf build
