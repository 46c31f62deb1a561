// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.key;

import io.nebis.spring.arguments.ArgumentSnapshot;
import io.nebis.spring.arguments.ArgumentSubstitutes;
import io.nebis.spring.json.FieldJson;
import io.nebis.spring.support.Supertypes;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Stores the arguments of a request for its callback. The lines are: the method's parameters, the digest of the
 * arguments if all are stored, and each argument in the format of {@link FieldJson} if it is stored.
 * A space and a note may follow the digest. Release 0.5.0 can undo such a request, but does not resume it.
 */
public final class SavedArguments {
    private static final Log LOG = LogFactory.getLog(SavedArguments.class);
    private static final int MAX_BYTES = 1024 * 1024;
    private static final int FIRST_ARGUMENT_LINE = 2;
    /** Types that hold a login, all headers or a file. */
    private static final Set<String> UNSAVED_TYPES = Set.of("java.security.Principal",
            "org.springframework.security.core.userdetails.UserDetails", "org.springframework.http.HttpEntity",
            "org.springframework.messaging.Message", "org.springframework.amqp.core.Message",
            "org.apache.kafka.clients.consumer.ConsumerRecord", "org.springframework.core.io.InputStreamSource");
    private static final Pattern LOGIN_ANNOTATION =
            Pattern.compile("Cookie|Session|RequestAttribute|Headers|Login|Current|Auth|Principal");
    private static final Pattern CREDENTIAL_HEADER =
            Pattern.compile("(?i)^(?!.*idempoten).*(auth|token|secret|key|session|cookie|passw|sign|jwt|credential)");
    private static final Pattern CREDENTIAL_PARAMETER =
            Pattern.compile("(?i)(access|auth|api|refresh)[-_]?(token|key)|^token$|secret|passw|jwt|credential");

    /** The arguments, with null for each that is missing. */
    public record Restored(Object[] arguments, boolean complete) { }

    private final String operation;
    private final Parameters parameters;
    private final FieldJson json;
    private final String signature;
    private final boolean redacts;
    /** Null for each parameter that is not stored. */
    private final FieldJson.Codec[] codecs;
    private final List<String> unsaved = new ArrayList<>();
    private final AtomicBoolean warned = new AtomicBoolean();

    /** Inspects the method, and warns if its requests can never be resumed. */
    public SavedArguments(String operation, Method method, Class<?> targetClass, FieldJson json, boolean redacts) {
        this.redacts = redacts;
        this.operation = operation;
        this.json = json;
        parameters = new Parameters(method);
        signature = Arrays.toString(method.getParameterTypes()) + Arrays.toString(parameters.names());
        codecs = new FieldJson.Codec[parameters.names().length];
        for (int i = 0; i < codecs.length; i++) {
            if (maySave(i)) {
                codecs[i] = json.codec(method.getGenericParameterTypes()[i], targetClass, targetClass.getClassLoader());
            } else if (parameters.type(i) != Principal.class) {
                unsaved.add(parameters.names()[i]);
            }
        }
        if (!unsaved.isEmpty()) {
            warnOnce("the parameters " + unsaved + " are not data, or may hold credentials");
        }
    }

    /** Encodes the arguments of a call. The note may be empty, and has no line feed. */
    public byte[] write(Object[] arguments, String note) {
        StringBuilder lines = new StringBuilder();
        Object[] saved = new Object[codecs.length];
        boolean complete = unsaved.isEmpty();
        for (int i = 0; i < codecs.length; i++) {
            byte[] value = codecs[i] == null || escapesRedaction(arguments[i]) ? null
                    : codecs[i].write(arguments[i], MAX_BYTES - lines.length());
            complete &= codecs[i] == null || value != null;
            saved[i] = value == null ? null : arguments[i];
            lines.append('\n').append(value == null ? "" : new String(value, StandardCharsets.UTF_8));
        }
        ArgumentSnapshot snapshot = new ArgumentSnapshot(saved, json);
        complete &= !snapshot.hasTransientValues();
        if (!complete) {
            warnOnce("an argument is not data, has a transient or hidden value, or exceeds " + MAX_BYTES + " bytes");
        }
        String digest = (complete ? snapshot.digest() : "") + (note.isEmpty() ? "" : " " + note);
        return (signature + "\n" + digest + lines).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the note that was written with the arguments, or an empty text. */
    public static String noteIn(byte[] written) {
        String line = new String(written, StandardCharsets.UTF_8).lines().skip(1).findFirst().orElse("");
        return line.contains(" ") ? line.split(" ", 2)[1] : "";
    }

    /** Decodes the arguments. They are incomplete if a deploy has since changed a parameter or removed a field. */
    public Restored read(byte[] written, String principal) {
        String[] lines = new String(written, StandardCharsets.UTF_8).split("\n", -1);
        Object[] arguments = new Object[codecs.length];
        if (lines.length != FIRST_ARGUMENT_LINE + codecs.length || !lines[0].equals(signature)) {
            return new Restored(arguments, false);
        }
        Arrays.setAll(arguments, i -> readArgument(i, lines[FIRST_ARGUMENT_LINE + i]));
        boolean complete = new ArgumentSnapshot(arguments, json).digest().equals(lines[1].split(" ", 2)[0]);
        for (int i = 0; i < codecs.length; i++) {
            if (parameters.type(i) == Principal.class && principal != null) {
                arguments[i] = (Principal) () -> principal;
            }
        }
        return new Restored(arguments, complete);
    }

    /** The engine applies {@code redact} to the hashed arguments, which do not have these fields. */
    private boolean escapesRedaction(Object argument) {
        return redacts && new ArgumentSnapshot(new Object[] {argument}, json).hasUncomparedValues();
    }

    private Object readArgument(int index, String line) {
        try {
            return codecs[index] == null || line.isEmpty() ? null
                    : codecs[index].read(line.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            warnOnce("the stored argument '" + parameters.names()[index] + "' no longer fits its class");
            return null;
        }
    }

    private boolean maySave(int index) {
        Class<?> type = parameters.type(index);
        if (ArgumentSubstitutes.isLeftOut(type) || Supertypes.include(type, UNSAVED_TYPES)
                || LOGIN_ANNOTATION.matcher(parameters.annotationNames(index).toString()).find()) {
            return false;
        }
        String header = Optional.ofNullable(parameters.boundHeader(index, Parameters.HTTP_HEADER))
                .orElse(parameters.boundHeader(index, Parameters.MESSAGE_HEADER));
        if (header != null) {
            return !Map.class.isAssignableFrom(type) && !CREDENTIAL_HEADER.matcher(header).find();
        }
        String query = parameters.boundHeader(index, "org.springframework.web.bind.annotation.RequestParam");
        return !CREDENTIAL_PARAMETER.matcher(query != null ? query : parameters.names()[index]).find();
    }

    private void warnOnce(String reason) {
        if (!warned.getAndSet(true)) {
            LOG.warn("Operation '" + operation + "': onAbandoned can undo a request, but not resume it, because "
                    + reason + ". Move the steps to a service method that takes only data.");
        }
    }
}
