// SPDX-License-Identifier: Apache-2.0
#include "sql/borrowed/rules.hpp"

#include "base/digest.hpp"
#include "base/exception_info.hpp"
#include "sql/atomic_reports.hpp"

#include <algorithm>

namespace nebis::driver::borrowed {
namespace {

constexpr const char* use_same_database =
    "connect to the database and schema of the operation's data source, as a user who may update the record table";

/// Further lines of a server's message may quote the statement.
std::string first_line(const std::exception_ptr& failure) {
    constexpr std::size_t max_bytes = 200;
    const std::string text = base::describe(failure).text;
    return text.substr(0, std::min(text.find('\n'), max_bytes));
}

}  // namespace

bool supports(const Store& store) noexcept { return store.name() == "postgres" || store.name() == "mysql"; }
bool is_postgres(const AtomicClaim& claim) noexcept { return claim.store->name() == "postgres"; }

std::string sql_text(const SqlStatement& statement, const AtomicClaim& claim, std::vector<std::string>* parameters) {
    const bool postgres = is_postgres(claim);
    const auto place = [&](std::string digits) -> std::string {
        if (!parameters) return "'" + digits + "'";
        parameters->push_back(std::move(digits));
        return postgres ? "$" + std::to_string(parameters->size()) : "?";
    };
    std::string text;
    std::string_view rest = statement.text;
    for (const SqlStatement::Parameter& value : statement.parameters) {
        const std::size_t mark = rest.find('?');
        text += rest.substr(0, mark);
        rest.remove_prefix(mark + 1);
        if (value.kind == SqlStatement::Parameter::Kind::integer) {
            text += "CAST(" + place(std::to_string(value.integer)) + (postgres ? " AS int8)" : " AS SIGNED)");
        } else {
            const std::string hex =
                place(base::to_hex({reinterpret_cast<const unsigned char*>(value.bytes.data()), value.bytes.size()}));
            text += postgres ? "decode(" + hex + ", 'hex')" : "UNHEX(" + hex + ")";
        }
    }
    return text.append(rest);
}

AtomicReport statement_failed(Phase phase, const std::exception_ptr& failure) {
    const auto rolled_back = [&](const char* what, const char* hint) {
        return ended(AtomicReport::Kind::rolled_back, Error(ErrorKind::unavailable, what, first_line(failure), hint));
    };
    switch (phase) {
        case Phase::begin:
            return rolled_back("the application's transaction could not begin",
                               "lend an open, idle connection to the database of the operation's data source");
        case Phase::check:
            return rolled_back("the `atomic` body returned although its transaction had failed or ended",
                               "throw after a failed statement, and leave COMMIT and ROLLBACK to Nebis");
        case Phase::finish:
            return rolled_back("the application's transaction could not finish the record", use_same_database);
        case Phase::commit: break;
    }
    // The engine finds out from the record.
    return ended(AtomicReport::Kind::ambiguous,
                 Error(ErrorKind::maybe_applied, "the commit failed or was not confirmed", first_line(failure)));
}

AtomicReport body_failed(const AtomicClaim& claim, std::exception_ptr failure) {
    AtomicReport report;
    report.failure = std::move(failure);
    report.hold_mark = claim.store->hold_mark();
    return report;
}

AtomicReport body_ignored_rollback(const AtomicClaim& claim) {
    const Error error(ErrorKind::misconfigured,
                      "the `atomic` body reported a success although its transaction had failed", {},
                      "throw, respond with an error status, or set the header `Idempotency-Outcome: not-executed`");
    return body_failed(claim, std::make_exception_ptr(IdempotentException(error)));
}

AtomicReport body_left(const AtomicClaim& claim) {
    const OutcomeUnknown unknown(
        "the `atomic` body ended its transaction or replaced its connection, so its later writes may be "
        "committed; leave BEGIN, COMMIT, ROLLBACK and reconnecting to Nebis");
    AtomicReport report = body_failed(claim, std::make_exception_ptr(unknown));
    report.error = body_ended_it();
    report.left_writes = true;
    return report;
}

AtomicReport no_row_changed(const Execution& execution) {
    if (!execution.holds_lease()) return ended(AtomicReport::Kind::fenced_off);
    return ended(AtomicReport::Kind::rolled_back,
                 Error(ErrorKind::misconfigured,
                       "the application's transaction was rolled back, because the record is not in its database", {},
                       use_same_database)
                     .with_code("other-database"));
}

AtomicReport committed(Response response) {
    AtomicReport report = ended(AtomicReport::Kind::committed);
    report.response = std::move(response);
    return report;
}

}  // namespace nebis::driver::borrowed
