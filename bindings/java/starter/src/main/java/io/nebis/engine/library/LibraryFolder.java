// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.library;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A private folder for extracted libraries. Closing deletes it, unless it is kept. A file lock marks it as in use, so
 * that the next start can delete the folder of a JVM that has ended.
 */
final class LibraryFolder implements AutoCloseable {
    private static final String PREFIX = "nebis-native-";
    private static final String LOCK = "in-use";
    private static final String OWN_PREFIX = PREFIX + ProcessHandle.current().pid() + "-"
            + ProcessHandle.current().info().startInstant().map(Instant::toEpochMilli).orElse(0L) + "-";
    private static final boolean POSIX = FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
    /** A channel that is garbage-collected releases its lock. */
    private static final List<LibraryFolder> KEPT = new CopyOnWriteArrayList<>();

    private final Path path;
    private FileChannel lock;

    LibraryFolder(Path parent) throws IOException {
        if (!Files.isDirectory(parent)) {
            Files.createDirectories(parent);
        }
        // Files.createTempDirectory fails for every parent if the locale cannot encode java.io.tmpdir.
        path = parent.toAbsolutePath().resolve(OWN_PREFIX + Long.toHexString(new SecureRandom().nextLong()));
        if (POSIX) {
            Files.createDirectory(path,
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } else {
            Files.createDirectory(path);
        }
        try {
            markInUse();
        } catch (IOException e) {
            close();
            throw e;
        }
        deleteAbandoned(parent);
    }

    Path resolve(String name) {
        return path.resolve(name);
    }

    void write(String name, InputStream content) throws IOException {
        Files.copy(content, resolve(name));
    }

    /** Keeps the folder until the JVM ends, because the MySQL client loads its login plug-ins later. */
    void keep() {
        KEPT.add(this);
        // Windows cannot delete a loaded library. There the lock file must stay too, for the next start to find.
        if (POSIX) {
            path.toFile().deleteOnExit();
            filesIn(path).forEach(File::deleteOnExit);
        }
    }

    @Override
    public void close() throws IOException {
        if (KEPT.contains(this)) {
            return;
        }
        if (lock != null) {
            lock.close();
        }
        delete(path);
    }

    private void markInUse() throws IOException {
        // The file gets its name only when it is locked, so no other JVM can take the folder for abandoned.
        Path file = resolve(LOCK + ".new");
        lock = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        if (POSIX && !(file.toFile().setExecutable(true) && Files.isExecutable(file))) {
            throw new IOException("the file system is mounted with noexec");
        }
        lock.lock();
        Files.move(file, resolve(LOCK));
    }

    private void deleteAbandoned(Path parent) {
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path folder : folders) {
                // Closing a second channel to a file of this process would release its lock.
                if (!folder.getFileName().toString().startsWith(OWN_PREFIX) && isAbandoned(folder)) {
                    delete(folder);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            System.getLogger(LibraryFolder.class.getName()).log(System.Logger.Level.DEBUG, "Cannot list " + parent, e);
        }
    }

    private boolean isAbandoned(Path folder) {
        try {
            if (!Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)
                    || !Files.getOwner(folder, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))) {
                return false;
            }
            try (FileChannel channel = FileChannel.open(folder.resolve(LOCK), StandardOpenOption.WRITE)) {
                return channel.tryLock() != null;
            }
        } catch (IOException | OverlappingFileLockException e) {
            return false;
        }
    }

    /** If a file cannot be deleted yet, the lock file stays, so that a later start tries again. */
    private static void delete(Path folder) {
        boolean emptied = true;
        for (File file : filesIn(folder)) {
            emptied &= file.getName().equals(LOCK) || file.delete() || !file.exists();
        }
        if (emptied) {
            folder.resolve(LOCK).toFile().delete();
            folder.toFile().delete();
        }
    }

    private static List<File> filesIn(Path folder) {
        return List.of(Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0]));
    }
}
