// SPDX-License-Identifier: Apache-2.0
#include "nebis/conformance.hpp"
#include "search_node.hpp"

namespace nebis::test {
namespace {

bool register_suites() {
    const auto current = std::make_shared<elasticsearch::Options>();
    const conformance::StoreFixture fixture{
        .make = [current] { return created_search_store(*current = new_search_table()); },
        .another = [current](const std::shared_ptr<Store>&) { return elasticsearch::store(*current).value(); }};
    return conformance::register_store("search", fixture) && conformance::register_admin_store("search", fixture) &&
           conformance::register_transfer_store("search", fixture);
}

const bool registered = register_suites();

}  // namespace
}  // namespace nebis::test
