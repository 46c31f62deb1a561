// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/request.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace nebis::identify {

class NoiseFilter;

/// The scheme of a request that is hashed as it was received. The rules are those of scheme 3.
inline constexpr std::uint8_t received_scheme = 4;

/// What a language binding or the gateway knows about a request besides the fields of `Request`.
struct RequestForms {
    struct Caller {
        std::string principal;
        std::string tenant;
    };

    /// Set by the gateway.
    struct Proxied {
        /// Takes the place of `Request::binding` in scheme 4. It also covers the host, tenant and account.
        std::array<unsigned char, 16> binding = {};
        /// How many stored redirects led to this request. Each step has its own record under the one key.
        unsigned redirects = 0;
        std::string marks = {};  ///< of the fields that `binding` covers; see senders/field_marks.hpp

        /// For a webhook whose provider tells endpoints apart by their query. Release 0.4.0 gave them all one key.
        enum class Endpoint : std::uint8_t {
            none,
            plain,  ///< it has no query and keeps that key, as a first origin does
            own,    ///< it has its own key, and reserves that of release 0.4.0
        };
        Endpoint endpoint = Endpoint::none;
        std::string principal_of_0_4 = {};   ///< set if it is neither the request's nor that of `previous_caller`
        std::vector<Header> forwarded = {};  ///< stored with the claim; see forwarded.hpp
    };
    /// For a message from a broker that has virtual hosts or namespaces. See admin/consumers/origins.hpp.
    struct Origin {
        std::string name;  ///< part of the trace id; empty for the operation's first origin
        bool redelivered = false;
        std::vector<std::string> earlier_names = {};  ///< `name` under each of the operation's previous names
    };

    /// The content as an earlier release of the binding described it. Its key is `previous_key`.
    struct Earlier {
        std::string body;
        std::optional<Request> received = {};     ///< the release before that one hashed `body`
        std::optional<Header> previous_key = {};  ///< of the release before that one
        std::function<std::string(const NoiseFilter&)> binary_body = {};
    };

    std::optional<Proxied> proxied = {};

    /// The request from which a framework made the arguments. It is hashed in their place. Key rules still read the
    /// arguments, and records of earlier schemes are compared with them.
    std::optional<Request> received = {};
    /// `received` as an earlier release of the binding made it, if that differs.
    std::optional<Request> previous_received = {};
    /// Release 0.7.0 hashed the arguments themselves. That is so for protobuf messages in Java.
    bool received_is_new = false;
    /// The caller as an earlier release of the binding named it, if that differs.
    std::optional<Caller> previous_caller = {};
    /// The header with the binding's own key as an earlier release made it, if that differs.
    std::optional<Header> previous_key = {};
    /// The earlier keys, callers and forms are those of a C program's own releases, which only it can end.
    bool are_of_program = false;
    /// The arguments may differ between retries, so an earlier scheme's hash of them cannot show a mismatch.
    bool arguments_vary = false;
    /// An earlier release of the binding made the key without the request's headers.
    bool headers_are_new = false;
    bool marks_writes = false;  ///< see runtime/attempt/write_marks.hpp
    /// For a broker's message: a digest of its address and type. It replaces the second half of the scheme 3 hash.
    std::optional<std::array<unsigned char, 16>> envelope = {};
    /// For a broker's message: the key that takes the place of the content's hash.
    std::string message_key = {};
    /// The forms come from the C API, which release 0.1.0 did not have.
    bool from_binding = false;
    /// For a body that is a JSON copy of a binary message: returns that message's canonical bytes, without the noise.
    /// They are hashed in its place.
    std::function<std::string(const NoiseFilter&)> binary_body = {};
    /// Business fields that the program has computed itself.
    std::vector<Header> fields = {};
    /// For a body that is an encoded copy: the size of the original, to which the limit applies.
    std::optional<std::size_t> sent_bytes = {};
    std::optional<Origin> origin = {};
    std::shared_ptr<const Earlier> earlier = {};
};

/// Stored with the claims and responses of an operation's first origin, to tell them from those of a release without
/// origins.
inline constexpr std::string_view first_origin_header = "Nebis-First-Origin";

inline std::size_t sent_size(const Request& request) noexcept {
    return request.forms ? request.forms->sent_bytes.value_or(request.body.size()) : request.body.size();
}

inline bool has_further_origin(const Request& request) noexcept {
    return request.forms && request.forms->origin && !request.forms->origin->name.empty();
}

inline bool is_of_first_origin(const Response& stored) noexcept {
    return std::ranges::find(stored.headers, first_origin_header, &Header::name) != stored.headers.end();
}

inline const RequestForms::Proxied* proxied_form(const Request& request) noexcept {
    return request.forms && request.forms->proxied ? &*request.forms->proxied : nullptr;
}

inline bool has_endpoint(const Request& request, RequestForms::Proxied::Endpoint endpoint) noexcept {
    return proxied_form(request) && proxied_form(request)->endpoint == endpoint;
}

inline const Request* received_form(const Request& request) noexcept {
    return request.forms && request.forms->received ? &*request.forms->received : nullptr;
}

inline bool has_binary_body(const Request& request) noexcept { return request.forms && request.forms->binary_body; }
inline bool has_envelope(const Request& request) noexcept { return request.forms && request.forms->envelope; }
inline bool has_earlier_content(const Request& request) noexcept { return request.forms && request.forms->earlier; }

/// The request with the key and the content that an earlier release of the binding gave it. It must have forms.
inline Request with_earlier_forms(Request request) {
    auto forms = std::make_shared<RequestForms>(*request.forms);
    if (const auto key = std::exchange(forms->previous_key, std::nullopt))
        std::ranges::replace_if(
            request.headers, [&](const Header& header) { return header.name == key->name; }, *key);
    if (forms->previous_received) forms->received = std::exchange(forms->previous_received, std::nullopt);
    if (std::exchange(forms->received_is_new, false)) forms->received.reset();
    if (const auto earlier = std::exchange(forms->earlier, nullptr)) {
        request.body = earlier->body;
        forms->received = earlier->received;
        forms->received_is_new = earlier->received.has_value();
        forms->previous_key = earlier->previous_key;
        forms->binary_body = earlier->binary_body;
    }
    request.forms = std::move(forms);
    return request;
}

}  // namespace nebis::identify
