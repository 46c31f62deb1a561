// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/consumers/crash_counter.hpp"
#include "consumers/consumer.hpp"

/// The decisions about one delivery of a message, before and after the program's call. **Threads**: one.
struct nebis_delivery {
    nebis_delivery(nebis_consumer& consumer, const nebis_request& request);
    ~nebis_delivery();
    nebis_delivery(const nebis_delivery&) = delete;
    nebis_delivery& operator=(const nebis_delivery&) = delete;

    void admit();
    void report(nebis_handling handling, std::string_view problem, std::string_view detail);
    void confirm_parked();
    const nebis_decision& decision() const noexcept { return shown_; }

private:
    bool has(std::uint64_t consumer_flag) const { return (consumer_->flags & consumer_flag) != 0; }
    /// True if Nebis retries and parks failed messages, and false if the program does.
    bool handles_failures() const;
    /// True if a message whose attempt had no end runs again without an operator.
    bool reruns_unknown() const;
    bool parks_unknown() const;
    bool has_no_id() const;
    const std::string& trace_id();
    /// Returns nothing also if the store fails.
    std::optional<nebis::Record> read_record() const;

    void check_delivery_limit();
    void check_outage();
    void check_expiry();
    void check_crashes();

    static std::string_view exception_type_in(std::string_view detail);
    void after_failure(bool refused, std::string_view detail);
    void after_problem(std::string_view problem, std::string_view detail);
    void after_unknown(std::string_view detail);

    /// Reasons are string literals.
    void decide(nebis_action action, std::string_view reason, std::chrono::milliseconds delay = {});
    void park_if(bool parks, std::string_view reason, std::string_view detail);
    void finish(nebis::messaging::Action action);

    const std::shared_ptr<nebis_consumer> consumer_;
    const nebis::messaging::Processor& processor_;
    nebis_consumer::Resend* const resend_;
    const nebis::Request request_;
    const nebis::messaging::Message message_;
    const std::uint64_t message_flags_;
    const bool is_from_rocketmq_;
    std::optional<std::string> trace_id_;
    std::optional<nebis::admin::CrashCounter> crashes_;
    bool probe_ = false;
    nebis::messaging::Decision decision_;
    std::vector<nebis::Header> headers_;
    std::vector<nebis_header> header_views_;
    nebis_decision shown_{};
};
