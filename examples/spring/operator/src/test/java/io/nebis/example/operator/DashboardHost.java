// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.operator;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Runs one application after another in one JVM, for tests/admin/embedded_test.py. Each line of its input stops the
 * last one. Unless it is empty, it starts another with the properties in the JSON of that line.
 */
@EnableAutoConfiguration
final class DashboardHost {
    private DashboardHost() { }

    public static void main(String[] arguments) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        ConfigurableApplicationContext context = null;
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            if (context != null) {
                context.close();
            }
            context = line.isEmpty() ? null : start(line);
            System.err.println(context == null ? "host: stopped" : "host: started");
        }
    }

    private static ConfigurableApplicationContext start(String json) {
        try {
            return new SpringApplicationBuilder(DashboardHost.class).web(WebApplicationType.NONE)
                    .run("--spring.flyway.enabled=false", "--spring.liquibase.enabled=false",
                            "--spring.application.json=" + json);
        } catch (RuntimeException reportedBySpring) {
            return null;
        }
    }
}
