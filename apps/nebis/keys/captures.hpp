// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

/// Reads requests from the files that people save. Errors are `misconfigured`, with the line or entry.
namespace nebis::app {

/// Parses a request from an .http file or a packet capture, or a bare JSON body.
Result<Request> parse_http_file(std::string_view text);

/// `number` counts entries or lines from 1. `operation` is empty unless the capture names one.
using OnRequest = std::function<Result<void>(Request request, std::size_t number, const std::string& operation)>;

/// A HAR file, a JSON array, or JSON Lines.
Result<void> read_capture(std::string_view text, const OnRequest& on_request);

}  // namespace nebis::app
