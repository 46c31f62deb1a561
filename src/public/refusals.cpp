// SPDX-License-Identifier: Apache-2.0
#include "public/refusals.hpp"

#include "base/fork.hpp"
#include "base/type_name.hpp"
#include "nebis/refusals.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace nebis {
namespace {

constexpr std::string_view refusal_type_header = "Nebis-Refusal-Type";
constexpr std::size_t longest_refusal_type = 1024;

using RefusalFactory = std::function<std::exception_ptr(const Rejected&)>;

struct RefusalFactories {
    std::mutex mutex;
    std::map<std::string, std::shared_ptr<const RefusalFactory>, std::less<>> by_type;
};

class StoredRefusal final : public Rejected {
public:
    StoredRefusal(const Rejected& refusal, const std::string& type)
        : Rejected(refusal), type_(std::make_shared<const std::string>(type)) {}
    const std::string& type() const noexcept { return *type_; }

private:
    std::shared_ptr<const std::string> type_;  // copying an exception must not throw
};

std::shared_ptr<const RefusalFactory> refusal_factory(std::string_view type) {
    auto& factories = base::process_wide<RefusalFactories>();
    const std::lock_guard lock(factories.mutex);
    const auto found = factories.by_type.find(type);
    return found == factories.by_type.end() ? nullptr : found->second;
}

template <class... Types>
std::exception_ptr make_one_of(std::string_view type, const std::string& text) {
    std::exception_ptr made;
    (void)((type == base::type_name(typeid(Types)) && (made = std::make_exception_ptr(Types(text)))) || ...);
    return made;
}

std::exception_ptr standard_failure(std::string_view type, const std::string& text) {
    return make_one_of<NotExecuted, RepeatSubmitException, OutcomeUnknown, std::runtime_error, std::range_error,
                       std::overflow_error, std::underflow_error, std::logic_error, std::invalid_argument,
                       std::domain_error, std::length_error, std::out_of_range>(type, text);
}

}  // namespace

std::string refusal_type(const Rejected& refusal) {
    const auto* const stored = dynamic_cast<const StoredRefusal*>(&refusal);
    return stored ? stored->type() : base::type_name(typeid(refusal));
}

void detail::register_refusal(const std::type_info& type, RefusalFactory make) {
    auto factory = std::make_shared<const RefusalFactory>(std::move(make));
    auto& factories = base::process_wide<RefusalFactories>();
    const std::lock_guard lock(factories.mutex);
    factories.by_type[base::type_name(type)].swap(factory);
}

void runtime::add_refusal_type(Response& refusal, std::string_view type) {
    if (type.empty() || type == "nebis::Rejected") return;
    refusal.headers.push_back({std::string(refusal_type_header), std::string(type.substr(0, longest_refusal_type))});
}

std::exception_ptr runtime::replayed_refusal(const Response& refusal) {
    const Rejected plain(refusal.body, refusal.status == 0 ? 422 : refusal.status);
    const auto type = std::ranges::find(refusal.headers, refusal_type_header, &Header::name);
    if (type == refusal.headers.end()) return std::make_exception_ptr(plain);
    const StoredRefusal stored(plain, type->value);
    if (const auto factory = refusal_factory(type->value)) {
        try {
            return (*factory)(stored);
        } catch (const std::exception&) {
            return std::make_exception_ptr(stored);  // the request is still refused if the factory fails
        }
    }
    return std::make_exception_ptr(stored);
}

std::string_view runtime::stored_type_of(const Response& refusal) noexcept {
    const auto type = std::ranges::find(refusal.headers, refusal_type_header, &Header::name);
    return type == refusal.headers.end() ? std::string_view() : type->value;
}

std::exception_ptr runtime::replayed_failure(const Response& failure, const std::vector<std::string>& types) {
    for (const std::string& type : types) {
        if (const auto factory = refusal_factory(type))
            return (*factory)(StoredRefusal(Rejected(failure.body, failure.status), type));
        if (auto standard = standard_failure(type, failure.body)) return standard;
    }
    return std::make_exception_ptr(NotExecuted(failure.body));
}

bool runtime::is_replayed_with_type(std::string_view type, bool is_refusal) {
    if (refusal_factory(type)) return true;
    return is_refusal ? type == "nebis::Rejected" : standard_failure(type, {}) != nullptr;
}

}  // namespace nebis
