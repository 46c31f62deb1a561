// SPDX-License-Identifier: Apache-2.0
#include "uploads.hpp"

namespace nebis::coap::detail {

const std::string* Uploads::add(const std::string& id, std::size_t offset, std::string_view block, bool more) {
    constexpr std::chrono::seconds exchange_lifetime{247};  // RFC 7252, section 4.8.2
    constexpr std::size_t overhead = 256;
    const auto now = std::chrono::steady_clock::now();
    while (!by_use_.empty() && by_use_.front().used + exchange_lifetime < now) drop_oldest();

    auto found = by_id_.find(id);
    if (offset > (found == by_id_.end() ? 0 : found->second->body.size())) return nullptr;
    if (found == by_id_.end()) {
        const auto added = by_use_.insert(by_use_.end(), Upload{id});
        found = by_id_.emplace(added->id, added).first;
    }
    by_use_.splice(by_use_.end(), by_use_, found->second);
    Upload& upload = by_use_.back();
    upload.used = now;
    // A late copy of an earlier block must not cut off the blocks after it.
    if (!more || upload.body.compare(offset, block.size(), block) != 0)
        upload.body.replace(offset, std::string::npos, block);

    bytes_ -= upload.charged;
    upload.charged = overhead + upload.id.size() + upload.body.capacity();
    bytes_ += upload.charged;
    while (bytes_ > max_bytes_ && by_use_.size() > 1) drop_oldest();
    return &upload.body;
}

void Uploads::drop_oldest() {
    bytes_ -= by_use_.front().charged;
    by_id_.erase(by_use_.front().id);
    by_use_.pop_front();
}

}  // namespace nebis::coap::detail
