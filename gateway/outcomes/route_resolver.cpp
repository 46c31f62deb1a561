// SPDX-License-Identifier: Apache-2.0
#include "outcomes/route_resolver.hpp"

#include "base/ascii.hpp"
#include "callers/fields.hpp"
#include "callers/resolver.hpp"
#include "identify/request_forms.hpp"
#include "setup/route.hpp"
#include "upstream/inquiry.hpp"

namespace nebis::gateway {
namespace {

class UrlResolver final : public RouteResolver {
public:
    UrlResolver(const Route& route, std::string url)
        : url_(std::move(url)),
          upstream_(route.upstream),
          webhook_(route.webhook),
          by_host_(!route.hosts.empty()),
          has_api_keys_(route.has_caller("api-key")) {
        if (route.callers.size() > 1)
            for (const RouteCaller& caller : route.callers) qualifiers_.push_back(caller.name + "#");
    }

    Resolution resolve_forwarded(const Record& record, std::span<const Header> forwarded, const Request& duplicate,
                                 std::string_view key, Deadline deadline) override {
        // An earlier release, or a claim without details, has not noted the quotes.
        if (const auto* proxied = identify::proxied_form(duplicate); proxied && forwarded.empty())
            forwarded = proxied->forwarded;
        return decide({url_, upstream_->ca_file, record.operation, key, duplicate.principal, duplicate.tenant,
                       duplicate.method, duplicate.path, record.version},
                      forwarded, deadline);
    }

    /// A service could take an incomplete question for a request that it has never seen.
    Resolution resolve_record(const RecordView& view, Deadline deadline) override {
        if (!view.readable || view.key.empty() || view.method.empty() || view.path.empty()) return {};
        return decide({url_, upstream_->ca_file, view.record.operation, view.key, view.caller, view.tenant, view.method,
                       view.path, view.record.version},
                      view.forwarded, deadline);
    }

private:
    /// A service may have saved the names as its request's headers had them, or as the record has them. So where the
    /// two differ it is asked about each, and only a "did not happen" for both frees the key.
    Resolution decide(Question plain, std::span<const Header> forwarded, Deadline deadline) const {
        plain.operation = base::next_piece(plain.operation, '@');  // the route, without the service's name
        if (by_host_) plain.host = base::next_piece(plain.tenant, '/');
        if (plain.caller == "-") plain.caller = {};
        const std::string_view quoted = identify::forwarded_value(forwarded, identify::forwarded_key);
        const std::string key = callers::escaped_field_value(quoted.empty() ? plain.key : quoted);
        const std::string caller = callers::escaped_field_value(caller_in_header(plain.caller));
        const std::string tenant = callers::escaped_field_value(plain.tenant);
        Question sent = plain;
        sent.key = key;
        sent.caller = caller;
        sent.tenant = tenant;

        Resolution first = ask(sent, deadline);
        if (has_api_keys_ && first.kind == Resolution::Kind::did_not_happen && has_old_records()) {
            // Release 0.6.0 sent such requests without a caller. A match may be another caller's, so it only holds.
            sent.caller = {};
            if (ask(sent, deadline).kind != Resolution::Kind::did_not_happen) return {};
        }
        const bool is_alike = key == plain.key && caller == plain.caller && tenant == plain.tenant;
        if (is_alike || first.kind == Resolution::Kind::happened) return first;
        Resolution second = ask(plain, deadline);
        return second.kind == Resolution::Kind::did_not_happen ? std::move(first) : std::move(second);
    }

    std::string_view caller_in_header(std::string_view principal) const {
        if (webhook_) return webhook_->name;
        const auto kind =
            std::ranges::find_if(qualifiers_, [&](const auto& one) { return principal.starts_with(one); });
        if (kind != qualifiers_.end()) principal.remove_prefix(kind->size());
        return principal == "-" ? std::string_view() : principal;
    }

    Resolution ask(const Question& question, Deadline deadline) const {
        auto answer = url_.starts_with('/') ? ask_instances(question, deadline) : ask_resolver(question, deadline);
        if (answer) return *std::move(answer);
        on_failure(answer.error());
        return {};
    }

    Result<Resolution> ask_instances(const Question& question, Deadline deadline) const {
        const Inquiry inquiry{"POST", url_, callers::escaped_field_value(question.host),
                              "Content-Type: application/json\r\n", question_json(question)};
        Result<Resolution> answer = Resolution();
        const auto asked = ask_upstream(*upstream_, inquiry, deadline, [&](const Response& response) {
            answer = resolution_in(response);
            return response.status == 200 ? Result<void>() : answer.error();
        });
        if (!asked) return asked.error();
        return answer;
    }

    std::string url_;
    std::shared_ptr<const Upstream> upstream_;
    const callers::WebhookProvider* webhook_;
    std::vector<std::string> qualifiers_;
    bool by_host_, has_api_keys_;
};

}  // namespace

std::shared_ptr<RouteResolver> make_url_resolver(const Route& route, std::string url) {
    return std::make_shared<UrlResolver>(route, std::move(url));
}

}  // namespace nebis::gateway
