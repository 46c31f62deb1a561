// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "parts.hpp"

#include <array>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace nebis::proof {

enum class Shape { blocking, callback, coroutine, batch, crowd };
inline constexpr std::array shapes{Shape::blocking, Shape::callback, Shape::coroutine, Shape::batch, Shape::crowd};
const char* to_string(Shape shape);

/// A payment, protected by an engine whose parts may fail, and an instance beside it where all is well: the judge.
class Stage {
public:
    /// `near`: store and lock answer on the caller's thread.
    explicit Stage(bool near);
    ~Stage();

    Trouble& trouble() { return *trouble_; }

    /// Calls, and waits until every caller has heard something.
    void call(Shape shape);
    /// Every caller has a receipt.
    bool arrived() const;
    /// Waits for what goes on behind the answers. Nothing can be called after it.
    void drain();
    /// Asks the judge what became of each payment, and whether that fits what its callers were told.
    void judge();

private:
    using Pay = std::function<std::string(std::string)>;
    using Payment = Idempotent<std::string(std::string)>;
    struct Told {
        std::string key;
        std::optional<std::string> receipt = {};
        std::optional<Answer> answer = {};  ///< not in every shape
        int payments = 0;                   ///< when it was told
        bool alone = true;                  ///< nobody else paid under this key
    };

    Payment payment_of(const Engine& engine);
    std::string pay(const std::string& key);
    int payments(const std::string& key) const;
    void tell(std::string key, const Called<std::string>* called = nullptr);
    void call_here(Shape shape);
    void judge(const Told& told);

    const std::shared_ptr<Trouble> trouble_ = std::make_shared<Trouble>();
    const std::shared_ptr<Trouble> none_ = std::make_shared<Trouble>();
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::map<std::string, int> payments_;
    std::vector<Told> told_;
    bool alone_ = true;
    std::unique_ptr<Executor> executor_;
    std::optional<Engine> engine_;
    std::optional<Payment> payment_, beside_;
};

}  // namespace nebis::proof
