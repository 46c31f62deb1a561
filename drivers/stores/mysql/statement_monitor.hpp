// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mysql.h>

#include <string_view>

namespace nebis::mysql {

/// Hears what a body sends on the connection that it was lent, by the client library's own hook for commands. To ask
/// the server what a body has tried costs more than a small transaction does; about one that has sent nothing but reads
/// and writes of rows there is nothing to ask.
class StatementMonitor {
public:
    /// Before `handle` connects, and as long as it lives.
    void join(MYSQL* handle);
    void body_begins() noexcept {
        listening_ = rows_only_ = true;
        named_ = false;
    }
    void body_ends() noexcept { listening_ = false; }
    /// False too where the hook doesn't work.
    bool rows_only() const noexcept { return works_ && rows_only_ && prepared_rows_only_; }
    /// False if the body has surely not sent the name of its XA transaction, without which it can't end it.
    bool may_have_named_transaction() const noexcept { return !works_ || named_; }

private:
    static int hear(MYSQL* handle, enum_server_command command, const char* text, std::size_t size, my_bool, void*);
    void hear(enum_server_command command, std::string_view text) noexcept;

    bool works_ = false, listening_ = false, rows_only_ = false, named_ = false;
    bool prepared_rows_only_ = true;  ///< of all bodies so far: a later one may execute what an earlier one prepared
};

}  // namespace nebis::mysql
