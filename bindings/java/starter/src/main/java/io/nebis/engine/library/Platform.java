// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.library;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** The system and processor of a JVM, named as the targets of tools/portable are. */
record Platform(String system, String processor) {
    static Platform current() {
        String system = System.getProperty("os.name");
        return of(system, System.getProperty("os.arch"), system.equals("Linux") ? mappedFiles() : "");
    }

    /** The C library is the one in {@code mappedFiles}, because a machine may have both musl and glibc. */
    static Platform of(String osName, String osArch, String mappedFiles) {
        String system = osName.toLowerCase(Locale.ROOT);
        if (system.startsWith("windows")) {
            system = "windows";
        } else if (system.startsWith("mac") || system.equals("darwin")) {
            system = "macos";
        } else if (mappedFiles.contains("/ld-musl-") || mappedFiles.contains("-linux-musl/libc.so")) {
            system = "linux-musl";
        }
        return new Platform(system, switch (osArch) {
            case "amd64" -> "x86_64";
            case "arm64" -> "aarch64";
            default -> osArch;
        });
    }

    private static String mappedFiles() {
        try {
            return Files.readString(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";  // without /proc, the dynamic loader reports a wrong C library
        }
    }

    boolean isWindows() {
        return system.equals("windows");
    }

    boolean isSupported() {
        return switch (system) {
            case "linux", "linux-musl", "macos" -> processor.equals("x86_64") || processor.equals("aarch64");
            case "windows" -> processor.equals("x86_64");
            default -> false;
        };
    }

    String libraryFile() {
        return isWindows() ? "nebis.dll" : system.equals("macos") ? "libnebis.dylib" : "libnebis.so";
    }

    @Override
    public String toString() {
        return system + "-" + processor;
    }
}
