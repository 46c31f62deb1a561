// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import java.util.List;

class DruidContractTest extends ContractCases {
    @Override
    List<String> properties() {
        return List.of("spring.datasource.type=com.alibaba.druid.pool.DruidDataSource",
                "spring.datasource.url=" + App.MARIADB);
    }
}
