// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mysql.h>

#include <string_view>

namespace nebis::mysql {

/// Watches the commands that an `atomic` body sends, through the client library's command hook. Asking the server
/// whether the body tried to end its transaction costs more than a small transaction. That query can be skipped if the
/// body only read and wrote rows.
class StatementMonitor {
public:
    /// Call this before `handle` connects. The monitor must outlive the handle.
    void join(MYSQL* handle);
    /// Replaces the monitor of a connected handle.
    void take_over(MYSQL* handle) noexcept;
    void body_begins() noexcept {
        listening_ = rows_only_ = true;
        named_ = false;
    }
    void body_ends() noexcept { listening_ = false; }
    /// True if the last body only read and wrote rows. Always false if the hook does not work.
    bool rows_only() const noexcept { return works_ && rows_only_ && prepared_rows_only_; }
    /// False if the body certainly did not send the name of its XA transaction, which it needs to end the transaction.
    bool may_have_named_transaction() const noexcept { return !works_ || named_; }

private:
    static int hear(MYSQL* handle, enum_server_command command, const char* text, std::size_t size, my_bool, void*);
    void hear(enum_server_command command, std::string_view text) noexcept;

    bool works_ = false, listening_ = false, rows_only_ = false, named_ = false;
    bool prepared_rows_only_ = true;  ///< covers all bodies so far: one may execute what an earlier one prepared
};

}  // namespace nebis::mysql
