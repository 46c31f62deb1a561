// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "servers.hpp"

#include <cstdlib>
#include <stdexcept>
#include <string>

namespace nebis::test {

/// Starts a server that speaks TLS anew, with a certificate for `elsewhere.example`; `ca()` is its authority as before.
inline void certify_for_another_host(Server& server) {
    const std::string cert = server.ca(), key = cert.substr(0, cert.rfind('/')) + "/key.pem";
    const std::string make =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=elsewhere.example "
        "-addext subjectAltName=DNS:elsewhere.example -keyout " +
        key + " -out " + cert + " 2>/dev/null";
    if (std::system(make.c_str()) != 0) throw std::runtime_error("openssl made no certificate");
    server.stop();
    server.start();
}

}  // namespace nebis::test
