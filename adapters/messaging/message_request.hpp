// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/request_forms.hpp"
#include "nebis/messaging.hpp"

#include <array>

namespace nebis::messaging {

/// The request that stands for a message.
struct MessageRequest {
    Request request;
    std::optional<Error> error = {};  ///< the store could not be read, so `request` may name the wrong record
};

std::string content_type_of(const Message& message);
/// A digest of the address and the type. `exact_key` is empty unless the key rule trims the key.
std::array<unsigned char, 16> envelope_of(const Message& message, std::string_view exact_key);

/// Makes the requests of one consumer group. **Threads**: safe.
class MessageRequests {
public:
    MessageRequests(Engine engine, Operation operation, std::string group, std::string origin = {})
        : engine_(std::move(engine)),
          operation_(std::move(operation)),
          group_(std::move(group)),
          origin_(std::move(origin)) {}

    /// Key rules trim a header, but the bytes of a binary id may look like white space. Such a message uses its trimmed
    /// key, where every release looks for it, unless another message has that record. Then it uses its exact key. Only
    /// these messages cause a read of the store.
    MessageRequest of(const Message& message) const;
    const std::string& group() const noexcept { return group_; }
    const std::string& origin() const noexcept { return origin_; }

private:
    std::shared_ptr<const identify::RequestForms> forms_for(const Message& message, std::string_view exact_id) const;
    bool uses_id(const Message& message, const Request& without_id) const;

    Engine engine_;
    Operation operation_;
    std::string group_, origin_;
};

}  // namespace nebis::messaging
