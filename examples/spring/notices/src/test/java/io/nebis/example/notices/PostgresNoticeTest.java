// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.notices;

import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest(properties = {"spring.datasource.url=jdbc:postgresql://${NEBIS_TEST_POSTGRES}/postgres",
    "spring.datasource.username=app", "spring.datasource.password=app-secret", "logging.level.root=off"})
class PostgresNoticeTest extends NoticeCases { }
