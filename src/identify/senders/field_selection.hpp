// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/senders/field_roles.hpp"
#include "nebis/request.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::identify {

struct BoundField {
    FieldRole role;
    bool is_cookie;
    std::string name;  ///< hyphenated
    std::string_view value;
    std::string_view sent_name = {};  ///< for the log
    bool is_in_query = false;
};

/// Which headers and cookies to select. Those of tenants and accounts always count.
struct FieldRule {
    /// Includes those whose names suggest a user or a credential. Without one, unfamiliar headers count too.
    bool finds_credentials = false;
    bool keeps_unfamiliar = false;  ///< unfamiliar headers count even beside a credential
    /// The credential that the configuration names. A request that has it is not searched for others.
    std::string_view header = {}, cookie = {};
    bool named_may_be_shared = false;  ///< search anyway, because all users of an application may send one API key
    std::span<const std::string> unbound = {};

    bool is_unbound(std::string_view name) const;
};

/// The fields of one request that tell users, tenants and accounts apart, sorted by name.
/// **Lifetime**: it refers to the headers, and to what the rule refers to.
class FieldSelection {
public:
    FieldSelection(const FieldRule& rule, std::span<const Header> headers);

    const std::vector<BoundField>& fields() const { return fields_; }
    /// See `tenant_host`.
    std::string host() const;
    /// The request has no common credential header, so a cookie of any name may be its session.
    bool takes_all_cookies() const { return takes_all_cookies_; }
    bool recognizes_user() const { return is_named_ ? has_named_ : has_user_ || (has_credential_ && !has_unfamiliar_); }
    /// The first few cookies of unfamiliar names that were left out because the request has a credential header.
    const std::string& ignored_cookies() const { return ignored_cookies_; }

private:
    void add_cookies(std::string_view list);
    void add(std::string_view name, std::string_view value, std::string_view cookie = {});
    void note_ignored_cookie(std::string_view name);

    const FieldRule rule_;
    const bool is_named_;
    bool takes_all_cookies_ = false;
    bool has_named_ = false, has_credential_ = false, has_user_ = false, has_unfamiliar_ = false;
    std::string_view host_, forwarded_host_;
    std::vector<BoundField> fields_;
    std::string ignored_cookies_;
};

/// The name in "name=value". Empty if the text may be a value without a name, which must not be logged.
std::string_view loggable_cookie_name(std::string_view pair) noexcept;

void sort_by_name(std::vector<BoundField>& fields);
/// Appends the fields in a form that differs for any other list.
void append_fields(std::string& text, std::span<const BoundField> fields);

}  // namespace nebis::identify
