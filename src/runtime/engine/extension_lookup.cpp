// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/extension_lookup.hpp"

#include "config/diagnostics.hpp"
#include "config/key_names.hpp"
#include "nebis/configuration.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis::runtime {
namespace {

/// Looks up the extensions of one operation and collects an error for each missing name.
class ExtensionLookup {
public:
    ExtensionLookup(const config::Settings& all, const std::string& operation) : all_(all), operation_(operation) {}

    template <class Map>
    typename Map::mapped_type find(const std::string& name, const Map& registered, const std::string& key) {
        const auto found = registered.find(name);
        if (found != registered.end() && found->second) return found->second;
        std::vector<std::string_view> names;
        std::string list;
        for (const auto& [known, object] : registered) {
            if (!object) continue;
            names.push_back(known);
            list += (list.empty() ? "" : ", ") + known;
        }
        const auto near = config::nearest(name, names);
        const char* const remedy =
            key == "redactor" ? "add it to Drivers before opening the engine"
            : key == "transaction-hooks"
                ? "set it up under `coordinators`, or add it to Drivers before opening the engine"
                : "load a plug-in that provides it under `plugins`, or add it to Drivers before opening the engine";
        errors_.push_back({config::place_of(all_, operation_, key),
                           key + ": '" + name + "' is not registered (operation '" + operation_ + "')",
                           (near ? "did you mean '" + std::string(*near) + "'? " : std::string()) +
                               "registered names: " + (list.empty() ? "none" : list) + "; " + remedy});
        return nullptr;
    }

    template <class T, class Map>
    void fill(config::Extension<T>& extension, const Map& registered, const std::string& key) {
        if (!extension.object && !extension.name.empty()) extension.object = find(extension.name, registered, key);
    }

    Result<void> result() const {
        if (!errors_.empty()) return config::to_error(errors_);
        return {};
    }

private:
    const config::Settings& all_;
    const std::string& operation_;
    std::vector<config::Diagnostic> errors_;
};

}  // namespace

Result<Drivers> load_extensions(const Configuration& configuration, const Drivers& drivers) {
    Drivers loaded = drivers;
    loaded.loaders.clear();
    for (const auto& load : drivers.loaders)
        if (auto done = load(configuration, loaded); !done) return std::move(done).error();
    return loaded;
}

Result<void> find_extensions(const config::Settings& all, config::OperationSettings& settings, const Drivers& drivers) {
    ExtensionLookup names(all, settings.operation);
    names.fill(settings.response_producer, drivers.response_producers, "response-producer");
    names.fill(settings.exception_classifier, drivers.exception_classifiers, "exception-classifier");
    names.fill(settings.outcome_resolver, drivers.outcome_resolvers, "outcome-resolver");
    names.fill(settings.transaction_hooks, drivers.transaction_hooks, "transaction-hooks");
    names.fill(settings.redactor, drivers.redactors, "redactor");
    return names.result();
}

Result<std::shared_ptr<const KeyGenerator>> find_generator(const config::Settings& all,
                                                           const config::OperationSettings& settings,
                                                           const Drivers& drivers) {
    if (settings.key_generator || settings.key.kind() != KeyRule::Kind::generator) return settings.key_generator;
    ExtensionLookup names(all, settings.operation);
    auto found = names.find(settings.key.text(), drivers.key_generators, "key-generator");
    if (auto all_found = names.result(); !all_found) return std::move(all_found).error();
    return found;
}

}  // namespace nebis::runtime
