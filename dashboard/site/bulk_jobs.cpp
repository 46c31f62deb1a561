// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/bulk_jobs.hpp"

#include "base/digest.hpp"
#include "dashboard/site/problem.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::dashboard {
namespace {

constexpr std::size_t max_running_jobs = 4, max_kept_jobs = 16, max_kept_rows = bulk::max_records;
/// How long a plan waits for its confirmation, and how long a summary can be read.
constexpr std::chrono::minutes job_idle_time(30);
constexpr std::chrono::milliseconds job_poll_time(400), file_wait_time(20'000);

bool is_running_job(BulkJob::State state) {
    return state == BulkJob::State::planning || state == BulkJob::State::applying;
}

std::string new_job_id() {
    std::array<unsigned char, 16> bytes{};
    if (!base::fill_random(bytes)) refuse(500, "internal", "the random number generator failed");
    return base::to_hex(bytes);
}

[[noreturn]] void refuse_missing_job() {
    refuse(404, "job-not-found", "this server has no such job of yours",
           "it has expired, or the server was restarted or is another instance; start again to do what remains");
}

}  // namespace

BulkJob::BulkJob(Admin admin, bulk::Request request, std::string actor, FileTurn turn)
    : admin_(std::move(admin)),
      id_(new_job_id()),
      actor_(std::move(actor)),
      turn_(std::move(turn)),
      thread_([this, request = std::move(request)](const std::stop_token& destroyed) mutable {
          run(std::move(request), destroyed);
      }) {}

BulkJob::~BulkJob() { stop_.request_stop(); }

void BulkJob::run(bulk::Request request, const std::stop_token& destroyed) {
    try {
        plan_and_apply(std::move(request));
    } catch (const IdempotentException& failure) {
        fail(failure.error());
    } catch (const std::exception& failure) {
        fail(Error(ErrorKind::internal, failure.what()));
    }
    std::unique_lock lock(mutex_);
    changed_.notify_all();
    changed_.wait_for(lock, destroyed, job_idle_time, [] { return false; });
    state_ = State::expired;
    plan_.reset();
    summary_.reset();
}

void BulkJob::plan_and_apply(bulk::Request request) {
    const auto report = [this](std::size_t done, std::size_t /*total*/) {
        const std::lock_guard lock(mutex_);
        done_ = done;
    };
    const bulk::Control control{report, stop_.get_token()};
    const auto plan = [&] {
        const FileTurn turn = std::move(turn_);
        return std::make_shared<const bulk::Plan>(bulk::plan(admin_, std::exchange(request, {}), control).value());
    }();

    std::unique_lock lock(mutex_);
    plan_ = plan;
    state_ = State::planned;
    changed_.notify_all();
    if (!changed_.wait_for(lock, control.stop, job_idle_time, [this] { return author_.has_value(); })) {
        state_ = State::failed;
        error_ = Error(ErrorKind::rejected_input, "the plan was discarded or has expired", {}, "start again")
                     .with_code("stopped");
        plan_.reset();
        return;
    }
    const bulk::Author author = *author_;
    lock.unlock();

    auto summary = bulk::apply(admin_, *plan, author, control).value();
    lock.lock();
    summary_ = std::move(summary);
    state_ = State::finished;
}

void BulkJob::fail(const Error& error) {
    const std::lock_guard lock(mutex_);
    state_ = State::failed;
    error_ = error;
    plan_.reset();
}

BulkJob::State BulkJob::state() const {
    const std::lock_guard lock(mutex_);
    return state_;
}

std::size_t BulkJob::rows() const {
    const std::lock_guard lock(mutex_);
    return plan_ ? plan_->rows.size() + plan_->unmentioned.size() : 0;
}

void BulkJob::confirm(std::size_t count, std::size_t to_free, bulk::Author author) {
    const std::lock_guard lock(mutex_);
    if (!plan_ || (!author_ && stop_.stop_requested()))
        refuse(409, "not-planned", "the job has no plan to apply",
               state_ == State::planning ? "wait until its state is planned"
                                         : "it failed, was stopped or has expired; start again");
    if (count != plan_->count)
        refuse(409, "wrong-count",
               "the plan's count is " + std::to_string(plan_->count) + ", not " + std::to_string(count),
               "read the plan, and send its count");
    if (to_free != plan_->to_free)
        refuse(409, "wrong-count",
               "the plan frees " + std::to_string(plan_->to_free) + " records, not " + std::to_string(to_free),
               "read the plan, and send its `to_free`");
    if (author_) return;
    author_ = std::move(author);
    state_ = State::applying;
    done_ = 0;
    changed_.notify_all();
}

void BulkJob::stop() {
    stop_.request_stop();
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return state_ != State::planned; });
}

std::string BulkJob::json(std::size_t max_rows) const {
    constexpr std::array names{"planning", "planned", "applying", "finished", "failed"};
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, job_poll_time, [this] { return !is_running_job(state_); });
    if (state_ == State::expired) refuse_missing_job();
    return base::JsonObject()
        .text("id", id_)
        .text("state", names.at(static_cast<std::size_t>(state_)))
        .number("progress", done_)
        .raw("plan", plan_ ? bulk::to_json(*plan_, max_rows) : "null")
        .raw("summary", summary_ ? bulk::to_json(*summary_, max_rows) : "null")
        .raw("error", error_ ? Problem::from(*error_).json() : "null")
        .str();
}

void BulkJobs::check_running_limit() const {
    const auto running = std::ranges::count_if(jobs_, [](const auto& job) { return is_running_job(job->state()); });
    if (static_cast<std::size_t>(running) >= max_running_jobs)
        refuse(429, "too-many-jobs", std::to_string(running) + " jobs are already running",
               "wait for one to end, or stop it", {{"Retry-After", "5"}});
}

FileTurn BulkJobs::wait_to_read_file() {
    std::unique_lock lock(file_mutex_);
    if (!file_read_.wait_for(lock, file_wait_time, [this] { return !reading_file_; }))
        refuse(429, "too-many-jobs", "this server is reading another file", "try again when its plan is made",
               {{"Retry-After", "5"}});
    reading_file_ = true;
    lock.unlock();
    return {this, [](BulkJobs* jobs) {
                const std::lock_guard ended(jobs->file_mutex_);
                jobs->reading_file_ = false;
                jobs->file_read_.notify_one();
            }};
}

std::shared_ptr<BulkJob> BulkJobs::start(const Admin& admin, bulk::Request request, const std::string& actor,
                                         FileTurn turn) {
    const std::lock_guard lock(mutex_);
    check_running_limit();
    const auto is_full = [this] {
        std::size_t rows = 0;
        for (const auto& job : jobs_) rows += job->rows();
        return jobs_.size() >= max_kept_jobs || rows > max_kept_rows;
    };
    while (is_full()) {
        // A plan goes last, because an operator may still be reading it.
        auto idle =
            std::ranges::find_if(jobs_, [](const auto& job) { return job->state() >= BulkJob::State::finished; });
        if (idle == jobs_.end()) idle = std::ranges::find(jobs_, BulkJob::State::planned, &BulkJob::state);
        if (idle == jobs_.end()) break;
        jobs_.erase(idle);
    }
    return jobs_.emplace_back(std::make_shared<BulkJob>(admin, std::move(request), actor, std::move(turn)));
}

std::shared_ptr<BulkJob> BulkJobs::find(std::string_view id, const std::string& actor) {
    const std::lock_guard lock(mutex_);
    const auto found =
        std::ranges::find_if(jobs_, [&](const auto& job) { return job->id() == id && job->actor() == actor; });
    if (found == jobs_.end()) refuse_missing_job();
    std::rotate(found, found + 1, jobs_.end());
    return jobs_.back();
}

void BulkJobs::confirm(const std::shared_ptr<BulkJob>& job, std::size_t count, std::size_t to_free,
                       bulk::Author author) {
    const std::lock_guard lock(mutex_);
    if (std::ranges::find(jobs_, job) == jobs_.end()) refuse_missing_job();
    if (job->state() == BulkJob::State::planned) check_running_limit();
    job->confirm(count, to_free, std::move(author));
}

}  // namespace nebis::dashboard
