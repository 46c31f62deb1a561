// SPDX-License-Identifier: Apache-2.0
// An order service: drogon_orders PORT. It reads Drogon's config.json and nebis.yaml in the working folder.
#include <nebis/drogon.hpp>
#include <nebis/drogon_orm.hpp>

using namespace drogon;

// [handler]
Task<HttpResponsePtr> create_order(HttpRequestPtr request, std::shared_ptr<orm::Transaction> tx) {
    const auto json = request->getJsonObject();
    if (!json || !(*json)["item"].isString()) throw nebis::Rejected("the order has no item");
    const std::string item = (*json)["item"].asString();
    const auto rows = co_await tx->execSqlCoro("INSERT INTO orders (item) VALUES ($1) RETURNING id", item);
    Json::Value order;
    order["orderId"] = rows[0]["id"].as<Json::Int64>();
    co_return HttpResponse::newHttpJsonResponse(order);
}
// [/handler]

Task<HttpResponsePtr> pay_order(HttpRequestPtr request, std::shared_ptr<orm::Transaction> tx) {
    const auto json = request->getJsonObject();
    if (!json || !(*json)["orderId"].isInt64()) throw nebis::Rejected("the payment has no order");
    const std::int64_t order = (*json)["orderId"].asInt64();
    const auto rows = co_await tx->execSqlCoro("INSERT INTO payments (order_id) VALUES ($1) RETURNING id", order);
    Json::Value payment;
    payment["paymentId"] = rows[0]["id"].as<Json::Int64>();
    co_return HttpResponse::newHttpJsonResponse(payment);
}

int main(int argc, char** argv) {
    app().loadConfigFile("config.json").addListener("127.0.0.1", argc > 1 ? std::stoi(argv[1]) : 8080);
    // [routes]
    using nebis::drogon::atomic, nebis::drogon::protect;
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    const nebis::Policy create{.operation = "createOrder", .key = nebis::one_time_token()};
    const nebis::Policy pay{.operation = "payOrder", .key = "#request.orderId + ':' + #request.userId"};
    app().registerHandler("/order/create", protect(engine, create, atomic(create_order)), {Post});
    app().registerHandler("/order/pay", protect(engine, pay, atomic(pay_order)), {Post});
    // [/routes]

    const auto issue_token = [engine,
                              operation = engine.operation(create).value()](HttpRequestPtr) -> Task<HttpResponsePtr> {
        co_return HttpResponse::newHttpJsonResponse(Json::Value(engine.create_token(operation).value()));
    };
    app().registerHandler("/order/token", issue_token, {Get});
    nebis::drogon::run(engine);
}
