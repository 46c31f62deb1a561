// SPDX-License-Identifier: Apache-2.0
#include "change_watch.hpp"
#include "errors.hpp"
#include "nebis/engine.hpp"
#include "schema/migrations.hpp"
#include "schema/schema.hpp"
#include "session.hpp"
#include "sql/server_settings.hpp"
#include "sqlite_store.hpp"

#include <filesystem>

namespace nebis::sqlite {
namespace {

/// Adds the file's absolute path to an error.
Error in_file(const Error& error, const detail::File& file) {
    if (error.code() == "sqlite-path") return error;
    const std::string where = "file " + file.options().path;
    return Error(error.kind(), error.message(), error.detail().empty() ? where : error.detail() + "; " + where,
                 error.hint())
        .with_code(error.code());
}

}  // namespace

StoreTraits SqliteStore::traits() const noexcept {
    StoreTraits traits;
    traits.max_sessions = 1;  // the file has one writer
    traits.batch_max = 64;
    traits.one_commit_for_begin_and_finish = true;
    traits.single_writer = true;
    return traits;
}

Result<void> SqliteStore::verify(Deadline deadline) {
    if (!good_table_name(table_)) return bad_table_name();
    if (auto usable = file_->check_access(file_->options().create_schema); !usable) return usable;
    if (file_->options().create_schema)
        if (auto made = create_schema(deadline); !made) return made;
    auto connection = connect(deadline);
    if (!connection) return in_file(connection.error(), *file_);
    if (auto fits = verify_schema(**connection, table_, file_->now().millis); !fits)
        return in_file(fits.error(), *file_);
    return {};
}

/// A log that was copied back in full is cut to `max_idle_log_bytes`, so a longer one has a reader that needs its
/// start.
std::vector<std::string> SqliteStore::cautions() const {
    std::error_code failed;
    const std::string log = std::filesystem::canonical(file_->options().path, failed).string() + "-wal";
    const std::uintmax_t size = failed ? 0 : std::filesystem::file_size(log, failed);
    if (failed || size <= max_idle_log_bytes) return {};
    return {log + " has grown beyond " + std::to_string(max_idle_log_bytes >> 20) +
            " MiB, which happens while another program keeps a read transaction open, and it grows until the disk is "
            "full; find that program with `fuser` or `lsof`, and end its transaction"};
}

Result<void> SqliteStore::create_schema(Deadline deadline) {
    if (!good_table_name(table_)) return bad_table_name();
    if (auto there = file_->check_in_place(); !there) return there;
    if (auto usable = file_->check_access(true); !usable) return usable;
    Options options = file_->options();
    options.create_schema = true;
    auto connection = detail::File(std::move(options)).connect(deadline);
    if (!connection) return in_file(connection.error(), *file_);
    const Turn turn(file_->turn(), file_->bounded(deadline));
    if (auto mine = turn.check(); !mine) return mine;
    if (auto made = sqlite::create_schema(**connection, table_); !made) return in_file(made.error(), *file_);
    return {};
}

Result<std::unique_ptr<Connection>> SqliteStore::ready(Deadline deadline) {
    if (file_->options().create_schema && !schema_made_.load()) {
        if (auto made = create_schema(deadline); !made) return std::move(made).error();
        schema_made_ = true;
    }
    return connect(deadline);
}

Result<std::unique_ptr<StoreSession>> SqliteStore::open(Deadline deadline) {
    auto connection = ready(deadline);
    if (!connection) return std::move(connection).error();
    return std::unique_ptr<StoreSession>(std::make_unique<Session>(file_, table_, std::move(*connection)));
}

Result<std::unique_ptr<Connection>> SqliteStore::connect(Deadline deadline) const {
    if (!good_table_name(table_)) return bad_table_name();
    return file_->connect(deadline);
}

bool SqliteStore::wait_for_change(Deadline deadline) {
    if (!watch_) watch_ = std::make_unique<ChangeWatch>(file_);
    return watch_->wait(deadline);
}

bool SqliteStore::waits_for_this_thread() const noexcept { return file_->turn()->is_with_this_thread(); }

std::shared_ptr<Store> store(const Database& database, std::string table) {
    return std::make_shared<SqliteStore>(database.file(), std::move(table));
}

// ---- the driver's settings

namespace {

constexpr std::size_t most_connections = 256;

Result<Options> options_of(const DriverSettings& settings) {
    Options options;
    driver::SettingsReader read(settings, "sqlite-setting");
    read.millis("busy-timeout-millis", options.busy_timeout);
    read.number("connections", options.connections, 1, most_connections);
    read.flag("create-schema", options.create_schema);
    std::string synchronous = "full";
    read.text("synchronous", synchronous);
    if (synchronous != "full" && synchronous != "normal") read.refuse("synchronous", "full or normal");
    options.synchronous = synchronous == "full" ? Synchronous::full : Synchronous::normal;
    read.text("path", options.path);
    if (options.path.empty()) read.refuse("path", "the name of the database file");
    if (read.fault()) return *read.fault();
    return options;
}

std::shared_ptr<Store> store_in_file(Options options, std::string table) {
    return store(Database(std::move(options)), std::move(table));
}

std::vector<DriverKey> keys() {
    using Kind = DriverKey::Kind;
    using driver::driver_key;
    DriverKey path =
        driver_key("path", Kind::text, "",
                   "The database file. A relative path starts at the configuration file's folder, unless the "
                   "database exists in the working directory. "
                   "Processes on one machine can share the file; it must not be on a network file system.");
    path.required = true;
    DriverKey synchronous =
        driver_key("synchronous", Kind::choice, "full",
                   "`full`: a commit is on disk when it returns. `normal`: faster, but a power failure "
                   "can lose the latest commits, and their requests then run again.");
    synchronous.choices = {"full", "normal"};
    return {path, synchronous,
            driver_key("busy-timeout-millis", Kind::integer, "5000",
                       "How long to wait for the file's write lock. Too low: requests fail during another connection's "
                       "long transaction. Too high: they wait until that transaction ends."),
            driver::driver_number(
                "connections", "4", 1, most_connections,
                "The maximum number of connections for `atomic` operations. Too high: they only queue for the "
                "write lock. Too low: readers wait."),
            driver_key("create-schema", Kind::flag, "false", "Create the file and its tables if they are missing.")};
}

}  // namespace

Result<Database> Database::open(const Engine& engine, std::string_view data_source) {
    const auto settings = engine.data_source("sqlite", data_source);
    if (!settings) return settings.error();
    auto options = options_of(*settings);
    if (!options) return std::move(options).error();
    return Database(std::move(*options));
}

void add_to(Drivers& drivers) {
    drivers.stores["sqlite"] = driver::table_factory(options_of, table_names, store_in_file);
    drivers.migrations["sqlite"] = driver::table_factory(options_of, table_names, migrations);
    drivers.store_keys["sqlite"] = keys();
}

}  // namespace nebis::sqlite
