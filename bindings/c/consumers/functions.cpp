// SPDX-License-Identifier: Apache-2.0
// The C functions for a program's own message consumer.
#include "admin/consumers/origins.hpp"
#include "attempt_limits.hpp"
#include "consumers/delivery.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "inputs.hpp"

#include <array>

namespace api = nebis::c;

nebis_status nebis_register_consumer(nebis_operation* operation, nebis_broker broker, const char* group,
                                     const char* dead_letter, uint64_t flags, nebis_consumer** consumer) {
    constexpr std::uint64_t known_flags = NEBIS_OWN_ERROR_HANDLING | NEBIS_PARK_UNKNOWN | NEBIS_PAUSE_ON_OUTAGE;
    if (!operation || !group || !dead_letter || !consumer)
        return api::misuse("nebis_register_consumer: an argument is null");
    *consumer = nullptr;
    if (*group == 0 || *dead_letter == 0)
        return api::misuse("nebis_register_consumer: name the group and the dead-letter queue");
    if (broker > NEBIS_ROCKETMQ || (flags & ~known_flags) != 0)
        return api::misuse("nebis_register_consumer: the broker or a flag is unknown");
    return api::guarded([&] {
        constexpr std::array names{"kafka", "rabbitmq", "rocketmq"};
        const nebis::Engine& engine = operation->open->engine;
        nebis::messaging::Settings settings;
        settings.name = names.at(broker);
        settings.retry = nebis::messaging::retry_rules_of(engine, settings.name);
        api::ConsumerList& list = operation->open->consumers;
        const std::string& name = operation->operation.name();
        const std::lock_guard lock(list.mutex);
        const auto failures =
            list.failures.try_emplace(name, std::make_shared<api::ConsumerFailures>(engine, name, settings.retry))
                .first;
        list.all.push_back(std::make_shared<nebis_consumer>(*operation, std::move(settings), group, dead_letter, flags,
                                                            failures->second));
        *consumer = list.all.back().get();
        return NEBIS_OK;
    });
}

nebis_status nebis_register_origin(nebis_operation* operation, const char* origin) {
    if (!operation || !origin || *origin == 0)
        return api::misuse("nebis_register_origin: an argument is null or empty");
    return api::guarded([&] {
        nebis::admin::register_origin(operation->open->engine, operation->operation, origin).value();
        return NEBIS_OK;
    });
}

nebis_status nebis_set_consumer_origin(nebis_consumer* consumer, const char* origin) {
    if (!consumer || !origin || *origin == 0)
        return api::misuse("nebis_set_consumer_origin: an argument is null or empty");
    return api::guarded([&] {
        consumer->state.origin = origin;
        return NEBIS_OK;
    });
}

nebis_status nebis_start_consumer(nebis_consumer* consumer, const nebis_dead_letters* dead_letters) {
    if (!consumer) return api::misuse("nebis_start_consumer: an argument is null");
    return api::guarded([&] {
        nebis_dead_letters known{};
        if (const nebis_status status = api::read_input("nebis_start_consumer", dead_letters, known)) return status;
        return consumer->start(known) ? NEBIS_OK : api::misuse("nebis_start_consumer: it is started already");
    });
}

void nebis_stop_consumer(nebis_consumer* consumer) {
    api::guarded([&] {
        if (consumer) consumer->stop();
        return NEBIS_OK;
    });
}

int nebis_review_copy(nebis_review* review, const nebis_header* headers, size_t header_count) {
    if (!review || review->failed) return 0;
    bool remove = false;
    const nebis_status status = api::guarded([&] {
        const nebis::messaging::Message copy{.headers = api::headers_of(headers, header_count)};
        // The application may use a queue of the same name for its own dead letters.
        remove = !copy.header(nebis::messaging::parked_id_header).empty() && review->remove(copy);
        return NEBIS_OK;
    });
    review->failed = status != NEBIS_OK;
    return static_cast<int>(remove);
}

nebis_status nebis_admit(nebis_consumer* consumer, const nebis_request* request, nebis_delivery** delivery) {
    if (!consumer || !delivery) return api::misuse("nebis_admit: an argument is null");
    *delivery = nullptr;
    return api::guarded([&] {
        nebis_request known{};
        if (const nebis_status status = api::read_input("nebis_admit", request, known)) return status;
        if (!known.message) return api::misuse("nebis_admit: set request.message");
        auto admitted = std::make_unique<nebis_delivery>(*consumer, known);
        admitted->admit();
        *delivery = admitted.release();
        return NEBIS_OK;
    });
}

nebis_status nebis_report(nebis_delivery* delivery, nebis_handling handling, nebis_bytes problem, nebis_bytes detail) {
    if (!delivery || delivery->decision().action != NEBIS_RUN)
        return api::misuse("nebis_report: it needs a delivery whose decision is NEBIS_RUN");
    if (handling > NEBIS_UNREADABLE) return api::misuse("nebis_report: the handling is unknown");
    return api::guarded([&] {
        delivery->report(handling, api::view(problem), api::view(detail));
        return NEBIS_OK;
    });
}

const nebis_decision* nebis_get_decision(const nebis_delivery* delivery) {
    return delivery ? &delivery->decision() : nullptr;
}

nebis_status nebis_confirm_parked(nebis_delivery* delivery) {
    if (!delivery || delivery->decision().action != NEBIS_PARK)
        return api::misuse("nebis_confirm_parked: it needs a delivery whose decision is NEBIS_PARK");
    return api::guarded([&] {
        delivery->confirm_parked();
        return NEBIS_OK;
    });
}

void nebis_free_delivery(nebis_delivery* delivery) { delete delivery; }
