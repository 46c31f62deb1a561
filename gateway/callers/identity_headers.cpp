// SPDX-License-Identifier: Apache-2.0
#include "callers/identity_headers.hpp"

#include "base/ascii.hpp"
#include "callers/fields.hpp"

#include <algorithm>

namespace nebis::gateway::callers {

IdentityHeaders::IdentityHeaders(const CallerSettings& settings)
    : names_{or_default(settings.header, "X-Forwarded-User")} {
    if (!settings.tenant_header.empty()) names_.push_back(settings.tenant_header);
}

Result<Identity> IdentityHeaders::read(std::span<const Header> headers) const {
    Identity identity;
    for (const auto& name : names_) {
        const auto values = header_values(headers, name);
        if (values.size() > 1) return unauthenticated("the header " + name + " occurs more than once");
        if (values.empty() || values[0].empty()) return unauthenticated("the header " + name + " is missing or empty");
        if (!is_identity_text(values[0]))
            return unauthenticated("the header " + name + " has control characters or more than 1024 bytes");
        identity.headers.push_back({name, std::string(values[0])});
    }
    identity.principal = identity.shown = identity.headers[0].value;
    if (names_.size() > 1) identity.tenant = identity.headers[1].value;
    return identity;
}

std::string IdentityHeaders::rule() const {
    std::string text;
    for (const auto& name : names_) text += " " + name;
    std::ranges::transform(text, text.begin(), base::lower);
    return text;
}

}  // namespace nebis::gateway::callers
