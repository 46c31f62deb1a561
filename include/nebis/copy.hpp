// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"
#include "nebis/configuration.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

/// Copies a service's records to another store. This is what `nebis copy` runs; see docs/operate/data.md.
namespace nebis {

/// An *extra* record is one in the target that the source lacks or would overwrite: it was purged from the source after
/// an earlier copy, or the target is in use. The copy is refused unless these options say what to do with all of them.
struct CopyOptions {
    bool verify_only = false;  ///< compare, and change nothing
    bool keep_extra = false;
    std::size_t delete_extra = 0;         ///< delete them, if there are at most this many
    bool replace_key_rules = false;       ///< overwrite a different key rule in the target
    std::string actor = {}, source = {};  ///< for the target's audit log
    /// Gets the name of the current step and the number of items since its last call, on the calling thread.
    std::function<void(const std::string& step, std::size_t items)> progress = {};
};

/// The result for one table, archive or other kind of data.
struct CopiedPart {
    std::string name;
    std::size_t total = 0;      ///< the items that the target needs
    std::size_t written = 0;    ///< by this run
    std::size_t differing = 0;  ///< missing or different in the target at the last comparison
    std::size_t extra = 0;
};

struct CopyResult {
    std::vector<CopiedPart> parts;
    std::vector<std::string> problems;  ///< why the target must not be used yet, each with its remedy
    std::vector<std::string> warnings;

    bool verified() const noexcept { return problems.empty(); }
};
std::string to_json(const CopyResult& result);

/// Copies each table of `from` to the table with the same data source name and table name in `to`, and compares them.
/// Data sources with the same settings on both sides are skipped. The source may be in use. Only
/// differences are written, so a second call continues an interrupted one.
/// **Errors**: the stores'; `misconfigured` if the configurations do not correspond; `unsupported` for a store without
/// TransferSession.
Result<CopyResult> copy_store(const Admin& from, const Configuration& to, const CopyOptions& options);

}  // namespace nebis
