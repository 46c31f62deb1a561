// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <mongoc/mongoc.h>

#include <memory>

// clang-format off
#define NEBIS_MONGOC_FUNCTIONS(F) \
    F(bson_append_value) \
    F(bson_append_array) F(bson_append_binary) F(bson_append_bool) F(bson_append_date_time) F(bson_append_document) \
    F(bson_append_int64) F(bson_append_utf8) F(bson_destroy) F(bson_get_data) F(bson_get_monotonic_time) \
    F(bson_init_static) F(bson_iter_find) F(bson_iter_init_from_data) F(bson_iter_next) F(bson_iter_value) \
    F(bson_new) F(bson_new_from_data) F(bson_new_from_json) F(bson_oid_init) F(bson_oid_to_string) F(bson_set_error) \
    F(mongoc_check_version) F(mongoc_client_command_with_opts) F(mongoc_client_pool_destroy) \
    F(mongoc_client_pool_max_size) F(mongoc_client_pool_new_with_error) F(mongoc_client_pool_push) \
    F(mongoc_client_pool_set_error_api) F(mongoc_client_pool_try_pop) F(mongoc_client_select_server) \
    F(mongoc_client_session_append) F(mongoc_client_session_destroy) F(mongoc_client_set_stream_initiator) \
    F(mongoc_client_start_session) F(mongoc_get_version) F(mongoc_init) F(mongoc_log_default_handler) \
    F(mongoc_log_set_handler) F(mongoc_server_description_destroy) F(mongoc_server_description_id) \
    F(mongoc_server_description_type) F(mongoc_session_opts_destroy) F(mongoc_session_opts_new) \
    F(mongoc_session_opts_set_causal_consistency) F(mongoc_socket_connect) F(mongoc_socket_destroy) \
    F(mongoc_socket_new) F(mongoc_stream_check_closed) F(mongoc_stream_close) F(mongoc_stream_destroy) \
    F(mongoc_stream_flush) F(mongoc_stream_readv) F(mongoc_stream_socket_new) F(mongoc_stream_timed_out) \
    F(mongoc_stream_tls_handshake_block) F(mongoc_stream_tls_new_with_hostname) F(mongoc_stream_writev) \
    F(mongoc_uri_destroy) F(mongoc_uri_get_database) F(mongoc_uri_get_hosts) F(mongoc_uri_get_option_as_bool) \
    F(mongoc_uri_get_option_as_int32) F(mongoc_uri_get_option_as_utf8) F(mongoc_uri_get_replica_set) \
    F(mongoc_uri_get_tls) F(mongoc_uri_get_write_concern) F(mongoc_uri_new_with_error) \
    F(mongoc_uri_set_option_as_int32) F(mongoc_uri_set_password) F(mongoc_uri_set_username) \
    F(mongoc_write_concern_get_w)
// clang-format on

namespace nebis::mongodb {

/// The functions of libmongoc and libbson. They are loaded on first use, because libmongoc brings ICU and SASL, which
/// programs and packages that use another store should neither carry nor initialise.
struct Library {
#define NEBIS_MONGOC_MEMBER(name) decltype(&::name) name = nullptr;  // NOLINT(bugprone-macro-parentheses)
    NEBIS_MONGOC_FUNCTIONS(NEBIS_MONGOC_MEMBER)
#undef NEBIS_MONGOC_MEMBER
};

/// **Errors**: `misconfigured` if libmongoc is missing or too old. **Threads**: safe.
Result<void> load_library();
/// May be used once `load_library` has succeeded.
const Library& lib() noexcept;

template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

}  // namespace nebis::mongodb
