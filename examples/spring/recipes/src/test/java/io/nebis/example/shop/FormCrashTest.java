// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.web.servlet.MockMvc;

// [test]
@SpringBootTest
@AutoConfigureMockMvc
@AutoConfigureCrashTest
class FormCrashTest {
    @Autowired MockMvc web;
    @Autowired JdbcTemplate jdbc;
    @Autowired CrashTest crashTest;

    @Test
    void anAddressIsAddedOnce() {
        crashTest.of(key -> web.perform(post("/addresses").sessionAttr("userId", "ann").param("street", key)))
                .anotherUser(key -> web.perform(post("/addresses").sessionAttr("userId", "bob").param("street", key)))
                .effect("addresses", () -> jdbc.queryForObject("SELECT COUNT(*) FROM addresses", Long.class))
                .forbidOperator().verify();
    }
}
// [/test]
