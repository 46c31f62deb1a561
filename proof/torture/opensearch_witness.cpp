// SPDX-License-Identifier: Apache-2.0
#include "opensearch_witness.hpp"

#include "base/digest.hpp"
#include "http_client/client.hpp"
#include "target.hpp"

#include <boost/algorithm/hex.hpp>
#include <boost/json/parse.hpp>

#include <algorithm>
#include <map>
#include <stdexcept>
#include <thread>
#include <utility>

namespace nebis::torture {
namespace {

/// Retries while the server restarts.
std::string ask_opensearch(http_client::Request request) {
    request.timeout = std::chrono::seconds(240);
    request.max_body_bytes = std::size_t{1} << 30;
    request.headers.push_back({"Content-Type", "application/json"});
    const auto deadline = std::chrono::steady_clock::now() + request.timeout;
    for (http_client::Client client;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
        const auto reply = client.send(request);
        if (reply && reply->status == 200) return reply->body;
        if (std::chrono::steady_clock::now() >= deadline)
            throw std::runtime_error("evidence: " + request.url + ": " + (reply ? reply->body : reply.error().text()));
    }
}

/// It reads the documents without the store's code.
class OpenSearchWitness final : public Witness {
public:
    explicit OpenSearchWitness(const test::Server& server)
        : url_("http://127.0.0.1:" + std::to_string(server.port() + 10000) + "/nebis-idempotent_record-v1/") {}

    Testimony read() override {
        follow();
        return std::exchange(testimony_, {});
    }

    std::int64_t count(RecordStatus status) override {
        follow();
        return std::ranges::count_if(rows_, [&](const auto& row) { return status_of(row.second) == status; });
    }

    std::int64_t records(StoreMillis last_written_before) override {
        follow();
        return std::ranges::count_if(rows_, [&](const auto& row) {
            return status_of(row.second) != RecordStatus::unknown &&
                   row.second.at("update_time").as_int64() < last_written_before;
        });
    }

private:
    using Document = boost::json::object;

    static std::string text(const Document& document, const char* name) {
        return document.contains(name) ? std::string(document.at(name).as_string()) : std::string();
    }
    static RecordStatus status_of(const Document& document) {
        return static_cast<RecordStatus>(document.at("status").as_int64());
    }
    static std::optional<proof::RowState> state(const Document& document) {
        if (document.empty()) return std::nullopt;
        std::string start, rest;
        if (!base::from_base64url(text(document, "response"), start) ||
            !base::from_base64url(text(document, "response_rest"), rest))
            throw std::runtime_error("evidence: a stored response is not base64url");
        return proof::RowState{status_of(document),
                               static_cast<std::uint64_t>(document.at("version").as_int64()),
                               boost::algorithm::unhex(text(document, "owner")),
                               document.at("lease_expire_time").as_int64(),
                               document.at("expire_time").as_int64(),
                               start + rest};
    }

    void follow() {
        for (;;) {
            const auto writes = boost::json::parse(ask_opensearch({.url = url_ + std::to_string(next_)})).as_array();
            for (const auto& write : writes) apply(text(write.as_object(), "id"), write.at("document").as_object());
            next_ += writes.size();
            if (writes.size() < 1000) return;  // a full page is larger
        }
    }

    void apply(const std::string& id, Document after) {
        const StoreMillis at = after.contains("now") ? after.at("now").as_int64() : now_micros() / 1000;
        after.erase("now");                              // a read changes only this
        if (!after.contains("trace_id")) after.clear();  // a tombstone, a key rule or the floor
        const Document before = std::exchange(rows_[id], after);
        if (after.empty()) rows_.erase(id);
        if (before != after)
            testimony_.trail.push_back({boost::algorithm::unhex(text(after.empty() ? before : after, "trace_id")),
                                        {at, state(before), state(after)}});
    }

    const std::string url_;
    std::size_t next_ = 0;  ///< the first sequence number that was not read
    std::map<std::string, Document> rows_;
    Testimony testimony_;
};

}  // namespace

std::string prepare_opensearch(const test::Server& server) {
    std::string url = "http://" + server.address();
    ask_opensearch(
        {.url = url + "/_template/history",
         .body = R"({"index_patterns": "nebis-*", "settings": {"soft_deletes.retention.operations": 1000000000}})"});
    return url;
}

std::unique_ptr<Witness> opensearch_witness(const test::Server& server) {
    return std::make_unique<OpenSearchWitness>(server);
}

}  // namespace nebis::torture
