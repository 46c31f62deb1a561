// SPDX-License-Identifier: Apache-2.0
#include "base/owner_id.hpp"

#include "base/fork.hpp"
#include "base/platform/process.hpp"

#include <array>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace nebis::base {
namespace {

struct Reserve {
    std::array<unsigned char, 512> bytes;
    std::size_t used = sizeof(bytes);
    unsigned made_in = 0;
};

}  // namespace

Owner new_owner_id() {
    thread_local Reserve reserve;
    const unsigned now = process_generation();  // a forked child must not reuse its parent's bytes
    Owner owner;
    if (reserve.made_in != now || reserve.used + owner.bytes.size() > reserve.bytes.size()) {
        if (!platform::system_random(reserve.bytes)) {
            std::fputs("nebis: the system's random number generator failed\n", stderr);
            std::abort();
        }
        reserve.used = 0;
        reserve.made_in = now;
    }
    std::memcpy(owner.bytes.data(), reserve.bytes.data() + reserve.used, owner.bytes.size());
    reserve.used += owner.bytes.size();
    return owner;
}

}  // namespace nebis::base
