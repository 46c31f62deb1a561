// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.checkout;

import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.jdbc.DataSourceProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;

/** A service with two databases. Seata's starter proxies both for its AT mode. */
@SpringBootApplication(proxyBeanMethods = false)
public class CheckoutApplication {
    public static void main(String[] arguments) {
        SpringApplication.run(CheckoutApplication.class, arguments);
    }

    @Bean
    @Primary
    DataSource orderDatabase(DataSourceProperties properties) {
        return properties.initializeDataSourceBuilder().build();
    }

    @Bean
    DataSource stockDatabase(DataSourceProperties properties, @Value("${stock.url}") String url) {
        return properties.initializeDataSourceBuilder().url(url).build();
    }
}
