// SPDX-License-Identifier: Apache-2.0
#include "http_client/client.hpp"

#include "base/ascii.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <new>
#include <utility>

namespace nebis::http_client {
namespace {

constexpr std::size_t max_idle_handles = 64;
constexpr std::size_t max_detail_bytes = 200;

class CurlList {
public:
    void add(const std::string& line) {
        curl_slist* const first = curl_slist_append(list_.get(), line.c_str());
        if (first == nullptr) throw std::bad_alloc();
        if (!list_) list_.reset(first);
    }
    curl_slist* get() const noexcept { return list_.get(); }

private:
    std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> list_{nullptr, &curl_slist_free_all};
};

/// libcurl repeats a request if a reused connection dies, although the first may have arrived.
struct SendCounter {
    bool may_resend;
    unsigned sends = 0;

    static int before_send(void* self, char*, char*, int, int) noexcept {
        auto& counter = *static_cast<SendCounter*>(self);
        return ++counter.sends == 1 || counter.may_resend ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
    }
};

/// Collects one response from libcurl's callbacks.
struct Download {
    std::size_t max_body_bytes;
    std::size_t head_bytes = 0;
    bool head_complete = false;
    bool too_large = false;
    Response response = {};

    bool add_line(std::string_view line) {
        head_bytes += line.size();
        too_large = head_bytes > max_head_bytes;
        if (too_large) return false;
        if (line.starts_with("HTTP/")) {  // also after an interim response
            response.headers.clear();
            head_complete = false;
        } else if (base::trim(line).empty()) {
            head_complete = true;
        } else if (head_complete) {
            return true;  // a trailer must not count as a header
        } else if (base::is_blank(line.front()) && !response.headers.empty()) {
            response.headers.back().value.append(" ").append(base::trim(line));
        } else if (const auto colon = line.find(':'); colon != std::string_view::npos) {
            response.headers.push_back(
                {std::string(line.substr(0, colon)), std::string(base::trim(line.substr(colon + 1)))});
        }
        return true;
    }

    bool add_body(std::string_view bytes) {
        too_large = response.body.size() + bytes.size() > max_body_bytes;
        if (!too_large) response.body.append(bytes);
        return !too_large;
    }

    template <bool (Download::*add)(std::string_view)>
    static std::size_t callback(char* bytes, std::size_t size, std::size_t count, void* self) noexcept {
        try {
            return (static_cast<Download*>(self)->*add)({bytes, size * count}) ? size * count : 0;
        } catch (const std::bad_alloc&) {
            return 0;
        }
    }
};

void configure(CURL* curl, const Request& request) {
    curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method);
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    curl_easy_setopt(curl, CURLOPT_PROXY, request.proxy.c_str());
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "");         // ignores the variable no_proxy
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "nebis");  // firewalls refuse a request without one
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);  // do not wait for a name lookup after the timeout
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, std::max<long>(request.timeout.count(), 1));  // 0 means no limit
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request.connect_timeout.count()));
    curl_easy_setopt(curl, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    if (!request.ca_file.empty()) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, request.ca_file.c_str());
        curl_easy_setopt(curl, CURLOPT_CAPATH, static_cast<const char*>(nullptr));  // trust only that file
        curl_easy_setopt(curl, CURLOPT_CA_CACHE_TIMEOUT, 0L);                       // it may be replaced
    }
    if (!request.cert_file.empty()) curl_easy_setopt(curl, CURLOPT_SSLCERT, request.cert_file.c_str());
    if (!request.key_file.empty()) curl_easy_setopt(curl, CURLOPT_SSLKEY, request.key_file.c_str());
    if (!request.username.empty()) {
        curl_easy_setopt(curl, CURLOPT_USERNAME, request.username.c_str());
        curl_easy_setopt(curl, CURLOPT_PASSWORD, request.password.c_str());
    }
    if (!request.reuse_connection) {
        curl_easy_setopt(curl, CURLOPT_FRESH_CONNECT, 1L);
        curl_easy_setopt(curl, CURLOPT_FORBID_REUSE, 1L);
    }
    if (request.body) {
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body->size()));
        // With a null pointer, libcurl would read the body from standard input.
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body->empty() ? "" : request.body->data());
    }
}

std::string_view failure_of(CURLcode code, std::string_view reason) {
    const auto says = [&](std::string_view text) { return reason.find(text) != std::string_view::npos; };
    if (says("certificate required") || says("bad certificate")) return failure::client_certificate;
    switch (code) {
        case CURLE_OPERATION_TIMEDOUT: return failure::timeout;
#if CURL_AT_LEAST_VERSION(8, 6, 0)
        case CURLE_TOO_LARGE: return failure::too_large;  // libcurl's own limits, such as the number of headers
#endif
        case CURLE_PEER_FAILED_VERIFICATION: return failure::server_certificate;
        case CURLE_SSL_CACERT_BADFILE:
        case CURLE_SSL_CERTPROBLEM: return failure::tls_file;
        case CURLE_SSL_CONNECT_ERROR:
            return says("SSL_ERROR_SYSCALL") || says("reset") || says("unexpected eof") ? failure::tls_closed
                                                                                        : failure::tls_handshake;
        default: return failure::connection;
    }
}

Error incomplete(std::string_view code, const std::string& why) {
    return Error(ErrorKind::maybe_applied, why, why).with_code(std::string(code));
}

Error transfer_error(CURLcode code, std::string_view reason, unsigned sends) {
    if (code == CURLE_ABORTED_BY_CALLBACK) return incomplete(failure::connection, "the connection was closed");
    std::string detail(reason.empty() ? curl_easy_strerror(code) : reason.substr(0, max_detail_bytes));
    std::ranges::replace_if(
        detail, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    const std::string_view cause = failure_of(code, reason);
    // TLS 1.3 rejects a client certificate only after the first bytes are sent, but the server never reads them.
    const bool unread = sends == 0 || (sends == 1 && cause == failure::client_certificate);
    return Error(unread ? ErrorKind::unavailable : ErrorKind::maybe_applied, curl_easy_strerror(code), detail)
        .with_code(std::string(cause));
}

}  // namespace

void Client::Cleanup::operator()(void* curl) const noexcept { curl_easy_cleanup(curl); }

Client::Handle Client::take_handle() {
    if (const std::lock_guard lock(mutex_); !idle_.empty()) {
        Handle handle = std::move(idle_.back());
        idle_.pop_back();
        return handle;
    }
    static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
    Handle handle(started == CURLE_OK ? curl_easy_init() : nullptr);
    if (!handle) throw std::bad_alloc();
    return handle;
}

void Client::keep_handle(Handle handle) {
    curl_easy_reset(handle.get());  // drops the pointers into the request and keeps the connections
    const std::lock_guard lock(mutex_);
    if (idle_.size() < max_idle_handles) idle_.push_back(std::move(handle));
}

Result<Response> Client::send(const Request& request) {
    CurlList headers, route, addresses;
    for (const auto& [name, value] : request.headers)
        headers.add(value.empty() ? name + ";" : name + ": " + value);  // libcurl's form for an empty value
    headers.add("Expect:");
    if (!request.connect_to.empty()) route.add("::" + request.connect_to);
    if (!request.resolved.empty()) addresses.add(request.resolved);
    SendCounter counter{request.may_resend};
    Download download{request.max_body_bytes};
    std::array<char, CURL_ERROR_SIZE> reason{};

    Handle handle = take_handle();
    CURL* const curl = handle.get();
    configure(curl, request);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(curl, CURLOPT_CONNECT_TO, route.get());
    curl_easy_setopt(curl, CURLOPT_RESOLVE, addresses.get());
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, reason.data());
    curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, &SendCounter::before_send);
    curl_easy_setopt(curl, CURLOPT_PREREQDATA, &counter);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, &Download::callback<&Download::add_line>);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, &download);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &Download::callback<&Download::add_body>);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &download);
    const CURLcode code = curl_easy_perform(curl);
    long status = 0;
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    keep_handle(std::move(handle));

    if (download.too_large)
        return incomplete(failure::too_large, "the response is too large (limits: " + std::to_string(max_head_bytes) +
                                                  " bytes of headers, " + std::to_string(request.max_body_bytes) +
                                                  " of body)");
    if (code != CURLE_OK) return transfer_error(code, reason.data(), counter.sends);
    if (!download.head_complete)
        return incomplete(failure::connection, "the connection was closed within the response headers");
    download.response.status = static_cast<int>(status);
    return std::move(download.response);
}

}  // namespace nebis::http_client
