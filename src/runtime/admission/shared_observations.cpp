// SPDX-License-Identifier: Apache-2.0
#include "runtime/admission/shared_observations.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/number.hpp"
#include "base/owner_id.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_sharing_requests = 16, max_notes_of_key = 64;

/// Words separated by spaces: status, start, hash scheme, digest, and the name and value of each header.
std::string observation_text(const Observation& one) {
    std::string text = std::to_string(static_cast<int>(one.status)) + " " + std::to_string(one.started_micros) + " " +
                       std::to_string(one.hash.scheme) + " " + base::to_hex(one.hash.digest);
    for (const Header& header : one.binding) text += " " + header.name + " " + header.value;
    return text;
}

std::optional<Observation> read_observation(std::string_view text) {
    const auto number = [&] { return base::parse_number<std::int64_t>(base::next_piece(text, ' ')).value_or(-1); };
    const std::int64_t status = number(), started = number(), scheme = number();
    const std::string_view hex = base::next_piece(text, ' ');
    Observation one{{static_cast<std::uint8_t>(scheme)}, RecordStatus::processing, started};
    if (status < 0 || status > static_cast<int>(RecordStatus::marked) || hex.size() != 2 * one.hash.digest.size())
        return std::nullopt;
    one.status = static_cast<RecordStatus>(status);
    for (std::size_t i = 0; i < one.hash.digest.size(); ++i)
        one.hash.digest[i] =
            static_cast<unsigned char>(base::hex_value(hex[2 * i]) * 16 + base::hex_value(hex[2 * i + 1]));
    while (!text.empty()) {
        const std::string_view name = base::next_piece(text, ' ');
        one.binding.push_back({std::string(name), std::string(base::next_piece(text, ' '))});
    }
    return one;
}

}  // namespace

SharedObservations::SharedObservations(Notes notes, std::chrono::milliseconds retention,
                                       std::shared_ptr<telemetry::Telemetry> telemetry, std::string operation)
    : notes_(std::move(notes)),
      retention_(retention),
      telemetry_(std::move(telemetry)),
      operation_(std::move(operation)) {}

bool SharedObservations::try_enter() {
    if (++entered_ <= max_sharing_requests) return true;
    --entered_;
    report("too many requests are waiting for the notes");
    return false;
}

telemetry::Would SharedObservations::begin(std::string_view trace_id, const Observation& own,
                                           const ObservationJudge& judge, std::optional<Ticket>& ticket,
                                           Deadline deadline) {
    const auto leave = [](std::atomic<std::size_t>* entered) { --*entered; };
    const std::unique_ptr<std::atomic<std::size_t>, decltype(leave)> place(&entered_, leave);
    const std::string prefix = telemetry::key_hash(trace_id) + "/";
    // Names sort by time.
    Ticket taken{prefix + std::to_string(own.started_micros) + base::to_hex(base::new_owner_id().bytes).substr(0, 8)};
    const auto written =
        notes_.put({{std::string(topic), taken.name, observation_text(own), retention_.count()}}, deadline);
    if (written || written.error().kind() == ErrorKind::maybe_applied) ticket = taken;
    const auto notes = written ? notes_.get(prefix, max_notes_of_key, deadline) : written.error();
    if (!notes) {
        report(notes.error().text());
        return telemetry::Would::run;
    }
    for (const Note& note : *notes) {
        const auto earlier = note.name == taken.name ? std::nullopt : read_observation(note.text);
        if (!earlier || (earlier->status == RecordStatus::processing && note.name > taken.name)) continue;
        if (const telemetry::Would would = judge(*earlier); would != telemetry::Would::run) {
            ticket.reset();
            if (const auto removed = notes_.put({{std::string(topic), taken.name, "0", 0}}, deadline); !removed)
                report(removed.error().text());
            return would;
        }
        ticket->replaced.push_back(note.name);
    }
    return telemetry::Would::run;
}

void SharedObservations::finish(const Ticket& ticket, const Observation& own, Deadline deadline) {
    std::vector<Note> notes{{std::string(topic), ticket.name, observation_text(own), retention_.count()}};
    for (const std::string& name : ticket.replaced) notes.push_back({std::string(topic), name, "0", 0});
    if (const auto written = notes_.put(std::move(notes), deadline); !written) report(written.error().text());
}

void SharedObservations::report(std::string_view reason) {
    telemetry::Event event{.level = telemetry::Level::warn,
                           .message = "observe mode may miss duplicates that go to another instance",
                           .operation = operation_,
                           .detail = reason};
    if (log_limit_.admit(event)) telemetry_->log->write(event);
}

}  // namespace nebis::runtime
