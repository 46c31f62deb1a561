// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extracts the jar's native library, and the libraries that it needs, into a private folder. The folder stays until the
 * JVM ends, because the MySQL client loads its login plug-ins later. A file lock marks it as in use, so that the next
 * start can delete the folder of a JVM that was killed.
 */
final class BundledLibrary {
    static final String RESOURCES = "io/nebis/native/linux-x86_64/";
    private static final String PREFIX = "nebis-native-";
    private static final String LOCK = "in-use";
    private static final String OWN_PREFIX = PREFIX + ProcessHandle.current().pid() + "-"
            + ProcessHandle.current().info().startInstant().map(Instant::toEpochMilli).orElse(0L) + "-";
    private static final Pattern LISTED = Pattern.compile("([0-9a-f]{64}) [ *](\\w[\\w.+-]*)");
    /** A channel that is garbage-collected releases its lock. */
    private static final List<FileChannel> LOCKS = new CopyOnWriteArrayList<>();

    private final ClassLoader resources;

    BundledLibrary(ClassLoader resources) {
        this.resources = resources;
    }

    /** Extracts below the first of {@code parents} that allows writing and executing. Returns the file to load. */
    Path extract(List<Path> parents) {
        if (resources.getResource(RESOURCES + "files.txt") == null) {
            throw new NativeLibraryException("This build of the Nebis starter contains no native library.",
                    "Install the starter with `make install-spring`, or set " + NativeLibrary.PATH_PROPERTY
                    + " to the path of " + NativeLibrary.FILE + ".", null);
        }
        List<String> failures = new ArrayList<>();
        for (Path parent : parents) {
            try {
                return extractBelow(parent.toAbsolutePath());
            } catch (IOException e) {
                failures.add(parent + " (" + e.getClass().getSimpleName() + ": " + e.getMessage() + ")");
            }
        }
        throw new NativeLibraryException("The native library of Nebis cannot be extracted to "
                + String.join(" or ", failures) + ".", "Set " + NativeLibrary.EXTRACT_TO_PROPERTY
                + " to a writable folder that is not mounted with noexec. Or unpack " + RESOURCES
                + " from the starter's jar, and set " + NativeLibrary.PATH_PROPERTY + " to that folder.", null);
    }

    private Path extractBelow(Path parent) throws IOException {
        if (!Files.isDirectory(parent)) {
            Files.createDirectories(parent);
        }
        Path folder = Files.createTempDirectory(parent, OWN_PREFIX);
        folder.toFile().deleteOnExit();
        try {
            lock(folder);
            deleteAbandoned(parent, folder);
            try (InputStream list = open("files.txt")) {
                for (String line : new String(list.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
                    copy(line, folder);
                }
            }
            return folder.resolve(NativeLibrary.FILE);
        } catch (IOException | NativeLibraryException e) {
            delete(folder);
            throw e;
        }
    }

    private static void lock(Path folder) throws IOException {
        // The file gets its name only when it is locked, so no other JVM can take the folder for abandoned.
        Path file = folder.resolve(LOCK + ".new");
        FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        LOCKS.add(channel);
        if (!file.toFile().setExecutable(true) || !Files.isExecutable(file)) {
            throw new IOException("the file system is mounted with noexec");
        }
        channel.lock();
        Files.move(file, folder.resolve(LOCK)).toFile().deleteOnExit();
    }

    private void copy(String line, Path folder) throws IOException {
        Matcher listed = LISTED.matcher(line);
        if (!listed.matches()) {
            throw damaged("files.txt");
        }
        String name = listed.group(2);
        Path file = folder.resolve(name);
        file.toFile().deleteOnExit();
        try (DigestInputStream in = new DigestInputStream(open(name), MessageDigest.getInstance("SHA-256"))) {
            Files.copy(in, file);
            if (!HexFormat.of().formatHex(in.getMessageDigest().digest()).equals(listed.group(1))) {
                throw damaged(name);
            }
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private InputStream open(String name) {
        InputStream in = resources.getResourceAsStream(RESOURCES + name);
        if (in == null) {
            throw damaged(name);
        }
        return in;
    }

    private static NativeLibraryException damaged(String name) {
        return new NativeLibraryException(RESOURCES + name + " is missing or damaged in the Nebis starter's jar.",
                "Install the starter again. If your build repackages it, exclude " + RESOURCES + " from filtering.",
                null);
    }

    private static void deleteAbandoned(Path parent, Path own) {
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path folder : folders) {
                // Closing a second channel to a file of this process would release its lock.
                if (!folder.getFileName().toString().startsWith(OWN_PREFIX) && isAbandoned(folder, own)) {
                    delete(folder);
                }
            }
        } catch (IOException e) {
            System.getLogger(BundledLibrary.class.getName()).log(System.Logger.Level.DEBUG, "Cannot list " + parent, e);
        }
    }

    private static boolean isAbandoned(Path folder, Path own) {
        try {
            if (!Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)
                    || !Files.getOwner(folder, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(own))) {
                return false;
            }
            try (FileChannel channel = FileChannel.open(folder.resolve(LOCK), StandardOpenOption.WRITE)) {
                return channel.tryLock() != null;
            }
        } catch (IOException | OverlappingFileLockException e) {
            return false;
        }
    }

    private static void delete(Path folder) {
        for (File file : Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0])) {
            file.delete();
        }
        folder.toFile().delete();
    }
}
