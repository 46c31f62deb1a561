// SPDX-License-Identifier: Apache-2.0
#include "assets.hpp"

namespace nebis::dashboard {

std::span<const Asset> assets() {
    static constexpr Asset notice{"index.html", "text/plain; charset=utf-8",
                                  "This program was built without the dashboard (NEBIS_BUILD_DASHBOARD=OFF). "
                                  "The admin API is under api/v1/.\n"};
    return {&notice, 1};
}

}  // namespace nebis::dashboard
