// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/uploads.hpp"

#include "base/digest.hpp"
#include "base/owner_id.hpp"
#include "dashboard/site/input.hpp"
#include "dashboard/site/problem.hpp"
#include "nebis/bulk.hpp"

#include <algorithm>

namespace nebis::dashboard {
namespace {

constexpr std::size_t max_uploads = 4;
constexpr std::chrono::minutes upload_idle_time(30);

}  // namespace

void Uploads::drop_idle() {
    const auto now = std::chrono::steady_clock::now();
    std::erase_if(uploads_, [&](const Upload& upload) { return now - upload.used > upload_idle_time; });
}

std::size_t Uploads::held_bytes() const {
    std::size_t bytes = 0;
    for (const Upload& upload : uploads_) bytes += upload.bytes.size();
    return bytes;
}

Uploads::Upload& Uploads::find(std::string_view id, const std::string& actor) {
    const auto found = std::ranges::find(uploads_, id, &Upload::id);
    if (found == uploads_.end() || found->actor != actor)
        refuse(404, "upload-not-found", "this server has no such file of yours",
               "it has expired, or the server was restarted or is another instance; send the file again");
    found->used = std::chrono::steady_clock::now();
    return *found;
}

std::string Uploads::put(std::string_view id, const std::string& actor, std::size_t offset, std::string_view piece) {
    const std::lock_guard lock(mutex_);
    drop_idle();
    Upload* upload = id.empty() ? nullptr : &find(id, actor);
    const std::size_t received = upload ? upload->bytes.size() : 0;
    if (offset > received) refuse_parameter("offset", "is beyond the " + std::to_string(received) + " bytes received");
    if (offset + piece.size() > bulk::max_file_bytes) refuse_parameter("content", "makes the file larger than 32 MiB");
    if (!upload) {
        if (uploads_.size() == max_uploads) uploads_.erase(std::ranges::min_element(uploads_, {}, &Upload::used));
        uploads_.push_back({base::to_hex(base::new_owner_id().bytes), actor, {}, std::chrono::steady_clock::now()});
        upload = &uploads_.back();
    }
    upload->bytes.resize(offset);
    upload->bytes.insert(upload->bytes.end(), piece.begin(), piece.end());
    std::string kept = upload->id;
    // All uploads together take no more memory than the largest file.
    while (held_bytes() > bulk::max_file_bytes) uploads_.erase(std::ranges::min_element(uploads_, {}, &Upload::used));
    return kept;
}

std::string Uploads::bytes(std::string_view id, const std::string& actor) {
    const std::lock_guard lock(mutex_);
    drop_idle();
    const std::deque<char>& bytes = find(id, actor).bytes;
    return {bytes.begin(), bytes.end()};
}

}  // namespace nebis::dashboard
