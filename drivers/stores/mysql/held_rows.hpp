// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/ascii.hpp"
#include "client/codec.hpp"
#include "client/script.hpp"

#include <algorithm>
#include <charconv>
#include <span>
#include <vector>

/// Updates a batch of rows with one UPDATE that waits for no lock, and finds out without RETURNING which rows changed.
/// A SELECT first locks the rows that are not locked. @held lists the batch indexes of those that match their request.
namespace nebis::mysql {

/// Writes an expression that has, for each row, the value that `write(script, request)` produces.
template <class Request, class Write>
void write_by_key(Script& script, std::span<const Request> in, Write write) {
    if (in.size() == 1) return write(script, in.front());
    script.sql("CASE trace_id");
    for (const Request& one : in) write(script.sql(" WHEN ").bytes(one.trace_id).sql(" THEN "), one);
    script.sql(" END");
}

/// Like `write_by_key`, but writes the value only once if it is the same for all rows.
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

/// Writes the comparing SELECT of a compare-and-set; `expected` writes the condition. Its locks last until the commit.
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

/// Ends the UPDATE and returns the index of the answer that `Held` reads. Keys that are not in @held become NULL,
/// because InnoDB waits for the lock of a row that it finds by key before it checks any other condition.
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
