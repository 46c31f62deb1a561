// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <memory>

namespace nebis::base {

/// Marks a stored refusal that is the handler's whole response, and not the text of an exception.
inline constexpr std::string_view rolled_back_header = "Nebis-Rolled-Back";

/// A refusal whose headers are stored with its status and text, so that an adapter can replay it exactly.
class DetailedRejection final : public Rejected {
public:
    explicit DetailedRejection(const Response& response)
        : Rejected(response.body, response.status), headers_(std::make_shared<std::vector<Header>>(response.headers)) {}
    const std::vector<Header>& headers() const noexcept { return *headers_; }

private:
    std::shared_ptr<const std::vector<Header>> headers_;  ///< shared, so that copying cannot throw
};

}  // namespace nebis::base
