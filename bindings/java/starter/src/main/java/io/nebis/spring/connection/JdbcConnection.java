// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

import io.nebis.spring.support.Getters;
import io.nebis.spring.support.NebisStartupException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** The address and login of one of the application's databases. */
final class JdbcConnection {
    private static final Pattern TRACING_DRIVERS = Pattern.compile("^jdbc:(p6spy|log4jdbc|otel|tracing|aws-wrapper):");
    private static final Pattern SUPPORTED = Pattern.compile("jdbc:(mysql|mariadb|postgresql):.*"
            + "|jdbc:sqlite:(?!:memory:|:resource:|$).*", Pattern.CASE_INSENSITIVE);
    private static final String TLS_OPTIONS = "ssl|tls|cert|truststore|keystore";
    private static final Pattern EMBEDDED = Pattern.compile(
            "jdbc:(h2:(?!tcp:|ssl:)|hsqldb:(?!hsqls?:|https?:)|derby:(?!//|net:)|sqlite::memory:).*",
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
    /** The options that say where and how to connect. The others tune the application's JDBC driver. */
    private static final Pattern CONNECTION_OPTIONS = Pattern.compile("user(name)?|password(file)?|db(name)?|database"
            + "|host|port|(unix|local)?socket|connecttimeout(millis)?|(current)?schema|searchpath|options|service"
            + "|.*(" + TLS_OPTIONS + ").*", Pattern.CASE_INSENSITIVE);
    /** The options with which the JDBC plug-ins of Google Cloud, Azure and AWS log in. */
    private static final Pattern CLOUD_LOGIN = Pattern.compile("\\b(cloudSqlInstance|alloydbInstanceName|credentialType"
            + "|authenticationPluginClassName)=|\\bdefaultAuthenticationPlugin=com\\.azure"
            + "|\\bwrapperPlugins=[\\w,]*(iam|secretsManager|federatedAuth|okta)", Pattern.CASE_INSENSITIVE);

    private final String origin;
    private final String writtenUrl;
    private final String username;
    private final String password;
    private String url;
    private boolean cloudLogin;

    private JdbcConnection(String origin, String url, String username, String password) {
        this.origin = origin;
        this.writtenUrl = url;
        this.cloudLogin = CLOUD_LOGIN.matcher(url).find();
        this.url = TRACING_DRIVERS.matcher(url.strip()).replaceFirst("jdbc:");
        this.username = username;
        this.password = password;
    }

    /** Reads a pool or a JdbcConnectionDetails. Returns null if it is null or does not show its URL. */
    static JdbcConnection of(Object pool, String origin) {
        String url = Pools.url(pool);
        if (url == null) {
            return null;
        }
        JdbcConnection connection = new JdbcConnection(origin, url,
                Getters.text(pool, "getUsername", "getUser"), Getters.text(pool, "getPassword"));
        connection.addOptionsOf(pool);
        return connection;
    }

    /** Reads {@code spring.datasource}. Returns null if it has no URL. */
    static JdbcConnection of(Environment environment) {
        Binder binder = Binder.get(environment);
        UnaryOperator<String> property = key -> binder.bind("spring.datasource." + key, String.class).orElse(null);
        return !StringUtils.hasText(property.apply("url")) ? null : new JdbcConnection("spring.datasource",
                property.apply("url"), property.apply("username"), property.apply("password"));
    }

    static JdbcConnection ofUrl(String url, String origin) {
        return new JdbcConnection(origin, url, null, null);
    }

    /** Options outside the URL must not be lost if they turn on TLS or select a schema. */
    private void addOptionsOf(Object pool) {
        Map<Object, Object> options = new HashMap<>();
        if (Getters.read(pool, "getDataSourceProperties", "getConnectProperties", "getConnectionProperties")
                instanceof Map<?, ?> properties) {
            options.putAll(properties);
        }
        String schema = Getters.text(pool, "getSchema");
        if (schema != null && url.startsWith("jdbc:postgresql:")) {
            options.put("currentSchema", schema);
        }
        options.forEach((name, value) -> {
            cloudLogin |= CLOUD_LOGIN.matcher(name + "=" + value).find();
            if (name.toString().matches("(?i).*(" + TLS_OPTIONS + "|currentSchema).*")
                    && !hasParameter(Pattern.quote(name.toString()))) {
                url += (url.contains("?") ? "&" : "?") + name + "="
                        + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8).replace("+", "%20");
            }
        });
    }

    private boolean hasParameter(String name) {
        return Pattern.compile("[?&](" + name + ")(=|&|$)", Pattern.CASE_INSENSITIVE).matcher(url).find();
    }

    String origin() {
        return origin;
    }

    String url() {
        return url;
    }

    String username() {
        return username;
    }

    String password() {
        return password;
    }

    /** The URL's parameters come first. */
    Login login() {
        return new Login(parameter("user", username), parameter("password", password));
    }

    private String parameter(String name, String otherwise) {
        Matcher found = Pattern.compile("[?&]" + name + "=([^&]*)", Pattern.CASE_INSENSITIVE).matcher(url);
        return found.find() ? StringUtils.uriDecode(found.group(1), StandardCharsets.UTF_8) : otherwise;
    }

    /** Returns the pool behind the bean that connects to this database, or null. */
    DataSource poolBehind(DataSource bean) {
        return Pools.reaching(bean, writtenUrl);
    }

    /** Returns the native driver for a database server, or null. */
    String serverDriver() {
        return url.matches("(?is)jdbc:(mysql|mariadb):.*") ? "mysql"
                : url.matches("(?is)jdbc:postgresql:.*") ? "postgres" : null;
    }

    boolean hasCloudLogin() {
        return cloudLogin;
    }

    boolean isH2() {
        return url.startsWith("jdbc:h2:");
    }

    /** Returns whether the database runs inside this process. */
    boolean isEmbedded() {
        return EMBEDDED.matcher(url).matches();
    }

    boolean isInMemory() {
        return url.matches("(?is)jdbc:(h2:(mem|memFS|memLZF)|hsqldb:mem|derby:memory|sqlite::memory):.*");
    }

    boolean isSupported() {
        return SUPPORTED.matcher(url).matches();
    }

    private String urlForEngine() {
        String[] parts = url.split("\\?", 2);
        if (parts.length == 1 || url.startsWith("jdbc:sqlite:")) {
            return url;
        }
        String options = Stream.of(parts[1].split("&"))
                .filter(option -> CONNECTION_OPTIONS.matcher(option.replaceAll("=.*|[-_\\s]", "")).matches())
                .collect(Collectors.joining("&"));
        return options.isEmpty() ? parts[0] : parts[0] + "?" + options;
    }

    /** Fills in the keys of a data source that the user has not set. */
    void copyTo(EngineSettings settings, String section) {
        if (!isSupported()) {
            String kind = url.replaceFirst("(?s)^((jdbc:)?\\w*).*", "$1");
            throw new NebisStartupException("Nebis cannot store its records in the database of " + origin + " ("
                    + (kind.equals("jdbc:sqlite") ? "SQLite without a file" : kind)
                    + "). It needs MySQL, MariaDB, PostgreSQL, TiDB, Redis, an SQLite file, or a DataSource for H2.",
                    "Set " + EngineSettings.PREFIX + section + ".url to such a database, for example to "
                    + "jdbc:sqlite:nebis.db. In tests, set " + EngineSettings.PREFIX + section + ".driver=memory.");
        }
        settings.offer(section + ".url", urlForEngine(), "the URL of " + origin);
        if (url.startsWith("jdbc:sqlite:")) {
            return;
        }
        if (!settings.hasAny(section, "username", "user")) {
            if (!hasParameter("user")) {
                settings.offer(section + ".username", username, "the user name of " + origin);
            }
            if (!hasParameter("password") && !settings.hasAny(section, "password-file")) {
                settings.offer(section + ".password", password, "the password of " + origin);
            }
        }
    }
}
