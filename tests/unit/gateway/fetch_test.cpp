// SPDX-License-Identifier: Apache-2.0
#include "callers/fetch.hpp"

#include "caller_support.hpp"
#include "signer.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>
#include <openssl/ssl.h>

#include <arpa/inet.h>
#include <sys/socket.h>

#include <csignal>
#include <fstream>

namespace nebis::gateway {
namespace {

using callers::Fetch;
using test::FakeHttp;
using testing::HasSubstr;

Result<Response> fetch_soon(const Fetch& request) {
    return callers::fetch(request, std::chrono::steady_clock::now() + ample_time);
}

std::string fetch_failure(const Fetch& request) {
    const auto response = fetch_soon(request);
    return response ? "" : response.error().message();
}

/// Answers each connection with 204.
class TlsServer {
public:
    explicit TlsServer(const std::string& certificate_and_key) {
        std::signal(SIGPIPE, SIG_IGN);
        SSL_CTX_use_certificate_chain_file(context_.get(), certificate_and_key.c_str());
        SSL_CTX_use_PrivateKey_file(context_.get(), certificate_and_key.c_str(), SSL_FILETYPE_PEM);
        address_.sin_family = AF_INET;
        address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        auto* const address = reinterpret_cast<sockaddr*>(&address_);
        socklen_t size = sizeof address_;
        if (bind(listener_, address, size) != 0 || listen(listener_, 4) != 0 ||
            getsockname(listener_, address, &size) != 0)
            throw std::runtime_error("cannot listen");
        thread_ = std::thread([this] {
            for (int fd = 0; (fd = accept(listener_, nullptr, nullptr)) >= 0; close(fd)) serve(fd);
        });
    }
    ~TlsServer() {
        shutdown(listener_, SHUT_RDWR);
        thread_.join();
        close(listener_);
    }

    std::string url(const std::string& host) const {
        return "https://" + host + ":" + std::to_string(ntohs(address_.sin_port));
    }

private:
    void serve(int fd) const {
        const callers::Owned<SSL, SSL_free> tls(SSL_new(context_.get()));
        SSL_set_fd(tls.get(), fd);
        char request[4096];
        const std::string response = "HTTP/1.1 204 X\r\nConnection: close\r\n\r\n";
        if (SSL_accept(tls.get()) == 1 && SSL_read(tls.get(), request, sizeof request) > 0)
            SSL_write(tls.get(), response.data(), static_cast<int>(response.size()));
    }

    callers::Owned<SSL_CTX, SSL_CTX_free> context_{SSL_CTX_new(TLS_server_method())};
    int listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address_{};
    std::thread thread_;
};

TEST(Fetch, VerifiesTheCertificateAndItsName) {
    const test::TemporaryFolder folder;
    const Signer key("P-256"), stranger("P-256");
    std::ofstream(folder.file("server")) << key.certificate("localhost") << key.private_pem();
    std::ofstream(folder.file("stranger")) << stranger.certificate("localhost");
    const TlsServer server(folder.file("server"));
    EXPECT_EQ(fetch_failure({server.url("localhost"), folder.file("server")}), "");
    EXPECT_THAT(fetch_failure({server.url("localhost")}), HasSubstr("certificate"));
    EXPECT_THAT(fetch_failure({server.url("localhost"), folder.file("stranger")}), HasSubstr("certificate"));
    EXPECT_THAT(fetch_failure({server.url("127.0.0.1"), folder.file("server")}), HasSubstr("name"));
}

TEST(Fetch, ReturnsOnlyTheHeadersOfTheFinalResponse) {
    const FakeHttp server([](const auto&) {
        return FakeHttp::Says{
            "HTTP/1.1 103 X\r\nEarly: 1\r\n\r\nHTTP/1.1 200 X\r\nTransfer-Encoding: chunked\r\n\r\n"
            "2\r\nhi\r\n0\r\nLate: 1\r\n\r\n"};
    });
    EXPECT_EQ(fetch_soon({url_of(server)}).value(), (Response{200, {{"Transfer-Encoding", "chunked"}}, "hi"}));
}

TEST(Fetch, FollowsNoRedirectAndNoProxySetting) {
    const FakeHttp elsewhere([](const auto&) { return empty_response(200); });
    const FakeHttp server([&](const auto&) { return empty_response(302, "Location: " + url_of(elsewhere) + "\r\n"); });
    setenv("http_proxy", url_of(elsewhere).c_str(), 1);
    unsetenv("no_proxy");
    unsetenv("NO_PROXY");
    EXPECT_EQ(fetch_soon({url_of(server)}).value().status, 302);
    unsetenv("http_proxy");
    EXPECT_TRUE(elsewhere.heard().empty());
}

TEST(Fetch, BoundsTheResponse) {
    const FakeHttp endless([](const auto&) { return FakeHttp::Says{"HTTP/1.1 200 X\r\n\r\n", false, true}; });
    EXPECT_THAT(fetch_failure({.url = url_of(endless), .max_body_bytes = 1000}), HasSubstr("too large"));
    const std::string line = "A: " + std::string(40'000, 'a') + "\r\n";
    const FakeHttp wordy([&](const auto&) { return empty_response(200, line + line); });
    EXPECT_THAT(fetch_failure({url_of(wordy)}), HasSubstr("too large"));
}

TEST(Fetch, FailsOnSilenceAndOnAnIncompleteResponse) {
    const FakeHttp silent([](const auto&) { return FakeHttp::Says{}; });
    const auto now = std::chrono::steady_clock::now();
    EXPECT_FALSE(callers::fetch({url_of(silent)}, now));
    EXPECT_FALSE(callers::fetch({url_of(silent)}, now + std::chrono::milliseconds(20)));
    for (const char* bytes : {"HTTP/1.1 200 X\r\nUser: an", "HTTP/1.1 200 X\r\nContent-Length: 9\r\n\r\nabc"}) {
        const FakeHttp cut([&](const auto&) { return FakeHttp::Says{bytes, true}; });
        EXPECT_FALSE(fetch_soon({url_of(cut)})) << bytes;
    }
}

TEST(Fetch, RefusesALineBreakInAHeaderAndOtherSchemes) {
    const FakeHttp server([](const auto&) { return empty_response(200); });
    EXPECT_THAT(fetch_failure({url_of(server), "", {{"A", "1\r\nB: 2"}}}), HasSubstr("malformed"));
    EXPECT_FALSE(fetch_soon({"gopher://" + server.address()}));
    EXPECT_TRUE(server.heard().empty());
}

TEST(InspectUrl, AcceptsOnlyHttpAndRecognisesLoopback) {
    for (const char* url : {"", "localhost:80", "file:///a", "http://u:p@localhost/", "http://a b/", "http://a:99999"})
        EXPECT_FALSE(callers::inspect_url(url)) << url;
    for (const char* url : {"http://localhost", "http://127.0.0.2:1/a?b", "HTTP://[::1]:1/"})
        EXPECT_TRUE(callers::inspect_url(url).value().loopback) << url;
    for (const char* url : {"http://localhost.example", "http://127.0.0.1.example/", "http://a.example/@localhost"})
        EXPECT_FALSE(callers::inspect_url(url).value().loopback) << url;
}

}  // namespace
}  // namespace nebis::gateway
