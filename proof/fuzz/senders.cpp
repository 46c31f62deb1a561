// SPDX-License-Identifier: Apache-2.0
// Whatever headers and cookies a request has, its own retry gets the response, and another user or tenant does not.
// The input is header lines, an empty line and a query. Its size selects the entry point and the source of the key.
#include "claim.hpp"
#include "header_lines.hpp"
#include "identify/senders/hash_binding.hpp"
#include "identify/senders/response_binding.hpp"
#include "identify/senders/sender.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

using namespace nebis;
using identify::Sender;

namespace {

/// The C API and Spring pass the headers and the query in the sender.
Request sent_through(Request request, Sender::EntryPoint entry_point) {
    Sender sender{.entry_point = entry_point, .address = "192.0.2.1"};
    if (entry_point == Sender::EntryPoint::c_api || entry_point == Sender::EntryPoint::spring) {
        sender.headers = request.headers;
        sender.query = request.query;
    }
    request.sender = std::make_shared<Sender>(std::move(sender));
    return request;
}

Request with_header(Request request, const char* name, const char* value) {
    request.headers.push_back({name, value});
    return sent_through(request, request.sender->entry_point);
}

Response stored_for(const Request& request, KeyRule::Kind key_source, const identify::SharingRules& rules) {
    Response stored;
    identify::add_binding(stored, identify::binding_of(request, key_source, "order-1", rules));
    return stored;
}

void check_response_binding(const Request& request, KeyRule::Kind key_source) {
    const identify::SharingRules rules{.operation = "pay"};
    const Response own = stored_for(request, key_source, rules);
    claim(identify::may_receive(own, request, rules), "a retry gets its own response");
    claim(identify::compared_names(own, request, rules).empty(), "a retry differs in nothing");
    if (request.sender->entry_point == Sender::EntryPoint::gateway) return;  // its request hash tells users apart

    for (const char* name : {"Authorization", "X-Tenant-Id"}) {
        const Response stored = stored_for(with_header(request, name, "first"), key_source, rules);
        claim(!identify::may_receive(stored, with_header(request, name, "second"), rules),
              "another user or tenant does not get the response");
    }
}

void check_hash_binding(const Request& request) {
    identify::HashBinding binding;
    binding.finds_credentials = true;
    claim(binding.of(with_header(request, "X-Tenant-Id", "first")).digest !=
              binding.of(with_header(request, "X-Tenant-Id", "second")).digest,
          "another tenant has another request hash");
}

void read_stored_header(const Request& request) {
    const identify::SharingRules rules{.operation = "pay"};
    Response stored;
    stored.headers.push_back({"Nebis-Sender", request.query});
    claim(!identify::may_receive(stored, request, rules) || identify::compared_names(stored, request, rules).empty(),
          "a request that gets the response differs in nothing");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    Request request = request_from_lines({reinterpret_cast<const char*>(data), size});
    request.query.swap(request.body);
    constexpr std::array entry_points{Sender::EntryPoint::http_library, Sender::EntryPoint::gateway,
                                      Sender::EntryPoint::c_api, Sender::EntryPoint::spring};
    request = sent_through(std::move(request), entry_points.at(size % entry_points.size()));
    check_response_binding(request,
                           size / entry_points.size() % 2 == 0 ? KeyRule::Kind::header : KeyRule::Kind::all_parameters);
    check_hash_binding(request);
    read_stored_header(request);
    return 0;
}
