// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace nebis::runtime {

/// What a program needs in the body of a success. Of several handlers of one operation, the last in this list decides.
enum class ValueForm : std::uint8_t { any, none, json };

/// See `ReturnValue`.
struct ValueDescription {
    std::string shape = {};
    bool has_status = true;
    std::vector<std::string> refusal_types = {};
};

/// What a program has said about an operation's values, so that an operator gives none that it cannot replay.
/// **Threads**: safe.
class DeclaredValues {
public:
    /// Returns why the program could not replay the response, or nothing.
    using Check = std::function<std::string(const Response&)>;

    void declare(ValueForm form, Check check) {
        const std::lock_guard lock(mutex_);
        if (form < form_) return;
        form_ = form;
        check_ = std::move(check);
    }
    void describe(std::string shape, bool has_status) {
        const std::lock_guard lock(mutex_);
        description_.shape = std::move(shape);
        description_.has_status = has_status;
    }

    void set_refusal_types(std::vector<std::string> types) {
        const std::lock_guard lock(mutex_);
        description_.refusal_types = std::move(types);
    }
    ValueDescription description() const {
        const std::lock_guard lock(mutex_);
        return description_;
    }
    ValueForm form() const noexcept { return form_; }
    std::string objection(const Response& response) const {
        std::unique_lock lock(mutex_);
        const Check check = check_;
        lock.unlock();
        return check ? check(response) : std::string();
    }

private:
    mutable std::mutex mutex_;
    std::atomic<ValueForm> form_{ValueForm::any};
    Check check_;
    ValueDescription description_;
};

}  // namespace nebis::runtime
