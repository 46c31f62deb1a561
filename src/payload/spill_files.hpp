// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "payload/sealer.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace nebis::payload {

/// S53: answers too large for their record, in files of a folder that all instances share. The record is a tombstone
/// then, whose body names the file, its length and its SHA-256; without that file it is a tombstone like any other,
/// also for instances that don't know of files.
///
/// A name begins with the time after which nobody needs the file. So clean-up asks no store, takes no file whose record
/// is still on its way, and needs no agreement between instances.
///
/// **Threads**: safe. **Time**: that of the folder; nothing bounds a file system that hangs.
class SpillFiles {
public:
    using Wall = std::chrono::system_clock::time_point;
    using Trouble = std::function<void(const Error&)>;

    /// `folder` empty: writes nothing and reads nothing. `trouble` hears why an answer became a tombstone.
    SpillFiles(std::string folder, std::size_t files_max, std::shared_ptr<const Sealer> sealing, Trouble trouble = {})
        : folder_(std::move(folder)),
          files_max_(files_max),
          sealing_(std::move(sealing)),
          trouble_(std::move(trouble)) {}

    /// **Errors**: `misconfigured` when it can't be written to.
    Result<void> verify() const;

    /// What the record holds in place of this answer: once it returns, the file is durable. A bare tombstone when the
    /// folder is full or can't be written. The file is kept for `retention`, and two hours for an attempt that ends
    /// later and for clocks that differ.
    Response keep(const Response& answer, std::chrono::milliseconds retention);
    /// The answer that was kept; a bare tombstone when its file is missing or isn't what was written.
    Response whole(const Response& kept) const;
    /// Whoever removes a record removes its file.
    void drop(const Response& kept) const;
    /// Brings the file under the current key. False: it doesn't open.
    Result<bool> reseal(const Response& kept) const;
    /// Removes at most `limit` files whose time was over at `now`. How many.
    std::size_t clean(std::size_t limit, Wall now = std::chrono::system_clock::now()) const;

private:
    struct Place;
    std::string path(const std::string& name) const { return folder_ + "/" + name; }
    Result<Response> read(const Place& place) const;
    Result<void> write(const std::string& name, std::string_view bytes) const;
    bool full();
    void tell(const Error& error) const;

    const std::string folder_;
    const std::size_t files_max_;
    const std::shared_ptr<const Sealer> sealing_;
    const Trouble trouble_;
    std::mutex mutex_;  ///< of the two below
    std::size_t files_ = 0;
    std::chrono::steady_clock::time_point counted_{};
};

/// Whether a record's answer lies in a file.
bool is_spilled(const Response& kept) noexcept;

}  // namespace nebis::payload
