// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import java.io.IOException;
import java.util.IdentityHashMap;
import java.util.Map;
import org.springframework.core.io.InputStreamSource;

/** An uploaded file is in both the received request and the arguments. This lets them share one reading of it. */
public final class FileDigests {
    private static final ScopedValue<Map<Object, String>> KNOWN = ScopedValue.newInstance();

    private FileDigests() { }

    /** While the work runs, the arguments' JSON takes the hashes that {@link #read} has computed. */
    public static <T> T sharedIn(ScopedValue.CallableOp<T, IOException> work) throws IOException {
        return ScopedValue.where(KNOWN, new IdentityHashMap<>(2)).call(work);
    }

    /** Returns the SHA-256 hash of a file's content in hex. */
    public static String read(InputStreamSource file) throws IOException {
        String digest = ArgumentSubstitutes.digest(file.getInputStream());
        if (KNOWN.isBound()) {
            KNOWN.get().put(file, digest);
        }
        return digest;
    }

    /** Returns null unless the file has been read. */
    static String known(Object file) {
        return KNOWN.isBound() ? KNOWN.get().get(file) : null;
    }
}
