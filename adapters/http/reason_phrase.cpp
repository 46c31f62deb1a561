// SPDX-License-Identifier: Apache-2.0
#include "reason_phrase.hpp"

#include <boost/beast/http/status.hpp>

#include <ostream>  // the header above needs it

namespace nebis::http {

std::string_view reason_phrase(int status) noexcept {
    // Names from RFC 9110 and RFC 8470 that older versions of Beast do not have.
    if (status == 413) return "Content Too Large";
    if (status == 422) return "Unprocessable Content";
    if (status == 425) return "Too Early";
    const auto known = boost::beast::http::int_to_status(static_cast<unsigned>(status));
    if (known == boost::beast::http::status::unknown) return "";  // the phrase may be empty (RFC 9112, 4)
    const auto phrase = boost::beast::http::obsolete_reason(known);
    return {phrase.data(), phrase.size()};
}

}  // namespace nebis::http
