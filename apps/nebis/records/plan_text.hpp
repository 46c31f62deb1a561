// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/bulk.hpp"

#include <cstdio>

/// The plan and the summary of an action on many records, for a terminal.
namespace nebis::app {

void print_bulk_plan(std::FILE* out, const bulk::Plan& plan);
void print_bulk_summary(const bulk::Summary& summary);

}  // namespace nebis::app
