// SPDX-License-Identifier: Apache-2.0
#include "statement_monitor.hpp"

#include <algorithm>
#include <array>
#include <cctype>

// Declared here because <mysql/client_plugin.h> includes a file that Debian's package lacks.
extern "C" {
struct st_mysql_client_plugin;
st_mysql_client_plugin* mysql_client_register_plugin(MYSQL* handle, st_mysql_client_plugin* plugin);
st_mysql_client_plugin* mysql_client_find_plugin(MYSQL* handle, const char* name, int type);
}

namespace nebis::mysql {
namespace {

constexpr const char* name = "nebis_body_watch";
constexpr int connection_plugin = 103;

/// Mirrors `MARIADB_CONNECTION_PLUGIN` in that header. The library refuses a plug-in with another interface version.
struct ConnectionPlugin {
    using Unused = void (*)();
    using Hear = int (*)(MYSQL*, enum_server_command, const char*, std::size_t, my_bool, void*);

    int type = connection_plugin;
    unsigned interface_version = 0x0100;
    const char* called = name;
    const char *author = "", *description = "";
    unsigned version[3] = {1, 0, 0};
    const char* license = "Apache-2.0";
    void* api = nullptr;
    Unused init = nullptr, deinit = nullptr, options = nullptr, connect = nullptr, close = nullptr, set = nullptr;
    Hear each_command;
    Unused reconnect = nullptr, reset = nullptr;
};

/// True for a single statement that reads or writes rows. The server does not let it, or any function or trigger that
/// it calls, end a transaction. Returns false when in doubt.
bool reads_or_writes_rows(std::string_view text) {
    constexpr std::array<std::string_view, 5> verbs{"select", "insert", "update", "delete", "replace"};
    const auto verb = text.substr(0, text.find_first_of(" \t\r\n"));
    return text.find(';') == std::string_view::npos && std::ranges::any_of(verbs, [&](std::string_view one) {
               return std::ranges::equal(one, verb, {}, {}, [](unsigned char c) { return std::tolower(c); });
           });
}

}  // namespace

int StatementMonitor::hear(MYSQL* handle, enum_server_command command, const char* text, std::size_t size, my_bool,
                           void*) {
    void* watch = nullptr;
    mysql_get_optionv(handle, MARIADB_OPT_USERDATA, const_cast<char*>(name), &watch);
    if (watch)
        static_cast<StatementMonitor*>(watch)->hear(command, text ? std::string_view(text, size) : std::string_view());
    return 0;  // lets the library send the command
}

void StatementMonitor::hear(enum_server_command command, std::string_view text) noexcept {
    works_ = true;
    if (!listening_) return;
    switch (command) {
        case COM_QUERY:
            if (reads_or_writes_rows(text)) break;
            rows_only_ = false;
            named_ = named_ || text.find("'nebis-") != std::string_view::npos;
            break;
        case COM_STMT_PREPARE: prepared_rows_only_ = prepared_rows_only_ && reads_or_writes_rows(text); break;
        case COM_STMT_EXECUTE:
        case COM_STMT_SEND_LONG_DATA:
        case COM_STMT_FETCH:
        case COM_STMT_RESET:
        case COM_STMT_CLOSE:
        case COM_PING: break;
        default: rows_only_ = false;
    }
}

void StatementMonitor::join(MYSQL* handle) {
    static ConnectionPlugin plugin{.each_command = &StatementMonitor::hear};
    auto* const ours = reinterpret_cast<st_mysql_client_plugin*>(&plugin);
    // Usually the plug-in is already registered. Do not use another of this name, such as from a second copy of Nebis.
    if (!mysql_client_register_plugin(handle, ours) &&
        mysql_client_find_plugin(handle, name, connection_plugin) != ours)
        return;
    take_over(handle);
    mysql_optionsv(handle, MARIADB_OPT_CONNECTION_HANDLER, name);
}

void StatementMonitor::take_over(MYSQL* handle) noexcept { mysql_optionsv(handle, MARIADB_OPT_USERDATA, name, this); }

}  // namespace nebis::mysql
