// SPDX-License-Identifier: Apache-2.0
// Each macro selects a mistake that must give exactly one error.
#include "nebis/nebis.hpp"

#ifdef HTTP_HANDLER_WITHOUT_REPLY
#include "nebis/http.hpp"

void add_route(nebis::http::Server& server) {
    server.post("/orders", {}, [](const nebis::Request&) {});
}
#endif

#include <coroutine>
#include <filesystem>
#include <future>

struct Connection;
struct Work {};
struct Task {
    struct promise_type;
};

#if defined(WRONG_CONNECTION)
const nebis::Atomic<Connection*, long (*)(long, Work&)> function{};
#elif defined(COROUTINE)
Task function(long);
#elif defined(RETURNED_ERROR)
nebis::Result<long> function(long);
#elif defined(FUTURE)
std::future<long> function(long);
#elif defined(PATH_IN_RESULT)
struct Invoice {
    std::filesystem::path file;
};
Invoice function(long);
#elif defined(CALLBACK)
void function(std::function<void(long)>);
#elif defined(LITERAL_RESULT)
const char* function(long);
#elif defined(FORGOT_ATOMIC)
long function(Connection*);
#else
long function(long);
#endif

void wrap(const nebis::Engine& engine) {
    [[maybe_unused]] const auto wrapped = engine.idempotent({}, nebis::args("order"), function);
#ifndef FORGOT_ATOMIC
    (void)wrapped({});
#endif
}
