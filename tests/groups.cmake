# Which tests run together, and which files can change their result. tests/README.md explains the commands.
#
# nebis_group(<name>
#     MINUTES <n>             its time on two cores, without its build; at most 8, except for the gate and the long tests
#     [FOLDERS <folder>...]   runs the tests declared in and below these. The deepest listed folder decides.
#     [TESTS <pattern>...]    runs the tests whose declared names match, in place of their folder's group
#     [LABEL <label>]         also runs the tests with this label
#     [PRESET <preset>]       builds with this preset instead of dev
#     [INPUTS <path>...]      further files and folders that it tests or reads. In a pattern, * also matches a slash.
#     [DOWNLOADS <name>...])  what tools/downloads.py fetches before the first test
#
# A group is stale unless it has passed with the present content of its FOLDERS and INPUTS. A folder does not include
# its Markdown files, so a group that reads a page names it.

set(build CMakeLists.txt CMakePresets.json cmake)
set(engine ${build} include src/CMakeLists.txt src/base src/branch src/config src/identify src/payload src/protocol src/public
    src/runtime src/telemetry drivers/CMakeLists.txt drivers/common drivers/linked drivers/starter drivers/locks/CMakeLists.txt
    drivers/locks/local drivers/stores/CMakeLists.txt drivers/stores/memory drivers/stores/sqlite adapters/CMakeLists.txt
    adapters/common tests/CMakeLists.txt tests/integration/CMakeLists.txt tests/support)
set(servers tools/servers tools/server_kinds tools/downloads.py tools/ports.py tools/clock tools/faultproxy)
set(sql ${servers} drivers/stores/postgres drivers/stores/mysql)
set(redis ${servers} drivers/stores/redis drivers/locks/redis)
set(stores ${engine} ${sql} ${redis})
set(commands apps src/admin)
set(admin_api src/admin dashboard/site adapters/http)
set(gateway ${commands} gateway adapters/http)
set(page dashboard)
set(c_api bindings/CMakeLists.txt bindings/c src/admin src/crash_test adapters/http adapters/messaging drivers/stores/plain_sql)
set(spring ${stores} ${c_api} bindings/java/pom.xml bindings/java/.mvn bindings/java/starter
    bindings/java/spring-test docs/nebis.schema.json tools/maven tests/spring)
set(tidy ${build} .clang-tidy tools/lint/tidy tools/lint/linted_files.py tools/lint/exempt.txt tests/tidy)
# The gate runs these too, because they also fail after a change of the code.
set(page_tests golden.settings golden.admin_api golden.cli documents_test example.snippets http_test observe_test gateway.init)

# `make test`, which CI runs. A test that would take CI past 40 minutes must move another into a group.
nebis_group(gate MINUTES 12
    FOLDERS tests/unit tests/golden tests/c_api tests/compat tests/bindings tests/gateway tests/platform_layer tests/race
            tests/regress
    TESTS ${page_tests} "(postgres|mysql|redis|redis_store)_conformance_test" sql_atomic_test sql_steps_test
          explorer_test explorer_model_test spring.libraries spring.transactions
    INPUTS ${spring} ${gateway} ${admin_api} drivers/conformance drivers/plugins drivers/coordinators bindings/java/cloud-starter
           bindings/java/transaction-tests bindings/java/starter/*/decisions.md tests/integration/postgres tests/integration/mysql
           tests/integration/redis tests/integration/redis_store tests/integration/sql proof/explorer proof/strawman
           examples/CMakeLists.txt examples/plugin tests/receipts/statement_cases.json tests/integration/seata/statuses.txt
    DOWNLOADS mysql)

nebis_group(documents MINUTES 1
    TESTS ${page_tests} admin.configurations example.readme example.tutorial golden.states model.names
    INPUTS ${engine} ${gateway} ${admin_api} *.md docs deploy tools/snippets examples/CMakeLists.txt examples/tutorial examples/guide
           examples/spring tests/golden tests/admin tests/gateway tests/unit/adapters/http tests/unit/telemetry proof/explorer
           proof/model)

# ---- The engine and the proofs

nebis_group(core MINUTES 3
    FOLDERS tests/compile tests/integration/http tests/integration/starter tests/integration/secrets
    INPUTS ${stores} ${commands} adapters/http src/crash_test examples/order_service examples/several_machines.yaml
           tests/integration/migrate docs/operate/deploy.md)
nebis_group(headers MINUTES 3
    TESTS compile.headers
    INPUTS *include/*.hpp *include/*.h tools/lint/headers tests/compile/CMakeLists.txt)
nebis_group(engines MINUTES 3
    FOLDERS tests/integration/engines
    INPUTS ${stores} adapters/http proof/checker)
nebis_group(proofs MINUTES 5
    FOLDERS proof
    INPUTS ${stores} ${gateway} drivers/conformance examples/order_service)
nebis_group(records MINUTES 2
    TESTS "compat.0.[1-7].0.(sqlite|postgres|mariadb)"
    FOLDERS tests/integration/versions
    INPUTS ${stores} ${gateway} ${c_api} tests/compat)
nebis_group(tsan MINUTES 3 PRESET tsan LABEL race
    INPUTS ${engine} adapters/http tests/race tests/unit tests/integration/http proof/strawman)
nebis_group(asan MINUTES 3 PRESET asan LABEL parser
    INPUTS ${engine} gateway adapters/http src/admin drivers/locks/redis drivers/locks/etcd tests/unit proof/fuzz)

# ---- The stores and the lock services

nebis_group(sql MINUTES 4
    FOLDERS tests/integration/sql
    INPUTS ${engine} ${sql} src/admin src/crash_test adapters/http proof/checker)
nebis_group(postgres MINUTES 1
    FOLDERS tests/integration/postgres
    INPUTS ${engine} ${sql} ${commands})
nebis_group(mysql MINUTES 2
    FOLDERS tests/integration/mysql tests/integration/plain_sql
    INPUTS ${engine} ${sql} drivers/stores/plain_sql
    DOWNLOADS mysql)
nebis_group(redis MINUTES 1
    FOLDERS tests/integration/redis tests/integration/redis_store
    INPUTS ${stores} src/admin drivers/conformance proof/checker docs/stores.md docs/original-design.md)
nebis_group(other-stores MINUTES 4
    FOLDERS tests/integration/elasticsearch tests/integration/mongodb tests/integration/etcd tests/integration/zookeeper
    INPUTS ${engine} ${redis} drivers/conformance drivers/stores/elasticsearch drivers/stores/mongodb drivers/locks/etcd
           drivers/locks/zookeeper
    DOWNLOADS mongodb opensearch)

# ---- The adapters

nebis_group(brokers MINUTES 6
    FOLDERS tests/messaging
    INPUTS ${engine} ${sql} ${commands} adapters/messaging adapters/kafka adapters/rabbitmq adapters/rocketmq examples/messaging
           tests/compat/0.2.0
    DOWNLOADS kafka rocketmq producers)
nebis_group(protocols MINUTES 6
    FOLDERS tests/integration/coap tests/integration/grpc tests/libraries examples/coap examples/grpc
    TESTS example.drogon example.httplib
    INPUTS ${stores} adapters/coap adapters/grpc adapters/http adapters/libraries tests/bindings examples/CMakeLists.txt
           examples/expect examples/drogon examples/httplib examples/spring/scenes tools/newer-libraries tools/debian-download.sh)
nebis_group(coordinators MINUTES 2
    FOLDERS tests/integration/dtm tests/integration/seata examples/dtm
    INPUTS ${engine} ${sql} ${gateway} drivers/coordinators examples/expect tests/gateway
    DOWNLOADS dtm seata)

# ---- The gateway and the operator's tools

nebis_group(gateway MINUTES 2
    TESTS "gateway.(browser|clients|deploy|envoy|guide|key_tools|memory|php|slow_clients|tutorial|webhook_sdks)"
    INPUTS ${stores} ${gateway} tests/gateway bench/gateway docs/gateway/*.md docs/keys.md gateway/*.md
    DOWNLOADS envoy webhook-sdks)
nebis_group(receipts MINUTES 3
    FOLDERS tests/receipts
    INPUTS ${engine} ${sql} ${gateway} bindings/django bindings/express examples/receipts examples/spring/scenes
           tests/compat tools/packages tools/npm-install tools/check-receipts
    DOWNLOADS receipts)
nebis_group(commands MINUTES 7
    FOLDERS tests/integration/migrate tests/integration/operators
    INPUTS ${stores} ${commands} drivers/conformance tests/golden/migrate)
nebis_group(admin MINUTES 3
    FOLDERS tests/admin
    INPUTS ${stores} ${gateway} ${admin_api} ${c_api} tests/gateway deploy examples/plugin docs/operate/*.md
           docs/reference/admin-api.md docs/install.md
    DOWNLOADS helm)
nebis_group(dashboard MINUTES 5
    FOLDERS tests/dashboard
    INPUTS ${stores} ${gateway} ${page} bindings/c tests/admin tests/gateway docs/operate/records.md)

# ---- Spring

nebis_group(spring MINUTES 6
    FOLDERS tests/spring
    INPUTS ${spring} bindings/java/application-tests bindings/java/reactive-tests bindings/java/kotlin-tests examples/spring/admin
           tests/bindings ${commands} docs/original-design.md
    DOWNLOADS mysql)
nebis_group(spring-connections MINUTES 5
    TESTS spring.connections bridge_conformance_test spring.virtual_threads
    INPUTS ${spring} bindings/java/bridge-tests bindings/java/application-tests drivers/conformance
    DOWNLOADS mysql)
nebis_group(spring-brokers MINUTES 8
    TESTS spring.brokers spring.rocketmq spring.global_transactions
    INPUTS ${spring} ${commands}
    DOWNLOADS kafka rocketmq seata)
nebis_group(spring-crashes MINUTES 8
    TESTS spring.crashes spring.orders "compat.0.[0-9]+.0.spring" compat.lower_defaults
    INPUTS ${spring} ${commands} examples/spring tests/compat
    DOWNLOADS mysql kafka earlier-releases)
nebis_group(spring-examples MINUTES 6
    TESTS spring.examples spring.entry_points spring.dashboard
    INPUTS ${spring} ${commands} ${admin_api} examples/spring tests/admin tests/bindings tests/gateway docs/operate/records.md
           docs/reference/admin-api.md
    DOWNLOADS mysql seata)
nebis_group(spring-tutorial MINUTES 8
    TESTS spring.installed
    INPUTS ${spring} ${commands} ${page} bindings/java/cloud-starter tools/install-spring tools/bundle tools/packages README*.md
           docs/spring/tutorial*.md)

# ---- What users build, and the repository's own tools

nebis_group(examples MINUTES 3
    FOLDERS tests/consume tests/packaging examples/01_wrap_a_function examples/02_http_server examples/03_custom_key_generator
            examples/04_asio_coroutine examples/05_steps examples/c examples/gateway examples/guide examples/order_service
    INPUTS ${stores} ${gateway} ${c_api} drivers/conformance examples/CMakeLists.txt examples/expect tools/bundle tools/packages
           tools/sign-maven docs/install.md docs/cpp/guide.md bindings/c/README.md)
nebis_group(tools MINUTES 4
    FOLDERS tests/tooling tests/servers tests/integration/faultproxy tests/unit/faultproxy
    INPUTS ${build} Makefile .ci .github .clang-format .clang-tidy ruff.toml tools tests/groups.cmake tests/seconds.txt tests/support
           docs/stores.md docs/original-design.md
    DOWNLOADS actionlint)
nebis_group(tidy-engine MINUTES 4
    TESTS tidy.engine
    INPUTS ${tidy} include/*.hpp src/*pp)
nebis_group(tidy-drivers MINUTES 4
    TESTS tidy.drivers
    INPUTS ${tidy} drivers/*pp adapters/*pp bindings/*pp bindings/*.h)
nebis_group(tidy-programs MINUTES 3
    TESTS tidy.programs
    INPUTS ${tidy} apps/*pp gateway/*pp dashboard/*pp examples/*pp bench/*pp tools/*pp)
nebis_group(tidy-tests MINUTES 5
    TESTS tidy.tests
    INPUTS ${tidy} tests/*pp proof/*pp)

# `make test-long` runs the tests that are declared LONG. It is never stale. Its inputs are the files that only the checks
# before a release read.
nebis_group(long MINUTES 180
    INPUTS bench tests/integration/composed tests/platforms tests/systems .devcontainer .clangd .gitignore .python-version LICENSE
    DOWNLOADS mysql mongodb opensearch kafka rocketmq seata dtm helm producers receipts)
