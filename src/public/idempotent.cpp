// SPDX-License-Identifier: Apache-2.0
#include "nebis/idempotent.hpp"

#include "public/inner_failures.hpp"
#include "public/refusals.hpp"

namespace nebis {
namespace {

std::string words(const Answer& answer, const char* otherwise) {
    return answer.message.empty() ? std::string(otherwise) : answer.message;
}

std::exception_ptr exception_for(const Answer& answer) {
    if (answer.failure) return answer.failure;
    if (answer.rejected) return runtime::replayed_refusal(answer.response);
    switch (answer.outcome) {
        case Outcome::in_progress:
            return std::make_exception_ptr(
                RepeatSubmitException(words(answer, "this request is being processed"), answer.retry_after.count()));
        case Outcome::duplicate:
            return std::make_exception_ptr(RepeatSubmitException(words(answer, "this request was submitted before")));
        case Outcome::outcome_unknown:
            return std::make_exception_ptr(OutcomeUnknown(words(answer, "the outcome of this request is not known")));
        case Outcome::mismatch:
            return std::make_exception_ptr(IdempotentException(
                Error(ErrorKind::rejected_input, words(answer, "this key was used for another request"))
                    .with_code("mismatch")));
        case Outcome::fenced_off:
            return std::make_exception_ptr(IdempotentException(
                Error(ErrorKind::unavailable,
                      words(answer, "another attempt took over; the result of this attempt was not recorded"))
                    .with_code("fenced-off")));
        default: break;
    }
    if (answer.error && answer.response.tombstone)
        return std::make_exception_ptr(
            IdempotentException(Error(answer.error->kind(), words(answer, "the result could not be stored"))
                                    .with_code(answer.error->code())));
    if (answer.error) return std::make_exception_ptr(IdempotentException(*answer.error));
    return std::make_exception_ptr(
        IdempotentException(Error(ErrorKind::internal, "the answer has neither a value nor an error")));
}

}  // namespace

void throw_for(const Answer& answer) {
    const std::exception_ptr failure = exception_for(answer);
    runtime::mark_as_inner(failure);  // the caller may be the handler of another protected call
    std::rethrow_exception(failure);
}

}  // namespace nebis
