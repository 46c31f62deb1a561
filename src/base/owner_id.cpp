// SPDX-License-Identifier: Apache-2.0
#include "base/owner_id.hpp"

#include "base/fork.hpp"

#include <sys/random.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace nebis::base {
namespace {

void fill(unsigned char* out, std::size_t size) {
    while (size > 0) {
        const ssize_t got = getrandom(out, size, 0);
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) {
            std::fputs("nebis: getrandom() failed\n", stderr);
            std::abort();
        }
        out += got;
        size -= static_cast<std::size_t>(got);
    }
}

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
        fill(reserve.bytes.data(), reserve.bytes.size());
        reserve.used = 0;
        reserve.made_in = now;
    }
    std::memcpy(owner.bytes.data(), reserve.bytes.data() + reserve.used, owner.bytes.size());
    reserve.used += owner.bytes.size();
    return owner;
}

}  // namespace nebis::base
