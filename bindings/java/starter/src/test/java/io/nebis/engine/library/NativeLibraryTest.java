// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NativeLibraryTest {
    private static final Platform LINUX = new Platform("linux", "x86_64");

    @TempDir
    private Path folder;
    @TempDir
    private Path jar;
    private Predicate<Path> linkable = file -> true;
    private Path linked;

    /** Adds a library whose content is its name. */
    private void bundle(String name) throws Exception {
        Path file = jar.resolve(BundledLibrary.ROOT + name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, name);
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
        Files.writeString(file.resolveSibling("files.txt"),
                HexFormat.of().formatHex(digest) + "  " + file.getFileName());
    }

    private String load(Platform platform, Object... parents) throws IOException {
        try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, null)) {
            return NativeLibrary.loadBundled(loader, platform, Stream.of(parents).map(String::valueOf).toList(),
                    file -> {
                        if (!linkable.test(Path.of(file))) {
                            throw new UnsatisfiedLinkError("GLIBC_2.34 not found");
                        }
                        linked = Path.of(file);
                    });
        }
    }

    @BeforeEach
    void bundleBothLinuxLibraries() throws Exception {
        bundle("linux-x86_64/libnebis.so");
        bundle("portable/linux-x86_64/libnebis.so");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            Linux, amd64, /usr/lib/x86_64-linux-gnu/libc.so.6, linux-x86_64/libnebis.so
            Linux, aarch64, /usr/lib64/libc-2.28.so, portable/linux-aarch64/libnebis.so
            Linux, amd64, /lib/ld-musl-x86_64.so.1, portable/linux-musl-x86_64/libnebis.so
            Linux, aarch64, /usr/lib/aarch64-linux-musl/libc.so, portable/linux-musl-aarch64/libnebis.so
            Windows Server 2022, amd64, '', portable/windows-x86_64/nebis.dll
            Mac OS X, aarch64, '', portable/macos-aarch64/libnebis.dylib
            Mac OS X, x86_64, '', portable/macos-x86_64/libnebis.dylib
            """)
    void eachPlatformGetsItsLibrary(String system, String processor, String mapped, String library) throws Exception {
        bundle(library);
        load(Platform.of(system, processor, mapped), folder);
        assertThat(linked).hasContent(library);
    }

    @Test
    void anOldGlibcGetsThePortableLibrary() throws IOException {
        linkable = file -> contentOf(file.toFile()).startsWith("portable/");
        assertThat(load(LINUX, folder)).contains("its portable library for linux-x86_64", "GLIBC_2.34");
        assertThat(folder.toFile().listFiles()).containsExactly(linked.getParent().toFile());
    }

    @Test
    void aSystemThatLoadsNeitherIsToldTheRequirements() {
        linkable = file -> false;
        assertThatThrownBy(() -> load(LINUX, folder)).hasMessageContainingAll("GLIBC_2.34 not found", "glibc 2.28");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void aMissingPlatformGetsARemedy() {
        assertThatThrownBy(() -> load(Platform.of("FreeBSD", "amd64", ""), folder))
                .hasMessageContainingAll("freebsd-x86_64", "gateway");
        assertThatThrownBy(() -> load(Platform.of("Windows 11", "aarch64", ""), folder))
                .hasMessageContaining("Use an x86-64 JVM");
        assertThatThrownBy(() -> load(Platform.of("Mac OS X", "aarch64", ""), folder))
                .hasMessageContainingAll("macos-aarch64", "make package");
    }

    @Test
    void aPathNamesTheFileOrItsFolder() throws IOException {
        assertThatThrownBy(() -> NativeLibrary.named(folder.toString(), LINUX))
                .hasMessageContainingAll("nebis.library.path", "does not exist");
        Path file = Files.createFile(folder.resolve("libnebis.so"));
        assertThat(NativeLibrary.named(folder.toString(), LINUX)).isEqualTo(file)
                .isEqualTo(NativeLibrary.named(file.toString(), LINUX));
    }

    @Test
    void extractsPrivatelyIntoTheFirstUsableFolder() throws IOException {
        Path unusable = Files.createFile(folder.resolve("file"));
        linkable = file -> !file.toString().contains("forbidden");
        load(LINUX, unusable, "not encodable \ud800", folder.resolve("forbidden"), folder.resolve("my cache"));
        assertThat(linked).startsWith(folder.resolve("my cache")).hasContent("linux-x86_64/libnebis.so");
        assertThat(Files.getPosixFilePermissions(linked.getParent()))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThatThrownBy(() -> load(LINUX, unusable))
                .hasMessageContainingAll(unusable.toString(), "nebis.library.extract-to");
    }

    @Test
    void deletesOnlyTheFoldersOfEndedJvms() throws IOException {
        Path abandoned = Files.createDirectories(folder.resolve("nebis-native-1-1-1"));
        Files.createFile(abandoned.resolve("in-use"));
        Path starting = Files.createDirectories(folder.resolve("nebis-native-2-2-2"));
        load(LINUX, folder);
        Path first = linked;
        load(LINUX, folder);
        assertThat(abandoned).doesNotExist();
        assertThat(starting).exists();
        assertThat(first).exists().isNotEqualTo(linked);
    }

    @Test
    void aFolderThatCannotBeEmptiedIsDeletedLater() throws IOException {
        Path abandoned = folder.resolve("nebis-native-1-1-1");
        Path obstacle = Files.createDirectories(abandoned.resolve("nebis.dll/obstacle"));
        Files.createFile(abandoned.resolve("in-use"));
        load(LINUX, folder);
        Files.delete(obstacle);
        load(LINUX, folder);
        assertThat(abandoned).doesNotExist();
    }

    @Test
    void refusesADamagedLibrary() throws IOException {
        Files.writeString(jar.resolve(BundledLibrary.ROOT + "linux-x86_64/libnebis.so"), "filtered");
        assertThatThrownBy(() -> load(LINUX, folder)).hasMessageContaining("damaged");
        assertThat(folder).isEmptyDirectory();
    }
}
