// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import java.util.List;

/** On PostgreSQL. */
class HikariContractTest extends ContractCases {
    @Override
    List<String> properties() {
        return List.of();
    }
}
