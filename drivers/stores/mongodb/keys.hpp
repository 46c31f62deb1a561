// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/driver_url.hpp"
#include "toolkit/settings_reader.hpp"

namespace nebis::mongodb {

/// Inline, so that a build without the driver generates the same reference page.
inline std::vector<DriverKey> keys() {
    using driver::driver_key;
    using Kind = DriverKey::Kind;
    return {
        url_key(
            {"mongodb", "mongodb+srv"},
            "The connection string, such as `mongodb://db1,db2,db3/shop?replicaSet=rs0`. It also has the TLS options."),
        driver_key("database", Kind::text, "", "The database of the records, if it is not the one in `url`."),
        driver_key("username", Kind::text, "", "Overrides the user in `url`."),
        driver_key("password", Kind::secret, "", "Overrides the password in `url`. It needs no percent-encoding."),
        driver_key("password-file", Kind::text, "",
                   "A file with the password. It is read again after a refused login.")};
}

}  // namespace nebis::mongodb
