// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import com.alibaba.fastjson2.JSON;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.GenericTypeResolver;

/**
 * Stores values by their fields, so that no serializer of the application changes them. An {@code R<Object>} becomes:
 *
 * <pre>fields:{"code":0,"data":{"@class":"shop.Order","total":"9.90","lines":[{"order":{"@ref":1}}]}}</pre>
 *
 * <p>A class is named only if the declared type does not imply it, and by its number from the second time on. "@ref"
 * counts JSON objects in document order. "@value" holds what is not a field, such as a map's keys and values in turn.
 * The prefix is not JSON, so release 0.2.0 fails to read such a value instead of misreading it.
 */
public final class FieldJson {
    static final String CLASS = "@class";
    static final String VALUE = "@value";
    static final String REFERENCE = "@ref";
    public static final int MAX_DEPTH = 200;
    public static final ObjectMapper JSON = new ObjectMapper();
    private static final ObjectReader TREES = JSON.readerFor(JsonNode.class);
    private static final byte[] PREFIX = "fields:".getBytes(StandardCharsets.US_ASCII);
    private static final Log LOG = LogFactory.getLog(FieldJson.class);

    private final AllowedClasses allowed = new AllowedClasses();
    private final Map<JavaType, Slot> slots = new ConcurrentHashMap<>();

    public FieldJson() { }

    /** Returns whether stored bytes are in this format. */
    public static boolean wrote(byte[] stored) {
        return stored.length >= PREFIX.length && Arrays.equals(stored, 0, PREFIX.length, PREFIX, 0, PREFIX.length);
    }

    /** Lets records name the data classes of the organization that owns a package. */
    public void addApplicationPackage(String name) {
        allowed.addApplicationPackage(name);
    }

    public boolean isApplication(Class<?> type) {
        return allowed.isApplication(type);
    }

    /** Returns the codec for a type that a method or field of the owner declares. */
    public Codec codec(Type type, Class<?> owner, ClassLoader loader) {
        JavaType declared = JSON.constructType(GenericTypeResolver.resolveType(type, owner));
        return new Codec(Slot.of(declared, slots), !allowed.isApplication(owner), loader);
    }

    /** Reads and writes the values of one declared type. */
    public final class Codec {
        private final Slot root;
        private final boolean chosenByRecord;
        private final ClassLoader loader;

        private Codec(Slot root, boolean chosenByRecord, ClassLoader loader) {
            this.root = root;
            this.chosenByRecord = chosenByRecord;
            this.loader = loader;
        }

        /** Returns null if the value cannot be stored by its fields within the limit. */
        public byte[] write(Object value, long maxBytes) {
            return write(value, maxBytes, true);
        }

        /** Like {@link #write}, but returns plain JSON that does not depend on which objects are shared. */
        public byte[] describe(Object value, long maxBytes) {
            return write(value, maxBytes, false);
        }

        /** Returns whether {@link #write} fails at a sorted map or set with a comparator. */
        public boolean hasComparator(Object value, long maxBytes) {
            try (ByteArrayBuilder bytes = new ByteArrayBuilder();
                 JsonGenerator out = JSON.getFactory().createGenerator(bytes)) {
                new FieldWriter(allowed, out, () -> bytes.size() > maxBytes, true).write(value, root, chosenByRecord);
                return false;
            } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError e) {
                return e instanceof UnsupportedValueException.HasComparator;
            }
        }

        /** Restores a value from the result of {@link #write}. */
        public Object read(byte[] stored) throws IOException {
            JsonNode tree = TREES.readValue(stored, PREFIX.length, stored.length - PREFIX.length);
            try {
                return new FieldReader(allowed, loader).readDocument(tree, root, chosenByRecord);
            } catch (ReflectiveOperationException | RuntimeException | LinkageError | StackOverflowError e) {
                // The cause's message may quote the value. The stack overflows if a hashCode() follows a cycle.
                throw new IOException("the stored fields do not fit " + root.declared.getName() + " ("
                        + e.getClass().getName() + "); keep the type compatible with its records");
            }
        }

        private byte[] write(Object value, long maxBytes, boolean forStorage) {
            try (ByteArrayBuilder bytes = new ByteArrayBuilder(256)) {
                if (forStorage) {
                    bytes.write(PREFIX);
                }
                try (JsonGenerator out = JSON.getFactory().createGenerator(bytes)) {
                    new FieldWriter(allowed, out, () -> bytes.size() > maxBytes, forStorage)
                            .write(value, root, chosenByRecord);
                }
                return bytes.size() > maxBytes ? null : bytes.toByteArray();
            } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError e) {
                if (LOG.isDebugEnabled()) {
                    LOG.debug("A " + root.declared.getName() + " cannot be stored by its fields", e);
                }
                return null;
            }
        }
    }
}
