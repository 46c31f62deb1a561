// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "harness.hpp"

/// One function a case; `cases.cpp` lists them.
namespace nebis::bench {

void request_cost(Context& context);
void redis_postgres_fresh(Context& context);
void redis_mariadb_fresh(Context& context);
void redis_postgres_lone(Context& context);
void redis_duplicates(Context& context);
void repeats(Context& context);
void redis_store_fresh(Context& context);
void opensearch_store_fresh(Context& context);
void redis_store_cpu(Context& context);
void redis_dies(Context& context);
void mongodb_store_fresh(Context& context);
void postgres_claims(Context& context);
void mariadb_claims(Context& context);
void postgres_steps(Context& context);
void postgres_payment(Context& context);
void postgres_clean_up(Context& context);
void mariadb_clean_up(Context& context);
void postgres_growth(Context& context);
void postgres_growth_small(Context& context);
void mariadb_growth(Context& context);

}  // namespace nebis::bench
