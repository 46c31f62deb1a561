// SPDX-License-Identifier: Apache-2.0
// The only functions of glibc 2.36 that the bundled libraries use. With them, a bundle runs on glibc 2.34.
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

void arc4random_buf(void* buffer, size_t size) {
    for (char* at = buffer; size > 0;) {
        const ssize_t got = getrandom(at, size, 0);
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) abort();  // callers cannot be told, and must not get predictable bytes
        at += got;
        size -= (size_t)got;
    }
}

uint32_t arc4random(void) {
    uint32_t value;
    arc4random_buf(&value, sizeof value);
    return value;
}
