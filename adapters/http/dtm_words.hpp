// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace nebis::http {

/// dtm treats FAILURE or ONGOING anywhere in a response as the branch's result. Returns equivalent JSON with one letter
/// of each such word escaped.
inline std::string without_dtm_words(std::string json) {
    const auto replace = [&json](std::string_view word, std::string_view escaped) {
        for (auto at = json.find(word); at != std::string::npos; at = json.find(word, at))
            json.replace(at, word.size(), escaped);
    };
    replace("FAILURE", "FA\\u0049LURE");
    replace("ONGOING", "O\\u004eGOING");
    return json;
}

}  // namespace nebis::http
