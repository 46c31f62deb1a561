// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import io.nebis.example.shop.common.R;
import io.nebis.example.shop.payment.ProviderClient;
import io.nebis.spring.IdempotentRecords;
import io.nebis.spring.test.AutoConfigureCrashTest;
import io.nebis.spring.test.CrashTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockHttpServletRequestBuilder;
import tools.jackson.databind.ObjectMapper;

/** Gives each test an empty shop that sells tea for 500 cents. */
@SpringBootTest
@AutoConfigureMockMvc
@AutoConfigureCrashTest(calls = ProviderClient.class)
abstract class ShopFixture {
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Autowired MockMvc web;
    @Autowired JdbcTemplate jdbc;
    @Autowired CrashTest crashTest;
    @Autowired IdempotentRecords records;
    @Autowired FakeProvider provider;
    @Autowired ObjectMapper json;

    @BeforeEach
    void emptyShop() {
        for (String table : List.of("addresses", "products", "orders", "provider_calls", "top_ups", "accounts")) {
            jdbc.update("DELETE FROM " + table);
        }
        jdbc.update("INSERT INTO products VALUES ('tea', 500, 1000)");
        records.clear();
        provider.clear();
    }

    /** Users whose names begin with "admin" are administrators. */
    MockHttpServletRequestBuilder request(String user, String path, Object body) throws IOException {
        return post(path).sessionAttr("userId", user).sessionAttr("admin", user.startsWith("admin"))
                .contentType("application/json").content(json.writeValueAsBytes(body));
    }

    R<?> send(MockHttpServletRequestBuilder request) throws Exception {
        return json.readValue(web.perform(request).andReturn().getResponse().getContentAsByteArray(), R.class);
    }

    long number(String query) {
        return jdbc.queryForObject(query, Long.class);
    }

    static <T> List<T> fiveAtOnce(Callable<T> click) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<T> results = new ArrayList<>();
            for (Future<T> result : threads.invokeAll(Collections.nCopies(5, click))) {
                results.add(result.get());
            }
            return results;
        } finally {
            threads.shutdown();
        }
    }
}
