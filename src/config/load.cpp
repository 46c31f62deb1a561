// SPDX-License-Identifier: Apache-2.0
#include "config/load.hpp"

#include "base/platform/files.hpp"
#include "base/platform/process.hpp"
#include "config/cross_checks.hpp"
#include "config/declared_keys.hpp"
#include "config/foreign_exceptions.hpp"
#include "config/input/connections.hpp"
#include "config/input/sources.hpp"
#include "config/input/value_spellings.hpp"
#include "config/key_names.hpp"
#include "config/spring/profiles.hpp"
#include "config/spring/starter.hpp"
#include "nebis/engine.hpp"

#include <algorithm>
#include <filesystem>

namespace nebis::config {
namespace {

constexpr std::string_view create_schema_key = "create-schema";

struct File {
    std::string text;
    bool others_can_read = false;
};

Error unreadable(const std::string& path, std::string why, std::string hint) {
    return {ErrorKind::misconfigured, path + ": " + std::move(why), {}, std::move(hint)};
}

Result<File> read_file(const std::string& path, std::size_t largest, const char* hint_if_missing) {
    auto file = platform::read_file(path, largest, platform::Links::follow);
    if (!file.error) return File{std::move(file.bytes), platform::has_world_readable_mode(path)};
    if (file.error == std::errc::no_such_file_or_directory)
        return unreadable(path, "the file does not exist", hint_if_missing);
    if (file.error == std::errc::permission_denied)
        return unreadable(path, "no permission to read this file",
                          "give read permission to the user that runs this program");
    if (file.error == std::errc::is_a_directory)
        return unreadable(path, "this is a directory", "give the path of the file, not of its directory");
    if (file.error == std::errc::not_supported)
        return unreadable(path, "this is not a regular file", "write the text to a file first");
    if (file.error == std::errc::file_too_large)
        return unreadable(path, "the file is larger than " + std::to_string(largest) + " bytes",
                          "check that the path names the intended file");
    return unreadable(path, file.error.message(), "check the path");
}

Complaint driver_not_built(std::string_view what, const std::string& driver, const std::string& available) {
    const std::string name = std::string(what) + " driver '" + driver + "'";
#ifdef NEBIS_PORTABLE
    return {"the portable library has no " + name,
            "use your application's own connections (in Spring, a DataSource or Spring Data Redis), or the full "
            "library for Linux; " +
                available};
#else
    return {"Nebis was built without the " + name,
            "build it with -DNEBIS_WITH_" + environment_part(driver) + "=ON; " + available};
#endif
}

// A variable may hold a secret even where the key is not meant for one, so the complaint must not quote its value.
Complaint without_value(Complaint complaint, const Value& value) {
    constexpr std::size_t quoted_bytes = 80;
    for (const auto& item : value.items) {
        const auto start = item.substr(0, quoted_bytes);
        for (const auto& quoted : {"'" + start + "'", "'" + start + "…'"})
            if (complaint.what.starts_with(quoted)) complaint.what.replace(0, quoted.size(), "the expanded value");
        if (start.size() > 5 && complaint.hint.find(start.substr(1)) != std::string::npos)
            complaint.hint = "check the environment variable";
    }
    complaint.offset = 0;
    return complaint;
}

class Loader {
public:
    Loader(const LoadOptions& options, std::string name, bool is_file)
        : options_(options),
          name_(std::move(name)),
          is_file_(is_file),
          folder_(is_file ? platform::native_path(name_).parent_path() : std::filesystem::path()) {}

    Result<Settings> run(std::string_view text, bool others_can_read) {
        std::vector<Diagnostic> warnings;
        settings_.keys = std::make_shared<const KeyTree>(options_.drivers);
        SourceMerger writer(settings_.keys->root(), faults_, warnings, options_.environment);
        const auto root = read_yaml(text, name_, faults_);
        // If the file is not valid YAML, further errors about its keys would be misleading.
        if (!faults_.empty() && root.kind == Node::Kind::nothing) return to_error(faults_);
        if (options_.foreign_exceptions) writer.keep_java_classes();
        writer.read_file(root);
        writer.read_environment(options_.environment);
        writer.read_sets(options_.sets);
        return finish(writer, warnings, others_can_read, is_file_);
    }

    Result<Settings> run_spring() {
        const auto read = [](const std::string& path) -> Result<std::string> {
            auto file = read_file(path, largest_file, "check the path");
            if (!file) return Error(file.error());
            return std::move(file->text);
        };
        std::vector<std::string> spring_sets, own_sets;
        for (const std::string& set : options_.sets)
            (set.starts_with("spring.") ? spring_sets : own_sets).push_back(set);
        std::vector<Diagnostic> warnings;
        const auto properties = spring::read_service(name_, read, spring_sets, faults_, warnings);
        if (!faults_.empty()) return to_error(faults_);
        settings_.keys = std::make_shared<const KeyTree>(options_.drivers);
        SourceMerger writer(settings_.keys->root(), faults_, warnings, options_.environment);
        spring::read_own_keys(properties, settings_.keys->root(), writer);
        writer.read_environment(options_.environment);
        writer.read_sets(own_sets);
        spring::borrow_connections(properties, name_, writer, faults_);
        // The options of a URL are meant for the service's JDBC driver, so the ignored ones get no warning.
        std::vector<Diagnostic> ignored_options;
        translate_connections(writer.all(), options_.drivers, faults_, ignored_options);
        if (!faults_.empty()) return to_error(faults_);
        return finish(writer, warnings, false, false);  // the service's paths start at its working directory
    }

private:
    Result<Settings> finish(SourceMerger& writer, std::vector<Diagnostic>& warnings, bool others_can_read,
                            bool owns_paths) {
        const auto faults_before = faults_.size();
        translate_connections(writer.all(), options_.drivers, faults_, warnings);
        if (options_.foreign_exceptions)
            for (auto& [path, written] : writer.all())
                if (written.row) adopt_foreign_exceptions(written.row->path, written.value, written.at, warnings);
        for (const auto& warning : warnings) settings_.warnings.push_back(warning.text());
        // If a connection could not be read, skip the checks that would report each of its keys as missing.
        const bool connections_read = faults_.size() == faults_before;
        apply(writer.all());
        if (connections_read) {
            finish_data_sources();
            finish_locks();
            check_drivers(writer.all());
            for (auto& [name, source] : settings_.data_sources) find_driver_files("datasources." + name, source);
            for (auto& [name, service] : settings_.locks) find_driver_files("locks." + name, service);
            find_driver_files("lock", settings_.lock);
            if (owns_paths)
                for (auto& [name, source] : settings_.data_sources) find_sqlite_file(name, source);
        }
        read_secrets(others_can_read);
        check_cors();
        caution_about_own_rows();
        if (faults_.empty()) faults_ = contradictions_written(settings_);
        if (!faults_.empty()) {
            std::ranges::stable_sort(
                faults_, {}, [](const Diagnostic& fault) { return std::pair(fault.at.line == 0, fault.at.line); });
            return to_error(faults_);
        }
        return std::move(settings_);
    }

    void apply(const std::map<std::string, Written>& all) {
        // Apply the profile first, because all other values override it.
        if (const auto profile = all.find("profile"); profile != all.end()) {
            put(profile->first, profile->second);
            for (const auto& [key, value] : profile_values(settings_.defaults.profile)) {
                if (auto complaint = assign(*find_row(key), {settings_, settings_.defaults, {}}, value))
                    blame({}, key, *complaint);
            }
        }
        for (const auto& [path, written] : all) put(path, written);
    }

    void put(const std::string& path, const Written& written) {
        settings_.where.insert_or_assign(path, written.at);
        if (written.expanded) expanded_.insert(path);
        if (!written.row) return put_driver_key(path, written);
        std::optional<Complaint> complaint;
        if (written.row->adapter) {
            OperationSettings scratch;
            complaint = assign(*written.row, {settings_, scratch, {}}, written.value);
            settings_.adapter_values.insert_or_assign(path, written.value);
            if (const auto name = name_in(written); !name.empty())
                settings_.adapter_names[path.substr(0, written.row->path.find(".<name>"))].emplace(name);
            if (written.row->path.ends_with(".<key>"))
                settings_.adapter_names[dotted({written.path.begin(), written.path.end() - 1})].insert(
                    written.path.back());
        } else if (written.path[0] == "operations") {
            if (!written.section.empty()) {
                settings_.adapter_names[written.section].insert(written.path[1]);
                settings_.adapter_operations.insert(written.path[1]);
            }
            OperationSettings scratch;
            complaint = assign(*written.row, {settings_, scratch, {}}, written.value);
            const auto key = dotted({written.path.begin() + 2, written.path.end()});
            settings_.operations[written.path[1]].insert_or_assign(key, written.value);
        } else {
            complaint = assign(*written.row, {settings_, settings_.defaults, name_in(written)}, written.value);
        }
        if (!complaint) {
            const Row& row = *written.row;
            // Loaders read these sections only when the engine opens.
            const bool loaded_once = written.path[0] == "plugins" || written.path[0] == "coordinators";
            settings_.shown.insert_or_assign(path, ShownValue{yaml_text(row, written.value), written.value,
                                                              row.operation || (row.adapter && !loaded_once)});
            return warn_about_exception_names(path, written);
        }
        if (written.expanded) complaint = without_value(*complaint, written.value);
        auto at = written.at;
        if (at.line > 0 && complaint->offset > 0) at.column += complaint->offset + (written.quoted ? 1 : 0);
        blame(std::move(at), path, *complaint);
    }

    void warn_about_exception_names(const std::string& path, const Written& written) {
        if (!written.row->path.ends_with("-exceptions")) return;
        for (const auto& name : written.value.items)
            if (auto doubt = check_exception_spelling(name)) warn(written.at, path + ": " + doubt->what, doubt->hint);
    }

    void check_cors() {
        const CorsSettings& cors = settings_.http.cors;
        if (cors.allow_credentials && std::ranges::count(cors.allowed_origins, "*") > 0)
            blame(place("http.cors.allow-credentials"), "http.cors.allow-credentials",
                  {"cannot be combined with the origin \"*\"", "list the origins in http.cors.allowed-origins"});
    }

    // A relative path in the file starts at the file's folder, so that the records do not depend on where the program
    // is started. A database in the working directory is still used, because an empty one would run its retries again.
    void find_sqlite_file(const std::string& name, DataSource& source) {
        namespace fs = std::filesystem;
        const auto written = source.values.find("path");
        if (source.driver != "sqlite" || written == source.values.end()) return;
        const std::string key = "datasources." + name + ".path";
        const bool is_default = !settings_.where.contains(key);
        const fs::path path = platform::native_path(written->second);
        const bool is_file_name = !path.empty() && path != ":memory:" && !written->second.starts_with("file:");
        if (!is_file_name || path.is_absolute() || (!is_default && place(key).line == 0)) return;
        std::error_code failed;
        const fs::path here = fs::absolute(path, failed), beside = fs::absolute(folder_ / path, failed);
        if (fs::weakly_canonical(here, failed) == fs::weakly_canonical(beside, failed)) return;
        const bool is_here = fs::exists(here, failed), is_beside = fs::exists(beside, failed);
        if (is_here && is_beside && !fs::equivalent(here, beside, failed))
            return blame(place(key), key,
                         {"names two databases: " + platform::path_text(here) + " and " + platform::path_text(beside),
                          "write the absolute path of the one that has this service's records"});
        if (is_beside || (!is_here && !is_default)) written->second = platform::path_text(beside);
    }

    // The value of the row's `<name>` in this path.
    static std::string_view name_in(const Written& written) {
        const auto place = written.row->path.find("<name>");
        if (place == std::string_view::npos) return {};
        const auto before = static_cast<std::size_t>(std::ranges::count(written.row->path.substr(0, place), '.'));
        return written.path[before];
    }

    void put_driver_key(const std::string& path, const Written& written) {
        if (written.value.list)
            return blame(written.at, path,
                         {"must be one value, not a list", "a driver's keys accept only single values"});
        auto& source = written.path[0] == "lock"    ? settings_.lock
                       : written.path[0] == "locks" ? settings_.locks[written.path[1]]
                                                    : settings_.data_sources[written.path[1]];
        source.values.insert_or_assign(written.path.back(), written.value.items[0]);
        // Masked until the driver's declaration shows that the key is not a secret.
        settings_.shown.insert_or_assign(path,
                                         ShownValue{yaml_text({.path = {}, .kind = Kind::secret}, {}), written.value});
    }

    void finish_data_sources() {
        auto defaults = default_settings().data_sources;
        if (settings_.data_sources.empty()) settings_.data_sources = defaults;
        for (auto& [name, source] : settings_.data_sources) {
            if (source.driver.empty()) {
                const auto known = defaults.find(name);
                if (known == defaults.end()) {
                    blame(first_place("datasources." + name), "datasources." + name,
                          {"has no driver", "write driver: sqlite, or another one"});
                    continue;
                }
                // The configuration overrides only some keys of the default data source.
                source.driver = known->second.driver;
                if (!settings_.where.contains("datasources." + name + ".create-schema"))
                    source.create_schema = known->second.create_schema;
                source.values.insert(known->second.values.begin(), known->second.values.end());
            }
            tell_driver(source);
        }
    }

    void finish_locks() {
        for (const auto& [name, service] : settings_.locks)
            if (service.driver.empty())
                blame(first_place("locks." + name), "locks." + name,
                      {"has no driver", "write driver: redis, or another one"});
    }

    // Passes `create-schema` on, because a driver may have to create its file before it can open it.
    static void tell_driver(DataSource& source) {
        if (source.create_schema) source.values.insert_or_assign(std::string(create_schema_key), "true");
    }

    void check_drivers(const std::map<std::string, Written>& all) {
        if (!options_.drivers) return;
        const auto& drivers = *options_.drivers;
        for (auto& [name, source] : settings_.data_sources) {
            if (!source.driver.empty())
                check_driver("datasources." + name, source, drivers.stores, drivers.store_keys, "store", all);
        }
        const auto check_lock = [&](const std::string& section, DataSource& service) {
            if (service.driver != "none" && !service.driver.empty())
                check_driver(section, service, drivers.gates, drivers.gate_keys, "lock", all);
        };
        check_lock("lock", settings_.lock);
        for (auto& [name, service] : settings_.locks) check_lock("locks." + name, service);
    }

    template <class Factories, class Keys>
    void check_driver(const std::string& section, DataSource& source, const Factories& factories, const Keys& keys,
                      std::string_view what, const std::map<std::string, Written>& all) {
        if (!factories.contains(source.driver)) {
            std::vector<std::string_view> names;
            std::string list;
            for (const auto& [name, make] : factories) {
                names.push_back(name);
                list += (list.empty() ? "" : ", ") + name;
            }
            const std::string has = "available drivers: " + (list.empty() ? "none" : list);
            // The starter lists a driver that it was built without, with no factory and an empty list of keys.
            if (const auto known = keys.find(source.driver); known != keys.end() && known->second.empty())
                return blame(place(section + ".driver"), section + ".driver",
                             driver_not_built(what, source.driver, has));
            const auto near = nearest(source.driver, names);
            return blame(place(section + ".driver"), section + ".driver",
                         {"this program has no " + std::string(what) + " driver '" + source.driver + "'",
                          (near ? "did you mean '" + std::string(*near) + "'? " : std::string()) + has});
        }
        const auto declared = keys.find(source.driver);
        if (declared == keys.end()) return;
        for (auto& [key, value] : source.values) {
            if (key == create_schema_key) continue;  // already checked by the key table
            const auto path = section + "." + key;
            const auto found = std::ranges::find(declared->second, key, &DriverKey::name);
            if (found == declared->second.end()) {
                std::vector<std::string_view> names;
                for (const auto& known : declared->second) names.push_back(known.name);
                const auto near = nearest(key, names);
                blame(place(path), path,
                      {"driver '" + source.driver + "' has no such key",
                       near ? "did you mean '" + std::string(*near) + "'?"
                            : "docs/reference/configuration.md lists the keys of each driver"});
                continue;
            }
            if (all.contains(path)) check_driver_value(path, *found, value);
        }
        for (const auto& known : declared->second) {
            if (known.required && !source.values.contains(known.name)) {
                blame(first_place(section), section,
                      {"driver '" + source.driver + "' needs the key '" + known.name + "'", known.about});
            }
        }
    }

    // A driver's key is checked as a row of the table would be.
    void check_driver_value(const std::string& path, const DriverKey& key, std::string& value) {
        const Row row = row_of(key);
        OperationSettings scratch;
        value = standard_spelling(row, value);
        if (auto complaint = assign(row, {settings_, scratch, {}}, value))
            blame(place(path), path, expanded_.contains(path) ? without_value(*complaint, value) : *complaint);
        settings_.shown[path].yaml = yaml_text(row, value);
    }

    // A file that is not in the working directory is looked for beside the configuration, so that the subcommands find
    // it from any folder.
    void find_driver_files(const std::string& section, DataSource& source) {
        namespace fs = std::filesystem;
        for (auto& [key, file] : source.values) {
            const bool is_password = key.ends_with("password-file");
            if (file.empty() || !(is_password || (key.starts_with("tls-") && key.ends_with("-file")))) continue;
            const Location at = place(section + "." + key);
            std::error_code failed;
            const fs::path written = platform::native_path(file);
            if (at.line > 0 && !fs::exists(written, failed) && fs::exists(folder_ / written, failed))
                file = platform::path_text(folder_ / written);
            if (is_password && platform::has_world_readable_mode(file)) warn_about_readable_secret(at, file);
        }
    }

    // Container engines mount secrets under /run/secrets, readable by all users of that container.
    void warn_about_readable_secret(const Location& at, const std::string& file) {
        if (!file.starts_with("/run/secrets/"))
            warn(at, "every user of this machine can read the secret in " + file, "chmod o-r " + file);
    }

    void caution_about_own_rows() {
        const SchedulerSettings& scheduler = settings_.scheduler;
        if (!scheduler.own_rows_only) return;
        warn(place("own-rows-only"),
             "own-rows-only: records of an instance that does not restart stay in progress for " +
                 std::to_string(scheduler.own_rows_for.count()) + " ms, or until a duplicate arrives",
             "turn it off: leases already protect running attempts from recovery by other instances");
    }

    void read_secrets(bool others_can_read) {
        read_keys("token.keys", settings_.token.keys, others_can_read);
        check_current("token", "signs", settings_.token);
        read_keys("seal.keys", settings_.seal.keys, others_can_read);
        if (settings_.seal.keys.contains(std::string(payload::no_key)))
            blame(first_place("seal.keys.none"), "seal.keys.none",
                  {"is reserved and means \"no key\"", "give the key another id"});
        if (settings_.seal.current != payload::no_key)
            check_current("seal", "seals", settings_.seal);
        else if (settings_.seal.required)
            blame(place("seal.required"), "seal.required",
                  {"would reject the unsealed records that this instance writes",
                   "set seal.current to a key on every instance first"});
        if (settings_.seal.required && settings_.seal.keys.empty())
            blame(place("seal.required"), "seal.required",
                  {"sealed snapshots need a key", "set seal.keys.<id>.secret-file"});
    }

    void read_keys(const std::string& section, std::map<std::string, KeySecret>& keys, bool others_can_read) {
        const Row& rule = *find_row(section + ".<name>.secret");
        for (auto& [id, key] : keys) {
            const auto path = section + "." + id;
            if (key.file.empty()) {
                if (others_can_read && place(path + ".secret").source == name_ &&
                    !expanded_.contains(path + ".secret")) {
                    warn(place(path + ".secret"),
                         "this file contains a secret, and every user of this machine can read it",
                         "chmod o-r " + name_ + ", or use secret-file");
                }
                continue;
            }
            const auto at = place(path + ".secret-file");
            auto file = read_file(platform::path_text(folder_ / platform::native_path(key.file)), 64 * 1024,
                                  "check the path; a relative one starts at the configuration file's folder");
            if (!file) {
                blame(at, path + ".secret-file", {file.error().message(), file.error().hint()});
                continue;
            }
            if (file->others_can_read) warn_about_readable_secret(at, key.file);
            auto secret = std::move(file->text);
            if (secret.ends_with('\n')) secret.pop_back();
            if (secret.ends_with('\r')) secret.pop_back();
            const auto length = static_cast<std::int64_t>(secret.size());
            if (length < rule.min || length > rule.max) {
                blame(at, path + ".secret-file",
                      {"the secret in " + key.file + " has " + std::to_string(length) + " bytes",
                       std::to_string(rule.min) + " to " + std::to_string(rule.max) + " are needed"});
            }
            key.secret = std::move(secret);
        }
    }

    template <class Section>
    void check_current(const std::string& name, const std::string& does, const Section& section) {
        if (!section.current.empty() && !section.keys.contains(section.current)) {
            blame(place(name + ".current"), name + ".current",
                  {"there is no key '" + section.current + "' under " + name + ".keys", "name one of the keys there"});
        }
        if (section.current.empty() && section.keys.size() > 1) {
            blame(first_place(name + ".keys"), name + ".keys",
                  {"has several keys", "set " + name + ".current to the key that " + does});
        }
    }

    Location place(const std::string& path) const {
        const auto found = settings_.where.find(path);
        return found == settings_.where.end() ? Location{.source = name_} : found->second;
    }
    Location first_place(const std::string& section) const {
        for (const auto& [path, at] : settings_.where) {
            if (path.starts_with(section + ".")) return at;
        }
        return {.source = name_};
    }

    void blame(Location at, const std::string& path, Complaint complaint) {
        faults_.push_back({std::move(at), path + ": " + complaint.what, std::move(complaint.hint)});
    }
    void warn(Location at, std::string what, std::string hint) {
        settings_.warnings.push_back(Diagnostic{std::move(at), std::move(what), std::move(hint)}.text());
    }

    const LoadOptions& options_;
    std::string name_;
    bool is_file_;
    std::filesystem::path folder_;
    std::set<std::string> expanded_;  // paths whose value came from a `${NAME}`
    Settings settings_;
    std::vector<Diagnostic> faults_;
};

}  // namespace

std::map<std::string, std::string> process_environment() {
    std::map<std::string, std::string> found;
    for (const std::string& text : platform::environment()) {
        const auto equals = text.find('=');
        if (!text.starts_with("NEBIS__") || equals == std::string_view::npos) continue;
        found.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
    return found;
}

Result<Settings> load(const std::string& path, const LoadOptions& options) {
    // A Spring Boot service's configuration; see docs/operate/records.md.
    if (constexpr std::string_view prefix = "spring:"; path.starts_with(prefix)) {
        LoadOptions for_java = options;
        for_java.foreign_exceptions = true;
        return Loader(for_java, path.substr(prefix.size()), true).run_spring();
    }
    auto file = read_file(path, largest_file, "check the path, or create the file; an empty file selects all defaults");
    if (!file) return Error(file.error());
    return Loader(options, path, true).run(file->text, file->others_can_read);
}

Result<Settings> load_text(std::string_view text, const std::string& name, const LoadOptions& options) {
    return Loader(options, name, false).run(text, false);
}

LoadOptions load_options(const OpenOptions& options, const Drivers* drivers) {
    LoadOptions load{.sets = options.sets, .drivers = drivers};
    if (options.use_environment) load.environment = process_environment();
    return load;
}

}  // namespace nebis::config
