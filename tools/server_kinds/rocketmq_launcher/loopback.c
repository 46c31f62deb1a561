// SPDX-License-Identifier: Apache-2.0
// RocketMQ's proxy and replication ports have no setting for their address. Preloaded, this binds them to loopback.
#include <netinet/in.h>
#include <sys/syscall.h>

long syscall(long number, ...);

int bind(int descriptor, const struct sockaddr* address, socklen_t size) {
    struct sockaddr_in local;
    if (address->sa_family == AF_INET && ((const struct sockaddr_in*)address)->sin_addr.s_addr == INADDR_ANY) {
        local = *(const struct sockaddr_in*)address;
        local.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        address = (const struct sockaddr*)&local;
    }
    return (int)syscall(SYS_bind, descriptor, address, size);
}
