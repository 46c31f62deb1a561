// SPDX-License-Identifier: Apache-2.0
// `make run`: starts `nebis gateway --demo`, sends one order fifty times, and counts the orders in the shop.
// Then it keeps the dashboard supplied with traffic.
#include "launch_gateway.hpp"
#include "traffic.hpp"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <future>
#include <iostream>
#include <latch>
#include <set>
#include <thread>

namespace shop {
namespace {

using namespace std::chrono_literals;

constexpr int clients = 50;
constexpr std::string_view tea = R"({"item":"tea","quantity":1})";

struct Options {
    bool once = false;
    std::uint16_t port = 8080;
    std::filesystem::path folder = std::filesystem::temp_directory_path();
    std::vector<std::string> sets;
};

/// One client's last response, and whether it was first told to retry.
struct Tries {
    CallReply reply;
    bool retried = false;
};

bool is_problem(const CallReply& reply, const std::string& word) {
    return reply.body.find("urn:nebis:problem:" + word) != std::string::npos;
}

class GatewayShow {
public:
    explicit GatewayShow(const Options& options)
        : folder_((std::filesystem::absolute(options.folder) / "gateway-show").string()) {
        std::ofstream(folder_ / "nebis.yaml") << traffic_configuration;
        // Fixed ports keep an open dashboard working across runs.
        const int admin_port = options.port == 0 ? 0 : (options.port + 1) % 65536;
        if (!try_start(options, options.port, admin_port) && !try_start(options, options.port, 0)) {
            start(options, 0, 0);
            std::cout << "Port " << options.port << " is in use, so the gateway took a free one.\n";
        }
        std::cout << "A toy shop without any protection stands behind\n"
                  << "  nebis gateway --demo --listen " << address() << " --data " << folder_ / "nebis.db"
                  << " --config " << folder_ / "nebis.yaml"
                  << "\nDashboard: " << dashboard() << "\n\n";
    }
    ~GatewayShow() { gateway_.child.stop(10s); }
    GatewayShow(const GatewayShow&) = delete;
    GatewayShow& operator=(const GatewayShow&) = delete;

    /// Returns true if every step had the expected result.
    bool play() {
        bool good = send_fifty_times();
        good = expect_refusal("the same key with another order", R"({"item":"tea","quantity":2})", "ada", "mismatch") &&
               good;
        good = expect_refusal("the same key from another customer", tea, "bob", "other-credential") && good;
        return audit() && good;
    }

    void print_curl_lines() const {
        const std::string post = "  curl -i http://" + address() + "/orders -H 'Idempotency-Key: my-order-1' ";
        std::cout << "\nStill serving. Try these in another terminal:\n"
                  << post << "-d item=coffee   # 201\n"
                  << post << "-d item=coffee   # the same response, with Idempotency-Replayed: true\n"
                  << post << "-d item=cocoa    # 422: the key belongs to another order\n"
                  << "  curl -i http://" << address()
                  << "/orders -d item=cake   # no key: each request places an order\n"
                  << "  curl http://" << address() << "/orders\n"
                  << "  curl http://" << admin_.host << ':' << admin_.port << "/metrics\n"
                  << "The access log is " << folder_ / "access.log"
                  << ".\n\nLight traffic keeps flowing. Watch it on the dashboard: " << dashboard()
                  << "\nCtrl-C ends it." << std::endl;
    }

    /// Blocks until SIGINT or SIGTERM. **Errors**: throws if the gateway fails before that.
    void serve(const sigset_t& signals) {
        std::jthread customers(send_traffic, gateway_.endpoint);
        std::jthread payer(leave_unknown_payments, gateway_.endpoint, admin_, token_, folder_ / "nebis.db");
        int signal = SIGCHLD;
        while (signal == SIGCHLD && !gateway_.child.ended(0ms)) sigwait(&signals, &signal);
        if (const std::string complaint = gateway_.child.complaint(); !complaint.empty()) {
            folder_.keep();
            throw std::runtime_error("nebis gateway " + complaint + "; see " + folder_ / "gateway.log");
        }
    }

private:
    bool try_start(const Options& options, int port, int admin_port) {
        try {
            start(options, port, admin_port);
            return true;
        } catch (const GatewayUnavailable&) {
            return false;
        }
    }

    void start(const Options& options, int port, int admin_port) {
        std::vector<std::string> arguments = {"--demo", "--listen", "127.0.0.1:" + std::to_string(port)};
        arguments.insert(arguments.end(), {"--admin", "127.0.0.1:" + std::to_string(admin_port)});
        arguments.insert(arguments.end(), {"--data", folder_ / "nebis.db", "--config", folder_ / "nebis.yaml"});
        arguments.insert(arguments.end(), {"--set", "gateway.access-log=" + folder_ / "access.log"});
        arguments.insert(arguments.end(), {"--set", "dashboard.token-file=" + folder_ / "dashboard-token"});
        for (const std::string& setting : options.sets) arguments.insert(arguments.end(), {"--set", setting});
        auto started = launch_gateway(arguments, folder_ / "gateway.log");
        gateway_ = std::move(started.running);
        admin_ = started.admin;
        std::ifstream(folder_ / "dashboard-token") >> token_;
    }

    std::string address() const { return gateway_.endpoint.host + ":" + std::to_string(gateway_.endpoint.port); }

    std::string dashboard() const {
        return "http://" + admin_.host + ":" + std::to_string(admin_.port) + "/?token=" + token_;
    }

    /// Sends an order under the show's key, and repeats it while the response is "in progress" or "unavailable".
    Tries order(std::string_view body, const std::string& customer) const {
        const Headers headers = {{"Idempotency-Key", "the-show"},
                                 {"Content-Type", "application/json"},
                                 {"Authorization", "Bearer " + customer}};
        Tries tries;
        for (const auto until = std::chrono::steady_clock::now() + 30s; std::chrono::steady_clock::now() < until;) {
            tries.reply =
                call(gateway_.endpoint, "POST", "/orders", headers, std::string(body), 15s).reply.value_or(CallReply{});
            if (!is_problem(tries.reply, "in-progress") && tries.reply.status != 503) break;
            tries.retried = true;
            std::this_thread::sleep_for(50ms);
        }
        return tries;
    }

    /// The shop's own list, which the gateway only forwards.
    boost::json::object shop_orders() const {
        const CallResult page = call(gateway_.endpoint, "GET", "/orders", {}, {}, 15s);
        if (!page.reply) throw std::runtime_error("GET /orders failed: " + page.why);
        if (page.reply->status != 200) throw std::runtime_error("GET /orders failed: " + page.reply->body);
        return boost::json::parse(page.reply->body).as_object();
    }
    std::int64_t shop_count() const { return shop_orders().at("count").as_int64(); }

    bool report(std::string_view step, const std::string& result, bool good) {
        std::cout << "  " << ++steps_ << ". " << step << ": " << result << (good ? "  ok" : "  FAILED") << std::endl;
        return good;
    }

    bool send_fifty_times() {
        std::latch together(clients);
        std::vector<std::future<Tries>> results(clients);
        for (auto& result : results)
            result = std::async(std::launch::async, [&] {
                together.arrive_and_wait();
                return order(tea, "ada");
            });
        int created = 0;
        int retried = 0;
        for (auto& result : results) {
            const Tries tries = result.get();
            retried += tries.retried ? 1 : 0;
            if (tries.reply.status != 201) continue;
            confirmations_.insert(tries.reply.body);
            ++(tries.reply.header("Idempotency-Replayed") == "true" ? replays_ : created);
        }
        const std::int64_t placed = shop_count();
        return report("one order, sent " + std::to_string(clients) + " times at once",
                      std::to_string(placed) + " placed, " + std::to_string(replays_) + " replayed (" +
                          std::to_string(retried) + " after a retry)",
                      placed == 1 && created == 1 && replays_ == clients - 1 && confirmations_.size() == 1);
    }

    bool expect_refusal(std::string_view step, std::string_view body, const std::string& customer,
                        const std::string& problem) {
        const std::int64_t before = shop_count();
        const CallReply reply = order(body, customer).reply;
        const std::int64_t placed = shop_count() - before;
        const bool refused = is_problem(reply, problem);
        return report(
            step,
            std::to_string(reply.status) + (refused ? " " + problem : "") + ", " + std::to_string(placed) + " placed",
            refused && placed == 0);
    }

    /// All requests had one key, so every order after the first is doubled. A confirmed order that the shop does not
    /// list is lost.
    bool audit() const {
        const boost::json::object shop = shop_orders();
        const auto& listed = shop.at("orders").as_array();
        const std::int64_t count = shop.at("count").as_int64();
        const std::int64_t doubled = std::max<std::int64_t>(count - 1, 0);
        const auto lost = std::ranges::count_if(confirmations_, [&](const std::string& body) {
            return std::ranges::find(listed, boost::json::parse(body)) == listed.end();
        });
        std::cout << "orders=" << count << " replays=" << replays_ << " doubled=" << doubled << " lost=" << lost
                  << std::endl;
        return doubled == 0 && lost == 0;
    }

    TemporaryFolder folder_;
    Running gateway_;
    Endpoint admin_;
    std::string token_;
    std::set<std::string> confirmations_;
    int replays_ = 0;
    int steps_ = 0;
};

int run_show(const Options& options) {
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : {SIGINT, SIGTERM, SIGCHLD}) sigaddset(&signals, signal);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    GatewayShow show(options);
    const bool good = show.play();
    if (!options.once) {
        show.print_curl_lines();
        show.serve(signals);
    }
    return good ? 0 : 1;
}

}  // namespace
}  // namespace shop

int main(int argc, char** argv) {
    try {
        shop::Options options;
        CLI::App app(
            "Examples:\n"
            "  nebis-gateway-show                                run the show, then keep serving\n"
            "  nebis-gateway-show --once --set enforcement=off   the same shop without protection\n"
            "\n"
            "Sends one order fifty times through `nebis gateway --demo`. Exits with 0 if it was placed once.\n",
            "nebis-gateway-show");
        app.add_flag("--once", options.once, "end after the show");
        app.add_option("--port", options.port,
                       "on 127.0.0.1, and the next one for the dashboard; if it is in use, a free one is taken")
            ->capture_default_str();
        app.add_option("--folder", options.folder, "where to create a temporary folder for the data file and the logs")
            ->check(CLI::ExistingDirectory);
        app.add_option("--set", options.sets, "a setting for the gateway, as key=value; may be repeated");
        CLI11_PARSE(app, argc, argv);
        return shop::run_show(options);
    } catch (const std::exception& error) {
        std::cerr << "nebis-gateway-show: " << error.what() << '\n';
        return 1;
    }
}
