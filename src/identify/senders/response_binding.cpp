// SPDX-License-Identifier: Apache-2.0
#include "identify/senders/response_binding.hpp"

#include "base/ascii.hpp"
#include "base/credential_headers.hpp"
#include "base/digest.hpp"
#include "base/platform/process.hpp"
#include "identify/request_forms.hpp"
#include "identify/senders/field_selection.hpp"
#include "identify/senders/sender.hpp"
#include "identify/senders/spring_owner.hpp"

#include <algorithm>

namespace nebis::identify {
namespace {

constexpr std::string_view sender_header = "Nebis-Sender";
constexpr std::size_t sender_digest_bytes = 16;

/// The letters are stored, and so is what each part covers.
enum class SenderPart : char {
    accounts = 'a',
    host = 'h',
    credentials = 'c',  ///< those whose names suggest a credential, or else every unfamiliar header and every cookie
    unfamiliar = 'u',   ///< the same, with the unfamiliar headers in any case; only in older records
    everything = 's',   ///< all that is not known to be harmless, and the client's address
    own_headers = 'o',  ///< covers nothing; says that the key is not one that a call within a process has inherited
    all_but_address = 'w',  ///< `everything` without the address
    direct_call = 'd',      ///< covers nothing; says that requests without a sender are compared too
};

/// The part `w` has a header of its own, because release 0.8.0 would refuse every retry for an unknown part.
bool is_separate_part(const Header& one) { return one.name == sender_header && one.value.starts_with("w="); }

/// Dubbo's protocol Triple adds the name of the calling application, which is no user's credential.
bool is_credential_of_call(const Header& one) {
    return base::holds_credentials(one) ||
           (!one.value.empty() && !one.name.starts_with("tri-") && role_of(one.name) == FieldRole::credential);
}

/// Reads what one request says about its sender.
class SenderFields {
public:
    SenderFields(const Request& request, const SharingRules& rules)
        : request_(request),
          sender_(*request.sender),
          rules_(rules),
          headers_(sender_.headers ? *sender_.headers : request.headers),
          rule_{.unbound = is_gateway() ? std::span<const std::string>(sender_.unbound) : rules.unbound},
          session_(sender_.session) {}

    std::vector<SenderPart> parts(KeyRule::Kind key_source, std::string_view key) const {
        const bool known = is_caller_known();
        std::vector<SenderPart> parts;
        if (rules_.scope == Scope::tenant && known) return parts;
        if (!is_gateway()) parts.push_back(SenderPart::accounts);
        if (sender_.gets_no_response) return parts;
        if (sender_.service_call) {
            const bool has_credential = !known && std::ranges::any_of(headers_, is_credential_of_call);
            if (has_credential) parts.push_back(SenderPart::credentials);
            return parts;
        }
        if (!is_gateway()) parts.push_back(SenderPart::host);
        if (known) return parts;
        const bool is_short = key_source == KeyRule::Kind::header && key.size() < min_random_key_bytes;
        if (is_short && has_own_credential())
            parts.insert(parts.end(), {SenderPart::credentials, SenderPart::all_but_address});
        else if (is_short || !is_chosen_by_client(key_source, key))
            parts.push_back(SenderPart::everything);
        else if (sender_.lacks_named_credential || !is_gateway())
            parts.push_back(SenderPart::credentials);
        return parts;
    }

    /// True if the sender has an account that a response for it would be bound to.
    bool names_account() const {
        return !parts(KeyRule::Kind::header, {}).empty() && !fields(SenderPart::accounts).empty();
    }

    std::string digest(SenderPart part) const { return digest(part, fields(part)); }

    /// The first request may have emptied its session or filled it, and the same session is still the same sender.
    bool matches(SenderPart part, std::string_view stored) const {
        if (base::constant_time_equal(digest(part), stored)) return true;
        if (sender_.service_call && !uses_http_rules_) {
            SenderFields earlier = *this;  // release 0.7.0 used them for a call with cookies
            earlier.uses_http_rules_ = true;
            return earlier.matches(part, stored);
        }
        if (sender_.empty_session.empty() && (session_.empty() || !has_session_cookie(part))) return false;
        SenderFields earlier = *this;
        earlier.session_ = sender_.empty_session;
        return base::constant_time_equal(earlier.digest(part), stored);
    }

    std::string digest(SenderPart part, std::span<const BoundField> fields) const {
        std::string text;
        append_fields(text, fields);
        if (part == SenderPart::host) text = host();
        if (text.empty()) return text;
        std::string keyed;  // the digest is cut in half, so a secret prefix serves as its key
        base::append_framed(keyed, sender_.secret);
        const base::Digest digest = base::sha256(keyed.append(text));
        return base::to_hex(std::span(digest).first(sender_digest_bytes));
    }

    std::vector<BoundField> fields(SenderPart part, std::string* ignored_cookies = nullptr) const {
        switch (part) {
            case SenderPart::accounts: return FieldSelection(rule_, headers_).fields();
            case SenderPart::credentials:
            case SenderPart::unfamiliar:
                return with_caller(suspected_fields(part == SenderPart::unfamiliar, ignored_cookies));
            case SenderPart::everything: return with_caller(all_fields(client_address()));
            case SenderPart::all_but_address: return with_caller(all_fields({}));
            default: return {};
        }
    }

    bool is_caller_known() const {
        if (is_gateway()) return false;
        if (rules_.scope == Scope::tenant) return !tenant().empty();
        // A C++ session returns such a number for a guest. It stays in the key, so that earlier records are found.
        if (sender_.entry_point == Sender::EntryPoint::http_library && (principal() == "0" || principal() == "-1"))
            return false;
        return !principal().empty() || (!rules_.scope_header.empty() && !header(rules_.scope_header).empty());
    }

private:
    bool is_gateway() const { return sender_.entry_point == Sender::EntryPoint::gateway; }
    std::string_view principal() const { return sender_.principal ? *sender_.principal : request_.principal; }
    std::string_view tenant() const { return sender_.tenant ? *sender_.tenant : request_.tenant; }

    bool has_session_cookie(SenderPart part) const {
        return std::ranges::any_of(fields(part), [](const BoundField& field) {
            return field.is_cookie && is_servlet_session_cookie(plain_name(field));
        });
    }

    std::string_view header(std::string_view name) const {
        const auto found = std::ranges::find_if(
            headers_, [&](const Header& one) { return base::equal_ignoring_case(one.name, name); });
        return found == headers_.end() ? std::string_view() : base::trim(found->value);
    }

    /// A sender with such a credential may retry from another network. A Basic login may be that of a whole site.
    bool has_own_credential() const {
        constexpr std::string_view bearer = "Bearer ";
        return sender_.has_named_credential ||
               base::equal_ignoring_case(header("Authorization").substr(0, bearer.size()), bearer);
    }

    /// An expression may copy the key from a header. A short value could equal a header by chance.
    bool is_chosen_by_client(KeyRule::Kind source, std::string_view key) const {
        if (source == KeyRule::Kind::header || source == KeyRule::Kind::token) return true;
        return key.size() >= min_random_key_bytes && std::ranges::count(headers_, key, &Header::value) > 0;
    }

    /// A load balancer inside a service calls each instance by its own name, which says nothing about a tenant.
    std::string host() const {
        const std::string name = FieldSelection(rule_, headers_).host();
        const std::size_t dot = name.find('.');
        if (dot == std::string::npos) return {};
        const std::string machine = platform::host_name();
        const bool is_own = base::equal_ignoring_case(name.substr(0, dot), machine.substr(0, machine.find('.')));
        return is_own ? std::string() : name;
    }

    /// Behind proxies, the connection's address is that of the last one, and differs between tries.
    std::string_view client_address() const {
        std::string_view forwarded_for = header("X-Forwarded-For"), forwarded = header("Forwarded");
        std::string_view address = base::trim(base::next_piece(forwarded_for, ','));
        for (std::string_view first = base::next_piece(forwarded, ','); address.empty() && !first.empty();) {
            std::string_view value = base::trim(base::next_piece(first, ';'));
            if (base::equal_ignoring_case(base::next_piece(value, '='), "for")) address = value;
        }
        if (address.empty()) address = header("X-Real-IP");
        if (address.empty()) return sender_.address;
        const bool has_port = std::ranges::count(address, ':') == 1;
        return address.substr(0, address.find(has_port ? ':' : ']'));
    }

    std::vector<BoundField> suspected_fields(bool keeps_unfamiliar, std::string* ignored_cookies) const {
        FieldRule rule = rule_;
        rule.finds_credentials = true;
        rule.keeps_unfamiliar = keeps_unfamiliar;
        const FieldSelection selection(rule, headers_);
        if (ignored_cookies != nullptr) *ignored_cookies = selection.ignored_cookies();
        std::vector<BoundField> fields = selection.fields();
        // A servlet container may start an empty session between two tries.
        const bool skips_session =
            uses_http_rules_ && !keeps_unfamiliar && sender_.entry_point == Sender::EntryPoint::spring;
        std::erase_if(fields, [&](const BoundField& field) {
            const std::string_view name = plain_name(field);
            if (field.is_cookie) return skips_session && is_servlet_session_cookie(name);
            if (field.role == FieldRole::unfamiliar && !uses_http_rules_) return true;
            return name.starts_with('-') || is_harmless_header(name);  // the former began with ':'
        });
        return fields;
    }

    std::vector<BoundField> all_fields(std::string_view address) const {
        std::vector<BoundField> fields;
        const auto add = [&](std::string_view name, std::string_view value, bool is_cookie = false) {
            if (!value.empty() && !rule_.is_unbound(name))
                fields.push_back({FieldRole::unfamiliar, is_cookie, hyphenated(name), value,
                                  is_cookie ? loggable_cookie_name(value) : name});
        };
        add("X-Forwarded-For", address);
        for (const auto& [name, value] : headers_) {
            const bool cookies = base::equal_ignoring_case(name, "Cookie");
            if (!cookies && !base::equal_ignoring_case(name, "baggage")) {
                if (!is_harmless_header(name) && !names_host_or_address(name)) add(name, base::trim(value));
                continue;
            }
            // Tracers put their own ids into the baggage, and applications put users there.
            for (std::string_view rest = value; !rest.empty();) {
                const std::string_view pair = base::trim(base::next_piece(rest, cookies ? ';' : ','));
                const std::string_view member = base::trim(pair.substr(0, pair.find('=')));
                if (cookies ? !is_changing_cookie(member) : !member.starts_with("sentry-"))
                    add(cookies ? member : std::string_view(name), pair, cookies);
            }
        }
        sort_by_name(fields);
        return fields;
    }

    /// Adds what is known apart from the headers.
    std::vector<BoundField> with_caller(std::vector<BoundField> fields) const {
        for (std::string_view rest = sender_.headers ? sender_.query : request_.query; !rest.empty();) {
            const std::string_view pair = base::next_piece(rest, '&');
            const std::string_view name = pair.substr(0, pair.find('='));
            if (role_of(name) == FieldRole::credential && !rule_.is_unbound(name))
                fields.push_back({FieldRole::credential, false, hyphenated(name), pair, name, true});
        }
        const auto add = [&](std::string_view name, std::string_view value) {
            if (!value.empty())
                fields.push_back(
                    {FieldRole::credential, false, std::string(name), value, name.substr(1, name.size() - 2)});
        };
        add("(session)", session_);
        add("(principal)", principal());
        add("(tenant)", tenant());
        return fields;
    }

    static std::string_view plain_name(const BoundField& field) {
        return std::string_view(field.name).substr(1, field.name.size() - 2);
    }

    static bool names_host_or_address(std::string_view name) {
        return std::ranges::any_of(std::initializer_list<std::string_view>{"Host", "X-Forwarded-Host",
                                                                           "X-Forwarded-For", "Forwarded", "X-Real-IP"},
                                   [&](std::string_view one) { return base::equal_ignoring_case(name, one); });
    }

    const Request& request_;
    const Sender& sender_;
    const SharingRules& rules_;
    const std::span<const Header> headers_;
    const FieldRule rule_;
    std::string_view session_;
    /// A remote procedure call has no session, and attachments such as a transaction's id differ between its retries.
    bool uses_http_rules_ = !sender_.service_call;
};

const Header* stored_header(const Response& stored, std::string_view name) {
    const auto found = std::ranges::find(stored.headers, name, &Header::name);
    return found == stored.headers.end() ? nullptr : &*found;
}

/// Calls `visit(part, digest)` for each stored part.
template <class Visit>
void for_each_part(const Response& stored, const Visit& visit) {
    const Header* const header = stored_header(stored, sender_header);
    for (std::string_view rest = header ? std::string_view(header->value) : ""; !rest.empty();)
        if (const std::string_view part = base::next_piece(rest, ','); part.size() >= 2)
            visit(static_cast<SenderPart>(part.front()), part.substr(2));
    for (const Header& one : stored.headers)
        if (is_separate_part(one)) visit(SenderPart::all_but_address, std::string_view(one.value).substr(2));
}

bool has_part(const Response& stored, SenderPart wanted) {
    bool found = false;
    for_each_part(stored, [&](SenderPart part, std::string_view) { found = found || part == wanted; });
    return found;
}

bool is_binding_header(const Header& one) noexcept {
    return one.name == sender_header || one.name == spring_owner_header || one.name == first_origin_header;
}

}  // namespace

std::vector<Header> binding_of(const Request& request, KeyRule::Kind key_source, std::string_view key,
                               const SharingRules& rules, std::string* ignored_cookies) {
    std::vector<Header> binding;
    if (rules.scope == Scope::shared) return binding;
    const SenderFields sender(request, rules);
    std::string text, separate;
    const auto add_part = [&](SenderPart part, std::string_view digest = {}) {
        std::string& list = part == SenderPart::all_but_address ? separate : text;
        list.append(list.empty() ? "" : ",").append({static_cast<char>(part), '='}).append(digest);
    };
    FieldMarks marks(request.sender->secret);
    for (const SenderPart part : sender.parts(key_source, key)) {
        const std::vector<BoundField> fields = sender.fields(part, ignored_cookies);
        add_part(part, sender.digest(part, fields));
        marks.add(fields);
    }
    if (request.sender->service_call || request.sender->inherited_headers) add_part(SenderPart::own_headers);
    if (request.sender->entry_point == Sender::EntryPoint::direct) add_part(SenderPart::direct_call);
    if (!text.empty()) binding.push_back({std::string(sender_header), std::move(text)});
    if (std::string marked = marks.take(); !marked.empty())
        binding.push_back({std::string(sender_header), std::move(marked)});
    if (!separate.empty() && ignored_cookies != nullptr) ignored_cookies->clear();  // that part has them all
    if (!separate.empty()) binding.push_back({std::string(sender_header), std::move(separate)});
    if (SpringOwner owner = spring_owner_of(request, rules); !owner.digest.empty())
        binding.push_back({std::string(spring_owner_header), std::move(owner.digest)});
    return binding;
}

void add_binding(Response& response, std::span<const Header> binding) {
    if (binding.empty()) return;
    remove_binding(response);
    std::erase_if(response.headers, [](const Header& one) { return one.name == spring_resolved_header; });
    response.headers.insert(response.headers.end(), binding.begin(), binding.end());
}

void remove_binding(Response& response) noexcept { std::erase_if(response.headers, is_binding_header); }

std::vector<Header> stored_binding(const Response& stored) {
    std::vector<Header> binding;
    for (const Header& one : stored.headers)
        if (is_binding_header(one) || one.name == spring_resolved_header) binding.push_back(one);
    return binding;
}

bool is_keyed_by_own_headers(const Response& stored) { return has_part(stored, SenderPart::own_headers); }

Request as_direct_call(const Request& request) {
    Request call{.headers = request.headers, .principal = request.principal, .tenant = request.tenant};
    // Its other headers may be those of any transport, as in a call between services.
    call.sender = std::make_shared<Sender>(
        Sender{.entry_point = Sender::EntryPoint::direct, .service_call = Sender::ServiceCall{request.tenant}});
    return call;
}

bool is_direct_call_with_credential(const Request& request, const SharingRules& rules) {
    if (request.sender || proxied_form(request) || has_envelope(request) || rules.scope == Scope::shared) return false;
    if (rules.scope == Scope::caller && !request.principal.empty()) return false;
    return std::ranges::any_of(request.headers, base::holds_credentials) &&
           !SenderFields(as_direct_call(request), rules).is_caller_known();
}

bool is_of_direct_call(const Response& stored) { return has_part(stored, SenderPart::direct_call); }

bool may_receive(const Response& stored, const Request& request, const SharingRules& rules) {
    if (rules.scope == Scope::shared) return true;
    const SenderFields sender(request, rules);
    if (request.sender->service_call && !stored_header(stored, sender_header)) return !sender.names_account();
    bool same = true, covers_credentials = false;
    for_each_part(stored, [&](SenderPart part, std::string_view digest) {
        same = same && sender.matches(part, digest);
        covers_credentials = covers_credentials || part == SenderPart::credentials || part == SenderPart::everything;
    });
    if (!same || covers_credentials) return same;
    const Header* const first = stored_header(stored, spring_owner_header);
    const bool resolved = stored_header(stored, spring_resolved_header) != nullptr;
    if (!first && !resolved) return true;
    const SpringOwner owner = spring_owner_of(request, rules);
    // The claim of an earlier release does not say who sent the first request.
    if (resolved && owner.personal) return false;
    return !first || owner.digest.empty() || base::constant_time_equal(first->value, owner.digest);
}

bool is_bound_to_nobody(const Response& stored, const Request& request, const SharingRules& rules,
                        std::span<const std::string> identifying) {
    if (request.sender->entry_point != Sender::EntryPoint::http_library || rules.scope == Scope::shared) return false;
    bool is_bound = !request.binding.empty();
    for_each_part(stored, [&](SenderPart part, std::string_view digest) {
        is_bound = is_bound || (part == SenderPart::accounts ? !digest.empty() : part != SenderPart::host);
    });
    if (is_bound || SenderFields(request, rules).is_caller_known()) return false;
    return std::ranges::none_of(request.headers, [&](const Header& header) {
        const FieldRole role = role_of(header.name);
        const bool names_caller =
            base::holds_credentials(header) || role == FieldRole::account || role == FieldRole::credential;
        return names_caller && std::ranges::any_of(identifying, [&](const std::string& text) {
                   return std::search(text.begin(), text.end(), header.name.begin(), header.name.end(),
                                      [](char a, char b) { return base::lower(a) == base::lower(b); }) != text.end();
               });
    });
}

std::vector<FieldDifference> differences_from(const Response& stored, const Request& request,
                                              const SharingRules& rules) {
    const SenderFields sender(request, rules);
    FieldMarks marks(request.sender->secret);
    bool had_fields = false, host_differs = false;
    for_each_part(stored, [&](SenderPart part, std::string_view digest) {
        if (part == SenderPart::host)
            host_differs = sender.digest(part) != digest;
        else
            had_fields = had_fields || !digest.empty();
        marks.add(sender.fields(part));
    });
    std::vector<std::string_view> values;
    for (const Header& header : stored.headers)
        if (header.name == sender_header && !is_separate_part(header)) values.emplace_back(header.value);
    const bool has_marks = values.size() > 1;
    if (had_fields && !has_marks) return {};
    std::vector<FieldDifference> differences = differing_fields(has_marks ? values[1] : "", marks.take());
    if (host_differs) differences.push_back({FieldKind::header, "Host"});
    return differences;
}

std::string compared_names(const Response& stored, const Request& request, const SharingRules& rules) {
    const SenderFields sender(request, rules);
    std::string names;
    const auto add = [&](std::string_view name) { names.append(names.empty() ? "" : ", ").append(name); };
    for_each_part(stored, [&](SenderPart part, std::string_view digest) {
        if (sender.digest(part) == digest) return;
        if (part == SenderPart::host) add("host");
        for (const BoundField& field : sender.fields(part)) {
            if (field.sent_name.empty())
                add("a cookie without a name");
            else
                add(field.name.starts_with('-') ? field.name.substr(1, field.name.size() - 2) : field.name);
        }
    });
    return names;
}

}  // namespace nebis::identify
