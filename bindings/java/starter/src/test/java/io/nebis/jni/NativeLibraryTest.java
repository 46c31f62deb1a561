// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NativeLibraryTest {
    @TempDir
    private Path folder;

    private BundledLibrary bundled(String content, String listedContent) throws Exception {
        Path resources = Files.createDirectories(folder.resolve("jar").resolve(BundledLibrary.RESOURCES));
        Files.writeString(resources.resolve(NativeLibrary.FILE), content);
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(listedContent.getBytes(StandardCharsets.UTF_8));
        Files.writeString(resources.resolve("files.txt"), HexFormat.of().formatHex(digest) + "  " + NativeLibrary.FILE);
        return new BundledLibrary(new URLClassLoader(new URL[] {folder.resolve("jar").toUri().toURL()}, null));
    }

    @Test
    void otherPlatformsArePointedToTheGateway() {
        NativeLibrary.checkPlatform("Linux", "amd64", "/usr/lib/x86_64-linux-gnu/libc.so.6");
        assertThatThrownBy(() -> NativeLibrary.checkPlatform("Mac OS X", "x86_64", ""))
                .hasMessageContainingAll("Mac OS X", "gateway", "enabled=false");
        assertThatThrownBy(() -> NativeLibrary.checkPlatform("Linux", "aarch64", "")).hasMessageContaining("aarch64");
        assertThatThrownBy(() -> NativeLibrary.checkPlatform("Linux", "amd64", "/lib/ld-musl-x86_64.so.1"))
                .hasMessageContainingAll("Alpine", "gateway");
    }

    @Test
    void aPathNamesTheFileOrItsFolder() throws IOException {
        assertThatThrownBy(() -> NativeLibrary.named(folder.toString()))
                .hasMessageContainingAll("nebis.library.path", "does not exist");
        Path file = Files.createFile(folder.resolve(NativeLibrary.FILE));
        assertThat(NativeLibrary.named(folder.toString())).isEqualTo(file).isEqualTo(NativeLibrary.named("" + file));
    }

    @Test
    void extractsPrivatelyIntoTheFirstUsableFolder() throws Exception {
        Path unusable = Files.createFile(folder.resolve("file"));
        BundledLibrary library = bundled("code", "code");
        Path file = library.extract(List.of(unusable, folder.resolve("cache")));
        assertThat(file).startsWith(folder.resolve("cache")).hasContent("code");
        assertThat(Files.getPosixFilePermissions(file.getParent()))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThatThrownBy(() -> library.extract(List.of(unusable)))
                .hasMessageContainingAll(unusable.toString(), "nebis.library.extract-to");
    }

    @Test
    void deletesOnlyTheFoldersOfEndedJvms() throws Exception {
        Path abandoned = Files.createDirectories(folder.resolve("nebis-native-1-1-1"));
        Files.createFile(abandoned.resolve("in-use"));
        Path starting = Files.createDirectories(folder.resolve("nebis-native-2-2-2"));
        Path first = bundled("code", "code").extract(List.of(folder));
        bundled("code", "code").extract(List.of(folder));
        assertThat(abandoned).doesNotExist();
        assertThat(starting).exists();
        assertThat(first).exists();
    }

    @Test
    void refusesADamagedOrMissingLibrary() throws Exception {
        Path target = folder.resolve("target");
        BundledLibrary damaged = bundled("filtered", "code");
        assertThatThrownBy(() -> damaged.extract(List.of(target))).hasMessageContaining("damaged");
        assertThat(target).isEmptyDirectory();
        assertThatThrownBy(() -> new BundledLibrary(ClassLoader.getPlatformClassLoader()).extract(List.of(target)))
                .hasMessageContaining("make install-spring");
    }
}
