// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.jdbc;

import io.nebis.spring.boot.NebisSettings;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A MySQL, MariaDB or PostgreSQL database and a user, spelled so that equal locations have the same tables. */
record Location(boolean postgres, List<String> servers, String database, String schema, String user) {
    private static final Pattern URL = Pattern.compile(
            "(?:jdbc:)?(?<driver>mysql|mariadb|postgres|postgresql)(?::\\w+)?://"
            + "(?:(?<user>[^:@/?]*)[^@/?]*@)?(?<servers>[^/?]*)/?(?<database>[^?]*)(?<query>.*)",
            Pattern.CASE_INSENSITIVE);

    /** Returns where a data source of Nebis stores its records, or null if that is another kind of store. */
    static Location ofRecords(NebisSettings settings, String name) {
        UnaryOperator<String> setting = key -> settings.get("datasources." + name + "." + key);
        String url = setting.apply("url");
        if (url == null) {
            String host = Objects.requireNonNullElse(setting.apply("host"), "");
            String address = setting.apply("port") == null ? host : host + ":" + setting.apply("port");
            url = setting.apply("driver") + "://" + Objects.requireNonNullElse(setting.apply("address"), address) + "/";
        }
        String user = setting.apply("username") != null ? setting.apply("username") : setting.apply("user");
        return parse(url, setting.apply("database"), user);
    }

    /** Returns null for the URL of another database. {@code database} and {@code user} override it unless null. */
    static Location parse(String url, String database, String user) {
        Matcher parts = URL.matcher(url.strip());
        if (!parts.matches()) {
            return null;
        }
        boolean postgres = parts.group("driver").toLowerCase(Locale.ROOT).startsWith("postgres");
        List<String> servers = Arrays.stream(parts.group("servers").split(","))
                .map(server -> canonical(server, postgres ? 5432 : 3306)).sorted().toList();
        String query = parts.group("query");
        String userInUrl = parts.group("user") != null ? parts.group("user") : parameter(query, "user");
        return new Location(postgres, servers, database != null ? database : parts.group("database"),
                parameter(query, "currentSchema"), user != null ? user : userInUrl);
    }

    private static String canonical(String server, int defaultPort) {
        String name = server.strip().toLowerCase(Locale.ROOT).replaceFirst("^(localhost)?(?=:|$)", "127.0.0.1");
        return name.matches(".*:\\d+") ? name : name + ":" + defaultPort;
    }

    private static String parameter(String query, String name) {
        Matcher found = Pattern.compile("[?&]" + name + "=([^&]*)").matcher(query);
        return found.find() ? found.group(1) : null;
    }
}
