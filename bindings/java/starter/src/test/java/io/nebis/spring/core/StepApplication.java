// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.boot.Applications;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;

/** A web application with {@link ScriptedSteps} and its records in a file, with a client and an operator. */
record StepApplication(ConfigurableApplicationContext context, Path folder) {
    private static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    static StepApplication start(Path folder, List<String> properties, Class<?>... beans) {
        return startWith(folder, properties,
                Stream.concat(Stream.of(beans), Stream.of(ScriptedSteps.class)).toArray(Class<?>[]::new));
    }

    /** Has only the steps of these beans. */
    static StepApplication startWith(Path folder, List<String> properties, Class<?>... beans) {
        return new StepApplication(Contexts.of(beans).sources(ControllerTest.Web.class)
                .web(WebApplicationType.SERVLET).properties("server.port=0", "server.address=127.0.0.1",
                        "nebis.idempotent.datasources.primary.url=" + url(folder), Applications.CREATE_SCHEMA)
                .properties(properties.toArray(String[]::new)).run(), folder);
    }

    HttpResponse<String> post(String path, String body, String... headers) {
        String url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + path;
        return CLIENT.sendAsync(HttpRequest.newBuilder(URI.create(url)).headers(headers)
                .header("Content-Type", "application/json").timeout(Duration.ofMinutes(1))
                .POST(HttpRequest.BodyPublishers.ofString(body)).build(), HttpResponse.BodyHandlers.ofString()).join();
    }

    /** Runs {@code nebis records}, and returns its output. */
    String records(String arguments) throws IOException, InterruptedException {
        Path config = Files.writeString(folder.resolve("nebis.yaml"),
                "nebis: {idempotent: {datasources: {primary: {url: '" + url(folder) + "'}}}}");
        List<String> command = new ArrayList<>(List.of(("records " + arguments).split(" ")));
        command.add(0, System.getProperty("nebis.program", "../../../build/dev/bin/nebis"));
        command.addAll(List.of("--config", config.toString()));
        Process program = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(program.waitFor()).as(output).isZero();
        return output;
    }

    private static String url(Path folder) {
        return "jdbc:sqlite:" + folder.resolve("records.db");
    }
}
