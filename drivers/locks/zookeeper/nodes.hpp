// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "session.hpp"

/// Operations on nodes. **Errors**: see zookeeper.hpp. **Time**: each returns by its deadline.
namespace nebis::zookeeper {

struct Node {
    std::string value;
    std::int32_t version = 0;
    std::int64_t session = 0;  ///< the session that owns the node; 0: not ephemeral
};

enum class Did : std::uint8_t {
    it,
    there_already,
    not_there,      ///< the node is missing or, on creation, its parent
    other_version,  ///< the node was changed after it was read
};

Result<std::optional<Node>> look(Session& session, const std::string& path, Deadline deadline);
Result<Did> make_ephemeral(Session& session, const std::string& path, const std::string& value, Deadline deadline);
Result<Did> make_persistent(Session& session, const std::string& path, Deadline deadline);
Result<Did> change(Session& session, const std::string& path, const std::string& value, std::int32_t version,
                   Deadline deadline);
Result<Did> remove(Session& session, const std::string& path, std::int32_t version, Deadline deadline);
/// Deletes and creates the node in one transaction, which is the only way to move an ephemeral node to another session.
Result<Did> replace(Session& session, const std::string& path, const std::string& value, std::int32_t version,
                    Deadline deadline);

}  // namespace nebis::zookeeper
