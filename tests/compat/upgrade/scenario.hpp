// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/describe.hpp"
#include "nebis/local.hpp"
#include "nebis/nebis.hpp"
#include "nebis/sqlite.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

/// Requests whose key or hash differs between release 0.1.0 and later ones. That release sent each once, with id 1.
namespace upgrade {

struct Pay {
    long id = 0;
    std::string requestId;
    std::optional<std::string> note;
};
BOOST_DESCRIBE_STRUCT(Pay, (), (id, requestId, note))

class Money {
public:
    explicit Money(long cents) : cents_(cents) {}
    std::string currency = "EUR";

private:
    long cents_;
    BOOST_DESCRIBE_CLASS(Money, (), (currency), (), (cents_))
};

struct Tip {
    long id = 0;
};
BOOST_DESCRIBE_STRUCT(Tip, (), (id))
struct TipWithNote {
    long id = 0;
    std::optional<std::string> note;
};
BOOST_DESCRIBE_STRUCT(TipWithNote, (), (id, note))

inline nebis::Result<nebis::Engine> open_engine(
    const std::string& path, std::vector<std::string> sets = {},
    std::function<void(const std::string&)> log = [](const std::string&) {}) {
    nebis::Engine::Parts parts;
    parts.store = nebis::sqlite::store(
        nebis::sqlite::Options{.path = path, .synchronous = nebis::sqlite::Synchronous::normal, .create_schema = true});
    parts.gate = nebis::local::gate();
    parts.configuration = "nebis: {idempotent: {local-cache-millis: 0, scheduler-enabled: false, budget-millis: 9000}}";
    parts.options = {.sets = std::move(sets), .use_environment = false};
    parts.log = std::move(log);
    return nebis::Engine::make(std::move(parts));
}

/// One request. `id` makes it another request; `retry` changes what a client changes between its tries.
struct Try {
    int id = 1;
    bool retry = false;
};

inline nebis::Request post(std::string type, std::string body, std::optional<int> key = {}, std::string query = {}) {
    nebis::Request request{.method = "POST",
                           .path = "/x",
                           .query = std::move(query),
                           .content_type = std::move(type),
                           .body = std::move(body)};
    if (key) request.headers.push_back({"Idempotency-Key", "key-" + std::to_string(*key)});
    return request;
}

inline nebis::Request upload(Try one, std::optional<int> key) {
    const std::string boundary = one.retry && key ? "second" : "first";
    return post("multipart/form-data; boundary=" + boundary,
                "--" + boundary + "\r\nContent-Disposition: form-data; name=\"id\"\r\n\r\n" + std::to_string(one.id) +
                    "\r\n--" + boundary + "--\r\n",
                key);
}

inline nebis::Request gzipped(Try one) {
    // "{}" as gzip writes it; byte 4 is the start of its time stamp.
    std::string body("\x1f\x8b\x08\x00\x01\x00\x00\x00\x00\x03\xab\xae\x05\x00\x43\xbf\xa6\xa3\x02\x00\x00\x00", 22);
    if (one.retry) body[4] = 2;
    nebis::Request request = post("application/json", body, one.id);
    request.headers.push_back({"Content-Encoding", "gzip"});
    return request;
}

struct Case {
    std::string name;
    /// A handler that runs answers with `answer`.
    std::function<nebis::Answer(const nebis::Engine&, Try, const std::string& answer)> send;
};

inline Case request_case(const std::string& name, std::function<nebis::Request(Try)> make,
                         std::vector<std::string> noise = {}) {
    return {name, [=](const nebis::Engine& engine, Try one, const std::string& answer) {
                const auto operation = engine.operation({.operation = name, .noise = noise}).value();
                return engine.run(operation, make(one), nebis::Handler([&](const nebis::Request&, nebis::Execution&) {
                                      return nebis::Response{200, {}, answer, false};
                                  }));
            }};
}

template <class Argument>
nebis::Answer call(const nebis::Engine& engine, const std::string& name, const nebis::KeyRule& key,
                   const Argument& argument, const std::string& answer) {
    return engine
        .idempotent({.operation = name, .key = key}, nebis::args("request"), [&](const Argument&) { return answer; })
        .call(argument)
        .answer;
}

template <class Make>
Case call_case(const std::string& name, const nebis::KeyRule& key, Make make) {
    return {name, [=](const nebis::Engine& engine, Try one, const std::string& answer) {
                return call(engine, name, key, make(one), answer);
            }};
}

inline std::vector<Case> cases() {
    const auto json = [](Try one) { return R"({"id":)" + std::to_string(one.id) + R"(,"requestId":"A"})"; };
    return {
        request_case("json", [=](Try one) { return post("application/json", json(one)); }),
        request_case("json with key", [=](Try one) { return post("application/json", json(one), one.id); }),
        request_case("multipart", [](Try one) { return upload(one, {}); }),
        request_case("multipart with key", [](Try one) { return upload(one, one.id); }),
        request_case("gzip with key", gzipped),
        request_case("query noise with key",
                     [](Try one) { return post("text/xml", "<a/>", one.id, one.retry ? "nonce=2" : "nonce=1"); },
                     {"/nonce"}),
        call_case("empty optional", nebis::all_parameters(),
                  [](Try one) {
                      return Pay{one.id, "A", std::nullopt};
                  }),
        call_case("empty optional with key", "#request.id",
                  [](Try one) {
                      return Pay{one.id, "A", std::nullopt};
                  }),
        call_case("private member", nebis::all_parameters(),
                  [](Try one) {
                      Money money(500);
                      money.currency += std::to_string(one.id);
                      return money;
                  }),
        {"new optional",
         [](const nebis::Engine& engine, Try one, const std::string& answer) {
             return one.retry ? call(engine, "new optional", nebis::all_parameters(), TipWithNote{one.id, std::nullopt},
                                     answer)
                              : call(engine, "new optional", nebis::all_parameters(), Tip{one.id}, answer);
         }},
    };
}

}  // namespace upgrade
