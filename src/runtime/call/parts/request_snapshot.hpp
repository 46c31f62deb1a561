// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/request_forms.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "runtime/context/operation_state.hpp"

#include <algorithm>
#include <forward_list>
#include <string>
#include <string_view>
#include <utility>

namespace nebis::runtime {

inline bool has_business_fields(const OperationState& operation, const Request& request) noexcept {
    return !operation.business_fields.empty() || (request.forms && !request.forms->fields.empty());
}

/// Starts a line of details with the request's business fields. `body` is the one that was parsed for the hash.
std::string read_business_fields(const OperationState& operation, const Request& request, identify::Body& body);

/// The details that the steps of this request store too, so that they are found and erased with it.
std::string details_for_steps(const OperationState& operation, const Request& request, const ExecutionState& execution);

/// What a claim writes into the column `request_body`: the details (payload/record_details.hpp), and the redacted body
/// if `store-request` is on.
class RequestSnapshot {
public:
    void set_fields(std::string&& line) noexcept {
        bytes_ = std::move(line);
        fields_end_ = bytes_.size();
    }
    /// The part of the line that has the business fields.
    std::string_view fields() const noexcept {
        const std::string_view start = std::string_view(bytes_).substr(0, fields_end_);
        return start.substr(std::min(start.find('\t'), start.size()));
    }

    /// The result is valid as long as this object. `request` may be null. `journal` is that of a resumed request.
    std::string_view for_claim(const OperationState& operation, const Request* request, const ExecutionState& execution,
                               const RequestHash& hash, std::string_view journal);

    bool empty() const noexcept { return bytes_.empty(); }
    std::size_t size() const noexcept { return bytes_.size(); }

private:
    std::string_view without_steps(const OperationState& operation, const Request* request,
                                   const ExecutionState& execution, const RequestHash& hash);
    std::string_view with_steps(const OperationState& operation, const Request* request,
                                const ExecutionState& execution, const RequestHash& hash, std::string_view journal);

    std::string bytes_;
    std::size_t fields_end_ = 0;
    /// Copies for claims that were repeated with another hash, run or provider's key. A job that timed out may still be
    /// reading `bytes_`.
    std::forward_list<std::string> rebound_;
    /// With steps, `bytes_` has the start of the line, the saved request and the body.
    std::size_t line_size_ = 0, saved_size_ = 0;
    bool complete_ = false, has_details_ = false;
};

}  // namespace nebis::runtime
