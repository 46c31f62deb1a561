// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.library;

import java.io.File;
import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Loads the engine's native library, once for each class loader. That is the full library where the system can load it,
 * and otherwise the portable one, which has no database clients of its own.
 */
public final class NativeLibrary {
    /** The property that names a library file, or its folder, to load instead of the one in the jar. */
    public static final String PATH_PROPERTY = "nebis.library.path";
    /** The property that names the folder into which the jar's library is extracted. */
    public static final String EXTRACT_TO_PROPERTY = "nebis.library.extract-to";

    /** The NEBIS_API_VERSION for which the starter describes the structures and functions. */
    public static final int API_VERSION = 9;

    private static final String REQUIREMENTS = "The starter needs Linux (glibc 2.28 or musl) or macOS 13 on x86-64 "
            + "or ARM64, or Windows 10 with an x86-64 JVM. See docs/install.md.";

    private static volatile boolean loaded;

    private NativeLibrary() { }

    /** Loads the library as the system properties say. */
    public static void load() {
        if (!loaded) {
            load(System.getProperty(PATH_PROPERTY), System.getProperty(EXTRACT_TO_PROPERTY));
        }
    }

    /**
     * Loads the library unless it is loaded already. Both arguments may be null.
     *
     * @throws NativeLibraryException if this system cannot load it
     */
    @SuppressWarnings("restricted")
    public static synchronized void load(String path, String extractTo) {
        if (loaded) {
            return;
        }
        Platform platform = Platform.current();
        if (path != null && !path.isBlank()) {
            loadFile(named(path, platform), platform);
        } else {
            List<String> parents = extractTo != null && !extractTo.isBlank() ? List.of(extractTo) : parents(platform);
            String report = loadBundled(NativeLibrary.class.getClassLoader(), platform, parents, System::load);
            System.getLogger(NativeLibrary.class.getName()).log(System.Logger.Level.INFO, report);
        }
        if (!hasThisInterface()) {
            throw new NativeLibraryException("The native library was not built for this release of the Nebis starter.",
                    "Remove " + PATH_PROPERTY + ", or point it to the library of the starter's release.", null);
        }
        loaded = true;
    }

    /** Returns the address of a function of the loaded library. */
    public static MemorySegment symbol(String name) {
        return SymbolLookup.loaderLookup().findOrThrow(name);
    }

    @SuppressWarnings("restricted")
    private static boolean hasThisInterface() {
        try {
            return (int) Linker.nativeLinker().downcallHandle(symbol("nebis_api_version"),
                    FunctionDescriptor.of(ValueLayout.JAVA_INT)).invokeExact() == API_VERSION;
        } catch (Throwable anotherLibrary) {
            return false;
        }
    }

    static Path named(String path, Platform platform) {
        Path given = Path.of(path).toAbsolutePath();
        Path file = Files.isDirectory(given) ? given.resolve(platform.libraryFile()) : given;
        if (!Files.isRegularFile(file)) {
            throw new NativeLibraryException(PATH_PROPERTY + " names " + file + ", which does not exist.",
                    "Give the path of the library, or remove the property to use the one in the jar.", null);
        }
        return file;
    }

    @SuppressWarnings("restricted")
    private static void loadFile(Path file, Platform platform) {
        try {
            System.load(file.toString());
        } catch (UnsatisfiedLinkError e) {
            throw new NativeLibraryException("The native library of Nebis cannot be loaded: " + e.getMessage(),
                    "Remove " + PATH_PROPERTY + " to use the library in the jar. Or name one for " + platform
                    + " that no other application in this JVM uses, in a folder that allows execution.", e);
        }
    }

    private static List<String> parents(Platform platform) {
        List<String> parents = new ArrayList<>(List.of(System.getProperty("java.io.tmpdir"),
                String.join(File.separator, System.getProperty("user.home"), ".cache", "nebis")));
        // Both contain the user's name, and the JVM cannot load from a path outside the system's code page.
        if (platform.isWindows() && System.getenv("ProgramData") != null) {
            parents.add(System.getenv("ProgramData"));
        }
        return parents;
    }

    /** Links the first library that loads, below the first of {@code parents} that allows it. Returns a log line. */
    static String loadBundled(ClassLoader jar, Platform platform, List<String> parents, Consumer<String> link) {
        List<BundledLibrary> libraries = BundledLibrary.find(jar, platform);
        if (libraries.isEmpty()) {
            throw notInJar(platform);
        }
        Set<String> failures = new LinkedHashSet<>();
        UnsatisfiedLinkError linkError = null;
        for (String parent : parents) {
            for (BundledLibrary library : libraries) {
                try (LibraryFolder folder = new LibraryFolder(Path.of(parent))) {
                    link.accept(library.extract(folder).toString());
                    folder.keep();
                    return "Nebis loaded its " + library.kind() + " library for " + platform
                            + (failures.isEmpty() ? "" : ", after trying " + String.join("; ", failures));
                } catch (UnsatisfiedLinkError e) {
                    linkError = e;
                    failures.add("the " + library.kind() + " library (" + e.getMessage() + ")");
                } catch (IOException | InvalidPathException e) {
                    failures.add(parent + " (" + e.getClass().getSimpleName() + ": " + e.getMessage() + ")");
                    break;  // a full disk must not select the smaller library
                }
            }
        }
        throw new NativeLibraryException("The native library of Nebis cannot be loaded. Tried:\n  "
                + String.join("\n  ", failures),
                (linkError == null ? "" : REQUIREMENTS + " Use the jar from `make package` on older systems.\n")
                + "If the folder is the cause, set " + EXTRACT_TO_PROPERTY + " to a writable one that allows execution "
                + "and has an ASCII path. Or unpack " + libraries.get(0).resources() + " from the starter's jar, and "
                + "set " + PATH_PROPERTY + " to that folder.", linkError);
    }

    private static NativeLibraryException notInJar(Platform platform) {
        if (platform.isSupported()) {
            return new NativeLibraryException("This build of the Nebis starter has no library for " + platform + ".",
                    "Use the jar from `make package`, which has all platforms. The one from `make install-spring` is "
                    + "only for the platform that built it. See docs/install.md.", null);
        }
        return new NativeLibraryException("The Nebis starter does not run on " + platform + ". " + REQUIREMENTS,
                platform.isWindows() ? "Use an x86-64 JVM. Windows 11 also runs one on ARM."
                        : "Put the Nebis gateway in front of this service (docs/gateway/guide.md), or build the "
                        + "library for this system and set " + PATH_PROPERTY + ".", null);
    }
}
