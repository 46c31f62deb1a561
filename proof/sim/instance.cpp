// SPDX-License-Identifier: Apache-2.0
#include "instance.hpp"

#include "model_gate.hpp"
#include "model_store.hpp"
#include "nebis/local.hpp"
#include "nebis/prometheus.hpp"
#include "settings.hpp"

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>

#include <algorithm>
#include <functional>
#include <stdexcept>
#include <thread>
#include <utility>

namespace nebis::sim {
namespace {

constexpr Nanos start_again = 50 * milli;

std::int64_t sum_of_gauge(const std::vector<prometheus::MetricFamily>& families, std::string_view name) {
    const auto family = std::ranges::find(families, name, &prometheus::MetricFamily::name);
    if (family == families.end()) throw std::logic_error("there is no metric " + std::string(name));
    std::int64_t sum = 0;
    for (const auto& metric : family->metric) sum += static_cast<std::int64_t>(metric.gauge.value);
    return sum;
}

/// Threads that are made meanwhile belong to that node.
class On {
public:
    explicit On(Node node) : before_(Schedule::the().node()) { Schedule::the().enter(node); }
    ~On() { Schedule::the().enter(before_); }
    On(const On&) = delete;
    On& operator=(const On&) = delete;

private:
    const Node before_;
};

/// A service's own words and blots, which fail for every other request.
class Clumsy final : public Redactor, public ResponseProducer {
public:
    std::string redact(std::string_view body, std::string_view) const override { return dealt_with(body); }
    Response produce(const DuplicateInfo&, const Request& request) const override {
        return {409, {}, dealt_with(request.body)};
    }

private:
    static std::string dealt_with(std::string_view body) {
        if (std::hash<std::string_view>()(body) % 2 == 0) throw std::runtime_error("the service's own mistake");
        return "-";
    }
};

/// A fleet in the middle of a step of docs/operate/data.md; `ahead`: this instance has taken it. Who seals writes
/// records of format 2, the others of format 1.
std::string seals_of(const Plan& plan, bool ahead) {
    const auto ring = [](const std::string& current) {
        const std::string secret = std::string(proof::planted_secret) + "-that-seals-what-rests-";
        return "seal: {keys: {old: {secret: " + secret + "old}, new: {secret: " + secret +
               "new}}, current: " + current + "}, ";
    };
    switch (plan.seals) {
        case 1: return ring(ahead ? "new" : "old");
        case 2: return ring(ahead ? "old" : "none");
        case 3: return ahead ? ring("none") : "";
        case 4: return ahead ? ring("old") : "";  // two steps at once: never drawn, and convicted
        default: return "";
    }
}

}  // namespace

Configuration configuration(const Plan& plan, int number, int generation) {
    std::int64_t lease = plan.lease;
    if (generation % 2 == 1) lease = std::min<std::int64_t>(lease * 2, 60'000);
    std::string text = "nebis: {idempotent: {";
    const auto add = [&](std::string_view key, auto value) {
        text.append(key).append(": ").append(std::to_string(value)).append(", ");
    };
    add("lock-expire-millis", lease);
    text += "lock-renew: {enabled: " + std::string(plan.renew ? "true" : "false") +
            ", renew-interval-millis: " + std::to_string(std::max<std::int64_t>(3, lease / 3)) +
            ", max-expire-millis: " + std::to_string(std::max(lease, plan.lease_max)) + "}, ";
    add("record-expire-millis", plan.retention);
    text += plan.duplicates_wait ? "duplicate-handler: wait, "
            : plan.dressed       ? "duplicate-handler: return, "
                                 : "duplicate-handler: throw, ";
    add("wait-millis", plan.wait);
    // Each trip may take half of what is left, so that more than three need a budget that is made for them.
    std::int64_t trips = 0;
    for (const Service& service : services_of(plan)) trips = std::max<std::int64_t>(trips, service.workload->trips);
    const std::int64_t least = trips > 3 ? std::min(lease - 1, trips * 8 * plan.latency_micros / 1000) : 5;
    if (plan.default_budget == 0 || least > lease / 2)
        add("budget-millis", std::max(least, lease * plan.budget / 100 - 1));
    add("local-cache-millis", plan.local_cache);
    add("batch-max", plan.batch_max);
    text += "limits: {queue-max: " + std::to_string(plan.queue_max) +
            ", attempts-max: " + std::to_string(plan.attempts_max) +
            ", flood-filter-keys: " + std::to_string(plan.flood_filter) + "}, ";
    add("scheduler-interval-millis", plan.scheduler);
    add("processing-timeout-millis", plan.processing_timeout);
    text += "scheduler-cron: \"*/5 * * * * *\", ";
    if (plan.own_rows) text += "own-rows-only: true, own-rows-millis: " + std::to_string(own_rows_millis) + ", ";
    text += "breaker: {failures: " + std::to_string(plan.breaker_failures) +
            ", open-millis: " + std::to_string(plan.breaker_open) + "}, ";
    text += seals_of(plan, (number + generation) % 2 == 1);
    text += "instance: node-" + std::to_string(number) + "}}";
    return {text, written_settings(plan, generation % 2 == 1)};
}

void Instance::start() {
    const On here(node_);
    std::thread([self = shared_from_this()] { self->live(); }).detach();
}

void Instance::live() {
    Schedule& schedule = Schedule::the();
    for (; !stopping_; schedule.sleep(nullptr, schedule.now() + start_again)) {
        Engine::Parts parts;
        // A lease must be at least twice as long as a wait for a locked row (src/protocol/README.md, "Time").
        const Nanos lock_wait = std::min<Nanos>(100, world_.plan.lease / 2) * milli;
        parts.store = model_store(world_.to_store, world_.records, static_cast<std::size_t>(world_.plan.sessions),
                                  world_.plan.census != 0, lock_wait, world_.plan.watches != 0);
        if (world_.plan.own_locks)
            parts.gate = local::gate();
        else if (world_.plan.gate)
            parts.gate = model_gate(world_.to_gate, world_.locks);
        parts.configuration = configuration_.file;
        parts.options.sets = configuration_.sets;
        parts.options.use_environment = false;
        parts.log = [this](const std::string& line) {
            trace([&] { return "log: " + line; });
            world_.evidence.remains.printed(line);
        };
        const auto engine = Engine::make(std::move(parts));
        if (!engine) {
            if (engine.error().kind() == ErrorKind::misconfigured)
                world_.evidence.broken.push_back(engine.error().text());
            trace([&] { return "can't start: " + engine.error().text(); });
            continue;
        }
        const auto operations = operations_of(*engine);
        if (!operations) continue;
        trace([] { return std::string("is up"); });
        up_since_ = schedule.now();
        serve(*engine, *operations);
        last_words(*engine);
        break;
    }
    closed_ = true;
    schedule.wake(this);
}

std::optional<Instance::Operations> Instance::operations_of(const Engine& engine) {
    Operations all;
    for (const Service& service : world_.services) {
        Policy policy;
        policy.operation = service.operation;
        policy.key = header("Idempotency-Key");
        policy.redactor = std::make_shared<Clumsy>();
        policy.response_producer = std::make_shared<Clumsy>();
        service.workload->policy(world_, policy);
        auto operation = engine.operation(policy);
        for (auto name = policy.steps.begin(); operation && name != policy.steps.end(); ++name) {
            Policy step{.operation = policy.operation + "." + *name, .step_of = std::make_shared<Policy>(policy)};
            service.workload->step_policy(world_, step);
            if (auto registered = engine.operation(step); !registered) operation = std::move(registered);
        }
        if (!operation) {
            if (operation.error().kind() == ErrorKind::misconfigured)
                world_.evidence.broken.push_back(operation.error().text());
            trace([&] { return "can't serve: " + operation.error().text(); });
            return std::nullopt;
        }
        all.push_back(*operation);
    }
    return all;
}

void Instance::serve(const Engine& engine, const Operations& operations) {
    std::vector<std::shared_ptr<void>> watches;
    for (std::size_t i = 0; i < operations.size(); ++i)
        if (const auto watch = world_.services[i].workload->watch)
            watches.push_back(watch(world_, engine, operations[i]));
    bool requests_over = false;
    const auto work = [&](bool tasks_alone) {
        for (;;) {
            std::deque<Job>& from = tasks_alone || !tasks_.empty() ? tasks_ : jobs_;
            if (from.empty()) {
                if (tasks_alone ? requests_over : stopping_) return;
                Schedule::the().sleep(tasks_alone ? &tasks_ : &jobs_, never);
                continue;
            }
            const Job job = std::move(from.front());
            from.pop_front();
            job(engine, operations);
        }
    };
    std::thread for_tasks(work, true);
    std::vector<std::thread> threads;
    for (std::int64_t i = 0; i < world_.plan.clients; ++i) threads.emplace_back(work, false);
    up_ = true;
    Schedule::the().wake(this);
    for (std::thread& thread : threads) thread.join();
    requests_over = true;
    Schedule::the().wake(&tasks_);
    for_tasks.join();
    up_ = false;
    ended_ = true;
    // What nobody will run is dropped, as an executor's end does.
    while (!jobs_.empty() || !tasks_.empty()) {
        std::exchange(jobs_, {}).clear();
        std::exchange(tasks_, {}).clear();
    }
}

void Instance::compare_backlog(const Engine& engine) {
    if (!world_.plan.census) return;
    const RecordServer& records = world_.records;
    const Nanos since = records.last_change();
    const auto metrics = collectable(engine)->Collect();  // much cheaper than their text
    // A pass of upkeep may keep its session for 5 s; then the next one counts. Who can't count says nothing.
    const Nanos calm_since = std::max(since, world_.evidence.trouble_until);
    // An instance counts for the first time one interval after its start.
    const Nanos counted_by = std::max(calm_since + (2 * world_.plan.scheduler + 5'000) * milli,
                                      up_since_ + 2 * world_.plan.scheduler * milli);
    if (records.last_change() != since || Schedule::the().now() < counted_by) return;
    const auto compare = [&](const char* gauge, RecordStatus status) {
        const auto there = static_cast<std::int64_t>(records.count(status));
        const std::int64_t unfinished = status == RecordStatus::unknown
                                            ? sum_of_gauge(metrics, "nebis_unfinished_records") +
                                                  sum_of_gauge(metrics, "nebis_standing_records") +
                                                  sum_of_gauge(metrics, "nebis_released_records")
                                            : 0;
        world_.evidence.remains.figure(gauge, sum_of_gauge(metrics, gauge) + unfinished, there);
        world_.evidence.counted += there;
    };
    compare("nebis_processing_records", RecordStatus::processing);
    compare("nebis_unknown_records", RecordStatus::unknown);
}

void Instance::count() {
    push([self = shared_from_this()](const Engine& engine, const Operations&) { self->compare_backlog(engine); });
}

/// I15: after all have their answers nobody is under way any more. Upkeep is, now and then: what it has in a queue at
/// the moment of the scrape (seed 14287) has left it a moment later, while what leaks stays.
void Instance::last_words(const Engine& engine) {
    constexpr const char* gauges[] = {"nebis_waiting_duplicates", "nebis_attempts_in_flight", "nebis_queue_depth"};
    Schedule& schedule = Schedule::the();
    const auto busy = [&](const std::string& metrics) {
        return std::ranges::any_of(gauges, [&](const char* name) { return proof::sum_of(metrics, name) != 0; });
    };
    std::string metrics = engine.metrics();
    for (const Nanos end = schedule.now() + second; at_rest_ && busy(metrics) && schedule.now() < end;) {
        schedule.sleep(nullptr, schedule.now() + 10 * milli);
        metrics = engine.metrics();
    }
    world_.evidence.remains.printed(metrics);
    if (!at_rest_) return;
    compare_backlog(engine);
    for (const char* const name : gauges) world_.evidence.remains.figure(name, proof::sum_of(metrics, name), 0);
    const std::int64_t requests = proof::requests_of(metrics);
    world_.evidence.remains.figure(
        "nebis_requests_total", requests,
        std::clamp(requests, answers_, answers_ + world_.evidence.abandoned_questions[node_]));
}

void Instance::push(Job job) {
    if (ended_) return;
    jobs_.push_back(std::move(job));
    Schedule::the().wake(&jobs_, 1);
}

void Instance::post(Job task) {
    if (ended_) return;
    tasks_.push_back(std::move(task));
    Schedule::the().wake(&tasks_);
    Schedule::the().wake(&jobs_, 1);
}

void Instance::stop(bool at_rest) {
    stopping_ = true;
    at_rest_ = at_rest;
    Schedule::the().wake(&jobs_);
    Schedule::the().wake(&tasks_);
}

// ---- the fleet

Fleet::Fleet(World& world) : world_(world) {
    instances_.resize(static_cast<std::size_t>(world.plan.nodes));
    for (std::size_t place = 0; place < size(); ++place) replace(place);
}

void Fleet::replace(std::size_t place, int generation) {
    if (instances_[place]) former_.push_back(instances_[place]);
    instances_[place] =
        std::make_shared<Instance>(world_, ++last_, configuration(world_.plan, static_cast<int>(place), generation));
    instances_[place]->start();
}

void Fleet::kill(std::size_t place) {
    Schedule::the().kill(instances_[place]->node());
    world_.evidence.died(instances_[place]->node());
}

bool Fleet::all_up() const {
    return std::ranges::all_of(instances_, [](const auto& instance) { return instance->up(); });
}

int Fleet::left_over() const {
    int threads = 0;
    for (const auto& instance : instances_)
        if (instance->closed()) threads += Schedule::the().alive(instance->node());
    for (const auto& instance : former_)
        if (instance->closed()) threads += Schedule::the().alive(instance->node());
    return threads;
}

}  // namespace nebis::sim
