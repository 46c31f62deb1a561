// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"
#include "config/value_checks.hpp"
#include "identify/body/canonical.hpp"
#include "telemetry/messages.hpp"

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
         .about = "The store's driver: `sqlite`, `memory` … Its own keys stand beside this one. Without any data "
                  "source there is one, `primary`: "
                  "SQLite, file `nebis.db` in the working directory, table made when missing."},
        {.path = "datasources.<name>.create-schema",
         .field = [](T& t) -> Field { return &data_source(t).create_schema; },
         .kind = Kind::flag,
         .about =
             "Make the record table at start when it is missing. Off where only a migration may change the schema."},
        {.path = "datasources.<name>.max-sessions",
         .field = [](T& t) -> Field { return &data_source(t).max_sessions; },
         .kind = Kind::count,
         .min = 1,
         .max = 64,
         .unset = "what the driver says is best",
         .about = "The most connections to this store, each served by a thread.",
         .too_low = "begins and finishes queue up",
         .too_high =
             "connections only wait for each other: two were best in measurements, since requests travel in batches"},
        {.path = "datasources.<name>.session-wait-millis",
         .field = [](T& t) -> Field { return &data_source(t).session_wait; },
         .kind = Kind::millis,
         .min = 1,
         .max = 60'000,
         .about = "The longest that opening a connection may take; then the requests that need it are answered as "
                  "`on-store-failure` says. Nobody waits for a free connection of his own: requests queue, travel "
                  "together, and wait for at most their `budget-millis`. The connections of `atomic` handlers are "
                  "a pool of the program's own, see the driver's `connection_wait`.",
         .too_low = "a database that is slow to log in counts as away",
         .too_high = "requests spend their whole budget on a database that doesn't answer"},
        {.path = "lock.driver",
         .field = [](T& t) -> Field { return &t.settings.lock.driver; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_plain_name,
         .fleet = true,
         .about = "The lock service in front of the store: `local` keeps locks in this process, `none` does without. "
                  "Its own keys stand beside "
                  "this one. Locks only save work; the record table protects without them."},
        {.path = "lock.max-sessions",
         .field = [](T& t) -> Field { return &t.settings.lock.max_sessions; },
         .kind = Kind::count,
         .min = 1,
         .max = 64,
         .unset = "what the driver says is best",
         .about = "The most connections to the lock service.",
         .too_low = "requests queue up",
         .too_high = "connections idle"},
        {.path = "lock.session-wait-millis",
         .field = [](T& t) -> Field { return &t.settings.lock.session_wait; },
         .kind = Kind::millis,
         .min = 1,
         .max = 60'000,
         .about = "The longest that opening a connection may take; then as `fail-open` says. Nobody waits for a free "
                  "connection of his own: requests queue and travel together.",
         .too_low = "a lock service that is slow to log in counts as away",
         .too_high = "requests spend their budget on a lock service that doesn't answer"},
        {.path = "locks.<name>.driver",
         .field = [](T& t) -> Field { return &further_lock(t).driver; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_plain_name,
         .fleet = true,
         .unset = "required",
         .about = "A further lock service, for the operations that name it with `lock-name`. It takes the keys that "
                  "stand under `lock`."},
        {.path = "locks.<name>.max-sessions",
         .field = [](T& t) -> Field { return &further_lock(t).max_sessions; },
         .kind = Kind::count,
         .min = 1,
         .max = 64,
         .unset = "what the driver says is best",
         .about = "The most connections to it.",
         .too_low = "requests queue up",
         .too_high = "connections idle"},
        {.path = "locks.<name>.session-wait-millis",
         .field = [](T& t) -> Field { return &further_lock(t).session_wait; },
         .kind = Kind::millis,
         .min = 1,
         .max = 60'000,
         .about = "The longest that opening a connection to it may take; then as `fail-open` says.",
         .too_low = "one that is slow to log in counts as away",
         .too_high = "requests spend their budget on one that doesn't answer"},
        {.path = "key-prefix",
         .field = [](T& t) -> Field { return &t.settings.key_prefix; },
         .kind = Kind::text,
         .max = 64,
         .check = check_key_prefix,
         .fleet = true,
         .about = "Before every name in the lock service, to keep environments apart: `\"prod:\"`."},
    };
}

std::vector<Row> upkeep_rows() {
    using T = Target;
    return {
        {.path = "scheduler-enabled",
         .field = [](T& t) -> Field { return &t.settings.scheduler.enabled; },
         .kind = Kind::flag,
         .about = "Recover dead attempts and clean up expired records on this instance. At least one instance must."},
        {.path = "scheduler-interval-millis",
         .field = [](T& t) -> Field { return &t.settings.scheduler.interval; },
         .kind = Kind::millis,
         .min = 100,
         .max = 86'400'000,
         .about = "How often recovery looks for attempts whose lease ran out.",
         .too_low = "needless queries",
         .too_high = "records of dead attempts stay in progress until a duplicate meets them"},
        {.path = "scheduler-cron",
         .field = [](T& t) -> Field { return &t.settings.scheduler.cron; },
         .kind = Kind::text,
         .min = 1,
         .max = 200,
         .check = check_cron,
         .about = "When expired records are cleaned up: six fields (second, minute, hour, day of month, month, day of "
                  "week), UTC."},
        {.path = "processing-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.scheduler.processing_timeout; },
         .kind = Kind::millis,
         .min = 0,
         .max = 86'400'000,
         .about = "Recovery leaves records alone that are younger than this, even when their lease ran out. A "
                  "duplicate does not wait for it.",
         .too_low = "no harm: the lease must be over in any case",
         .too_high = "records of dead attempts stay in progress"},
        {.path = "own-rows-only",
         .field = [](T& t) -> Field { return &t.settings.scheduler.own_rows_only; },
         .kind = Kind::flag,
         .about = "Leave the records of a dead attempt to the instance that began it, which recovers them when it is "
                  "back. An instance is known by its name: where the host name changes with a restart, or several "
                  "instances share a host, set `instance`. After `own-rows-millis` any instance recovers them. Nothing "
                  "needs this setting: leases protect the living whoever recovers."},
        {.path = "own-rows-millis",
         .field = [](T& t) -> Field { return &t.settings.scheduler.own_rows_for; },
         .kind = Kind::millis,
         .min = 100,
         .max = 86'400'000,
         .about = "With `own-rows-only`: how long a record that nobody renews is left to its own instance.",
         .too_low = "no harm: the others recover what that instance would have recovered itself",
         .too_high = "records of an instance that never comes back stay in progress until a duplicate meets them"},
        {.path = "recovery-batch",
         .field = [](T& t) -> Field { return &t.settings.scheduler.recovery_batch; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000,
         .about = "Records moved by one recovery statement.",
         .too_low = "recovery after a crash takes many statements",
         .too_high = "one statement holds many rows"},
        {.path = "cleanup-batch",
         .field = [](T& t) -> Field { return &t.settings.scheduler.cleanup_batch; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000,
         .about = "Records deleted by one clean-up statement.",
         .too_low = "clean-up takes many statements",
         .too_high = "one statement holds locks for long and delays requests"},
        {.path = "cleanup-percent",
         .field = [](T& t) -> Field { return &t.settings.scheduler.cleanup_percent; },
         .kind = Kind::count,
         .min = 1,
         .max = 100,
         .about = "How much of the time a scheduled clean-up is at work, at most: the longer a batch took, the longer "
                  "the pause behind it. It is 50 ms at least.",
         .too_low = "records expire faster than they are deleted, and `nebis_cleanup_lag_seconds` grows",
         .too_high = "requests wait for the database's processors and its log while clean-up runs"},
        {.path = "key-rule-guard",
         .field = [](T& t) -> Field { return &t.settings.key_rule_guard; },
         .kind = Kind::flag,
         .fleet = true,
         .about = "Remember each operation's key rule in the store and refuse to serve an operation whose rule "
                  "differs: a changed rule makes new "
                  "keys for old requests, and every one of them would run again. A change that is meant is told by "
                  "`accept-key-rule`."},
        {.path = "request-hash-scheme",
         .field = [](T& t) -> Field { return &t.settings.request_hash_scheme; },
         .kind = Kind::count,
         .min = identify::first_scheme,
         .max = identify::current_scheme,
         .unset = "the newest",
         .about = "The hash scheme of new records. Every release reads all earlier schemes. While release 0.1.0 still "
                  "serves "
                  "beside this one, or may come back, set 2; see docs/operate/upgrade.md.",
         .too_low = "what only the newest scheme tells apart counts as equal",
         .too_high = "an older release answers repeats of new records with 503"},
        {.path = "instance",
         .field = [](T& t) -> Field { return &t.settings.instance; },
         .kind = Kind::text,
         .max = 64,
         .check = check_plain_name,
         .unset = "host name, process id and a random suffix; with `own-rows-only` the host name alone",
         .about =
             "This instance's name in records, metrics and log lines, and whose records `own-rows-only` means. Give "
             "each instance its own."},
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
         .about = "The most requests in one statement. A batch is what arrived while the one before was under way; "
                  "nobody waits to fill it.",
         .too_low = "more commits under load",
         .too_high = "one slow statement delays many requests"},
        {.path = "limits.queue-max",
         .field = [](T& t) -> Field { return &t.settings.limits.queue_max; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000'000,
         .about = "Requests that may queue for one store or lock service; more are refused as overloaded.",
         .too_low = "bursts become 503s",
         .too_high = "an outage fills the memory, and those at the end time out anyway"},
        {.path = "limits.waiters-max",
         .field = [](T& t) -> Field { return &t.settings.limits.waiters_max; },
         .kind = Kind::count,
         .min = 0,
         .max = 10'000'000,
         .about =
             "Duplicates that may wait in this process for another attempt; more are answered \"in progress\" at once.",
         .too_low = "duplicates are refused that could have had the answer",
         .too_high = "each costs up to 4 KiB beside its request"},
        {.path = "limits.attempts-max",
         .field = [](T& t) -> Field { return &t.settings.limits.attempts_max; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000'000,
         .about = "Handlers that may be under way in this process; more are refused as overloaded.",
         .too_low = "honest load is refused",
         .too_high = "each costs up to 4 KiB beside its request, and a lease to renew"},
        {.path = "limits.local-cache-bytes",
         .field = [](T& t) -> Field { return &t.settings.limits.local_cache_bytes; },
         .kind = Kind::bytes,
         .min = 0,
         .max = std::int64_t{64} * 1024 * 1024 * 1024,
         .about = "Memory for finished answers kept in this process (see `local-cache-millis`). 0: none.",
         .too_low = "finished duplicates ask the lock service or the store",
         .too_high = "memory"},
        {.path = "limits.flood-filter-keys",
         .field = [](T& t) -> Field { return &t.settings.limits.flood_filter_keys; },
         .kind = Kind::count,
         .min = 0,
         .max = 100'000'000,
         .about = "A Bloom filter of that many keys in front of the lock service: a key that this instance hasn't met "
                  "goes to the record table at once and leaves no lock and no result behind, so that a flood of random "
                  "keys passes the lock service by. Whatever the filter says, the table decides. Operations with "
                  "`fail-open: false` or `claim: inside` always ask the lock service. 0: no filter.",
         .too_low = "it forgets keys early, whose duplicates then ask the table first",
         .too_high = "2.4 bytes of memory for each key, whether it comes or not"},
        {.path = "limits.quota-callers",
         .field = [](T& t) -> Field { return &t.settings.limits.quota_callers; },
         .kind = Kind::count,
         .min = 2,
         .max = 10'000'000,
         .about = "Callers whose `quota.new-keys` is remembered; past that, those not heard of for longest begin anew.",
         .too_low = "callers that take turns escape their quota",
         .too_high = "about 64 bytes of memory for each"},
        {.path = "limits.start-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.limits.start_timeout; },
         .kind = Kind::millis,
         .min = 100,
         .max = 600'000,
         .about = "The longest a start waits for stores and lock service.",
         .too_low = "a start fails while the database is still coming up",
         .too_high = "a wrong address is reported late"},
        {.path = "limits.drain-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.limits.drain_timeout; },
         .kind = Kind::millis,
         .min = 0,
         .max = 600'000,
         .about = "The longest an orderly stop waits for handlers under way; what remains is left to its lease.",
         .too_low = "handlers are cut off by a restart and their outcome becomes unknown",
         .too_high = "a restart takes that long when a handler hangs"},
        {.path = "breaker.failures",
         .field = [](T& t) -> Field { return &t.settings.breaker.failures; },
         .kind = Kind::count,
         .min = 1,
         .max = 1'000,
         .about = "Failures in a row after which a store or lock service is left alone for a while.",
         .too_low = "a single hiccup refuses requests",
         .too_high = "an outage costs that many requests their whole budget"},
        {.path = "breaker.open-millis",
         .field = [](T& t) -> Field { return &t.settings.breaker.open; },
         .kind = Kind::millis,
         .min = 10,
         .max = 60'000,
         .about = "How long it is left alone before one request tries again.",
         .too_low = "the broken part gets no rest",
         .too_high = "service stays refused after the part is back"},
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
         .unset = "none: no one-time tokens",
         .about = "A secret that signs one-time tokens, at least 32 random bytes. `<name>` is the key id that tokens "
                  "carry: 1 to 16 letters, digits, "
                  "`_`, `-`."},
        {.path = "token.keys.<name>.secret-file",
         .field = [](T& t) -> Field { return &t.settings.token.keys[std::string(t.name)].file; },
         .kind = Kind::text,
         .min = 1,
         .max = 4'096,
         .alternative = "secret",
         .fleet = true,
         .unset = "see `secret`",
         .about = "The same, read from a file that only its owner can read; one line break at its end doesn't count."},
        {.path = "token.current",
         .field = [](T& t) -> Field { return &t.settings.token.current; },
         .kind = Kind::text,
         .min = 1,
         .max = 16,
         .check = check_plain_name,
         .unset = "the only key",
         .about = "Id of the key that signs new tokens; all keys verify. To rotate: add a key everywhere, make it "
                  "current, drop the old one a lifetime "
                  "later."},
        {.path = "token.lifetime-millis",
         .field = [](T& t) -> Field { return &t.settings.token.lifetime; },
         .kind = Kind::millis,
         .min = 1'000,
         .max = 30LL * 86'400'000,
         .about = "How long a one-time token may be spent. It must be shorter than the retention of every operation "
                  "that takes tokens.",
         .too_low = "slow users find their form expired",
         .too_high = "a token could outlive the record that remembers it, and run twice; such settings are refused"},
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
         .unset = "none: no answer is kept in files",
         .about = "A folder that all instances share, for answers too large for their record; see `max-spilled-bytes`. "
                  "Nothing else should be in it. Sealed like records when there are `seal.keys`."},
        {.path = "spill.files-max",
         .field = [](T& t) -> Field { return &t.settings.spill.files_max; },
         .kind = Kind::count,
         .min = 1,
         .max = 10'000'000,
         .about = "Files that may be in that folder; past that, large answers aren't kept. Counted once a minute by "
                  "each instance, so several may go a little beyond.",
         .too_low = "duplicates get no answer to replay",
         .too_high = "the disk fills up; going through the folder takes long"},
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
         .unset = "none: snapshots are stored as they are",
         .about =
             "A secret that seals stored snapshots (AES-256-GCM), at least 32 random bytes. With a key, every "
             "body in a record and in the lock service is sealed. `<name>` is the key id that sealed bodies carry: "
             "1 to 16 letters, digits, `_`, `-`. A record whose key is gone is refused, never run again."},
        {.path = "seal.keys.<name>.secret-file",
         .field = [](T& t) -> Field { return &t.settings.seal.keys[std::string(t.name)].file; },
         .kind = Kind::text,
         .min = 1,
         .max = 4'096,
         .alternative = "seal-secret",
         .fleet = true,
         .unset = "see `secret`",
         .about = "The same, read from a file that only its owner can read; one line break at its end doesn't count."},
        {.path = "seal.current",
         .field = [](T& t) -> Field { return &t.settings.seal.current; },
         .kind = Kind::text,
         .min = 1,
         .max = 16,
         .check = check_plain_name,
         .unset = "the only key",
         .about = "Id of the key that seals; all keys open. To rotate: add a key everywhere, make it current "
                  "everywhere, run `nebis reseal`, drop the old one. `none`: no key seals yet; that is how a running "
                  "fleet gets its first one."},
        {.path = "seal.required",
         .field = [](T& t) -> Field { return &t.settings.seal.required; },
         .kind = Kind::flag,
         .fleet = true,
         .about = "Refuse records whose snapshots aren't sealed. Leave it off until every instance seals and the older "
                  "records are sealed or gone."},
    };
}

std::vector<Row> http_rows() {
    using T = Target;
    return {
        {.path = "http.listen",
         .field = [](T& t) -> Field { return &t.settings.http.listen; },
         .kind = Kind::text,
         .min = 1,
         .max = 255,
         .check = check_listen,
         .about = "Address and port of the HTTP server; port 0 takes a free one."},
        {.path = "http.documentation-url",
         .field = [](T& t) -> Field { return &t.settings.http.documentation_url; },
         .kind = Kind::text,
         .max = 1'024,
         .check = check_url,
         .unset = "none",
         .about = "Where your clients can read the rules of your keys; sent as `Link; rel=\"describedby\"` with 400, "
                  "409 and 422."},
        {.path = "http.replayed-header",
         .field = [](T& t) -> Field { return &t.settings.http.replayed_header; },
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_header_name,
         .about = "The header that marks a replay."},
        {.path = "http.replay-headers",
         .field = [](T& t) -> Field { return &t.settings.http.replay_headers; },
         .kind = Kind::list,
         .max = 64,
         .check = check_header_name,
         .about = "Further headers of an answer that are kept and replayed, `X-Signature` say. Those without which it "
                  "can't be read always are (Content-Type, Content-Encoding, Location …: docs/guide/http.md "
                  "lists them); Set-Cookie never is."},
        {.path = "http.in-progress-status",
         .field = [](T& t) -> Field { return reinterpret_cast<unsigned char*>(&t.settings.http.in_progress_status); },
         .kind = Kind::choice,
         .choices = {"409", "425", "202"},
         .about = "Status for a duplicate while the first request is in progress. The IETF draft says 409; the problem "
                  "type is the same with each."},
        {.path = "http.mismatch-status",
         .field = [](T& t) -> Field { return reinterpret_cast<unsigned char*>(&t.settings.http.mismatch_status); },
         .kind = Kind::choice,
         .choices = {"422", "409", "400"},
         .about =
             "Status for a key that comes again with another request. The IETF draft says 422; the problem type is "
             "the same with each."},
        {.path = "http.threads",
         .field = [](T& t) -> Field { return &t.settings.http.threads; },
         .kind = Kind::count,
         .min = 1,
         .max = 1'024,
         .about = "Threads that serve HTTP.",
         .too_low = "blocking handlers hold up other requests",
         .too_high = "memory and switches between threads"},
        {.path = "http.max-connections",
         .field = [](T& t) -> Field { return &t.settings.http.max_connections; },
         .kind = Kind::count,
         .min = 1,
         .max = 1'000'000,
         .about = "Connections open at once; more are answered 503 and closed.",
         .too_low = "clients are turned away",
         .too_high = "file descriptors and memory run out"},
        {.path = "http.max-header-bytes",
         .field = [](T& t) -> Field { return &t.settings.http.max_header_bytes; },
         .kind = Kind::bytes,
         .min = 1'024,
         .max = 1024 * 1024,
         .about = "The largest request head; larger ones are answered 431.",
         .too_low = "long cookies are refused",
         .too_high = "each connection may cost that much memory"},
        {.path = "http.read-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.http.read_timeout; },
         .kind = Kind::millis,
         .min = 100,
         .max = 3'600'000,
         .about = "The longest a client may take to send one request.",
         .too_low = "slow lines are cut off",
         .too_high = "slow clients hold connections"},
        {.path = "http.idle-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.http.idle_timeout; },
         .kind = Kind::millis,
         .min = 100,
         .max = 3'600'000,
         .about = "How long a connection may wait for its next request.",
         .too_low = "clients connect again and again",
         .too_high = "idle clients hold connections"},
        {.path = "messages.language",
         .field = [](T& t) -> Field { return reinterpret_cast<unsigned char*>(&t.settings.messages.language); },
         .kind = Kind::choice,
         .choices = {"en", "zh"},
         .about = "Language of the messages that callers see. What is wrong with an HTTP request itself is told in "
                  "English."},
        {.path = "messages.overrides.<name>",
         .field = [](T& t) -> Field { return &t.settings.messages.overrides[std::string(t.name)]; },
         .kind = Kind::text,
         .min = 1,
         .max = 500,
         .check = check_not_blank,
         .unset = "the catalogue's text",
         .about = "Your own words for a message, once for all operations. `<name>` is the message's id, listed at the "
                  "end of this page."},
    };
}

}  // namespace

std::vector<Row> instance_rows() {
    std::vector<Row> all;
    for (auto rows :
         {store_rows(), upkeep_rows(), limit_rows(), token_rows(), seal_rows(), spill_rows(), http_rows()}) {
        all.insert(all.end(), rows.begin(), rows.end());
    }
    return all;
}

}  // namespace nebis::config
