// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/number.hpp"
#include "nebis/codec.hpp"
#include "nebis/request.hpp"

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

/// Lists of byte strings, as `Codec<std::vector<std::string>>` writes them: "3:tea6:coffee".
namespace nebis::payload {

using Items = std::vector<std::string>;

inline std::string item_list(std::initializer_list<std::string_view> items) {
    std::string list;
    for (const std::string_view item : items) detail::append_item(list, item);
    return list;
}

inline std::string header_list(const std::vector<Header>& headers) {
    std::string list;
    for (const Header& header : headers) list += item_list({header.name, header.value});
    return list;
}

/// A missing or damaged item reads as empty, and makes `ok` false.
class ItemReader {
public:
    explicit ItemReader(std::string_view list) noexcept : rest_(list) {}

    bool ok() const noexcept { return ok_; }
    bool has_more() const noexcept { return ok_ && !rest_.empty(); }

    std::string_view next() {
        std::string_view item;
        ok_ = ok_ && detail::take_item(rest_, item);
        return item;
    }
    template <class T>
    T number() {
        const auto value = base::parse_number<T>(next());
        ok_ = ok_ && value;
        return value.value_or(0);
    }
    Items items() {
        auto all = Codec<Items>::decode(next());
        ok_ = ok_ && all;
        return all ? *std::move(all) : Items();
    }
    std::vector<Header> headers() {
        Items all = items();
        std::vector<Header> pairs;
        for (std::size_t i = 1; i < all.size(); i += 2) pairs.push_back({std::move(all[i - 1]), std::move(all[i])});
        return pairs;
    }

private:
    std::string_view rest_;
    bool ok_ = true;
};

}  // namespace nebis::payload
