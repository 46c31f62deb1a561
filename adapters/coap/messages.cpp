// SPDX-License-Identifier: Apache-2.0
#include "messages.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/exception_info.hpp"
#include "base/number.hpp"
#include "nebis/detail/defaults.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>

namespace nebis::coap::detail {
namespace {

// The headers of a stored response. Records outlive releases, so these names must not change.
constexpr std::string_view code_header = "CoAP-Code";
constexpr std::string_view format_header = "CoAP-Content-Format";
constexpr std::string_view option_prefix = "CoAP-Option-";

/// Leaves room for a block of 512 bytes in one datagram.
constexpr std::size_t max_option_bytes = 512;
constexpr std::size_t max_diagnostic_bytes = 256;

/// An exception that carries the handler's reply to its own caller.
template <class Base>
struct WithReply : Base {
    explicit WithReply(const Reply& returned, auto... more)
        : Base("the handler returned the CoAP code " + std::to_string(returned.code), more...),
          reply(std::make_shared<const Reply>(returned)) {}
    std::shared_ptr<const Reply> reply;
};

std::optional<Reply> carried_reply(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const WithReply<NotExecuted>& carrier) {
        return *carrier.reply;
    } catch (const WithReply<OutcomeUnknown>& carrier) {
        return *carrier.reply;
    } catch (...) {
        return std::nullopt;
    }
}

bool is_response_code(int code) { return (code / 100 == 2 || code / 100 == 4 || code / 100 == 5) && code % 100 < 32; }

/// Percent-encodes all bytes but letters, digits and those in `plain`.
std::string percent_encoded(std::string_view bytes, std::string_view plain) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string out;
    for (const char c : bytes) {
        const auto byte = static_cast<unsigned char>(c);
        if (base::is_alpha(c) || base::is_digit(c) || plain.find(c) != plain.npos)
            out += c;
        else
            out.append({'%', digits[byte / 16], digits[byte % 16]});
    }
    return out;
}

std::string media_type_of(std::uint32_t format) {
    switch (format) {
        case COAP_MEDIATYPE_TEXT_PLAIN: return "text/plain";
        case COAP_MEDIATYPE_APPLICATION_XML: return "application/xml";
        case COAP_MEDIATYPE_APPLICATION_OCTET_STREAM: return "application/octet-stream";
        case COAP_MEDIATYPE_APPLICATION_JSON: return "application/json";
        case COAP_MEDIATYPE_APPLICATION_CBOR: return "application/cbor";
        case COAP_MEDIATYPE_APPLICATION_SENML_JSON: return "application/senml+json";
        default: return "application/x-coap-format-" + std::to_string(format);
    }
}

/// For a final refusal, so never a code that devices retry.
int code_of_refusal(int http_status) {
    constexpr std::array same{400, 401, 403, 404, 405, 406, 409, 412, 413, 415, 422, 501};
    if (std::find(same.begin(), same.end(), http_status) != same.end()) return http_status;
    return http_status >= 500 ? 500 : 400;
}

int code_of(const remote::Problem& problem) {
    const std::string_view word = problem.word;
    if (word == "rejected") return code_of_refusal(problem.status);
    if (word == "outcome-unknown" || word == "stopped") return 409;
    if (word == "too-many-new-keys") return 429;
    if (problem.retry_after.count() > 0) return 503;
    if (word == "mismatch") return 422;
    if (word == "duplicate" || word == "done-not-stored") return 412;
    if (word == "body-incomplete") return 408;
    if (word == "body-too-large") return 413;
    if (word == "caller-missing" || word == "unauthenticated") return 401;
    if (word == "token-foreign") return 403;
    if (word == "handler-failed" || word == "misconfigured" || word == "corrupt" || word == "internal") return 500;
    return 400;
}

/// Reads what `to_stored` made, or the HTTP status and body that an operator wrote.
Reply from_stored(const Response& response) {
    const int status = response.status;
    Reply reply{status >= 400 ? code_of_refusal(status) : status == 201 ? 201 : 204, response.body};
    for (const auto& [name, value] : response.headers) {
        if (name == code_header && is_response_code(status)) reply.code = status;
        if (name == format_header) reply.content_format = base::parse_number<std::uint16_t>(value);
        if (base::equal_ignoring_case(name, "Content-Type") && value.starts_with("application/json"))
            reply.content_format = COAP_MEDIATYPE_APPLICATION_JSON;
        if (!name.starts_with(option_prefix)) continue;
        Option option{
            base::parse_number<std::uint16_t>(std::string_view(name).substr(option_prefix.size())).value_or(0)};
        if (option.number != 0 && base::from_base64url(value, option.value)) reply.options.push_back(std::move(option));
    }
    return reply;
}

}  // namespace

std::optional<std::uint32_t> number_option(const coap_pdu_t* pdu, std::uint16_t number) {
    coap_opt_iterator_t iterator;
    const coap_opt_t* option = coap_check_option(pdu, number, &iterator);
    if (option == nullptr) return std::nullopt;
    return coap_decode_var_bytes(coap_opt_value(option), coap_opt_length(option));
}

Option make_option(std::uint16_t number, std::uint32_t value) {
    std::array<unsigned char, 4> bytes{};
    const std::size_t size = coap_encode_var_safe(bytes.data(), bytes.size(), value);
    return {number, std::string(base::as_text({bytes.data(), size}))};
}

void read_options(const coap_pdu_t* pdu, std::uint16_t key_option, Request& request) {
    constexpr std::string_view plain = "-._~:/@+=";
    coap_opt_iterator_t iterator;
    if (coap_option_iterator_init(pdu, &iterator, COAP_OPT_ALL) == nullptr) return;
    while (const coap_opt_t* option = coap_option_next(&iterator)) {
        const std::string_view value = base::as_text({coap_opt_value(option), coap_opt_length(option)});
        switch (iterator.number) {
            case COAP_OPTION_URI_PATH:  // these describe the transfer, not the request
            case COAP_OPTION_BLOCK1:
            case COAP_OPTION_BLOCK2:
            case COAP_OPTION_SIZE1:
            case COAP_OPTION_SIZE2:
            case COAP_OPTION_ECHO: break;
            case COAP_OPTION_URI_QUERY:
                request.query += (request.query.empty() ? "" : "&") + percent_encoded(value, "-._~=");
                break;
            case COAP_OPTION_CONTENT_FORMAT:
                request.content_type = media_type_of(coap_decode_var_bytes(coap_opt_value(option), value.size()));
                break;
            case COAP_OPTION_IF_MATCH: request.headers.push_back({"If-Match", percent_encoded(value, plain)}); break;
            case COAP_OPTION_IF_NONE_MATCH: request.headers.push_back({"If-None-Match", "*"}); break;
            default:
                if (iterator.number == key_option)
                    request.headers.push_back(
                        {nebis::detail::default_key_header, '"' + percent_encoded(value, plain) + '"'});
                else
                    request.headers.push_back(
                        {"Option-" + std::to_string(iterator.number), percent_encoded(value, plain)});
        }
    }
}

Response to_stored(const Reply& reply, bool in_transaction) {
    if (!is_response_code(reply.code) || reply.code == 200 || reply.code == 231) {
        throw base::Own<std::logic_error>("the handler returned the invalid CoAP code " + std::to_string(reply.code) +
                                          "; write 204 for 2.04 Changed");
    }
    Response response{reply.code, {{std::string(code_header), std::to_string(reply.code)}}, reply.payload};
    if (reply.content_format)
        response.headers.push_back({std::string(format_header), std::to_string(*reply.content_format)});
    std::size_t option_bytes = 0;
    for (const auto& [number, value] : reply.options) {
        constexpr std::size_t longest_option_head = 5;
        option_bytes += longest_option_head + value.size();
        response.headers.push_back({std::string(option_prefix) + std::to_string(number), base::to_base64url(value)});
    }
    if (option_bytes > max_option_bytes)
        throw base::Own<std::length_error>("the options of the reply exceed 512 bytes");

    const Certainty certainty = in_transaction && reply.code == 500 ? Certainty::not_executed : certainty_of(reply);
    if (certainty == Certainty::not_executed) throw WithReply<NotExecuted>(reply);
    if (certainty == Certainty::unknown) throw WithReply<OutcomeUnknown>(reply, OutcomeUnknown::Until::decided);
    return response;
}

Reply to_reply(const remote::Problem& problem) {
    Reply reply{code_of(problem), remote::shortened(problem.word + ": " + problem.text, max_diagnostic_bytes)};
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(problem.retry_after).count();
    // Without the option, a proxy would cache the error for 60 s.
    reply.options.push_back(make_option(COAP_OPTION_MAXAGE, static_cast<std::uint32_t>(seconds)));
    return reply;
}

Reply to_reply(const Answer& answer, const Operation& operation, const ServerOptions& options) {
    if (answer.outcome == Outcome::fresh && answer.failure)
        if (auto own = carried_reply(answer.failure); own && !telemetry::withholds_reply(answer, own->code))
            return *std::move(own);
    Reply reply;
    if (remote::has_response(answer)) {
        reply = from_stored(answer.response);
    } else {
        remote::Problem problem = remote::problem_of(answer);
        const std::string option = "option " + std::to_string(options.key_option);
        if (operation.key_header() == key_option().text()) {  // the engine's texts name a header
            if (problem.word == "key-missing") problem.text = "Send an idempotency key in " + option + '.';
            if (problem.word == "key-invalid") problem.text = "Send one " + option + " with a key of 1 to 85 bytes.";
        }
        reply = to_reply(problem);
    }
    if (answer.outcome == Outcome::replayed) reply.options.push_back({options.replayed_option});
    return reply;
}

}  // namespace nebis::coap::detail

namespace nebis::coap {

Certainty certainty_of(const Reply& reply) noexcept {
    const auto is_max_age = [](const Option& option) { return option.number == COAP_OPTION_MAXAGE; };
    switch (reply.code) {
        case 401:
        case 408:
        case 429: return Certainty::not_executed;
        case 502:
        case 504: return Certainty::unknown;
        case 503:
            return std::any_of(reply.options.begin(), reply.options.end(), is_max_age) ? Certainty::not_executed
                                                                                       : Certainty::unknown;
        default: return Certainty::done;
    }
}

}  // namespace nebis::coap
