// SPDX-License-Identifier: Apache-2.0
#include "identify/senders/field_selection.hpp"

#include "base/ascii.hpp"
#include "base/credential_headers.hpp"
#include "base/digest.hpp"

#include <algorithm>
#include <tuple>

namespace nebis::identify {

bool FieldRule::is_unbound(std::string_view name) const {
    return std::ranges::any_of(unbound, [&](const std::string& one) { return is_spelling_of(name, one); });
}

FieldSelection::FieldSelection(const FieldRule& rule, std::span<const Header> headers)
    : rule_(rule), is_named_(!rule.header.empty() || !rule.cookie.empty()) {
    takes_all_cookies_ = rule.finds_credentials && !is_named_ && std::ranges::none_of(headers, [](const Header& one) {
                             return base::holds_credentials(one) && !base::equal_ignoring_case(one.name, "Cookie");
                         });
    for (const auto& [name, value] : headers) {
        if (base::equal_ignoring_case(name, "Host"))
            host_ = value;
        else if (base::equal_ignoring_case(name, "X-Forwarded-Host"))  // the gateway passes only a trusted proxy's
            forwarded_host_ = value;
        else if (base::equal_ignoring_case(name, "Cookie"))
            add_cookies(value);
        else
            add(name, value);
    }
    // Without a recognized credential, any unfamiliar header may be one.
    std::erase_if(fields_, [this](const BoundField& field) {
        if (field.role == FieldRole::unfamiliar) return !rule_.keeps_unfamiliar && (has_named_ || has_credential_);
        return field.role == FieldRole::credential && has_named_ && !rule_.named_may_be_shared;
    });
    sort_by_name(fields_);
}

std::string FieldSelection::host() const {
    return rule_.is_unbound("Host") ? "" : tenant_host(forwarded_host_.empty() ? host_ : forwarded_host_);
}

void FieldSelection::add_cookies(std::string_view list) {
    while (!list.empty()) {
        const std::string_view pair = base::trim(base::next_piece(list, ';'));
        std::string_view value = pair;
        const std::string_view name = base::trim(base::next_piece(value, '='));
        add(name, base::trim(value), pair);
        if (takes_all_cookies_ && !pair.empty() && !is_changing_cookie(name) && !rule_.is_unbound(name))
            fields_.push_back({FieldRole::credential, true, hyphenated(name), pair, loggable_cookie_name(pair)});
    }
}

/// `cookie` is the whole "name=value" of a cookie, and empty for a header.
void FieldSelection::add(std::string_view name, std::string_view value, std::string_view cookie) {
    const bool is_cookie = !cookie.empty();
    if (value.empty() || name.empty()) return;
    has_named_ = has_named_ || (is_cookie ? name == rule_.cookie : is_spelling_of(name, rule_.header));
    const FieldRole role = role_of(name, !rule_.finds_credentials);
    if (role == FieldRole::none || (!rule_.finds_credentials && role != FieldRole::account) || rule_.is_unbound(name))
        return;
    std::string words = hyphenated(name);
    has_unfamiliar_ = has_unfamiliar_ || role == FieldRole::unfamiliar;
    has_credential_ = has_credential_ || role == FieldRole::credential;
    has_user_ = has_user_ || (role == FieldRole::credential && !words.ends_with("key-"));
    const std::string_view sent_name = is_cookie ? loggable_cookie_name(cookie) : name;
    if (!is_cookie || (role != FieldRole::unfamiliar && !takes_all_cookies_))
        fields_.push_back({role, is_cookie, std::move(words), value, sent_name});
    else if (!takes_all_cookies_ && !is_named_)
        note_ignored_cookie(sent_name);
}

void FieldSelection::note_ignored_cookie(std::string_view name) {
    constexpr std::size_t max_bytes = 256;
    const bool fits = ignored_cookies_.size() + name.size() < max_bytes;
    if (fits && !name.empty() && base::is_printable(name) && !is_changing_cookie(name))
        ignored_cookies_.append(ignored_cookies_.empty() ? "" : ", ").append(name);
}

std::string_view loggable_cookie_name(std::string_view pair) noexcept {
    const std::size_t mark = pair.find('=');
    const bool has_value = pair.find_first_not_of('=', mark) != std::string_view::npos;  // not base64's padding
    return has_value ? base::trim(pair.substr(0, mark)) : std::string_view();
}

void sort_by_name(std::vector<BoundField>& fields) {
    if (fields.size() > 1)
        std::ranges::stable_sort(fields, {}, [](const BoundField& one) { return std::tie(one.is_cookie, one.name); });
}

void append_fields(std::string& text, std::span<const BoundField> fields) {
    for (const BoundField& field : fields) {
        text += field.is_cookie ? 'c' : 'h';
        base::append_framed(text, field.name);
        base::append_framed(text, field.value);
    }
}

}  // namespace nebis::identify
