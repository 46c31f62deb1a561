// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"
#include "config/value_checks.hpp"

/// The keys that limit what an operation stores and choose where: quota, sizes, snapshots, tables and shards. They may
/// also be set under `operations.<name>`.
namespace nebis::config {

std::vector<Row> storage_rows() {
    using T = Target;
    constexpr std::int64_t mebibyte = std::int64_t{1024} * 1024;
    return {
        {.path = "quota.new-keys",
         .field = [](T& t) -> Field { return &t.operation.quota_new_keys; },
         .kind = Kind::count,
         .min = 0,
         .max = 10'000'000,
         .about = "The number of new keys that one caller (principal and tenant) may use within `quota.window-millis`. "
                  "Further new keys are rejected (HTTP 429). The whole quota may be used in one burst, and it refills "
                  "at a constant rate. Known keys are never counted or rejected. Each instance counts separately, and "
                  "anonymous callers share one quota. 0 disables the quota.",
         .too_low = "normal bursts are rejected",
         .too_high = "one caller can fill the table with keys that are never repeated"},
        {.path = "quota.window-millis",
         .field = [](T& t) -> Field { return &t.operation.quota_window; },
         .kind = Kind::millis,
         .min = 1'000,
         .max = 86'400'000,
         .about = "The time in which an exhausted quota refills completely.",
         .too_low = "the quota limits bursts but not a sustained flood",
         .too_high = "a caller that exhausted its quota waits a long time for the next key"},
        {.path = "max-request-bytes",
         .field = [](T& t) -> Field { return &t.operation.max_request_bytes; },
         .kind = Kind::bytes,
         .min = 1,
         .max = 64 * mebibyte,
         .about = "The maximum request size. Larger requests are rejected (HTTP 413). If it is not set, the gateway "
                  "allows 16 MiB, and Spring 64 MiB.",
         .too_low = "valid requests are rejected",
         .too_high = "one request may cost that much memory and hashing time"},
        {.path = "max-response-bytes",
         .field = [](T& t) -> Field { return &t.operation.max_response_bytes; },
         .kind = Kind::bytes,
         .min = 0,
         .max = 16 * mebibyte,
         .about =
             "The maximum size of a stored response. A larger response is returned once but not stored, and duplicates "
             "are told that the request has completed. `0` stores only the fact that the request has completed. If it "
             "is not set, the gateway stores 1 MiB.",
         .too_low = "duplicates get no replayed response",
         .too_high = "large rows slow every write of the table"},
        {.path = "max-spilled-bytes",
         .field = [](T& t) -> Field { return &t.operation.spilled_max; },
         .kind = Kind::bytes,
         .min = 0,
         .max = 256 * mebibyte,
         .about = "Responses larger than `max-response-bytes`, up to this size, are stored as files in "
                  "`spill.folder`. `0` disables this. If the file is missing, altered or cannot be written, "
                  "duplicates get `done-not-stored`.",
         .too_low = "duplicates get no replayed response",
         .too_high = "each such response costs a disk flush and several times its size in memory, and each duplicate "
                     "needs that memory again"},
        {.path = "business-fields.<name>",
         .field = [](T& t) -> Field { return &t.operation.business_fields[std::string(t.name)]; },
         .kind = Kind::text,
         .min = 1,
         .max = 2048,
         .check = check_key_expression,
         .unset = "none",
         .about = "A key expression for a value that tells operators what a request is about: "
                  "`business-fields: {order: \"#body.order\"}`. The value is stored with the claim, and can be listed, "
                  "searched and exported. It changes no key or request hash. An operation has at most 8 fields, "
                  "including those set for all operations."},
        {.path = "store-details",
         .field = [](T& t) -> Field { return reinterpret_cast<unsigned char*>(&t.operation.store_details); },
         .kind = Kind::choice,
         .choices = {"automatic", "always", "never"},
         .about = "Whether a record has its request's method, path and request id, and a key and caller of which the "
                  "trace id has only a digest. `automatic` and `always` store them."},
        {.path = "store-request",
         .field = [](T& t) -> Field { return &t.operation.store_request; },
         .kind = Kind::flag,
         .about = "Store a redacted copy of the request in the record. It helps operators settle unknown outcomes, "
                  "but may contain personal data."},
        {.path = "redact",
         .field = [](T& t) -> Field { return &t.operation.redact; },
         .kind = Kind::list,
         .max = 64,
         .check = check_json_pointer,
         .about = "Fields of a JSON body that are replaced with `***` in the stored request and in business fields, "
                  "as exact JSON pointers. "
                  "`*` matches one level: `[/card/number, /items/*/note]`. If the list is not empty, a body that is "
                  "not JSON is not stored. An operation's list replaces the global list."},
        {.path = "redactor",
         .field = [](T& t) -> Field { return &t.operation.redactor.name; },
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_plain_name,
         .unset = "none",
         .about = "The registered name of the Redactor, which removes secrets from bodies before they are stored."},

        // ---- where records are stored
        {.path = "service",
         .field = [](T& t) -> Field { return &t.operation.service; },
         .kind = Kind::text,
         .min = 1,
         .max = 48,
         .check = check_service_name,
         .fleet = true,
         .unset = "none, so all unnamed services on a table share operations that have the same name",
         .about = "The name of this service, the same on all of its instances. Services with different names can share "
                  "a record table; see docs/operate/deploy.md. To name a service that already has records, also set "
                  "`previous-service`."},
        {.path = "previous-service",
         .field = [](T& t) -> Field { return &t.operation.previous_service; },
         .kind = Kind::text,
         .min = 1,
         .max = 48,
         .check = check_plain_name,
         .unset = "none",
         .about = "The earlier name of this service, or `unnamed` if it had none. Its records still answer retries, "
                  "which costs two more reads for each request. Remove the key when they have expired or are settled. "
                  "Without `service`, `unnamed` confirms that a renamed Spring application, or a gateway's new "
                  "upstream, is the same service."},
        {.path = "previous-names",
         .field = [](T& t) -> Field { return &t.operation.previous_names; },
         .kind = Kind::list,
         .max = 8,
         .check = check_operation_name,
         .about = "Earlier names of this operation, with the same key rule and table. Their records still answer "
                  "retries, which costs each request one more read, and one for each name. Remove a name when its "
                  "records have "
                  "expired or are settled."},
        {.path = "datasource-name",
         .field = [](T& t) -> Field { return &t.operation.data_source; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_plain_name,
         .fleet = true,
         .about = "The name of the data source under `datasources` that holds the records."},
        {.path = "table-name",
         .field = [](T& t) -> Field { return &t.operation.table; },
         .kind = Kind::text,
         .min = 1,
         .max = 48,
         .check = check_table_name,
         .fleet = true,
         .about = "The name of the record table."},
        {.path = "lock-name",
         .field = [](T& t) -> Field { return &t.operation.lock_name; },
         .kind = Kind::text,
         .min = 1,
         .max = 64,
         .check = check_plain_name,
         .fleet = true,
         .unset = "the service under `lock`",
         .about = "The name of the lock service under `locks` that this operation uses."},
        {.path = "shards",
         .field = [](T& t) -> Field { return &t.operation.shards; },
         .kind = Kind::list,
         .max = 256,
         .check = check_shard,
         .fleet = true,
         .unset = "only `table-name`",
         .about = "Several record tables, over which the keys are distributed by hash: `[records_0, records_1]`. Write "
                  "`datasource/table` for a table in another data source. The order matters, and the list can only be "
                  "doubled; see docs/operate/deploy.md.",
         .too_low = "one table, one disk and one server handle all the load",
         .too_high = "each table needs its own connections, and batches are smaller"},
    };
}

}  // namespace nebis::config
