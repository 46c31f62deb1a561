// SPDX-License-Identifier: Apache-2.0
#include <nebis/drogon_controller.hpp>

using namespace drogon;

class Orders : public HttpController<Orders> {
public:
    // [methods]
    METHOD_LIST_BEGIN
    NEBIS_ADD_METHOD_TO(Orders::create, "/orders", "createOrder", Post);
    NEBIS_ADD_METHOD_TO(Orders::pay, "/orders/{id}/payment", "payOrder", Post);
    METHOD_LIST_END
    // [/methods]

    Task<HttpResponsePtr> create(HttpRequestPtr request, std::shared_ptr<orm::Transaction> tx) {
        const auto json = request->getJsonObject();
        if (!json || !(*json)["item"].isString() || !(*json)["address"].isString())
            co_return reply(400, "error", "the order needs an item and an address");
        const std::string item = (*json)["item"].asString(), address = (*json)["address"].asString();
        const auto rows =
            co_await tx->execSqlCoro("INSERT INTO orders (item, address) VALUES ($1, $2) RETURNING id", item, address);
        // One statement checks and deducts, so two buyers cannot both take the last item.
        const auto taken =
            co_await tx->execSqlCoro("UPDATE stock SET amount = amount - 1 WHERE item = $1 AND amount > 0", item);
        if (taken.affectedRows() == 0) co_return reply(410, "error", "sold out");  // rolls the order back
        co_return reply(0, "orderId", rows[0]["id"].as<Json::Int64>());
    }

    // [pay]
    Task<HttpResponsePtr> pay(HttpRequestPtr, std::int64_t id, std::shared_ptr<orm::Transaction> tx) {
        const auto rows = co_await tx->execSqlCoro("INSERT INTO payments (order_id) VALUES ($1) RETURNING id", id);
        co_return reply(0, "paymentId", rows[0]["id"].as<Json::Int64>());
    }
    // [/pay]

private:
    /// This service always responds with status 200, and reports a failure in `code`.
    static HttpResponsePtr reply(int code, const char* name, const Json::Value& value) {
        Json::Value body;
        body["code"] = code;
        body[name] = value;
        return HttpResponse::newHttpJsonResponse(body);
    }
};
