// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/library.hpp"
#include "nebis/store.hpp"

namespace nebis::mongodb {

/// Opens a stream with the URL's TLS options, or returns null and sets `error`. libmongoc's own function for this
/// is private.
mongoc_stream_t* connect_stream(const mongoc_uri_t* uri, const mongoc_host_list_t& host, Deadline deadline,
                                bson_error_t* error) noexcept;

}  // namespace nebis::mongodb
