// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/nebis.h"
#include "nebis/store.hpp"

#include <vector>

/// Fills the structs that a program reads.
namespace nebis::c {

/// The result points into `headers`.
std::vector<nebis_header> header_views(const std::vector<Header>& headers);

/// The C struct that points into a request.
struct RequestView {
    explicit RequestView(const Request& request);
    RequestView(const RequestView&) = delete;
    RequestView& operator=(const RequestView&) = delete;

    std::vector<nebis_header> headers, parameters;
    nebis_request shown{};
};

/// The C struct that points into a response.
struct ResponseView {
    void show(const Response& response);

    std::vector<nebis_header> headers;
    nebis_response shown{};
};

/// Removes the header in which a stored refusal keeps its type name.
void remove_refusal_type(Response& refusal);

void show_attempt(nebis_call& call, const Execution& execution);
/// Null if the program has nothing to run.
const nebis_statement* show_statement(nebis_call& call);
const nebis_statement* show_statement(nebis_call& call, const SqlStatement& statement);
void show_answer(nebis_call& call);

}  // namespace nebis::c
