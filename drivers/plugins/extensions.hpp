// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "host.hpp"
#include "nebis/admin.hpp"
#include "nebis/extend.hpp"

namespace nebis::plugins {

/// An opened plug-in as C++ extensions. Register it only for the functions that its table has.
class Extensions final : public KeyGenerator,
                         public ResponseProducer,
                         public ExceptionClassifier,
                         public OutcomeResolver,
                         public RecordResolver {
public:
    /// Takes over `state`, and closes it. `settings` keeps the values that the plug-in was given.
    Extensions(const nebis_plugin& table, void* state, Settings settings) noexcept
        : table_(table), state_(state), settings_(std::move(settings)) {}
    Extensions(const Extensions&) = delete;
    Extensions& operator=(const Extensions&) = delete;
    ~Extensions() override;

    Result<std::string> generate(const Request& request) const override;
    Response produce(const DuplicateInfo& duplicate, const Request& request) const override;
    Certainty classify(std::exception_ptr failure, std::string_view type_name) const override;
    Resolution resolve(const Record& record, Deadline deadline) override;
    Resolution resolve_for(const Record& record, const Request& duplicate, std::string_view key,
                           Deadline deadline) override;
    Resolution resolve_record(const RecordView& view, Deadline deadline) override;

private:
    Resolution ask(const Record& record, const std::string& key, const std::string& principal,
                   const std::string& tenant, const Request* duplicate, Deadline deadline) const;

    nebis_plugin table_;
    void* state_;
    Settings settings_;
};

}  // namespace nebis::plugins
