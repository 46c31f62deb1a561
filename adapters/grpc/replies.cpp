// SPDX-License-Identifier: Apache-2.0
#include "replies.hpp"

#include "base/ascii.hpp"
#include "base/credential_headers.hpp"
#include "base/digest.hpp"
#include "base/number.hpp"
#include "grpc_codes.hpp"

#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>

namespace nebis::rpc::detail {
namespace {

using google::protobuf::UnknownFieldSet;
using grpc::StatusCode;

// The headers of a stored response. Records outlive releases, so these names must not change.
constexpr std::string_view code_header = "grpc-status";
constexpr std::string_view message_header = "grpc-message";
constexpr std::string_view details_header = "grpc-status-details-bin";
constexpr std::string_view trailer_prefix = "trailer-";

/// Clients refuse more than 8 KiB of trailers. A message travels twice, once of them percent-encoded.
constexpr std::size_t max_message_bytes = 1024;

/// The HTTP status of each gRPC code, as in google/rpc/code.proto. The record shows it to operators.
constexpr std::array http_statuses{200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401};

// The google.rpc messages are written by field number. Generated classes would clash with the program's own copy.
std::string wire_bytes(const UnknownFieldSet& fields) {
    std::string bytes;
    fields.SerializeToString(&bytes);
    return bytes;
}

std::string wire_pair(const std::string& first, const std::string& second) {
    UnknownFieldSet pair;
    pair.AddLengthDelimited(1, first);
    pair.AddLengthDelimited(2, second);
    return wire_bytes(pair);
}

std::string error_info(std::string reason, const std::string& request_id) {
    for (char& c : reason) c = c == '-' ? '_' : base::upper(c);
    UnknownFieldSet info;
    info.AddLengthDelimited(1, reason);
    info.AddLengthDelimited(2, "nebis");
    if (!request_id.empty()) info.AddLengthDelimited(3, wire_pair("request_id", request_id));
    return wire_pair("type.googleapis.com/google.rpc.ErrorInfo", wire_bytes(info));
}

std::string retry_info(std::chrono::milliseconds delay) {
    UnknownFieldSet duration;
    duration.AddVarint(1, static_cast<std::uint64_t>(delay.count() / 1000));
    duration.AddVarint(2, static_cast<std::uint64_t>(delay.count() % 1000 * 1'000'000));
    UnknownFieldSet info;
    info.AddLengthDelimited(1, wire_bytes(duration));
    return wire_pair("type.googleapis.com/google.rpc.RetryInfo", wire_bytes(info));
}

std::string stored_value(const Header& header) {
    if (!header.name.ends_with("-bin")) return header.value;
    std::string bytes;
    return base::from_base64url(header.value, bytes) ? bytes : std::string();
}

std::optional<Ending> from_operator(const Response& response, Message& reply) {
    if (response.status >= 400) {
        const std::string text = remote::shortened(response.body, max_message_bytes);
        return Ending{{static_cast<StatusCode>(remote::grpc_code_of_refusal(response.status)), text}};
    }
    // An empty body must not pass for a reply whose fields are all zero.
    if (base::trim(response.body).empty() && reply.GetDescriptor()->field_count() == 0) return Ending{};
    if (!google::protobuf::util::JsonStringToMessage(response.body, &reply).ok()) return std::nullopt;
    return Ending{};
}

/// The engine does not recognize these, because their stored names have a prefix.
bool is_credential_trailer(std::string_view name) noexcept {
    constexpr std::string_view binary_suffix = "-bin";
    if (name.ends_with(binary_suffix)) name.remove_suffix(binary_suffix.size());
    return base::is_credential_header(name);
}

}  // namespace

bool is_allowed_trailer(const Header& trailer) noexcept {
    const std::string& name = trailer.name;
    if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != name.npos) return false;
    if (name.starts_with("grpc-") || name.starts_with("idempotency-")) return false;
    return name.ends_with("-bin") || base::is_printable(trailer.value);
}

Response to_stored(const Ending& ending, const Message& reply) {
    const grpc::Status& status = ending.status;
    const auto code = static_cast<std::size_t>(status.error_code());
    Response response;
    response.status = http_status_of(ending.status);
    response.headers.push_back({std::string(code_header), std::to_string(code)});
    if (status.ok()) {
        response.body = reply.SerializePartialAsString();
    } else {
        response.headers.push_back({std::string(message_header), status.error_message()});
        if (const std::string details = status.error_details(); !details.empty())
            response.headers.push_back({std::string(details_header), base::to_base64url(details)});
    }
    for (const auto& [name, value] : ending.trailers) {
        if (is_credential_trailer(name)) continue;
        const bool binary = name.ends_with("-bin");
        response.headers.push_back({std::string(trailer_prefix) + name, binary ? base::to_base64url(value) : value});
    }
    return response;
}

std::optional<Ending> from_stored(const Response& response, Message& reply) {
    std::optional<unsigned> code;
    std::string message;
    std::string details;
    Ending ending;
    for (const Header& header : response.headers) {
        if (header.name == code_header) code = base::parse_number<unsigned>(header.value);
        if (header.name == message_header) message = header.value;
        if (header.name == details_header) details = stored_value(header);
        if (!header.name.starts_with(trailer_prefix)) continue;
        Header trailer{header.name.substr(trailer_prefix.size()), stored_value(header)};
        if (is_allowed_trailer(trailer) && !is_credential_trailer(trailer.name))
            ending.trailers.push_back(std::move(trailer));
    }
    reply.Clear();
    if (!code) return from_operator(response, reply);
    if (*code == 0) return reply.ParsePartialFromString(response.body) ? std::optional(ending) : std::nullopt;
    ending.status = {*code < http_statuses.size() ? static_cast<StatusCode>(*code) : StatusCode::UNKNOWN, message,
                     details};
    return ending;
}

bool has_stored_status(const Response& response) noexcept {
    return std::ranges::any_of(response.headers, [](const Header& header) { return header.name == code_header; });
}

Certainty certainty_after_rollback(const grpc::Status& status) noexcept {
    const bool fault = status.error_code() == StatusCode::INTERNAL || status.error_code() == StatusCode::DATA_LOSS;
    return fault ? Certainty::not_executed : Certainty::rejected;
}

int http_status_of(const grpc::Status& status) noexcept {
    const auto code = static_cast<std::size_t>(status.error_code());
    return code < http_statuses.size() ? http_statuses[code] : 500;
}

Ending to_ending(const remote::Problem& problem, const Answer& answer) {
    const auto code = static_cast<StatusCode>(remote::grpc_code_of(problem.word, problem.status, answer.handler_ran));
    const std::string text = remote::shortened(problem.text, max_message_bytes);
    UnknownFieldSet details;
    details.AddVarint(1, code);
    details.AddLengthDelimited(2, text);
    // A refusal has the same bytes for every caller.
    details.AddLengthDelimited(3, error_info(problem.word, problem.word == "rejected" ? "" : answer.request_id));
    std::vector<Header> trailers{{"idempotency-status", problem.word}};
    if (problem.retry_after.count() > 0) {
        details.AddLengthDelimited(3, retry_info(problem.retry_after));
        trailers.push_back({"grpc-retry-pushback-ms", std::to_string(problem.retry_after.count())});
    }
    return {{code, text, wire_bytes(details)}, std::move(trailers)};
}

}  // namespace nebis::rpc::detail

namespace nebis::rpc {

Certainty certainty_of(const grpc::Status& status) noexcept {
    switch (status.error_code()) {
        case grpc::StatusCode::UNAVAILABLE:
        case grpc::StatusCode::DEADLINE_EXCEEDED:
        case grpc::StatusCode::CANCELLED:
        case grpc::StatusCode::UNKNOWN: return Certainty::unknown;
        case grpc::StatusCode::UNAUTHENTICATED:
        case grpc::StatusCode::RESOURCE_EXHAUSTED:
        case grpc::StatusCode::ABORTED: return Certainty::not_executed;
        default: return Certainty::done;
    }
}

Response response_of(const google::protobuf::Message& reply) { return detail::to_stored({}, reply); }

}  // namespace nebis::rpc
