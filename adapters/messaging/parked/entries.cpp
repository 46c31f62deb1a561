// SPDX-License-Identifier: Apache-2.0
#include "parked/entries.hpp"

#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "base/number.hpp"
#include "base/owner_id.hpp"
#include "telemetry/log.hpp"

#include <algorithm>

namespace nebis::messaging {
namespace {

constexpr std::size_t parked_id_length = 16;

/// A copy from release 0.2.0 has no id, so its content names it.
std::string parked_id_of(const Message& copy) {
    const std::string_view id = copy.header(parked_id_header);
    if (id.size() == parked_id_length && id.find_first_not_of("0123456789abcdef") == id.npos) return std::string(id);
    std::vector<std::string> parts{copy.id, copy.body};
    for (const auto& [name, value] : copy.headers)
        if (!name.starts_with("x-") && !name.starts_with("__") && name != "nebis-timestamp")
            parts.push_back(name + '=' + value);
    std::sort(parts.begin(), parts.end());  // RocketMQ keeps no order of headers
    std::string framed;
    for (const std::string& part : parts) base::append_framed(framed, part);
    return base::to_hex(base::sha256(framed)).substr(0, parked_id_length);
}

}  // namespace

StoreMillis unix_millis() {
    return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now()).time_since_epoch().count();
}

std::string random_id() { return base::to_hex(base::new_owner_id().bytes).substr(0, parked_id_length); }

admin::ParkedIndex index_of(const Consumer::State& consumer) {
    const Processor& processor = consumer.processor;
    return {processor.engine(), processor.operation(), processor.group(),
            consumer.settings.name + '/' + consumer.dead_letter, consumer.origin};
}

std::string current_trace_id(const Processor& processor, const Message& message) {
    const auto trace_id = processor.engine().trace_id(processor.operation(), processor.request(message));
    return trace_id ? *trace_id : std::string();
}

std::string find_trace_id(const Processor& processor, const Message& message) {
    const auto record = processor.engine().inspect(processor.operation(), processor.request(message));
    return record && *record ? (*record)->trace_id : current_trace_id(processor, message);
}

std::string record_id_of(const std::string& trace_id) { return trace_id.empty() ? "" : telemetry::key_hash(trace_id); }

admin::ParkedEntry entry_of(const admin::ParkedIndex& index, const Message& copy, const std::string& trace_id) {
    admin::ParkedEntry entry{index.queue()};
    ParkedMessage& message = entry.message;
    message.id = parked_id_of(copy);
    message.reason = base::valid_text(copy.header(reason_header), 64);
    message.detail = base::valid_text(copy.header(detail_header), 1'000);
    message.position = base::valid_text(copy.header(position_header), 512);
    message.parked_at = base::parse_number<StoreMillis>(copy.header(parked_at_header)).value_or(unix_millis());
    message.record_id = record_id_of(trace_id);
    if (admin::waits_for_record(message)) entry.trace_id = trace_id;
    return entry;
}

std::vector<Header> Processor::parked_headers(const Message& message, const Decision& decision) const {
    return {{std::string(reason_header), std::string(decision.reason)},
            {std::string(detail_header), decision.detail},
            {std::string(operation_header), operation().name()},
            {std::string(position_header), message.position},
            {std::string(group_header), group()},
            {std::string(record_header), record_id_of(decision.trace_id)},
            {std::string(parked_id_header), random_id()},
            {std::string(parked_at_header), std::to_string(unix_millis())}};
}

}  // namespace nebis::messaging
