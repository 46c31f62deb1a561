// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import java.util.List;

class DynamicContractTest extends ContractCases {
    @Override
    List<String> properties() {
        String master = "spring.datasource.dynamic.datasource.master.";
        return List.of("spring.datasource.dynamic.enabled=true", master + "url=" + App.MARIADB,
                master + "username=app", master + "password=app-secret", "spring.datasource.url=");
    }
}
