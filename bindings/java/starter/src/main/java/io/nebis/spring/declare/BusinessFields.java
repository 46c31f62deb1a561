// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.declare;

import io.nebis.engine.Request;
import io.nebis.spring.IdempotentInvocation;
import io.nebis.spring.key.KeyParts;
import io.nebis.spring.key.KeySource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.expression.ParseException;

/** The business fields of one method, from its annotation and the application's properties. */
public final class BusinessFields {
    static final String PREFIX = "business-fields.";

    private static final Log LOG = LogFactory.getLog(BusinessFields.class);
    private static final int MAX_FIELDS = 8;

    private final Map<String, KeySource> expressions = new TreeMap<>();
    private final Set<String> failed = ConcurrentHashMap.newKeySet();
    private final List<String> settings;

    BusinessFields(OperationPolicy policy, Function<String, KeySource> parser) {
        Map<String, String> own = policy.ownFields();
        Map<String, String> all = policy.generalFields();
        all.putAll(own);
        all.forEach((name, source) -> parse(name, source, parser, own.containsKey(name)));
        if (expressions.size() > MAX_FIELDS) {
            throw new IllegalArgumentException("it has more than " + MAX_FIELDS + " business fields; remove some");
        }
        // Only the engine can tell which redacted values an expression reads.
        if (Stream.of("redact", "redactor").map(policy::requested).anyMatch(text -> text != null && !text.isEmpty())) {
            settings = expressions.keySet().stream().map(name -> PREFIX + name + "=" + all.get(name)).toList();
            expressions.clear();
        } else {
            settings = List.of();
        }
    }

    /** Returns the expressions below a section of the settings, by the names of their fields. */
    static Map<String, String> in(Map<String, String> settings, String section) {
        Map<String, String> fields = new TreeMap<>();
        settings.forEach((key, value) -> {
            if (key.startsWith(section + PREFIX)) {
                fields.put(key.substring(section.length() + PREFIX.length()), value);
            }
        });
        return fields;
    }

    /** Returns the fields that the engine evaluates. */
    List<String> settings() {
        return settings;
    }

    public void addTo(Request request, IdempotentInvocation invocation, KeyParts parts) {
        expressions.forEach((name, expression) -> {
            try {
                request.field(name, expression.key(invocation, parts));
            } catch (RuntimeException e) {
                request.field(name, null);
                // The exception's message may quote the request.
                if (failed.add(name)) {
                    LOG.warn("Operation '" + invocation.bizType() + "': the business field '" + name + "' is left out, "
                            + "because its expression threw " + e.getClass().getName() + "; check the names in it");
                }
            }
        });
    }

    /** A field that is set for all operations need not fit each method's parameters. */
    private void parse(String name, String source, Function<String, KeySource> parser, boolean mustFit) {
        if (!name.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new IllegalArgumentException("'" + name + "' is not a valid name for a business field; use 1 to 64 "
                    + "letters, digits, . _ and -");
        }
        try {
            expressions.put(name, parser.apply(source));
        } catch (IllegalArgumentException e) {
            if (mustFit || e.getCause() instanceof ParseException) {
                throw new IllegalArgumentException(
                        e.getMessage().replaceFirst("^keyExpression", "the business field '" + name + "'"), e);
            }
        }
    }
}
