// SPDX-License-Identifier: Apache-2.0
#include "config/spring/profiles.hpp"

#include "base/ascii.hpp"
#include "base/platform/files.hpp"
#include "base/platform/process.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

namespace nebis::config::spring {
namespace {

using platform::environment_variable;
using platform::native_path;
using platform::path_text;
using Profiles = std::vector<std::string>;
constexpr std::size_t most_profiles = 64;
constexpr std::size_t most_files = 256;

/// Evaluates an expression such as "prod & !(eu | us), test".
bool matches(std::string_view expression, const Profiles& active) {
    expression = base::trim(expression);
    for (const char operation : {',', '|', '&'}) {
        int depth = 0;
        for (std::size_t at = 0; at < expression.size(); ++at) {
            depth += expression[at] == '(' ? 1 : expression[at] == ')' ? -1 : 0;
            if (depth != 0 || expression[at] != operation) continue;
            const bool left = matches(expression.substr(0, at), active);
            const bool right = matches(expression.substr(at + 1), active);
            return operation == '&' ? left && right : left || right;
        }
    }
    if (expression.starts_with('!')) return !matches(expression.substr(1), active);
    if (expression.starts_with('(')) return matches(expression.substr(1, expression.size() - 2), active);
    return std::ranges::count(active, expression) > 0;
}

void activate(const std::string& names, const Properties& properties, Profiles& active) {
    for (const std::string& name : words_of(names, ",")) {
        if (active.size() == most_profiles || std::ranges::count(active, name) > 0) continue;
        active.push_back(name);
        activate(properties.text("spring.profiles.group." + name), properties, active);
    }
}

Profiles active_profiles(const Properties& properties) {
    Profiles active;
    for (const Property& property : properties.all())
        if (uniform(property.name) == "springprofilesinclude")
            activate(properties.resolve(property), properties, active);
    activate(properties.text("spring.profiles.active"), properties, active);
    if (active.empty()) activate(properties.text("spring.profiles.default"), properties, active);
    if (active.empty()) activate("default", properties, active);
    return active;
}

Document spring_variables() {
    Document variables;
    for (std::string_view value : platform::environment()) {
        const std::string name(base::next_piece(value, '='));
        if (name.starts_with("SPRING_") || name.starts_with("NEBIS_IDEMPOTENT_") || name == "NEBIS_DEFAULTS" ||
            name.starts_with("FORGEADMIN_IDEMPOTENT_"))
            variables.push_back({name, std::string(value), {"environment variable " + name}});
    }
    return variables;
}

/// Those that exist, in rising precedence.
std::vector<std::string> files_named(const std::string& stem) {
    std::vector<std::string> files;
    std::error_code ignored;
    for (const char* extension : {".yaml", ".yml", ".properties"})
        if (std::filesystem::exists(native_path(stem + extension), ignored)) files.push_back(stem + extension);
    return files;
}

bool has_profile_files(const std::filesystem::path& stem) {
    std::error_code ignored;
    const std::filesystem::directory_iterator folder(std::filesystem::absolute(stem, ignored).parent_path(), ignored);
    return std::any_of(begin(folder), end(folder), [&](const auto& entry) {
        return path_text(entry.path().filename()).starts_with(path_text(stem.filename()) + "-");
    });
}

/// One pass over the files. Without `active` profiles, it takes only the documents that apply to all.
struct Pass {
    const FileReader& read;
    const Document& overrides;
    Profiles active;
    std::vector<Diagnostic>& faults;
    std::vector<Diagnostic> warnings = {};
    Properties properties{faults};
    std::set<std::string> seen = {};
    bool skipped_a_document = false;

    void add_file(const std::string& file) {
        if (!seen.insert(file).second) return;
        if (seen.size() > most_files) return faults.push_back({{file}, "more than 256 files", "import fewer"});
        const auto text = read(file);
        if (!text) return faults.push_back({{"--config"}, text.error().message(), text.error().hint()});
        for (const Document& document : read_documents(*text, file, faults)) {
            Properties own(faults);
            own.add(document);
            if (!applies(own)) {
                skipped_a_document = true;
                continue;
            }
            properties.add(document);
            if (const Property* imports = own.find("spring.config.import"))
                for (const std::string& location : words_of(imports->value, ",;"))
                    add_import({imports->name, location, imports->at});
        }
    }

    bool applies(const Properties& document) const {
        const std::string platform = uniform(document.text("spring.config.activate.on-cloud-platform"));
        if (!platform.empty() && platform != (environment_variable("KUBERNETES_SERVICE_HOST") ? "kubernetes" : "none"))
            return false;
        std::string condition = document.text("spring.config.activate.on-profile");
        if (condition.empty()) condition = document.text("spring.profiles");
        return condition.empty() || (!active.empty() && matches(condition.substr(0, 1024), active));
    }

    void add_import(Property location) {
        const bool optional = location.value.starts_with("optional:");
        for (const std::string_view prefix : {"optional:", "classpath:/", "classpath:", "file:"})
            if (location.value.starts_with(prefix)) location.value.erase(0, prefix.size());
        if (location.value.find(':') < location.value.find("${") || location.value.ends_with(']') ||
            location.value.ends_with('/'))
            return warnings.push_back({location.at, "an import that is not a YAML or .properties file is not read",
                                       "if it sets a connection or a key of Nebis, pass that with --set"});
        Properties known = properties;
        known.add(overrides);
        const auto path = native_path(location.at.source).parent_path() / native_path(known.resolve(location));
        std::error_code ignored;
        if (!optional || std::filesystem::exists(path, ignored)) add_file(path_text(path.lexically_normal()));
        for (const std::string& profile : active)
            for (const auto& file : files_named(path_text(path.parent_path() / path.stem()) + "-" + profile))
                add_file(file);
    }
};

}  // namespace

Properties read_service(const std::string& file, const FileReader& read, const std::vector<std::string>& sets,
                        std::vector<Diagnostic>& faults, std::vector<Diagnostic>& warnings) {
    const std::filesystem::path path = native_path(file);
    const std::string name = path_text(path.stem());
    std::string stem = path_text(path.parent_path() / path.stem());
    Document overrides = spring_variables();
    std::vector<std::string> files = files_named(stem);
    if (std::ranges::count(files, stem + path_text(path.extension())) == 0) {
        files = {file};
    } else if (name.starts_with("application-")) {
        overrides.push_back({"spring.profiles.active", name.substr(name.find('-') + 1), {file}});
        stem = path_text(path.parent_path() / "application");
        files = files_named(stem);
    }
    for (std::string_view value : sets) {
        const std::string key(base::next_piece(value, '='));
        overrides.push_back({key, std::string(value), {"--set " + key}});
    }
    const auto run = [&](const Profiles& active) {
        Pass pass{read, overrides, active, faults};
        for (const std::string& one : files) pass.add_file(one);
        for (const std::string& profile : active)
            for (const std::string& one : files_named(std::string(stem).append("-").append(profile)))
                pass.add_file(one);
        pass.properties.add(overrides);
        return pass;
    };
    const Properties common = run({}).properties;
    const Profiles active = active_profiles(common);
    if (!faults.empty()) return Properties(faults);
    Pass pass = run(active);
    // With a missing or misspelled profile, the absence of a database does not show that the service has none.
    const bool profile_applied = pass.properties.all().size() > common.all().size();
    if (!pass.warnings.empty() ||
        (!profile_applied && (pass.skipped_a_document || has_profile_files(native_path(stem)))))
        pass.properties.mark_partial();
    warnings.insert(warnings.end(), pass.warnings.begin(), pass.warnings.end());
    return std::move(pass.properties);
}

}  // namespace nebis::config::spring
