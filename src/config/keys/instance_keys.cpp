// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"
#include "config/value_checks.hpp"
#include "identify/body/canonical.hpp"

/// The rows that hold for the whole instance.
namespace nebis::config {
namespace {

DataSource& data_source(Target& t) { return t.settings.data_sources[std::string(t.name)]; }
DataSource& further_lock(Target& t) { return t.settings.locks[std::string(t.name)]; }

std::vector<Row> store_rows() {
    using T = Target;
    return {
        {.path = "datasources.<name>.driver",
         .field = [](T& t) -> Field { return &data_source(t).driver; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_plain_name,
         .fleet = true,
         .unset = "required",
         .about = "The store driver, such as `sqlite` or `memory`. The driver's own keys go in the same section. If no "
                  "data source is configured, Nebis uses one named `primary`: the SQLite file `nebis.db` in the "
                  "working directory, with `create-schema: true`."},
        {.path = "datasources.<name>.create-schema",
         .field = [](T& t) -> Field { return &data_source(t).create_schema; },
         .kind = Kind::flag,
         .about = "Create the record table at start-up if it is missing. Leave this off if only migrations may change "
                  "the schema."},
        {.path = "datasources.<name>.max-sessions",
         .field = [](T& t) -> Field { return &data_source(t).max_sessions; },
         .kind = Kind::count,
         .min = 1,
         .max = 64,
         .unset = "chosen by the driver",
         .about = "The maximum number of connections to this store. Each connection has its own thread.",
         .too_low = "requests queue for a connection",
         .too_high = "connections contend with each other; requests are batched, and two connections measured best"},
        {.path = "datasources.<name>.session-wait-millis",
         .field = [](T& t) -> Field { return &data_source(t).session_wait; },
         .kind = Kind::millis,
         .min = 1,
         .max = 60'000,
         .about = "Timeout for opening a connection. After it, requests that need the connection are handled according "
                  "to `on-store-failure`. Requests do not wait for a connection of their own: they are queued and "
                  "batched, and wait for at most `budget-millis`. `atomic` handlers use a separate pool that the "
                  "application owns; see the driver's `connection-wait-millis`. A login to a single address of "
                  "PostgreSQL or MySQL may take longer while the server keeps replying.",
         .too_low = "a database with a slow login is treated as unavailable",
         .too_high = "requests spend their whole budget on a database that does not respond"},
        {.path = "lock.driver",
         .field = [](T& t) -> Field { return &t.settings.lock.driver; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_plain_name,
         .fleet = true,
         .about = "The driver of the lock service in front of the store. `local` keeps locks in this process, and "
                  "`none` uses no locks. The driver's own keys go in the same section. Locks only reduce load: the "
                  "record table prevents duplicates without them."},
        {.path = "lock.max-sessions",
         .field = [](T& t) -> Field { return &t.settings.lock.max_sessions; },
         .kind = Kind::count,
         .min = 1,
         .max = 64,
         .unset = "chosen by the driver",
         .about = "The maximum number of connections to the lock service.",
         .too_low = "requests queue for a connection",
         .too_high = "connections stay idle"},
        {.path = "lock.session-wait-millis",
         .field = [](T& t) -> Field { return &t.settings.lock.session_wait; },
         .kind = Kind::millis,
         .min = 1,
         .max = 60'000,
         .about = "Timeout for opening a connection. After it, requests are handled according to `fail-open`. Requests "
                  "do not wait for a connection of their own: they are queued and batched.",
         .too_low = "a lock service with a slow login is treated as unavailable",
         .too_high = "requests spend their budget on a lock service that does not respond"},
        {.path = "locks.<name>.driver",
         .field = [](T& t) -> Field { return &further_lock(t).driver; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_plain_name,
         .fleet = true,
         .unset = "required",
         .about = "The driver of an additional lock service, which operations select with `lock-name`. The section "
                  "accepts the same keys as `lock`."},
        {.path = "locks.<name>.max-sessions",
         .field = [](T& t) -> Field { return &further_lock(t).max_sessions; },
         .kind = Kind::count,
         .min = 1,
         .max = 64,
         .unset = "chosen by the driver",
         .about = "The maximum number of connections to this lock service.",
         .too_low = "requests queue for a connection",
         .too_high = "connections stay idle"},
        {.path = "locks.<name>.session-wait-millis",
         .field = [](T& t) -> Field { return &further_lock(t).session_wait; },
         .kind = Kind::millis,
         .min = 1,
         .max = 60'000,
         .about = "Timeout for opening a connection to this lock service. After it, requests are handled according to "
                  "`fail-open`.",
         .too_low = "a lock service with a slow login is treated as unavailable",
         .too_high = "requests spend their budget on a lock service that does not respond"},
        {.path = "key-prefix",
         .field = [](T& t) -> Field { return &t.settings.key_prefix; },
         .kind = Kind::text,
         .max = 64,
         .check = check_key_prefix,
         .fleet = true,
         .about = "A prefix for every name in the lock service, to separate environments. Example: `\"prod:\"`. It is "
                  "also the default prefix of a Redis store, which finds only the records under its own prefix; see "
                  "docs/operate/deploy.md before you change it."},
    };
}

std::vector<Row> upkeep_rows() {
    using T = Target;
    return {
        {.path = "scheduler-enabled",
         .field = [](T& t) -> Field { return &t.settings.scheduler.enabled; },
         .kind = Kind::flag,
         .about = "Run the recovery of abandoned attempts and the clean-up of expired records on this instance. At "
                  "least one instance must run them."},
        {.path = "scheduler-interval-millis",
         .field = [](T& t) -> Field { return &t.settings.scheduler.interval; },
         .kind = Kind::millis,
         .min = 100,
         .max = 86'400'000,
         .about = "How often recovery looks for attempts whose lease has expired.",
         .too_low = "unnecessary queries",
         .too_high = "records of abandoned attempts stay in progress until a duplicate arrives"},
        {.path = "scheduler-cron",
         .field = [](T& t) -> Field { return &t.settings.scheduler.cron; },
         .kind = Kind::text,
         .min = 1,
         .max = 200,
         .check = check_cron,
         .about = "When expired records are cleaned up: six fields (second, minute, hour, day of month, month, day of "
                  "week), in `scheduler-time-zone`. If no instance was up at that time, the run follows about a "
                  "minute after the next start; that needs the admin tables. Daylight saving never skips or repeats a "
                  "run."},
        {.path = "scheduler-time-zone",
         .field = [](T& t) -> Field { return &t.settings.scheduler.time_zone; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_time_zone,
         .about = "The time zone of `scheduler-cron`: `local`, `UTC`, or an offset such as `\"+08:00\"`. `local` is "
                  "the zone in the variable `TZ` or in /etc/localtime. Instances that share a store may use different "
                  "zones. A `TZ` without its zone file (`tzdata`) counts as UTC."},
        {.path = "processing-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.scheduler.processing_timeout; },
         .kind = Kind::millis,
         .min = 0,
         .max = 86'400'000,
         .about = "Recovery skips records that are younger than this, even if their lease has expired. This delay does "
                  "not apply when a duplicate arrives.",
         .too_low = "harmless, because recovery also requires an expired lease",
         .too_high = "records of abandoned attempts stay in progress"},
        {.path = "own-rows-only",
         .field = [](T& t) -> Field { return &t.settings.scheduler.own_rows_only; },
         .kind = Kind::flag,
         .about =
             "Leave the records of an abandoned attempt to the instance that started it, which recovers them after its "
             "restart. After `own-rows-millis`, any instance recovers them. Instances are identified by name, so set "
             "`instance` if the host name changes on restart or if several instances share a host. This setting is not "
             "needed for safety: leases protect running attempts from recovery by any instance."},
        {.path = "own-rows-millis",
         .field = [](T& t) -> Field { return &t.settings.scheduler.own_rows_for; },
         .kind = Kind::millis,
         .min = 100,
         .max = 86'400'000,
         .about = "With `own-rows-only`: how long a record that is not being renewed is reserved for recovery by its "
                  "own instance.",
         .too_low = "harmless, because other instances recover the records in the same way",
         .too_high = "records of an instance that never restarts stay in progress until a duplicate arrives"},
        {.path = "recovery-batch",
         .field = [](T& t) -> Field { return &t.settings.scheduler.recovery_batch; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000,
         .about = "The number of records that one recovery statement updates.",
         .too_low = "recovery after a crash takes many statements",
         .too_high = "one statement locks many rows"},
        {.path = "cleanup-batch",
         .field = [](T& t) -> Field { return &t.settings.scheduler.cleanup_batch; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000,
         .about = "The number of records that one clean-up statement deletes.",
         .too_low = "clean-up takes many statements",
         .too_high = "one statement holds locks for a long time and delays requests"},
        {.path = "cleanup-percent",
         .field = [](T& t) -> Field { return &t.settings.scheduler.cleanup_percent; },
         .kind = Kind::count,
         .min = 1,
         .max = 100,
         .about = "The maximum percentage of time that a scheduled clean-up is active. The pause after a batch grows "
                  "with the time that the batch took, and is at least 50 ms.",
         .too_low = "records expire faster than they are deleted, and `nebis_cleanup_lag_seconds` grows",
         .too_high = "requests compete with clean-up for the database's CPU and log"},
        {.path = "key-rule-guard",
         .field = [](T& t) -> Field { return &t.settings.key_rule_guard; },
         .kind = Kind::flag,
         .fleet = true,
         .about = "Save each operation's key rule in the store, and refuse to serve an operation whose rule differs. "
                  "See `accept-key-rule`. `false` also turns off the other checks for changes that hide "
                  "records, which docs/operate/deploy.md lists."},
        {.path = "instance",
         .field = [](T& t) -> Field { return &t.settings.instance; },
         .kind = Kind::text,
         .max = 64,
         .check = check_plain_name,
         .unset = "host name, process id and a random suffix; with `own-rows-only`, only the host name",
         .about = "The name of this instance in records, metrics and log lines. `own-rows-only` uses it to find the "
                  "instance's records. Give each instance a unique name."},
    };
}

std::vector<Row> limit_rows() {
    using T = Target;
    return {
        {.path = "batch-max",
         .field = [](T& t) -> Field { return &t.settings.limits.batch_max; },
         .kind = Kind::count,
         .min = 1,
         .max = 1'024,
         .about = "The maximum number of requests in one statement. A batch contains the requests that arrived while "
                  "the previous batch was running. Nebis does not wait for a batch to fill.",
         .too_low = "more commits under load",
         .too_high = "one slow statement delays many requests"},
        {.path = "limits.queue-max",
         .field = [](T& t) -> Field { return &t.settings.limits.queue_max; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000'000,
         .about = "The maximum number of requests queued for one store or lock service. Further requests are rejected "
                  "as overloaded.",
         .too_low = "bursts are answered with 503",
         .too_high = "an outage fills the memory, and the last requests in the queue time out anyway"},
        {.path = "limits.waiters-max",
         .field = [](T& t) -> Field { return &t.settings.limits.waiters_max; },
         .kind = Kind::count,
         .min = 0,
         .max = 10'000'000,
         .about = "The maximum number of duplicates that wait in this process for another attempt. Further duplicates "
                  "are answered \"in progress\" immediately.",
         .too_low = "duplicates are rejected although they could have received the response",
         .too_high = "each waiting duplicate uses up to 4 KiB in addition to its request"},
        {.path = "limits.attempts-max",
         .field = [](T& t) -> Field { return &t.settings.limits.attempts_max; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000'000,
         .about =
             "The maximum number of handlers running in this process. Further requests are rejected as overloaded.",
         .too_low = "normal load is rejected",
         .too_high = "each attempt uses up to 4 KiB in addition to its request, and has a lease to renew"},
        {.path = "limits.local-cache-bytes",
         .field = [](T& t) -> Field { return &t.settings.limits.local_cache_bytes; },
         .kind = Kind::bytes,
         .min = 0,
         .max = std::int64_t{64} * 1024 * 1024 * 1024,
         .about = "The memory for finished responses cached in this process (see `local-cache-millis`). 0 disables the "
                  "cache.",
         .too_low = "duplicates of finished requests go to the lock service or the store",
         .too_high = "the cache may use that much memory"},
        {.path = "limits.flood-filter-keys",
         .field = [](T& t) -> Field { return &t.settings.limits.flood_filter_keys; },
         .kind = Kind::count,
         .min = 0,
         .max = 100'000'000,
         .about =
             "The capacity, in keys, of a Bloom filter in front of the lock service. A key that this instance has not "
             "seen goes directly to the record table and leaves no lock or cached result, so a flood of random keys "
             "does not reach the lock service. The record table always makes the final decision. Operations with "
             "`fail-open: false` or `claim: inside` always use the lock service. 0 disables the filter.",
         .too_low = "the filter drops keys early, and their duplicates go to the table first",
         .too_high = "the filter allocates 2.4 bytes per key of capacity, used or not"},
        {.path = "limits.quota-callers",
         .field = [](T& t) -> Field { return &t.settings.limits.quota_callers; },
         .kind = Kind::count,
         .min = 2,
         .max = 10'000'000,
         .about = "The maximum number of callers tracked for `quota.new-keys`. Above it, the quota of the least "
                  "recently seen callers is reset.",
         .too_low = "callers that alternate can exceed their quota",
         .too_high = "each caller uses about 64 bytes of memory"},
        {.path = "limits.start-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.limits.start_timeout; },
         .kind = Kind::millis,
         .min = 100,
         .max = 600'000,
         .about = "How long start-up waits for each store before it fails. A lock service is tried once, for at most a "
                  "second, and a failure is logged as a warning. Only the Spring starter also waits this long for the "
                  "Redis of the section `lock`, and then fails, unless you set `fail-open: true` explicitly.",
         .too_low = "start-up fails while the database is still starting",
         .too_high = "a wrong address is reported late"},
        {.path = "limits.drain-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.limits.drain_timeout; },
         .kind = Kind::millis,
         .min = 0,
         .max = 600'000,
         .about = "How long a graceful shutdown waits for running handlers. Attempts that have not finished by then "
                  "are recovered when their lease expires.",
         .too_low = "a restart interrupts handlers, and their outcome becomes unknown",
         .too_high = "a restart takes that long when a handler hangs"},
        {.path = "breaker.failures",
         .field = [](T& t) -> Field { return &t.settings.breaker.failures; },
         .kind = Kind::count,
         .min = 1,
         .max = 1'000,
         .about = "The number of consecutive failures that opens the circuit breaker of a store or lock service.",
         .too_low = "one brief failure causes requests to be rejected",
         .too_high = "in an outage, that many requests spend their whole budget"},
        {.path = "breaker.open-millis",
         .field = [](T& t) -> Field { return &t.settings.breaker.open; },
         .kind = Kind::millis,
         .min = 10,
         .max = 60'000,
         .about = "How long the circuit breaker stays open before it allows one trial request.",
         .too_low = "a failing server has no time to recover",
         .too_high = "requests are still rejected after the server has recovered"},
    };
}

std::vector<Row> token_rows() {
    using T = Target;
    return {
        {.path = "token.keys.<name>.secret",
         .field = [](T& t) -> Field { return &t.settings.token.keys[std::string(t.name)].secret; },
         .kind = Kind::secret,
         .min = 32,
         .max = 1'024,
         .alternative = "secret",
         .fleet = true,
         .unset = "none, which disables one-time tokens",
         .about = "A secret of at least 32 random bytes that signs one-time tokens. `<name>` is the key id stored in "
                  "each token: 1 to 16 letters, digits, `_` or `-`."},
        {.path = "token.keys.<name>.secret-file",
         .field = [](T& t) -> Field { return &t.settings.token.keys[std::string(t.name)].file; },
         .kind = Kind::text,
         .min = 1,
         .max = 4'096,
         .alternative = "secret",
         .fleet = true,
         .unset = "see `secret`",
         .about = "A file that contains the secret. One trailing line break is ignored."},
        {.path = "token.current",
         .field = [](T& t) -> Field { return &t.settings.token.current; },
         .kind = Kind::text,
         .min = 1,
         .max = 16,
         .check = check_plain_name,
         .unset = "the only key",
         .about = "The id of the key that signs new tokens. All keys are used for verification. To rotate: add a key "
                  "on every instance, make it current, and remove the old key one token lifetime later."},
        {.path = "token.lifetime-millis",
         .field = [](T& t) -> Field { return &t.settings.token.lifetime; },
         .kind = Kind::millis,
         .min = 1'000,
         .max = 30LL * 86'400'000,
         .about = "How long a one-time token is valid. It must be shorter than the retention of every operation that "
                  "accepts tokens.",
         .too_low = "forms expire before slow users submit them",
         .too_high = "a token could outlive its record and be used twice, so Nebis rejects such a value"},
    };
}

std::vector<Row> spill_rows() {
    using T = Target;
    return {
        {.path = "spill.folder",
         .field = [](T& t) -> Field { return &t.settings.spill.folder; },
         .kind = Kind::text,
         .min = 1,
         .max = 4'096,
         .fleet = true,
         .unset = "none, so no response is stored in a file",
         .about = "A folder, shared by all instances, for responses that are too large for their record; see "
                  "`max-spilled-bytes`. Do not use it for other files. If `seal.keys` is set, the files are sealed "
                  "like records. Clean-up removes a file two hours after its retention, and a purge at once. Files "
                  "are not archived. A hung file system blocks the handler's thread, so mount NFS with `soft`."},
        {.path = "spill.files-max",
         .field = [](T& t) -> Field { return &t.settings.spill.files_max; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000'000,
         .about = "The maximum number of files in `spill.folder`. Above it, large responses are not stored. Each "
                  "instance counts the files once a minute, so several instances may exceed the limit slightly.",
         .too_low = "duplicates get no replayed response",
         .too_high = "the disk fills up, and scanning the folder is slow"},
    };
}

std::vector<Row> seal_rows() {
    using T = Target;
    return {
        {.path = "seal.keys.<name>.secret",
         .field = [](T& t) -> Field { return &t.settings.seal.keys[std::string(t.name)].secret; },
         .kind = Kind::secret,
         .min = 32,
         .max = 1'024,
         .alternative = "seal-secret",
         .fleet = true,
         .unset = "none, so bodies are stored unencrypted",
         .about = "A secret of at least 32 random bytes that seals (encrypts with AES-256-GCM) stored bodies. If a "
                  "key is set, every body in a record and in the lock service is sealed. `<name>` is the key id stored "
                  "with each sealed body: 1 to 16 letters, digits, `_` or `-`. If a record's key is missing, its "
                  "request is rejected until the record expires."},
        {.path = "seal.keys.<name>.secret-file",
         .field = [](T& t) -> Field { return &t.settings.seal.keys[std::string(t.name)].file; },
         .kind = Kind::text,
         .min = 1,
         .max = 4'096,
         .alternative = "seal-secret",
         .fleet = true,
         .unset = "see `secret`",
         .about = "A file that contains the secret. One trailing line break is ignored."},
        {.path = "seal.current",
         .field = [](T& t) -> Field { return &t.settings.seal.current; },
         .kind = Kind::text,
         .min = 1,
         .max = 16,
         .check = check_plain_name,
         .unset = "the only key",
         .about = "The id of the key that seals new data. All keys are used for reading. `none` means that nothing is "
                  "sealed yet. docs/operate/data.md says how to add or rotate a key."},
        {.path = "seal.required",
         .field = [](T& t) -> Field { return &t.settings.seal.required; },
         .kind = Kind::flag,
         .fleet = true,
         .about = "Reject records whose bodies are not sealed. Leave this off until every instance seals and all "
                  "older records are sealed or deleted."},
    };
}

}  // namespace

std::vector<Row> instance_rows() {
    std::vector<Row> all;
    for (auto rows : {store_rows(), upkeep_rows(), limit_rows(), token_rows(), seal_rows(), spill_rows()}) {
        all.insert(all.end(), rows.begin(), rows.end());
    }
    return all;
}

}  // namespace nebis::config
