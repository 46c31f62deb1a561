// SPDX-License-Identifier: Apache-2.0
#include "parts.hpp"

#include "json.hpp"

#include <nebis/etcd.hpp>
#include <nebis/redis_store.hpp>
#include <nebis/starter.hpp>
#include <nebis/zookeeper.hpp>

#include <sstream>
#include <thread>
#include <vector>

namespace nebis::torture {
namespace {

std::shared_ptr<Store> open_records(const std::string& where) {
    const auto equals = where.find('=');
    if (equals == std::string::npos)
        return redis::store({.servers = {.addresses = {where}, .credentials = {"nebis-store", "store-secret", {}}}})
            .value();
    const DriverSettings settings{.data_source = "primary", .values = {{"url", where.substr(equals + 1)}}};
    auto store = standard_drivers().stores.at(where.substr(0, equals))(settings).value();
    // The servers may still be electing a primary.
    const Deadline deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
        const auto created = store->create_schema(deadline);
        if (created) return store;
        if (std::chrono::steady_clock::now() >= deadline) throw IdempotentException(created.error());
    }
}

class PaymentsOnly final : public shop::OrderBook {
public:
    explicit PaymentsOnly(const std::string& where) : records_(open_records(where)) {}

    std::shared_ptr<Store> records() const override { return records_; }
    void take_orders(http::Server&, const Policy&, shop::Packing) override {}
    http::Reply list() const override { return shop::json_reply(404, {{"error", "there are no orders"}}); }

private:
    std::shared_ptr<Store> records_;
};

}  // namespace

std::unique_ptr<shop::OrderBook> payments_only(const std::string& where) {
    return std::make_unique<PaymentsOnly>(where);
}

std::shared_ptr<Gate> lock_gate(const std::string& where) {
    const auto equals = where.find('=');
    std::vector<std::string> addresses;
    std::istringstream all(where.substr(equals + 1));
    for (std::string one; std::getline(all, one, ',');) addresses.push_back(one);
    if (where.starts_with("etcd=")) return compose(etcd::lock({.addresses = addresses}).value());
    return compose(zookeeper::lock({.addresses = addresses}).value());
}

}  // namespace nebis::torture
