// SPDX-License-Identifier: Apache-2.0
#include "http_client/url.hpp"

#include "base/ascii.hpp"

#include <curl/curl.h>

#include <memory>
#include <new>

namespace nebis::http_client {
namespace {

using CurlText = std::unique_ptr<char, decltype(&curl_free)>;

}  // namespace

std::optional<Url> parse_url(const std::string& text) {
    const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), &curl_url_cleanup);
    if (!url) throw std::bad_alloc();
    if (!base::is_printable(text) || curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK)
        return std::nullopt;
    const auto part = [&](CURLUPart which) -> std::optional<std::string> {
        char* found = nullptr;
        if (curl_url_get(url.get(), which, &found, CURLU_DEFAULT_PORT) != CURLUE_OK) return std::nullopt;
        return CurlText(found, &curl_free).get();
    };
    return Url{part(CURLUPART_SCHEME).value_or(""), part(CURLUPART_HOST).value_or(""),
               part(CURLUPART_PORT).value_or(""), part(CURLUPART_USER) || part(CURLUPART_PASSWORD)};
}

std::string url_encoded(const std::string& text) {
    const CurlText encoded(curl_easy_escape(nullptr, text.c_str(), 0), &curl_free);
    if (!encoded) throw std::bad_alloc();
    return encoded.get();
}

}  // namespace nebis::http_client
