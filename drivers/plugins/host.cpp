// SPDX-License-Identifier: Apache-2.0
#include "host.hpp"

#include <algorithm>
#include <span>
#include <type_traits>

namespace nebis::plugins {
namespace {

constexpr std::size_t most_headers = 100;
constexpr std::size_t most_bytes = 16 << 20;
constexpr std::size_t longest_error = 1024;

/// Copies the bytes and subtracts their size from `room`.
bool copy_within(nebis_bytes bytes, std::size_t& room, std::string& into) {
    if (bytes.size > room || (!bytes.data && bytes.size > 0)) return false;
    room -= bytes.size;
    into.assign(std::string_view(bytes.data, bytes.size));
    return true;
}

/// A plug-in may copy a client's text into a header, where a line break would start another one.
bool is_one_line(const std::string& text) { return text.find_first_of(std::string_view("\r\n\0", 3)) == text.npos; }

}  // namespace

template <auto Method, class Return, class Argument>
Return Host::guarded(nebis_host* host, Argument argument) noexcept {
    Host& self = *static_cast<Host*>(host);
    try {
        if constexpr (std::is_pointer_v<Argument>) {
            if (!argument) return Return();
        }
        return (self.*Method)(argument);
    } catch (...) {
        self.broken = true;
        return Return();
    }
}

Host::Host(const Settings& settings, const Request* request)
    : nebis_host{guarded<&Host::find_setting>,   guarded<&Host::find_field>, guarded<&Host::find_header>,
                 guarded<&Host::find_parameter>, guarded<&Host::keep_key>,   guarded<&Host::keep_response>,
                 guarded<&Host::keep_error>},
      settings_(settings),
      request_(request) {
    if (!request) return;
    headers_.reserve(request->headers.size());
    for (const Header& one : request->headers) headers_.push_back({bytes_of(one.name), bytes_of(one.value)});
    parameters_.reserve(request->parameters.size());
    for (const Header& one : request->parameters) parameters_.push_back({bytes_of(one.name), bytes_of(one.value)});
    view_ = {.size = sizeof view_,
             .key = {"", 0},
             .method = bytes_of(request->method),
             .path = bytes_of(request->path),
             .query = bytes_of(request->query),
             .content_type = bytes_of(request->content_type),
             .body = bytes_of(request->body),
             .headers = headers_.data(),
             .header_count = headers_.size(),
             .principal = bytes_of(request->principal),
             .tenant = bytes_of(request->tenant),
             .request_id = bytes_of(request->request_id),
             .arguments = request->arguments ? 1 : 0,
             .parameters = parameters_.data(),
             .parameter_count = parameters_.size(),
             .received = nullptr,
             .previous_principal = {},
             .previous_tenant = {},
             .flags = 0,
             .fields = nullptr,
             .field_count = 0,
             .message = nullptr,
             .sender = nullptr,
             .parent = nullptr,
             .item = {},
             .step_arguments = {},
             .saved_arguments = {},
             .previous_key = {}};
}

nebis_bytes Host::missing(std::string message) {
    lookup_error = Error(ErrorKind::rejected_input, std::move(message)).with_code("key-missing");
    return {};
}

nebis_bytes Host::find_setting(const char* name) {
    settings_read.emplace_back(name);
    const auto found = settings_.find(name);
    return found == settings_.end() ? nebis_bytes{} : bytes_of(found->second);
}

nebis_bytes Host::find_field(const char* pointer) {
    if (!request_) return {};
    auto text = request_->text(pointer);
    if (text) return bytes_of(fields_.emplace_front(*std::move(text)));
    lookup_error = std::move(text).error();
    return {};
}

nebis_bytes Host::find_header(const char* name) {
    if (!request_) return {};
    auto value = request_->header(name);
    if (value) return *value ? bytes_of(**value) : missing("the header " + std::string(name) + " is missing");
    lookup_error = std::move(value).error();
    return {};
}

nebis_bytes Host::find_parameter(const char* name) {
    if (!request_) return {};
    const auto found = std::ranges::find(request_->parameters, name, &Header::name);
    if (found == request_->parameters.end()) return missing("the route has no parameter " + std::string(name));
    return bytes_of(found->value);
}

void Host::keep_key(nebis_bytes bytes) {
    std::size_t room = most_bytes;
    if (!copy_within(bytes, room, key)) broken = true;
}

void Host::keep_response(const nebis_response* given) {
    response.reset();
    if (given->status < 200 || given->status > 599) return;
    if (given->header_count > (given->headers ? most_headers : 0)) return;
    Response copy;
    copy.status = given->status;
    std::size_t room = most_bytes;
    for (const nebis_header& one : std::span(given->headers, given->header_count)) {
        Header& kept = copy.headers.emplace_back();
        if (!copy_within(one.name, room, kept.name) || !copy_within(one.value, room, kept.value)) return;
        if (kept.name.empty() || !is_one_line(kept.name) || !is_one_line(kept.value)) return;
    }
    if (copy_within(given->body, room, copy.body)) response = std::move(copy);
}

void Host::keep_error(const char* message) { error = std::string_view(message).substr(0, longest_error); }

}  // namespace nebis::plugins
