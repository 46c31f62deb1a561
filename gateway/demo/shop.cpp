// SPDX-License-Identifier: Apache-2.0
#include "demo/shop.hpp"

#include "base/input/utf8.hpp"
#include "base/number.hpp"

#include <boost/json.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

namespace nebis::gateway {
namespace {

constexpr std::size_t shop_listed_orders = 100;
constexpr std::size_t shop_max_item_bytes = 200;
constexpr int shop_max_quantity = 1000;
/// Long enough that a double click meets the first request while it is still running.
constexpr std::chrono::milliseconds shop_order_time{200};

constexpr std::string_view shop_home_page =
    "A toy shop. It places an order for every POST that reaches it.\n"
    "\n"
    "POST /orders   places an order; JSON or a form with the optional fields item and quantity\n"
    "GET  /orders   returns the number of orders and the latest 100\n"
    "\n"
    "/payments, /refunds and /shipments work in the same way. With the header Demo-Fault, the shop does the work but\n"
    "responds with 504, as if its bank had timed out.\n";

/// Counts every order and keeps the latest ones. **Threads**: safe.
class ShopOrders {
public:
    boost::json::object place(const std::string& item, int quantity) {
        const std::lock_guard lock(mutex_);
        if (latest_.size() == shop_listed_orders) latest_.pop_front();
        return latest_.emplace_back(boost::json::object{{"id", ++count_}, {"item", item}, {"quantity", quantity}});
    }

    boost::json::object list() const {
        const std::lock_guard lock(mutex_);
        return {{"count", count_}, {"orders", boost::json::array(latest_.begin(), latest_.end())}};
    }

private:
    mutable std::mutex mutex_;
    std::uint64_t count_ = 0;
    std::deque<boost::json::object> latest_;
};

http::Reply shop_reply(int status, std::string content_type, std::string body) {
    // `nosniff` keeps browsers from reading an item's name as HTML.
    return {
        status, std::move(body), {{"Content-Type", std::move(content_type)}, {"X-Content-Type-Options", "nosniff"}}};
}

http::Reply shop_json(int status, const boost::json::object& body) {
    return shop_reply(status, "application/json", boost::json::serialize(body) + "\n");
}

/// Returns a field of a JSON or form body, or `fallback` if there is none.
std::string shop_field(const Request& request, std::string_view pointer, std::string fallback) {
    if (auto value = request.text(pointer)) return std::move(*value);
    // `curl -d` labels JSON as a form unless it is given a Content-Type.
    if (auto value = Request{.content_type = "application/json", .body = request.body}.text(pointer))
        return std::move(*value);
    return fallback;
}

http::Reply place_shop_order(ShopOrders& orders, const Request& request) {
    const std::string item = shop_field(request, "/item", "tea");
    if (item.empty() || item.size() > shop_max_item_bytes || !base::is_utf8(item))
        return shop_json(400,
                         {{"error", "item must be 1 to " + std::to_string(shop_max_item_bytes) + " bytes of UTF-8"}});
    const int quantity = base::parse_number<int>(shop_field(request, "/quantity", "1")).value_or(0);
    if (quantity < 1 || quantity > shop_max_quantity)
        return shop_json(400,
                         {{"error", "quantity must be a whole number from 1 to " + std::to_string(shop_max_quantity)}});
    std::this_thread::sleep_for(shop_order_time);
    const boost::json::object placed = orders.place(item, quantity);
    if (const auto fault = request.header("Demo-Fault"); fault && *fault != nullptr)
        return shop_json(504, {{"error", "the bank did not respond in time"}});
    return shop_json(201, placed);
}

}  // namespace

Result<std::unique_ptr<http::Server>> start_demo_shop(const Engine& engine) {
    auto server = std::make_unique<http::Server>(
        engine, http::ServerOptions{.listen = "127.0.0.1:0", .threads = 1, .documentation_path = {}});
    server->get(
        "/", [](const Request&) { return shop_reply(200, "text/plain; charset=utf-8", std::string(shop_home_page)); });
    for (const char* path : {"/orders", "/payments", "/refunds", "/shipments"}) {
        const auto orders = std::make_shared<ShopOrders>();
        server->get(path, [orders](const Request&) { return shop_json(200, orders->list()); });
        server->post(path, [orders](const Request& request) { return place_shop_order(*orders, request); });
    }
    if (auto started = server->start(); !started) return std::move(started).error();
    return server;
}

}  // namespace nebis::gateway
