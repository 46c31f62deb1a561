// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.nio.file.Path;

/** Loads libnebis_jni.so. */
public final class NativeLibrary {
    /** The system property that names the library's file. */
    public static final String PATH_PROPERTY = "nebis.library.path";

    private static boolean loaded;

    private NativeLibrary() { }

    /** Loads the library unless it is loaded. */
    public static synchronized void load() {
        if (loaded) {
            return;
        }
        String path = System.getProperty(PATH_PROPERTY);
        if (path == null) {
            throw new IllegalStateException("set the system property " + PATH_PROPERTY + " to libnebis_jni.so");
        }
        System.load(Path.of(path).toAbsolutePath().toString());
        if (Native.interfaceVersion() != Native.VERSION) {
            throw new IllegalStateException(path + " belongs to another release of Nebis; use the one of this jar");
        }
        loaded = true;
    }
}
