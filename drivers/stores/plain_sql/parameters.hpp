// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dialect.hpp"

namespace nebis::plain_sql {

/// Turns values into SQL expressions. PostgreSQL gets parameters, so that it can keep its plans. The other servers get
/// hexadecimal literals, which mean the same under any character set and SQL mode.
class Parameters {
public:
    explicit Parameters(const Dialect& dialect) : dialect_(dialect) {}

    /// An expression may be used any number of times.
    std::string of(const Value& value);
    std::string bytes(std::string_view value);
    std::string text(std::string_view value);
    /// For PostgreSQL: an array of values of one kind. If all are null, it is an array of bytea.
    std::string array(const Row& values);

    /// Attaches the parameters that `sql` uses.
    SqlStatement bind(std::string sql) const;

private:
    std::string parameter(Value value, std::string_view type);

    Dialect dialect_;
    Row values_;
};

}  // namespace nebis::plain_sql
