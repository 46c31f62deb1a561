// SPDX-License-Identifier: Apache-2.0
// Structs of earlier and later headers.
#include "program.hpp"

#include <cstddef>

namespace nebis::test::c {
namespace {

TEST(CSizes, a_struct_that_is_shorter_than_in_version_7_is_refused) {
    using testing::HasSubstr;
    const Program program;
    nebis_request request = request_for("1");
    for (const std::size_t size : {offsetof(nebis_request, parameters), sizeof request - sizeof(void*)}) {
        request.size = size;
        EXPECT_THAT(error_of([&] { begin(program.add(), request); }), HasSubstr("request.size"));
    }

    nebis_message message{};
    message.size = offsetof(nebis_message, origin);
    request.size = sizeof request;
    request.message = &message;
    EXPECT_THAT(error_of([&] { begin(program.add(), request); }), HasSubstr("request.message.size"));

    const Call call = begin(program.add(), "1");
    nebis_result paid = result("paid");
    for (const std::size_t size : {offsetof(nebis_result, flags), offsetof(nebis_result, failed_step)}) {
        paid.size = size;
        EXPECT_THAT(error_of([&] { finish(call, paid); }), HasSubstr("result.size"));
    }
    finish(call, result("paid"));
    EXPECT_EQ(text(answer(call).response.body), "paid");
}

TEST(CSizes, a_size_that_no_header_has_is_refused) {
    const Program program;
    for (const std::size_t size : {std::size_t{0}, offsetof(nebis_request, arguments), SIZE_MAX}) {
        nebis_request request = request_for("1");
        request.size = size;
        EXPECT_EQ(error_of([&] { begin(program.add(), request); }),
                  "nebis_begin: set request.size to its sizeof, and compile with the header of API version 7 or later");
    }
}

TEST(CSizes, a_later_struct_is_accepted_unless_it_sets_an_unknown_member) {
    const Program program;
    struct {
        nebis_request request = request_for("1");
        std::uint64_t added = 1;
    } later;
    later.request.size = sizeof later;
    EXPECT_THAT(error_of([&] { begin(program.add(), later.request); }), testing::HasSubstr("a later libnebis.so"));
    later.added = 0;
    const Call call = begin(program.add(), later.request);
    nebis_result paid = result("paid");
    paid.flags = 1U << 30U;
    EXPECT_THAT(error_of([&] { finish(call, paid); }), testing::HasSubstr("result.flags"));
    finish(call, result("paid"));
}

}  // namespace
}  // namespace nebis::test::c
