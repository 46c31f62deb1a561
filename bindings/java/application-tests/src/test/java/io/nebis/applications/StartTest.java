// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;

import com.alibaba.druid.pool.DruidDataSource;
import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.p6spy.engine.spy.P6DataSource;
import io.nebis.spring.Idempotent;
import io.nebis.spring.boot.NebisEngineAutoConfiguration;
import io.nebis.spring.boot.NebisSettings;
import io.nebis.spring.core.IdempotentConfiguration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;

/** Applications start with two lines of configuration, however their data sources are wrapped. */
class StartTest {
    private static final String URL = "jdbc:mariadb://" + System.getenv("NEBIS_TEST_MARIADB") + "/app";

    private final DruidDataSource master = new DruidDataSource();
    private final DataSource other = new DriverManagerDataSource(URL + "_missing");

    @ImportAutoConfiguration({AopAutoConfiguration.class, NebisEngineAutoConfiguration.class,
        IdempotentConfiguration.class})
    static class Starter { }

    static class Tickets {
        @Idempotent(bizType = "issueTicket", keyExpression = "#p0", settings = "scope=public")
        public String issue(String order) {
            return UUID.randomUUID().toString();
        }
    }

    StartTest() {
        master.setUrl(URL + "?nullCatalogMeansCurrent=true&socketTimeout=60000");
        master.setUsername("app");
        master.setPassword("app-secret");
    }

    @AfterEach
    void close() {
        master.close();
    }

    private DataSource routing() {
        IsolationLevelDataSourceRouter router = new IsolationLevelDataSourceRouter();
        router.setTargetDataSources(Map.of("ISOLATION_SERIALIZABLE", other));
        router.setDefaultTargetDataSource(master);
        router.afterPropertiesSet();
        return router;
    }

    private DataSource dynamic(String primary) {
        DynamicRoutingDataSource router = new DynamicRoutingDataSource(List.of());
        router.addDataSource("master", other);
        router.addDataSource("orders", master);
        router.setPrimary(primary);
        return router;
    }

    private static void assertUsesMaster(String name, Map<String, DataSource> beans) {
        try (var context = new SpringApplicationBuilder(Starter.class, Tickets.class).web(WebApplicationType.NONE)
                .initializers(starting -> beans.forEach((bean, source) ->
                        ((GenericApplicationContext) starting).registerBean(bean, DataSource.class, () -> source)))
                .properties("spring.config.name=none", App.EXTERNAL, "nebis.idempotent.record-expire-hours=24",
                        "nebis.idempotent.datasources.primary.create-schema=true",
                        "nebis.idempotent.table-name=start_" + UUID.randomUUID().toString().substring(0, 8),
                        "nebis.idempotent.service=s" + UUID.randomUUID().toString().substring(0, 8),
                        "nebis.idempotent.datasource-name=" + name).run()) {
            assertThat(context.getBean(NebisSettings.class).get("datasources." + name + ".url")).isEqualTo(URL);
            Tickets tickets = context.getBean(Tickets.class);
            assertThat(tickets.issue("a")).isEqualTo(tickets.issue("a"));
        }
    }

    @Test
    void usesTheDefaultTargetBehindProxies() {
        assertUsesMaster("primary", Map.of("lazy", new LazyConnectionDataSourceProxy(new P6DataSource(routing()))));
    }

    @Test
    void usesTheDynamicPrimary() {
        assertUsesMaster("primary", Map.of("dataSource", dynamic("orders")));
    }

    @Test
    void usesATargetByItsName() {
        assertUsesMaster("orders", Map.of("dataSource", dynamic("master")));
    }

    @Test
    void createsTheSchemaInTheNamedBean() {
        assertUsesMaster("masterDataSource", Map.of("masterDataSource", master, "dataSource", routing()));
    }
}
