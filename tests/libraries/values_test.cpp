// SPDX-License-Identifier: Apache-2.0
#include "nebis/describe.hpp"
#include "nebis/memory.hpp"
#include "nebis/nlohmann.hpp"
#include "nebis/protobuf.hpp"
#include "nebis/status.hpp"

#include <gtest/gtest.h>

#include <absl/status/statusor.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/type.pb.h>
#include <grpcpp/support/status.h>

#include <expected>

namespace values {
struct Order {
    long id = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Order, id)

struct Receipt {
    nlohmann::json details;
};
BOOST_DESCRIBE_STRUCT(Receipt, (), (details))
}  // namespace values
NEBIS_NLOHMANN(values::Order);

namespace values {
namespace {

using nebis::Certainty, nlohmann::json;

class LibraryValues : public testing::Test {
protected:
    auto wrap(auto function, nebis::KeyRule key = nebis::all_parameters()) {
        return engine_.idempotent({.operation = "op" + std::to_string(++operations_), .key = key}, nebis::args("in"),
                                  function);
    }

    nebis::Engine engine_ = nebis::Engine::make({.store = nebis::memory::store(), .log = [](const auto&) {}}).value();
    int runs_ = 0, operations_ = 0;
};

TEST_F(LibraryValues, json_is_an_argument_a_result_and_a_member) {
    const auto echo = wrap([&](const json& in) { return ++runs_, Receipt{in}; });
    const std::vector<json> all{json{{"id", 1}, {"items", {"tea", 0.1, nullptr}}},
                                json("\xff"),
                                json(INFINITY),
                                json(),
                                json::array(),
                                json::binary({1, 2}, 7)};
    for (int round = 0; round < 2; ++round)
        for (const json& value : all) EXPECT_TRUE(echo({{"id", 1}, {"value", value}}).details["value"] == value);
    EXPECT_EQ(runs_, all.size());
}

TEST_F(LibraryValues, a_struct_with_to_json_is_stored_as_text) {
    const auto next = wrap([&](Order) { return Order{++runs_}; }, "#in.id");
    EXPECT_EQ(next({7}).id, next({7}).id);
    EXPECT_EQ(next.call({7}).answer.response.body, R"({"id":1})");
    EXPECT_FALSE(nebis::Codec<Order>::decode("[]"));
    using Ordered = nebis::Codec<nlohmann::ordered_json>;
    EXPECT_EQ(Ordered::encode(Ordered::decode(R"({"b":1,"a":2})").value()), R"({"b":1,"a":2})");
}

TEST_F(LibraryValues, equal_protobuf_maps_run_once) {
    using google::protobuf::Struct;
    const auto echo = wrap([&](const Struct& in) { return ++runs_, in; });
    for (int call = 0; call < 20; ++call) {
        Struct message;
        for (int i = 0; i < 20; ++i) (*message.mutable_fields())[std::to_string((i + call) % 20)].set_bool_value(true);
        EXPECT_EQ(nebis::Codec<Struct>::encode(echo(message)), nebis::Codec<Struct>::encode(message));
    }
    EXPECT_EQ(runs_, 1);
}

TEST_F(LibraryValues, a_key_has_the_names_of_the_proto_file) {
    const auto count = [&](const google::protobuf::Field&) { return ++runs_; };
    google::protobuf::Field field;
    field.set_type_url("a");
    const auto once = wrap(count, "#in.type_url");
    EXPECT_EQ(once(field), once(field));
    EXPECT_THROW(wrap(count, "#in.typeUrl"), nebis::IdempotentException);
}

TEST_F(LibraryValues, an_abseil_status_is_replayed_only_if_it_is_declared_final) {
    absl::Status refusal = absl::FailedPreconditionError("no funds");
    refusal.SetPayload("shop/Reason", absl::Cord(std::string("\0a", 2)));
    const auto charge = [&](long cents) -> absl::StatusOr<long> {
        ++runs_;
        if (cents == 0) return absl::UnavailableError("timeout");
        if (cents > 100) return refusal;
        return cents;
    };
    const auto meaning = [](const absl::Status& error) {
        return absl::IsFailedPrecondition(error) ? nebis::Certainty::rejected : nebis::Certainty::unlisted;
    };
    const auto pay = wrap(nebis::fallible(charge, meaning));
    for (const auto code : {absl::StatusCode::kUnavailable, absl::StatusCode::kUnknown}) {
        EXPECT_EQ(pay(0).status().code(), code);
        EXPECT_EQ(pay(500).status(), refusal);
        EXPECT_EQ(pay(7).value(), 7);
    }
    EXPECT_EQ(runs_, 3);
}

TEST_F(LibraryValues, a_grpc_status_keeps_its_details_and_a_success_its_output) {
    const auto pay = wrap(nebis::fallible(
        [&](long& cents) {
            ++runs_;
            return cents++ > 0 ? grpc::Status() : grpc::Status(grpc::NOT_FOUND, "no", "details");
        },
        [](const grpc::Status&) { return Certainty::rejected; }));
    for (int round = 0; round < 2; ++round) {
        long none = 0, some = 1;
        EXPECT_EQ(pay(none).error_details(), "details");
        EXPECT_TRUE(pay(some).ok());
        EXPECT_EQ(some, 2);
    }
    EXPECT_EQ(runs_, 2);
}

TEST_F(LibraryValues, std_expected_holds_a_value_or_an_error) {
    const auto denied = std::make_error_code(std::errc::permission_denied);
    const auto pay = wrap(nebis::fallible(
        [&](long cents) -> std::expected<json, std::error_code> {
            ++runs_;
            if (cents > 100) return std::unexpected(denied);
            return json(cents);
        },
        [](std::error_code) { return Certainty::rejected; }));
    const auto ship = wrap(nebis::fallible([&](long) { return ++runs_, std::expected<void, std::string>(); }));
    for (int round = 0; round < 2; ++round) {
        EXPECT_EQ(pay(500).error(), denied);
        EXPECT_EQ(pay(7).value(), 7);
        EXPECT_TRUE(ship(7));
    }
    EXPECT_EQ(runs_, 3);
}

}  // namespace
}  // namespace values
