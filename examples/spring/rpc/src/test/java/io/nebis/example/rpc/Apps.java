// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.rpc.model.ApplicationModel;
import org.apache.dubbo.rpc.model.FrameworkModel;
import org.apache.dubbo.rpc.model.ModuleModel;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Starts applications that have only the frameworks which they name. */
final class Apps {
    static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final List<Socket> RESERVED_PORTS = new CopyOnWriteArrayList<>();
    /** 127.0.0.1 as one number. Dubbo replaces the usual spelling with the machine's address. */
    static final String LOOPBACK = "2130706433";
    static final String GRPC_SPRING = "net.devh";
    static final String SPRING_GRPC = "org.springframework.boot.grpc";
    static final String DUBBO = "org.apache.dubbo";
    static final String CLOUD = "org.springframework.cloud";

    @EnableAutoConfiguration
    @Import(Ledger.class)
    static class Defaults { }

    static {
        System.setProperty("dubbo.service.shutdown.wait", "500");
    }

    private Apps() { }

    static ConfigurableApplicationContext start(List<String> frameworks, List<Class<?>> beans, String... settings) {
        List<String> unused = Stream.of(GRPC_SPRING, SPRING_GRPC, DUBBO, CLOUD)
                .filter(one -> !frameworks.contains(one)).toList();
        String excluded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> unused.stream().anyMatch(name::startsWith)).collect(Collectors.joining(","));
        Map<String, String> all = new LinkedHashMap<>();
        Stream.concat(Stream.of("spring.autoconfigure.exclude=" + excluded, "logging.level.root=error",
                "logging.level.io.nebis=warn", "spring.sql.init.mode=always", "spring.datasource.hikari.minimum-idle=1",
                "spring.datasource.url=jdbc:mariadb://" + System.getenv("NEBIS_TEST_MARIADB") + "/app",
                "nebis.idempotent.service=rpc", "nebis.idempotent.budget-millis=20s",
                "nebis.idempotent.wait-millis=60s", "nebis.idempotent.lock-expire-millis=60s"), Stream.of(settings))
                .forEach(setting -> all.put(setting.split("=")[0], "--" + setting));
        return new SpringApplicationBuilder(Defaults.class).sources(beans.toArray(Class<?>[]::new))
                .web(WebApplicationType.NONE).bannerMode(Banner.Mode.OFF).registerShutdownHook(false)
                .run(all.values().toArray(String[]::new));
    }

    /** Creates the tables, and inserts the rows that an earlier release has stored. */
    static void loadRecords(String dump) {
        try (ConfigurableApplicationContext app = start(List.of(), List.of())) {
            new ResourceDatabasePopulator(new ClassPathResource(dump)).execute(app.getBean(DataSource.class));
        }
    }

    /** The socket stays bound, so that only a server which asks for this port can get it. */
    static int freePort() {
        try {
            Socket holder = new Socket();
            holder.setReuseAddress(true);
            holder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            RESERVED_PORTS.add(holder);
            return holder.getLocalPort();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    static long number(ConfigurableApplicationContext app, String query, Object... arguments) {
        return app.getBean(JdbcTemplate.class).queryForObject(query, Long.class, arguments);
    }

    static long effects(ConfigurableApplicationContext app, String orderId) {
        return number(app, "SELECT count(*) FROM rpc_effects WHERE order_id = ?", orderId);
    }

    /** Returns a Dubbo consumer that calls a service of this application within the JVM. */
    static <T> T localConsumer(ConfigurableApplicationContext app, Class<T> type) {
        ReferenceConfig<T> reference = new ReferenceConfig<>(app.getBean(ModuleModel.class));
        reference.setInterface(type);
        reference.setScope("local");
        reference.setTimeout((int) PATIENCE.toMillis());
        reference.setRetries(0);
        return reference.get();
    }

    /** Returns a Dubbo consumer with its own connections. */
    static <T> T consumer(FrameworkModel framework, Class<T> type, String urls, Duration timeout, int retries) {
        return reference(framework, type, urls, timeout, retries).get();
    }

    static <T> ReferenceConfig<T> reference(FrameworkModel framework, Class<T> type, String urls, Duration timeout,
                                            int retries) {
        ApplicationModel application = framework.newApplication();
        ApplicationConfig config = new ApplicationConfig(application, "consumer");
        config.setQosEnable(false);
        config.setEnableFileCache(false);
        application.getApplicationConfigManager().setApplication(config);
        ReferenceConfig<T> reference = new ReferenceConfig<>(application.getDefaultModule());
        reference.setInterface(type);
        reference.setUrl(urls);
        reference.setScope("remote");
        reference.setTimeout((int) timeout.toMillis());
        reference.setRetries(retries);
        return reference;
    }
}
