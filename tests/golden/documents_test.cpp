// SPDX-License-Identifier: Apache-2.0
#include "../../drivers/stores/mongodb/keys.hpp"
#include "nebis/gateway.hpp"
#include "nebis/starter.hpp"

#include <gtest/gtest.h>

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <string>
#include <vector>

/// What the documents show works.
namespace nebis {
namespace {

namespace fs = std::filesystem;

std::string text_of(const fs::path& file) {
    std::ifstream stream(file);
    return {std::istreambuf_iterator<char>(stream), {}};
}

TEST(Documents, every_configuration_they_show_is_accepted) {
    const fs::path folder = fs::path(testing::TempDir()) / ("documents-" + std::to_string(getpid()));
    fs::create_directories(folder);
    const std::string secret = (folder / "secret").string(), configuration = (folder / "nebis.yaml").string();
    std::ofstream(secret) << std::string(48, 's');
    fs::permissions(secret, fs::perms::owner_read);

    const std::regex block("```yaml\n([^`]*)```"), secrets(R"(/run/secrets/[\w-]+)");
    OpenOptions options;
    options.use_environment = false;
    Drivers drivers = standard_drivers();
    gateway::add_to(drivers);
    drivers.stores.try_emplace("mongodb");  // this build may lack the driver; loading needs only its keys
    drivers.store_keys["mongodb"] = mongodb::keys();
    int shown = 0;
    for (const auto* place : {".", "docs", "docs/cpp", "docs/gateway", "docs/operate", "docs/reference", "docs/spring",
                              "adapters/http", "examples/order_service"}) {
        for (const auto& entry : fs::directory_iterator(fs::path(NEBIS_SOURCE_DIR) / place)) {
            if (entry.path().extension() != ".md") continue;
            const std::string text = text_of(entry.path());
            for (std::sregex_iterator at(text.begin(), text.end(), block), end; at != end; ++at, ++shown) {
                std::ofstream(configuration) << std::regex_replace((*at)[1].str(), secrets, secret);
                const auto read = Configuration::load(configuration, drivers, options);
                EXPECT_TRUE(read) << entry.path() << "\n" << (*at)[1] << (read ? "" : read.error().text());
            }
        }
    }
    EXPECT_GE(shown, 6);
    fs::remove_all(folder);
}

}  // namespace
}  // namespace nebis
