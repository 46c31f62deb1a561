// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/senders/field_marks.hpp"
#include "nebis/answer.hpp"
#include "nebis/policy.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Decides who may get a stored response, among the HTTP requests that have its key. docs/keys.md has the
/// rules.
///
/// A response is stored with the header `Nebis-Sender`, such as "a=,h=,s=5f0c…". Each part is a letter and a digest of
/// what the first request said about its sender; nothing gives an empty digest. A repeat must have the same digest for
/// each stored part, whatever its own settings and key source are. None of this is in the key, so a value that changes
/// between tries refuses a request and never runs it twice.
///
/// A second header of that name has the marks of the fields (field_marks.hpp). The claim stores
/// these headers too, for a response that an operator or a resolver gives later.
namespace nebis::identify {

struct SharingRules {
    std::string_view operation;
    Scope scope = Scope::caller;
    std::string_view scope_header = {};
    std::span<const std::string> unbound = {};  ///< `http.unbound-names`
};

/// Returns the headers to store with the response to a request that has a sender; none if anyone may get it.
/// `ignored_cookies` gets those of `FieldSelection`, if they could be all that tells two senders apart.
std::vector<Header> binding_of(const Request& request, KeyRule::Kind key_source, std::string_view key,
                               const SharingRules& rules, std::string* ignored_cookies = nullptr);
/// Puts these headers into a response, in place of whatever it says about its sender.
void add_binding(Response& response, std::span<const Header> binding);
void remove_binding(Response& response) noexcept;
/// The headers of a stored response that say who may get it.
std::vector<Header> stored_binding(const Response& stored);

/// False if the response may be that of a call within a process, stored under the accounts of the outer request.
bool is_keyed_by_own_headers(const Response& stored);

/// A request of `Engine::run`, gRPC or the C API may have no sender. If it has a credential header and no known caller,
/// its response is bound all the same. The functions here then take this stand-in for it.
Request as_direct_call(const Request& request);
bool is_direct_call_with_credential(const Request& request, const SharingRules& rules);
bool is_of_direct_call(const Response& stored);

/// Returns whether a request that has a sender may get this stored response.
bool may_receive(const Response& stored, const Request& request, const SharingRules& rules);
/// True if the request comes to a C++ server without a caller, and nothing tells whether this response is its own.
/// Older rules stored such responses. `identifying` has the key rule's text and the names of the hashed headers.
bool is_bound_to_nobody(const Response& stored, const Request& request, const SharingRules& rules,
                        std::span<const std::string> identifying);
/// For the log: the fields in which the request differs from the first. Empty if the response does not tell.
std::vector<FieldDifference> differences_from(const Response& stored, const Request& request,
                                              const SharingRules& rules);
/// For a response without marks: the names of the request's headers and cookies in the parts that differ.
std::string compared_names(const Response& stored, const Request& request, const SharingRules& rules);

}  // namespace nebis::identify
