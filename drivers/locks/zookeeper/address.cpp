// SPDX-License-Identifier: Apache-2.0
#include "address.hpp"

#include "base/host_port.hpp"

namespace nebis::zookeeper {
namespace {

Error bad(std::string_view why) {
    return Error(ErrorKind::misconfigured, "a ZooKeeper address " + std::string(why), {},
                 "write host:port or [v6]:port; separate several addresses with commas; set a root path with "
                 "`key-prefix`")
        .with_code("zookeeper-address");
}

Result<std::string> one(std::string_view text) {
    const auto [host, bracketed, has_port, port] = base::split_host_port(text);
    if (!has_port) return bad("has no port");
    const std::uint16_t number = port.value_or(0);
    if (number == 0) return bad("has no port between 1 and 65535");
    if (host.empty()) return bad("has no host");
    if (bracketed != (host.find(':') != std::string_view::npos)) return bad("is malformed");
    for (const char c : host)
        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              std::string_view(".-_:").find(c) != std::string_view::npos))
            return bad("contains more than a host and a port");
    return std::string(host) + ":" + std::to_string(number);
}

}  // namespace

Result<std::string> connect_string(const std::vector<std::string>& addresses) {
    if (addresses.empty()) return bad("is missing");
    std::string out;
    for (const auto& text : addresses) {
        auto made = one(text);
        if (!made) return made;
        if (!out.empty()) out += ',';
        out += *made;
    }
    return out;
}

}  // namespace nebis::zookeeper
