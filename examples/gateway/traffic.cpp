// SPDX-License-Identifier: Apache-2.0
#include "traffic.hpp"

#include "launch.hpp"

#include <boost/json.hpp>

#include <array>
#include <condition_variable>
#include <future>
#include <iostream>
#include <mutex>
#include <random>

namespace shop {
namespace {

using namespace std::chrono_literals;

struct Purchase {
    std::string path, caller, key, item;
    std::size_t quantity = 1;
};

/// The status is 0 if there was no response.
CallReply send_purchase(const Endpoint& gateway, const Purchase& purchase, Headers headers = {}) {
    headers.emplace_back("Idempotency-Key", purchase.key);
    headers.emplace_back("X-Forwarded-User", purchase.caller);
    headers.emplace_back("Content-Type", "application/json");
    const boost::json::object body{{"item", purchase.item}, {"quantity", purchase.quantity}};
    return call(gateway, "POST", purchase.path, headers, boost::json::serialize(body), 5s).reply.value_or(CallReply{});
}

/// Returns false if it was stopped.
bool pause_for(const std::stop_token& stop, std::chrono::milliseconds time) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
    return !stop.stop_requested();
}

/// Returns the id of the record with this key; empty if there is none.
std::string find_record(const Endpoint& admin, const std::string& token, const std::string& key) {
    const auto result =
        call(admin, "POST", "/api/v1/records/search", {{"Content-Type", "application/json"}, {"Nebis-Token", token}},
             boost::json::serialize(boost::json::object{{"text", key}}), 5s);
    if (!result.reply) return {};
    boost::system::error_code error;
    const auto page = boost::json::parse(result.reply->body, error);
    const auto* id = page.find_pointer("/records/0/id", error);
    return id != nullptr && id->is_string() ? std::string(id->get_string()) : std::string();
}

std::string shell_word(std::string_view text) {
    std::string word = "'";
    for (const char c : text) word += c == '\'' ? "'\\''" : std::string(1, c);
    return word + "'";
}

void print_how_to_settle(const Purchase& payment, const Endpoint& admin, const std::string& token,
                         const std::string& data_file) {
    std::cout << "\nThe shop has taken " << payment.key << ", but its bank timed out, so the outcome is unknown.\n"
              << "The client keeps retrying and gets 409. Settle it under \"Unknown outcomes\" on the dashboard";
    if (const std::string id = find_record(admin, token, payment.key); !id.empty())
        std::cout << ", or run:\n  echo '{\"paid\":true}' | " << shell_word(beside_me("nebis")) << " records settle "
                  << id << " --data " << shell_word(data_file)
                  << " --happened --status 201 --body-file /dev/stdin --reason 'seen at the bank' --yes";
    std::cout << std::endl;
}

}  // namespace

void send_traffic(const std::stop_token& stop, const Endpoint& gateway) {
    constexpr std::array paths{"/payments", "/shipments", "/payments", "/refunds", "/payments", "/shipments"};
    constexpr std::array callers{"mobile-app", "web-shop", "mobile-app", "partner-api", "nightly-batch"};
    constexpr std::array items{"tea", "coffee", "cocoa", "cake", "teapot", "scones", "honey"};
    std::random_device random;
    for (std::size_t n = 0; pause_for(stop, std::chrono::milliseconds(n < 12 ? 0 : 300 + random() % 900)); ++n) {
        Purchase purchase{paths.at(n % paths.size()), callers.at(n % callers.size()),
                          "order-" + std::to_string(1000 + n), items.at(n % items.size()), 1 + n % 3};
        std::future<CallReply> double_click;
        if (n % 9 == 1) double_click = std::async(std::launch::async, send_purchase, gateway, purchase, Headers{});
        send_purchase(gateway, purchase);
        const std::size_t retries = n % 20 == 2 ? 3 + random() % 4 : n % 7 == 3 ? 1 : 0;
        for (std::size_t i = 0; i < retries && pause_for(stop, 100ms); ++i) send_purchase(gateway, purchase);
        if (n % 35 == 3) {
            ++purchase.quantity;
            send_purchase(gateway, purchase);
        }
    }
}

void leave_unknown_payments(const std::stop_token& stop, const Endpoint& gateway, const Endpoint& admin,
                            const std::string& token, const std::string& data_file) {
    for (int n = 1; pause_for(stop, n == 1 ? 0s : 30s); ++n) {
        const Purchase payment{"/payments", "web-shop", "payment-" + std::to_string(n), "teapot"};
        if (send_purchase(gateway, payment, {{"Demo-Fault", "timeout"}}).status != 504) continue;
        print_how_to_settle(payment, admin, token, data_file);
        while (pause_for(stop, 3s)) {
            const CallReply reply = send_purchase(gateway, payment);
            const bool replayed = reply.header("Idempotency-Replayed") == "true";
            const bool unknown = reply.body.find("urn:nebis:problem:outcome-unknown") != std::string::npos;
            if (!replayed && (unknown || reply.status == 0 || !reply.header("Retry-After").empty())) continue;
            std::cout << "The client's retry "
                      << (!replayed && reply.status == 201 ? "ran the payment again: " : "got the settled response: ")
                      << reply.status << ' ' << reply.body.substr(0, reply.body.find_last_not_of('\n') + 1)
                      << "\nAnother unknown payment follows in 30 s." << std::endl;
            break;
        }
    }
}

}  // namespace shop
