// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"
#include "nebis/store.hpp"

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::sim {

/// A batch that has left its sender: requests are views into the sender's memory, and a server may read them when that
/// is gone.
template <class Request>
class Copies {
public:
    explicit Copies(std::span<const Request> batch) : requests(batch.begin(), batch.end()) {
        for (Request& request : requests) own(request);
    }
    Copies(const Copies&) = delete;
    Copies& operator=(const Copies&) = delete;

    std::vector<Request> requests;

private:
    void own(std::string_view& text) { text = texts_.emplace_back(text); }
    void own(BeginRequest& request) {
        for (auto* text : {&request.trace_id, &request.operation, &request.instance, &request.request_snapshot})
            own(*text);
        if (!request.journal) return;
        own(journals_.emplace_back(*request.journal));
        request.journal = &journals_.back();
    }
    void own(FinishRequest& request) {
        own(request.trace_id);
        own(request.outcome_ref);
        if (request.response) request.response = &responses_.emplace_back(*request.response);
    }
    void own(RenewRequest& request) { own(request.trace_id); }
    void own(FindRequest& request) { own(request.trace_id); }
    void own(EnterRequest& request) { own(request.trace_id); }
    void own(LockRenewRequest& request) { own(request.trace_id); }
    void own(LeaveRequest& request) {
        own(request.trace_id);
        if (request.result) request.result = &results_.emplace_back(*request.result);
    }

    std::deque<std::string> texts_;
    std::deque<Response> responses_;
    std::deque<FinishRequest> journals_;
    std::deque<CachedResult> results_;
};

template <class Request>
std::shared_ptr<const Copies<Request>> copies(std::span<const Request> batch) {
    return std::make_shared<const Copies<Request>>(batch);
}

}  // namespace nebis::sim
