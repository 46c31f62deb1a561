// SPDX-License-Identifier: Apache-2.0
// A whole engine through the C API. In a cross build, these cases call the library that is shipped.
#include "base/platform/files.hpp"
#include "cases.hpp"
#include "nebis/nebis.h"

#ifndef _WIN32
#include <sys/wait.h>
#include <unistd.h>
#endif

#include <array>
#include <atomic>
#include <cstdlib>
#include <thread>
#include <vector>

#define EXPECT_OK(status) EXPECT_TEXT((status) == NEBIS_OK ? "OK" : nebis_last_error(), "OK")

namespace nebis::platform_test {
namespace {

nebis_bytes bytes_of(std::string_view text) { return {text.data(), text.size()}; }

template <class Struct>
Struct sized() {
    Struct value{};
    value.size = sizeof value;
    return value;
}

nebis_result result_of(std::string_view body) {
    auto result = sized<nebis_result>();
    result.response.body = bytes_of(body);
    return result;
}

nebis_status open_file(const std::string& folder, const std::string& settings, const std::string& store,
                       nebis_engine** engine) {
    const std::string file = folder + "/配置.yaml";
    (void)platform::remove_file(file);
    EXPECT(!platform::write_new_file(
        file, "nebis:\r\n  idempotent: {datasources: {primary: {driver: " + store + "}}, " + settings + "}\r\n"));
    auto options = sized<nebis_options>();
    options.file = file.c_str();
    options.flags = NEBIS_IGNORE_ENVIRONMENT | NEBIS_QUEUE_LOG;
    return nebis_open(&options, engine);
}

/// An engine on the memory store, with one operation.
struct Shop {
    explicit Shop(const std::string& folder, const std::string& settings = {}) {
        EXPECT_OK(open_file(folder, "budget-millis: 9000, wait-millis: 30000, " + settings, "memory", &engine));
        const std::array<const char*, 3> policy{"own-key=order", "duplicate-handler=wait", nullptr};
        EXPECT_OK(nebis_register(engine, "pay", policy.data(), &operation));
    }
    ~Shop() { nebis_close(engine); }

    /// Returns the answer's problem type, or else its body.
    std::string pay(std::string_view key, const nebis_result& result) {
        auto request = sized<nebis_request>();
        request.key = bytes_of(key);
        nebis_call* call = nullptr;
        EXPECT_OK(nebis_begin(operation, &request, &call));
        if (nebis_get_answer(call) == nullptr) {
            ++runs;
            std::this_thread::yield();
            EXPECT_OK(nebis_finish(call, &result));
        }
        const nebis_answer& answer = *nebis_get_answer(call);
        const nebis_bytes shown = answer.problem.size > 0 ? answer.problem : answer.response.body;
        std::string text(shown.data, shown.size);
        nebis_free_call(call);
        return text;
    }

    nebis_engine* engine = nullptr;
    nebis_operation* operation = nullptr;
    std::atomic<int> runs{0};
};

CASE(concurrent_duplicates_run_once) {
    Shop shop(folder, "limits: {flood-filter-keys: 10000}");
    std::array<std::thread, 8> callers;
    for (std::thread& caller : callers)
        caller = std::thread([&] {
            for (int order = 0; order < 100; ++order) {
                const std::string key = "订单-" + std::to_string(order);
                EXPECT_TEXT(shop.pay(key, result_of(key)), key);
            }
        });
    for (std::thread& caller : callers) caller.join();
    EXPECT(shop.runs == 100);
    char* metrics = nullptr;
    EXPECT_OK(nebis_metrics(shop.engine, &metrics));
    EXPECT_PART(metrics, "outcome=\"fresh\"} 100\n");
    nebis_free(metrics);
}

CASE(failures_are_classified) {
    Shop shop(folder,
              "retryable-exceptions: [shop.Busy], final-exceptions: [shop.Declined], unknown-exceptions: [shop.Lost]");
    const auto retry_after = [&](const char* type) {
        const std::array<const char*, 3> types{"shop.Derived", type, nullptr};
        nebis_result failure = result_of("failed");
        failure.certainty = NEBIS_UNLISTED;
        failure.exception_types = types.data();
        shop.pay(type, failure);
        return shop.pay(type, result_of("ran again"));
    };
    EXPECT_TEXT(retry_after("shop.Busy"), "ran again");
    EXPECT_TEXT(retry_after("shop.Declined"), "rejected");
    EXPECT_TEXT(retry_after("shop.Lost"), "outcome-unknown");
}

CASE(a_large_response_is_sealed_into_a_spill_file) {
    const std::string spill = folder + "/大", large(100'000, '\n');
    std::filesystem::create_directory(platform::native_path(spill));
    set_variable("PLATFORM_SPILL", spill);
    EXPECT(!platform::write_new_file(folder + "/密钥", "0123456789abcdefghijklmnopqrstuvwxyzABCDEF\r\n"));
    Shop shop(folder,
              "max-response-bytes: 1000, max-spilled-bytes: 200000, local-cache-millis: 0, spill: {folder: "
              "'${PLATFORM_SPILL}'}, seal: {keys: {a: {secret-file: 密钥}}}");
    shop.pay("large", result_of(large));
    EXPECT(shop.pay("large", result_of("ran again")) == large);
    const std::filesystem::directory_iterator file(platform::native_path(spill));
    EXPECT(file != end(file));
    const std::string stored =
        platform::read_file(platform::path_text(file->path()), 200'000, platform::Links::refuse).bytes;
    EXPECT(stored.size() > large.size() && stored.find(large.substr(0, 16)) == stored.npos);
}

CASE(a_queue_reports_each_step) {
    Shop shop(folder);
    nebis_queue* queue = nullptr;
    EXPECT_OK(nebis_create_queue(&queue));
    EXPECT(nebis_wait_ready(queue, 5) == nullptr && nebis_wait_ready(nullptr, 5) == nullptr);
    auto request = sized<nebis_request>();
    request.key = bytes_of("queued");
    nebis_call* call = nullptr;
    EXPECT_OK(nebis_begin_async(shop.operation, &request, queue, nullptr, &call));
    EXPECT(nebis_wait_ready(queue, 60'000) == call && nebis_get_answer(call) == nullptr);
    const nebis_result result = result_of("receipt");
    EXPECT_OK(nebis_finish_async(call, &result));
    EXPECT(nebis_wait_ready(queue, 60'000) == call && nebis_get_answer(call) != nullptr);
    nebis_free_call(call);
    nebis_free_queue(queue);
    EXPECT_TEXT(shop.pay("queued", result_of("ran again")), "receipt");
}

CASE(a_syntax_error_names_its_file) {
    nebis_engine* engine = nullptr;
    EXPECT(open_file(folder, "[", "memory", &engine) == NEBIS_MISCONFIGURED);
    EXPECT_PART(nebis_last_error(), "配置.yaml:2");
}

#ifndef _WIN32
CASE(a_forked_child_cannot_use_the_engine) {
    Shop shop(folder);
    shop.pay("before", result_of("receipt"));
    const pid_t child = ::fork();
    if (child == 0) {
        EXPECT(nebis_check_lock(shop.engine) == NEBIS_MISCONFIGURED);
        EXPECT_TEXT(nebis_last_error_code(), "forked");
        std::_Exit(0);
    }
    int status = -1;
    EXPECT(::waitpid(child, &status, 0) == child && status == 0);
    EXPECT_TEXT(shop.pay("before", result_of("ran again")), "receipt");
}
#endif

#ifdef NEBIS_PORTABLE
CASE(missing_parts_are_refused_by_name) {
    const auto refusal = [&](const std::string& settings, const std::string& store) {
        nebis_engine* engine = nullptr;
        EXPECT(open_file(folder, settings, store, &engine) == NEBIS_MISCONFIGURED);
        EXPECT_PART(nebis_last_error(), "the full library for Linux");
        return std::string(nebis_last_error());
    };
    for (const std::string store : {"sqlite", "mysql", "postgres"})
        EXPECT_PART(refusal("", store), "driver '" + store + "'");
    EXPECT_PART(refusal("lock: {driver: etcd}", "memory"), "lock driver 'etcd'");
    EXPECT_PART(refusal("plugins: {keys: {path: keys.so}}", "memory"), "cannot load plug-ins");
    EXPECT_PART(refusal("coordinators: {main: {driver: seata}}", "memory"), "coordinator driver 'seata'");
}
#endif

}  // namespace
}  // namespace nebis::platform_test
