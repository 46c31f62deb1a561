// SPDX-License-Identifier: Apache-2.0
// The part of an EngineCall that sends a request with a receipt, and closes the attempt after a failure.
#include "headers.hpp"
#include "outcomes/receipts.hpp"
#include "outcomes/replay.hpp"
#include "proxy/attempt.hpp"
#include "setup/engine_request.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

using receipt::Finding;
using receipt::Verdict;

/// Requests poll for the table, so that a service that hangs takes one thread and not one for each of them.
constexpr std::chrono::milliseconds table_poll_interval(5);

std::function<void()> table_job(std::shared_ptr<Receipts> receipts) {
    return [receipts = std::move(receipts)] { receipts->ask_for_table(); };
}

std::function<receipt::Closing()> closing_job(std::shared_ptr<Receipts> receipts, std::string id) {
    return [receipts = std::move(receipts), id = std::move(id)] { return receipts->close(id); };
}

bool leaves_outcome_unknown(const Route& route, Response& response) {
    return route.receipts->certainty_of(response) == Certainty::unknown;
}

Response passed_on(Response response, const Client& client) {
    response.headers = http::end_to_end(std::move(response.headers));
    http::remove_reserved_headers(response.headers, client.route->presentation->replayed_header);
    if (!http::find_header(response.headers, "X-Request-Id"))
        response.headers.push_back({"X-Request-Id", client.request_id});
    return response;
}

void report_verdict(Receipts& receipts, Verdict verdict) {
    const bool lacks_middleware = verdict == Verdict::no_middleware || verdict == Verdict::unacknowledged;
    if (lacks_middleware) receipts.report(receipt::error_for(Finding::no_middleware));
    if (verdict == Verdict::bad_signature) receipts.report(receipt::error_for(Finding::bad_signature));
    if (lacks_middleware || verdict == Verdict::bad_signature || verdict == Verdict::refused) receipts.forget_table();
}

}  // namespace

Task<bool> EngineCall::name_receipt(Request& request) {
    Receipts& receipts = *route_.receipts;
    if (receipts.claim_table_question()) client_.worker.shared.blocking->post(table_job(route_.receipts));
    while (receipts.awaits_table() && !client_.worker.aborting)
        co_await client_.wait(Clock::now() + table_poll_interval);
    receipt_id_ = receipts.new_id();
    set_receipt(request, receipt_id_, target_digest(client_.request.target));
    co_return true;
}

Task<bool> EngineCall::run_with_receipt(const Completion& completion) {
    Receipts& receipts = *route_.receipts;
    Verdict verdict = Verdict::refused;
    if (receipt_id_ != Receipts::unsent) {
        Inquiry run = receipts.run_request(client_.request, receipt_id_);
        client_.has_receipt = true;
        recording_->receipt_path = std::move(run.target);
        recording_->headers += run.headers;
        end_ = co_await relay_->run(std::exchange(slot_, {}));
        verdict = relay_->verdict();
        report_verdict(receipts, verdict);
    }
    if (verdict == Verdict::refused) {
        unrecorded_ = client_.problem("not-executed");
        completion.fail(std::make_exception_ptr(NotExecuted("the upstream cannot write the attempt's receipt")));
        co_return true;
    }
    std::optional<Response> response;
    if (end_ == Relay::End::complete) response = relay_->take_response();
    if (response) receipts.apply_write_rule(*response, verdict == Verdict::committed);
    if (verdict == Verdict::outside || verdict == Verdict::unacknowledged) {
        identify::set_evidence(recording_->execution, identify::outside_receipt);
        receipts.report(receipt::error_for(Finding::outside_receipt));
        if (response) unrecorded_ = passed_on(*std::move(response), client_);
        completion.fail(std::make_exception_ptr(
            OutcomeUnknown(verdict == Verdict::outside ? "the upstream may have acted outside the receipt's transaction"
                                                       : relay_->cause())));
    } else if (end_ == Relay::End::not_sent) {
        complete(completion);
    } else if (response && receipt::is_acknowledged(verdict) && !leaves_outcome_unknown(route_, *response)) {
        record(completion, *std::move(response));
    } else {
        auto closing = close_attempt(completion, std::move(response));
        co_await closing;
    }
    co_return true;
}

Task<bool> EngineCall::close_attempt(const Completion& completion, std::optional<Response> response) {
    auto job = client_.run_blocking(closing_job(route_.receipts, receipt_id_));
    std::optional<receipt::Closing> closing = co_await job;
    const Finding finding = closing ? closing->finding : Finding::unanswered;
    const bool is_closed = finding == Finding::closed;
    if (finding == Finding::committed) {
        if (!leaves_outcome_unknown(route_, closing->response))
            identify::set_evidence(recording_->execution, identify::decided_by_receipt);
        if (!relay_->streaming()) end_ = Relay::End::complete;
        lost_body_ = closing->response.tombstone;
        Hold& room = client_.room.response;
        room.set(std::max(room.bytes(), Memory::copies * closing->response.body.size()));
        record(completion, std::move(closing->response));
        co_return true;
    }
    const std::string cause =
        response ? "the upstream responded with the status " + std::to_string(response->status) : relay_->cause();
    const Verdict verdict = relay_->verdict();
    if (response && (verdict == Verdict::failed || receipt::is_acknowledged(verdict)))
        unrecorded_ = passed_on(*std::move(response), client_);
    else if (response || is_closed)
        unrecorded_ = client_.problem(is_closed ? "not-executed" : "outcome-unknown");
    if (is_closed) identify::set_evidence(recording_->execution, identify::decided_by_receipt);
    completion.fail(
        is_closed ? std::make_exception_ptr(NotExecuted(cause + ", and its attempt was closed"))
                  : std::make_exception_ptr(OutcomeUnknown(cause + "; " + receipt::error_for(finding).message())));
    co_return true;
}

}  // namespace nebis::gateway
