// SPDX-License-Identifier: Apache-2.0
#include "client/cluster.hpp"

#include "client/call_scope.hpp"
#include "client/errors.hpp"
#include "toolkit/password_file.hpp"

namespace nebis::mongodb {
namespace {

/// The engine's `max-sessions` is the real limit. A smaller maxPoolSize in the URL is meant for the application.
constexpr std::uint32_t max_clients = 4096;

void destroy_pool(mongoc_client_pool_t* pool) {
    const CallScope ending_sessions(std::chrono::steady_clock::now() + std::chrono::milliseconds(200));
    lib().mongoc_client_pool_destroy(pool);
}

}  // namespace

Result<std::shared_ptr<Cluster>> Cluster::make(Options options) {
    if (auto loaded = load_library(); !loaded) return loaded.error();
    auto target = parse_target(options);
    if (!target) return target.error();
    return std::make_shared<Cluster>(std::move(options), *std::move(target));
}

Result<Cluster::Pool> Cluster::pool() {
    const std::lock_guard lock(mutex_);
    if (pool_) return pool_;
    Options current = options_;
    if (!current.password_file.empty()) {
        auto password = driver::read_password(current.password_file, "MongoDB", "mongodb-setting");
        if (!password) return password.error();
        current.password = *std::move(password);
    }
    const auto target = parse_target(current);
    if (!target) return target.error();
    bson_error_t error{};
    mongoc_client_pool_t* const made = lib().mongoc_client_pool_new_with_error(target->uri.get(), &error);
    if (!made) return client_error(error, false);
    lib().mongoc_client_pool_set_error_api(made, MONGOC_ERROR_API_VERSION_2);
    lib().mongoc_client_pool_max_size(made, max_clients);
    return pool_ = Pool(made, &destroy_pool);
}

void Cluster::login_refused(const Pool& failed) {
    const std::lock_guard lock(mutex_);
    if (pool_ == failed && !options_.password_file.empty()) pool_.reset();
}

}  // namespace nebis::mongodb
