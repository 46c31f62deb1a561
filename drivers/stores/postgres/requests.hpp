// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/codec.hpp"
#include "nebis/rewrite.hpp"
#include "protocol/record_rules.hpp"

#include <span>

/// Requests as statement parameters, for batches and `atomic` transactions.
namespace nebis::postgres {

/// The result columns of `lock`, `find`, `look` and `recover`: the position in the batch, the clock, then the record.
inline constexpr int number_column = 0, now_column = 1, record_column = 2;

template <class Number>
std::int64_t to_signed(Number number) {
    return static_cast<std::int64_t>(number);
}

/// An abandoned attempt that becomes UNKNOWN.
struct LapsedRow {
    std::string_view trace_id;
    std::uint64_t version;
    Owner owner;
};

/// Parameters for `look` and `lock`, from the requests at the indexes `which`.
Params asked_rows(std::span<const BeginRequest> in, std::span<const std::size_t> which);
Params new_rows(std::span<const BeginRequest> in);
/// Adds what `Sql::insert_steps` takes after `new_rows`.
void add_journals(Params& params, std::span<const BeginRequest> in);
Params finished_rows(std::span<const FinishRequest> in);
Params lapsed_rows(std::span<const LapsedRow> in, StoreMillis now);
Params rewritten_rows(std::span<const RewriteRequest> in);

/// The rows that a take-over writes.
class Taking {
public:
    void add(const BeginRequest& request, const protocol::RowHead& found, const protocol::RowHead& row) {
        keys_.add(request.trace_id);
        operations_.add(request.operation);
        status_.add(std::int64_t{static_cast<int>(row.status)});
        versions_.add(to_signed(row.version));
        owners_.add(bytes_of(row.owner));
        attempts_.add(std::int64_t{row.attempts});
        hashes_.add(stored(row.request_hash));
        leases_.add(row.lease_expire_time);
        retentions_.add(row.expire_time);
        now_.add(row.update_time);
        instances_.add(request.instance);
        bodies_.add(request.request_snapshot);
        old_versions_.add(to_signed(found.version));
        old_owners_.add(bytes_of(found.owner));
    }
    Params params() {
        Params params;
        for (Array* column : {&keys_, &operations_, &status_, &versions_, &owners_, &attempts_, &hashes_, &leases_,
                              &retentions_, &now_, &instances_, &bodies_, &old_versions_, &old_owners_})
            params.add(std::move(*column));
        return params;
    }

private:
    Array keys_{bytea_type}, operations_{text_type}, status_{int8_type}, versions_{int8_type}, owners_{bytea_type},
        attempts_{int8_type}, hashes_{bytea_type}, leases_{int8_type}, retentions_{int8_type}, now_{int8_type},
        instances_{text_type}, bodies_{bytea_type}, old_versions_{int8_type}, old_owners_{bytea_type};
};

}  // namespace nebis::postgres
