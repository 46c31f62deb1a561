// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/describe.hpp"
#include "nebis/memory.hpp"
#include "nebis/nebis.hpp"

#include <gmock/gmock.h>

#include <optional>
#include <string>
#include <utility>

namespace nebis::codec_test {

/// Every duplicate reads the store.
inline Engine make_engine() {
    Engine::Parts parts;
    parts.store = memory::store();
    parts.configuration = "nebis: {idempotent: {local-cache-millis: 0}}";
    parts.options.use_environment = false;
    parts.log = [](const std::string&) {};
    return Engine::make(std::move(parts)).value();
}

class Money {
public:
    Money() = default;
    explicit Money(long cents) : cents_(cents) {}
    long cents() const { return cents_; }
    bool operator==(const Money&) const = default;

private:
    long cents_ = 0;
    BOOST_DESCRIBE_CLASS(Money, (), (), (), (cents_))
};

}  // namespace nebis::codec_test
