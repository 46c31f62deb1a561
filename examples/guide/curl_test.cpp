// SPDX-License-Identifier: Apache-2.0
// How to call a bank through libcurl without paying twice.
#include <gtest/gtest.h>

#include <curl/curl.h>
#include <nebis/error.hpp>
#include <netinet/in.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <memory>
#include <thread>
#include <vector>

namespace {

/// libcurl resends a request if a reused connection breaks. If that second try cannot connect, it reports only this,
/// although the first has arrived. So use a new connection, and leave CURLOPT_FOLLOWLOCATION off.
void post_once(CURL* curl) {
    curl_easy_setopt(curl, CURLOPT_FRESH_CONNECT, 1L);  // libcurl resends only on a connection that it has reused
    const CURLcode result = curl_easy_perform(curl);
    if (result == CURLE_COULDNT_RESOLVE_HOST || result == CURLE_COULDNT_CONNECT)
        throw nebis::NotExecuted(curl_easy_strerror(result));
    if (result != CURLE_OK) throw nebis::OutcomeUnknown(curl_easy_strerror(result));
}

/// Answers its first charge, and disconnects after each later one.
class DisconnectingBank {
public:
    DisconnectingBank() {
        socklen_t size = sizeof address_;
        auto* const address = reinterpret_cast<sockaddr*>(&address_);
        if (bind(listener_, address, size) != 0 || listen(listener_, 4) != 0 ||
            getsockname(listener_, address, &size) != 0)
            throw std::runtime_error("the bank cannot listen");
        server_ = std::jthread([this] {
            for (int client = 0; (client = accept(listener_, nullptr, nullptr)) >= 0;)
                clients_.emplace_back([this, client] { serve(client); });
        });
    }
    ~DisconnectingBank() {
        shutdown(listener_, SHUT_RDWR);
        server_.join();
        close(listener_);
    }

    std::string url() const { return "http://127.0.0.1:" + std::to_string(ntohs(address_.sin_port)); }
    int charges() const { return charges_; }

private:
    void serve(int client) {
        constexpr std::string_view reply = "HTTP/1.1 204 No Content\r\n\r\n";
        std::array<char, 4096> request{};
        while (read(client, request.data(), request.size()) > 0 && ++charges_ == 1)
            EXPECT_GT(write(client, reply.data(), reply.size()), 0);
        close(client);
    }

    const int listener_ = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address_{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    std::atomic<int> charges_{0};
    std::vector<std::jthread> clients_;
    std::jthread server_;
};

TEST(GuideCurl, posts_once_where_libcurl_would_resend) {
    for (const bool follows_guide : {false, true}) {
        const DisconnectingBank bank;
        const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(), &curl_easy_cleanup);
        curl_easy_setopt(curl.get(), CURLOPT_URL, bank.url().c_str());
        curl_easy_setopt(curl.get(), CURLOPT_PROXY, "");
        curl_easy_setopt(curl.get(), CURLOPT_POSTFIELDS, "");
        post_once(curl.get());
        if (follows_guide) {
            EXPECT_THROW(post_once(curl.get()), nebis::OutcomeUnknown);
        } else {
            curl_easy_setopt(curl.get(), CURLOPT_FRESH_CONNECT, 0L);
            EXPECT_NE(curl_easy_perform(curl.get()), CURLE_OK);
        }
        EXPECT_EQ(bank.charges(), follows_guide ? 2 : 3);
    }
}

}  // namespace
