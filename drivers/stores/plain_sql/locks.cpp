// SPDX-License-Identifier: Apache-2.0
#include "locks.hpp"

#include "base/digest.hpp"

namespace nebis::plain_sql {
namespace {

constexpr std::size_t key_lock_digits = 48, commit_lock_digits = 24;

std::string lock_name(const std::string& prefix, const std::string& subject, std::size_t digits) {
    return "'" + prefix + base::to_hex(base::sha256(subject)).substr(0, digits) + "'";
}

/// The same name, computed by the server from an expression.
std::string computed_lock_name(const std::string& prefix, const std::string& subject, std::size_t digits) {
    return "CONCAT('" + prefix + "', LEFT(SHA2(" + subject + ", 256), " + std::to_string(digits) + "))";
}

std::string advisory_lock(const std::string& subject) {
    return "CAST(pg_try_advisory_xact_lock(hashtextextended(" + subject + ", 0)) AS int4)";
}

std::string named_key_locks(Transaction& transaction, const Keys& keys) {
    const std::string prefix = transaction.database().table + "/";
    std::string locks;
    for (const std::string_view key : keys)
        append_item(locks, transaction.named_lock(lock_name("nebis:", prefix + std::string(key), key_lock_digits), 0));
    return locks;
}

}  // namespace

bool has_key_locks(const Dialect& dialect) noexcept { return dialect.innodb() || dialect.is(Product::postgres); }

std::string try_key_lock(const Transaction& transaction, const std::string& column) {
    return advisory_lock("'" + transaction.database().table + "/' || encode(" + column + ", 'hex')");
}

std::string try_key_locks(Transaction& transaction, const Keys& keys) {
    if (!has_key_locks(transaction.dialect())) return "'" + std::string(keys.size(), '1') + "'";
    if (transaction.dialect().innodb())
        return transaction.lock_at_start("CONCAT(" + named_key_locks(transaction, keys) + ")");
    Row values;
    for (const std::string_view key : keys) values.push_back(bytes_value(key));
    return "array_to_string(ARRAY(SELECT " + try_key_lock(transaction, "new_key") + " FROM unnest(" +
           transaction.parameters().array(values) + ") AS new_key), '')";
}

bool try_maintenance_lock(Transaction& transaction) {
    const std::string& table = transaction.database().table;
    if (transaction.dialect().is(Product::postgres))
        return transaction.number("SELECT " + advisory_lock("'nebis upkeep of " + table + "'")) == 1;
    if (!transaction.dialect().innodb()) return true;
    const std::string name = computed_lock_name("nebis:", "CONCAT('/', DATABASE(), '/" + table + "')", key_lock_digits);
    return transaction.number("SELECT " + transaction.named_lock(name, 0)) == 1;
}

bool try_schema_lock(Transaction& transaction) {
    if (transaction.dialect().is(Product::h2)) return true;
    if (transaction.dialect().is(Product::postgres))
        return transaction.number("SELECT " + advisory_lock("'nebis schema'")) == 1;
    return transaction.number("SELECT " +
                              transaction.named_lock(computed_lock_name("nebis schema ", "DATABASE()", 32), 0)) == 1;
}

void CommitLocks::add(const protocol::RowHead& written, std::string_view trace_id) {
    if (!transaction_.dialect().innodb()) return;
    const std::string subject =
        std::to_string(static_cast<int>(written.status)).append(driver::bytes_of(written.owner)).append(trace_id);
    append_item(locks_, transaction_.named_lock(lock_name("nebis!", subject, commit_lock_digits), 1));
}

void CommitLocks::lock_and_commit() {
    if (!locks_.empty()) transaction_.prepare(statement());
    transaction_.commit();
}

// After a transaction, the variable has a '-' between the results of releasing these locks, which are at least two.
std::string CommitLocks::take_with_key_locks(const Keys& keys) {
    return transaction_.lock_at_start("CONCAT(" + named_key_locks(transaction_, keys) + ", " + locks_ + ")") + " = '" +
           std::string(2 * keys.size(), '1') + "'";
}

std::string durable_status(const Dialect& dialect) {
    if (!dialect.innodb()) return "status";
    const std::string name =
        computed_lock_name("nebis!", "COALESCE(CONCAT(status, owner, trace_id), '-')", commit_lock_digits);
    return "IF(IS_FREE_LOCK(" + name + ") OR (GET_LOCK(" + name + ", 1) AND RELEASE_LOCK(" + name + ")), status, " +
           std::to_string(RecordRow::committing) + ")";
}

}  // namespace nebis::plain_sql
