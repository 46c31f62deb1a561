// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "dashboard/site/api.hpp"

#include <string>

/// The routes below /api/v1/bulk/. See `ApiRoute::serve`.
namespace nebis::dashboard {

std::string serve_upload(const ApiCall& call);
std::string serve_file_columns(const ApiCall& call);
std::string serve_new_job(const ApiCall& call);
std::string serve_job(const ApiCall& call);
std::string serve_apply_job(const ApiCall& call);
std::string serve_stop_job(const ApiCall& call);

}  // namespace nebis::dashboard
