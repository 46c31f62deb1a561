// SPDX-License-Identifier: Apache-2.0
#include "method_checks.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <vector>

namespace nebis::rpc::detail {
namespace {

/// The top-level fields of the request that a policy names.
std::vector<std::string> named_fields(const Policy& policy) {
    std::vector<std::string> names;
    for (const auto* pointers : {&policy.key.fields(), &policy.noise}) {
        for (const std::string& pointer : *pointers)
            if (pointer.starts_with('/') && !pointer.starts_with("/*"))
                names.push_back(pointer.substr(1, pointer.find('/', 1) - 1));
    }
    constexpr std::string_view root = "#request.";
    const std::string& expression = policy.key.text();
    for (auto at = expression.find(root); at != std::string::npos; at = expression.find(root, at)) {
        const std::size_t start = at += root.size();
        while (base::is_alpha(expression[at]) || base::is_digit(expression[at]) || expression[at] == '_') ++at;
        if (at > start && expression[at] != '(') names.push_back(expression.substr(start, at - start));
    }
    return names;
}

std::string field_list(const google::protobuf::Descriptor& message) {
    std::string list;
    for (int i = 0; i < message.field_count(); ++i) list += (i > 0 ? ", " : "") + message.field(i)->name();
    return list;
}

}  // namespace

std::string checked_method(std::string_view name, const google::protobuf::Descriptor& request,
                           const google::protobuf::Descriptor& reply, const Policy& policy) {
    const auto refusal = [name](const std::string& why, std::string hint) {
        const std::string message = "gRPC method \"" + std::string(name) + "\": " + why;
        return IdempotentException(Error(ErrorKind::misconfigured, message, {}, std::move(hint)));
    };
    std::string dotted(name.substr(name.starts_with('/') ? 1 : 0));
    std::replace(dotted.begin(), dotted.end(), '/', '.');
    const auto* method = request.file()->pool()->FindMethodByName(dotted);
    if (method == nullptr)
        throw refusal("no linked .proto file declares it", "write the full name, such as \"package.Service/Method\"");
    if (method->client_streaming() || method->server_streaming())
        throw refusal("a streaming method cannot be replayed",
                      "protect the work for each message with Engine::idempotent");
    if (method->input_type() != &request || method->output_type() != &reply) {
        throw refusal(
            "it takes " + method->input_type()->full_name() + " and returns " + method->output_type()->full_name(),
            "use these types as the arguments of rpc::Unary");
    }
    for (const std::string& field : named_fields(policy)) {
        if (request.FindFieldByName(field) == nullptr)
            throw refusal(request.full_name() + " has no field \"" + field + '"',
                          "its fields are: " + field_list(request));
    }
    return method->service()->full_name() + '/' + method->name();
}

}  // namespace nebis::rpc::detail
