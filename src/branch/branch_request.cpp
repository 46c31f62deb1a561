// SPDX-License-Identifier: Apache-2.0
#include "branch/branch_request.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"

namespace nebis::branch {
namespace {

constexpr std::size_t longest_plain_key = 128;

std::string key_part(std::string_view text) {
    std::string out;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        if (base::is_alpha(c) || base::is_digit(c) || std::string_view("-_.:").find(c) != std::string_view::npos)
            out += c;
        else
            out += '%' + base::to_hex({&byte, 1});
    }
    return out;
}

}  // namespace

Result<Request> request_for(const BranchCall& call, const std::vector<std::string>& business_key) {
    Request request{.content_type = call.payload.empty() ? "" : "application/json",
                    .body = call.payload,
                    .parameters = {{"transaction", call.transaction}, {"branch", call.branch}}};
    std::string key = key_part(call.transaction);
    if (business_key.empty()) key += '/' + key_part(call.branch);
    for (const std::string& pointer : business_key) {
        const auto value = request.text(pointer);
        if (!value) return Error(ErrorKind::rejected_input, "the payload lacks the business key " + pointer);
        key += "/=" + key_part(*value);
    }
    if (key.size() > longest_plain_key) key = base::to_hex(base::sha256(key));
    request.headers.push_back({key_header, '"' + key + '"'});
    return request;
}

Request without_payload(const Request& request) {
    return {.headers = request.headers, .parameters = request.parameters};
}

}  // namespace nebis::branch
