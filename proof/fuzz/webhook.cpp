// SPDX-License-Identifier: Apache-2.0
// A delivery for each webhook provider, a DPoP proof, and a file of secrets. No input knows the route's secret.
#include "callers/webhook.hpp"

#include "callers/dpop.hpp"
#include "claim.hpp"
#include "header_lines.hpp"

#include <openssl/err.h>

#include <cstdint>

using namespace nebis;
using namespace nebis::gateway::callers;

namespace {

WebhookSettings settings_with(std::string secrets) {
    return {std::move(secrets), "X-Signature", "sha256", "{X-Timestamp}.{body}"};
}

void as_delivery(const WebhookProvider& provider, const Request& request) {
    static const WebhookSettings settings = settings_with("whsec_bm8gaW5wdXQgaXMgc2lnbmVkIHdpdGggaXQ=");
    if (const auto delivery = provider.read(request, settings))
        claim(!delivery->texts.empty() && !delivery->signatures.empty(), "a delivery has a text and a signature");
    else
        claim(delivery.error().code() == "unauthenticated", "a refusal has its code");
    claim(!provider.is_success(500, request.body), "an error status is never a success");
    if (provider.keys == WebhookProvider::Keys::rsa) return;
    const auto identity = make_webhook_caller(provider, settings).value()->identify(request, {});
    claim(identity && !identity->has_value(), "no forgery is accepted");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    const Request request = request_from_lines(text);
    for (const WebhookProvider& provider : webhook_providers()) {
        as_delivery(provider, request);
        const auto caller = make_webhook_caller(provider, settings_with(request.body));
        claim(caller || caller.error().kind() == ErrorKind::misconfigured, "a bad secret is a configuration error");
    }
    const auto proof = check_dpop_proof(request, "token", request.body, {});
    claim(!proof && proof.error().code() == "unauthenticated", "no forged proof is accepted");
    claim(ERR_peek_error() == 0, "no OpenSSL error is left for the thread's next TLS call");
    return 0;
}
