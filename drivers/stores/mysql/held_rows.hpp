// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"
#include "client/codec.hpp"
#include "client/script.hpp"

#include <algorithm>
#include <charconv>
#include <span>
#include <vector>

/// How a batch changes its rows by one UPDATE that waits for nobody, and learns which ones without RETURNING: those
/// that are free and as their requests expect are locked first, and @held lists their places in the batch.
namespace nebis::mysql {

/// A value that `write(script, request)` gives for each row.
template <class Request, class Write>
void write_by_key(Script& script, std::span<const Request> in, Write write) {
    if (in.size() == 1) return write(script, in.front());
    script.sql("CASE trace_id");
    for (const Request& one : in) write(script.sql(" WHEN ").bytes(one.trace_id).sql(" THEN "), one);
    script.sql(" END");
}

/// The same for a value that all rows share as a rule.
template <class Request, class Write>
void write_shared(Script& script, std::span<const Request> in, Write write) {
    Script first;
    write(first, in.front());
    const bool shared = std::all_of(in.begin() + 1, in.end(), [&](const Request& one) {
        Script other;
        write(other, one);
        return other.sql() == first.sql();
    });
    write_by_key(script, shared ? in.first(1) : in, write);
}

/// The compare of a compare-and-set; `expected` writes its condition. What is locked stays as it is until the set.
template <class Request, class Write>
void write_hold(Script& script, std::string_view quoted, std::span<const Request> in, Write expected) {
    script.open("SELECT GROUP_CONCAT(");
    write_by_key(script, in, [&](Script& to, const Request& one) {
        expected(to.sql("IF("), one);
        to.sql(",").number(&one - in.data()).sql(",NULL)");
    });
    script.sql(") INTO @held FROM ").sql(quoted).sql(" WHERE trace_id IN (");
    listed(script, in, [&](const Request& one) { script.bytes(one.trace_id); });
    script.sql(") FOR UPDATE SKIP LOCKED").close();
}

/// Ends the UPDATE; returns the place of the answer for `Held`. The keys of the other rows are left out: InnoDB waits
/// for a row that it finds by its key before it looks at any further condition.
template <class Request>
std::size_t close_for_held(Script& script, std::span<const Request> in) {
    script.sql(" WHERE @held IS NOT NULL AND trace_id IN (");
    listed(script, in, [&](const Request& one) {
        script.sql("IF(FIND_IN_SET(").number(&one - in.data()).sql(",@held),").bytes(one.trace_id).sql(",NULL)");
    });
    script.sql(")").close();
    return script.statement("SELECT @ms,@held");
}

/// Which rows of a batch were written, and when.
struct Held {
    Held(const Answer& told, std::size_t rows) : now(told.number(0, 0)), written(rows) {
        for (std::string_view list = told.bytes(0, 1); !list.empty();) {
            const std::string_view digits = base::next_piece(list, ',');
            std::size_t place = rows;
            std::from_chars(digits.data(), digits.data() + digits.size(), place);
            if (place < rows) written[place] = true;
        }
    }
    StoreMillis now;
    std::vector<bool> written;
};

}  // namespace nebis::mysql
