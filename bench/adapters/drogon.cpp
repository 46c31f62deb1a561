// SPDX-License-Identifier: Apache-2.0
#include "nebis/drogon.hpp"

#include "http_load.hpp"
#include "support/temporary_folder.hpp"

namespace {

using namespace nebis::bench;
using drogon::app, nebis::drogon::Callback;
using Serve = std::function<void(const drogon::HttpRequestPtr&, Callback&&)>;

void order(const drogon::HttpRequestPtr&, Callback&& send) {
    const auto response = drogon::HttpResponse::newHttpResponse();
    response->setBody("ok");
    send(response);
}

/// Drogon runs only once in a process, so each turn replaces the handler.
std::atomic<std::shared_ptr<const Serve>> current;

double served_rate(const Serve& handler, std::size_t count) {
    current = std::make_shared<const Serve>(handler);
    const double rate = post_rate(app().getListeners().front().toPort(), count);
    current.store({});
    return rate;
}

double protected_rate(const nebis::Engine& engine, std::size_t count) {
    return served_rate(nebis::drogon::protect(engine, http_policy, order), count);
}

}  // namespace

int main(int argc, char** argv) {
    app().registerHandler("/orders", [](const drogon::HttpRequestPtr& request, Callback&& send) {
        (*current.load())(request, std::move(send));
    });
    std::future<int> status;
    app().registerBeginningAdvice([&] {
        status = std::async(std::launch::async, [&] {
            const int result =
                measure(argc, argv, {"Drogon", {}, std::bind_front(served_rate, order), protected_rate, http_aim});
            app().quit();
            return result;
        });
    });
    const nebis::test::TemporaryFolder uploads;
    app().setUploadPath(uploads.file("uploads")).addListener("127.0.0.1", 0).setThreadNum(1).run();
    return status.get();
}
