// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace nebis {

namespace identify {
struct RequestForms;
struct Sender;
}  // namespace identify
namespace runtime {
struct SavedCall;
struct StepCall;
}  // namespace runtime

/// One header or form field, with its bytes as received. Lists of them keep their order and repeats.
struct Header {
    std::string name;
    std::string value;
    friend bool operator==(const Header&, const Header&) = default;
};

/// One request, whether it came as a function call, an HTTP request or a message. Adapters fill it in.
///
/// For a function call, `arguments` is true and `body` is a JSON object with one member for each name in
/// `nebis::args(…)`. In a key expression, `#name` is then the argument of that name. For other requests, `#request` and
/// `#body` are the body, and `#headers['name']`, `#query['name']`, `#parameters['name']`, `#path`, `#method`,
/// `#principal` and `#tenant` are the other fields.
///
/// **Threads**: a const Request may be read from many threads.
struct Request {
    std::string method = {};              ///< such as "POST"; empty for function calls and messages
    std::string path = {};                ///< the normalised path; empty for function calls
    std::string query = {};               ///< the raw query without '?'; part of the request hash
    std::string content_type = {};        ///< as received; decides how the body is canonicalised
    std::string body = {};                ///< bytes
    std::vector<Header> headers = {};     ///< names are case-insensitive
    std::string principal = {};           ///< the *authenticated* caller; empty if there is none
    std::string tenant = {};              ///< the authenticated tenant; empty if there is none
    std::string request_id = {};          ///< X-Request-Id, for tracing only; never part of the key
    bool arguments = false;               ///< `body` is the JSON object of a function call's arguments
    std::vector<Header> parameters = {};  ///< decoded route parameters, such as "id" of /orders/{id}
    /// Set by the function wrapper: `body` as release 0.1.0 wrote it, if that differs. It finds that release's records.
    std::string previous_body = {};
    /// Set by the function wrapper: an argument is a derived object whose own members are missing from `body`.
    bool partial_arguments = false;
    /// A digest of the caller's credential, or empty. Its first 16 bytes replace the last 16 of the request hash, so
    /// the same key with another credential is a mismatch. It is never part of the key. `compare: key` ignores it.
    std::string binding = {};
    /// Set by the C API: the request as it was received, and as earlier releases saw it.
    std::shared_ptr<const identify::RequestForms> forms = {};
    /// Set by the entry points for HTTP: who sent the request. It decides who may get the stored response.
    std::shared_ptr<const identify::Sender> sender = {};
    /// Set by `step_request`: the attempt that calls this step.
    std::shared_ptr<const runtime::StepCall> step = {};
    /// Set if the operation has a callback for abandoned requests; see abandoned.hpp.
    std::shared_ptr<const runtime::SavedCall> saved = {};

    /// Returns the route parameter of that name; empty if the route has none.
    std::string_view parameter(std::string_view name) const noexcept {
        for (const auto& one : parameters)
            if (one.name == name) return one.value;
        return {};
    }

    /// Returns the value of a header, or null if it is absent. The name is case-insensitive.
    /// **Errors**: `rejected_input` if the header occurs more than once.
    Result<const std::string*> header(std::string_view name) const;

    /// Returns the scalar at a JSON pointer of the body, such as "/orderId", as text. Strings are unescaped, and
    /// numbers are in canonical decimal form.
    /// **Errors**: `rejected_input` if the value is absent, null, an object or an array, or the body is not JSON, XML,
    /// a form or multipart.
    Result<std::string> text(std::string_view json_pointer) const;
};

}  // namespace nebis
