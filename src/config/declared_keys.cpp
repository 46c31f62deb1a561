// SPDX-License-Identifier: Apache-2.0
#include "config/declared_keys.hpp"

namespace nebis::config {

Row row_of(const DriverKey& key) {
    Row row{.path = key.name, .min = key.min, .max = key.max, .unset = key.fallback, .about = key.about};
    row.choices.assign(key.choices.begin(), key.choices.end());
    switch (key.kind) {
        case DriverKey::Kind::flag:
            row.kind = Kind::flag;
            row.field = [](Target& t) -> Field { return &t.operation.enabled; };
            break;
        case DriverKey::Kind::integer:
        case DriverKey::Kind::bytes:
            row.kind = key.kind == DriverKey::Kind::bytes ? Kind::bytes : Kind::count;
            row.field = [](Target& t) -> Field { return &t.operation.max_request_bytes; };
            break;
        case DriverKey::Kind::choice:
            row.kind = Kind::choice;
            row.field = [](Target& t) -> Field { return reinterpret_cast<unsigned char*>(&t.operation.scope); };
            break;
        case DriverKey::Kind::list:
            row.kind = Kind::list;
            row.field = [](Target& t) -> Field { return &t.operation.noise; };
            break;
        case DriverKey::Kind::secret:
        case DriverKey::Kind::text:
        case DriverKey::Kind::operation:
            row.kind = key.kind == DriverKey::Kind::secret ? Kind::secret : Kind::text;
            row.field = [](Target& t) -> Field { return &t.operation.table; };
            break;
    }
    return row;
}

KeyTree::KeyTree(const Drivers* drivers) {
    if (!drivers || drivers->adapter_keys.empty()) return;
    plant_table(root_);
    for (const auto& [section, keys] : drivers->adapter_keys) {
        for (DriverKey key : keys) {
            key.name = section + "." + key.name;
            if (key.kind == DriverKey::Kind::operation) {
                for (const Row& row : table())
                    if (row.operation) plant(root_, key.name + "." + std::string(row.path), row);
                continue;
            }
            Row& row = rows_.emplace_back(row_of(keys_.emplace_back(std::move(key))));
            row.adapter = true;
            if (row.kind == Kind::count && row.path.ends_with("-millis")) row.kind = Kind::millis;
            plant(root_, row.path, row);
        }
    }
}

const Row* KeyTree::find_adapter_row(std::string_view path) const {
    constexpr std::string_view name = "<name>";
    for (const Row& row : rows_) {
        const auto at = row.path.find(name);
        if (at == std::string_view::npos
                ? path == row.path
                : path.starts_with(row.path.substr(0, at)) && path.ends_with(row.path.substr(at + name.size())))
            return &row;
    }
    return nullptr;
}

}  // namespace nebis::config
