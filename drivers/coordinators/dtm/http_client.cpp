// SPDX-License-Identifier: Apache-2.0
#include "dtm/http_client.hpp"

#include "base/ascii.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <new>

namespace nebis::dtm {
namespace {

constexpr std::size_t largest_reply = std::size_t{16} << 20;  // `query` returns every payload twice
constexpr std::size_t most_idle_handles = 64;

void initialise_curl() {
    static const CURLcode once = ::curl_global_init(CURL_GLOBAL_DEFAULT);
    if (once != CURLE_OK) throw std::bad_alloc();
}

struct Transfer {
    bool may_repeat = false;
    unsigned sends = 0;
    bool too_long = false;
    HttpReply reply;

    /// libcurl repeats a request if a reused connection dies. A second `submit` would make dtm skip the confirms.
    static int before_send(void* self, char*, char*, int, int) {
        auto& transfer = *static_cast<Transfer*>(self);
        return ++transfer.sends == 1 || transfer.may_repeat ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
    }

    static std::size_t on_body(char* bytes, std::size_t size, std::size_t count, void* self) noexcept {
        auto& transfer = *static_cast<Transfer*>(self);
        transfer.too_long = transfer.reply.body.size() + size * count > largest_reply;
        if (transfer.too_long) return 0;
        try {
            transfer.reply.body.append(bytes, size * count);
        } catch (const std::bad_alloc&) {
            return 0;
        }
        return size * count;
    }

    Error error(CURLcode code) const {
        if (sends == 0) return {ErrorKind::unavailable, ::curl_easy_strerror(code)};
        if (too_long) return {ErrorKind::maybe_applied, "The reply is larger than 16 MiB"};
        return {ErrorKind::maybe_applied,
                code == CURLE_ABORTED_BY_CALLBACK ? "The connection was closed" : ::curl_easy_strerror(code)};
    }
};

class HeaderList {
public:
    void add(const std::string& line) {
        curl_slist* const head = ::curl_slist_append(list_.get(), line.c_str());
        if (!head) throw std::bad_alloc();
        if (!list_) list_.reset(head);
    }
    curl_slist* get() const noexcept { return list_.get(); }

private:
    std::unique_ptr<curl_slist, decltype(&::curl_slist_free_all)> list_{nullptr, &::curl_slist_free_all};
};

}  // namespace

bool is_http_url(const std::string& url) {
    if (!url.starts_with("http://") && !url.starts_with("https://")) return false;
    if (!base::is_printable(url) || url.find('#') != std::string::npos) return false;
    initialise_curl();
    const std::unique_ptr<CURLU, decltype(&::curl_url_cleanup)> parsed(::curl_url(), &::curl_url_cleanup);
    if (!parsed) throw std::bad_alloc();
    return ::curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK;
}

std::string url_encoded(const std::string& text) {
    const std::unique_ptr<char, decltype(&::curl_free)> encoded(::curl_easy_escape(nullptr, text.c_str(), 0),
                                                                &::curl_free);
    if (!encoded) throw std::bad_alloc();
    return encoded.get();
}

void HttpClient::Cleanup::operator()(void* curl) const noexcept { ::curl_easy_cleanup(curl); }

HttpClient::Handle HttpClient::take_handle() {
    if (const std::lock_guard lock(mutex_); !idle_.empty()) {
        Handle handle = std::move(idle_.back());
        idle_.pop_back();
        return handle;
    }
    initialise_curl();
    Handle handle(::curl_easy_init());
    if (!handle) throw std::bad_alloc();
    return handle;
}

void HttpClient::keep_handle(Handle handle) {
    ::curl_easy_reset(handle.get());  // forgets the options and keeps the connections
    const std::lock_guard lock(mutex_);
    if (idle_.size() < most_idle_handles) idle_.push_back(std::move(handle));
}

Result<HttpReply> HttpClient::send(const HttpRequest& request) {
    HeaderList headers;
    headers.add("Content-Type: application/json");
    headers.add("Expect:");
    if (!request.authorization.empty()) headers.add("Authorization: " + request.authorization);
    Transfer transfer;
    transfer.may_repeat = request.body.empty();

    Handle handle = take_handle();
    CURL* const curl = handle.get();
    ::curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
    ::curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    ::curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    ::curl_easy_setopt(curl, CURLOPT_PROXY, "");
    ::curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    ::curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);  // do not wait for a name lookup after the timeout
    ::curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    ::curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, std::max<long>(request.timeout.count(), 1));
    ::curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
    ::curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &Transfer::on_body);
    ::curl_easy_setopt(curl, CURLOPT_WRITEDATA, &transfer);
    ::curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, &Transfer::before_send);
    ::curl_easy_setopt(curl, CURLOPT_PREREQDATA, &transfer);
    if (!ca_file_.empty()) {
        ::curl_easy_setopt(curl, CURLOPT_CAINFO, ca_file_.c_str());
        ::curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
    }
    if (!request.body.empty()) {
        ::curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, static_cast<long>(request.body.size()));
        ::curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body.data());
    }
    if (const CURLcode code = ::curl_easy_perform(curl); code != CURLE_OK) return transfer.error(code);
    ::curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &transfer.reply.status);
    keep_handle(std::move(handle));
    return std::move(transfer.reply);
}

}  // namespace nebis::dtm
