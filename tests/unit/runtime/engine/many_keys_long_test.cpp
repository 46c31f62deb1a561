// SPDX-License-Identifier: Apache-2.0
#include "many_keys.hpp"

namespace nebis::testkit {
namespace {

TEST_F(ManyKeys, S59_a_million_random_keys_do_not_fill_the_table) { flood(1'000'000); }

}  // namespace
}  // namespace nebis::testkit
