// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.library;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One native library in the jar. Its resource folder also has the libraries that it needs, and their checksums. */
record BundledLibrary(ClassLoader jar, String kind, String resources, String file) {
    static final String ROOT = "io/nebis/native/";
    private static final String CHECKSUMS = "files.txt";
    private static final Pattern LISTED = Pattern.compile("([0-9a-f]{64}) [ *](\\w[\\w.+-]*)");

    /** The jar's libraries for a platform, the preferred one first. */
    static List<BundledLibrary> find(ClassLoader jar, Platform platform) {
        String file = platform.libraryFile();
        return Stream.of(new BundledLibrary(jar, "full", ROOT + platform + "/", file),
                        new BundledLibrary(jar, "portable", ROOT + "portable/" + platform + "/", file))
                .filter(library -> jar.getResource(library.resources + CHECKSUMS) != null).toList();
    }

    /** Returns the file to load. */
    Path extract(LibraryFolder folder) throws IOException {
        try (InputStream list = open(CHECKSUMS)) {
            for (String line : new String(list.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
                copy(line, folder);
            }
        }
        return folder.resolve(file);
    }

    private void copy(String line, LibraryFolder folder) throws IOException {
        Matcher listed = LISTED.matcher(line);
        if (!listed.matches()) {
            throw damaged(CHECKSUMS);
        }
        String name = listed.group(2);
        try (DigestInputStream in = new DigestInputStream(open(name), MessageDigest.getInstance("SHA-256"))) {
            folder.write(name, in);
            if (!HexFormat.of().formatHex(in.getMessageDigest().digest()).equals(listed.group(1))) {
                throw damaged(name);
            }
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private InputStream open(String name) {
        InputStream in = jar.getResourceAsStream(resources + name);
        if (in == null) {
            throw damaged(name);
        }
        return in;
    }

    private NativeLibraryException damaged(String name) {
        return new NativeLibraryException(resources + name + " is missing or damaged in the Nebis starter's jar.",
                "Install the starter again. If your build repackages it, exclude " + ROOT + " from filtering.", null);
    }
}
