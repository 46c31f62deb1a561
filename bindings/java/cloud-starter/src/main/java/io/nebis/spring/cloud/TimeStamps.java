// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Finds the present time in a body, which the next attempt would not send again. */
final class TimeStamps {
    /** An ISO time, or the seconds or milliseconds since 1970. */
    private static final Pattern STAMP = Pattern.compile(
            "(\\d{4}-\\d\\d-\\d\\d)[T ](\\d\\d:\\d\\d:\\d\\d)|(?<!\\d)(\\d{10})(?:\\d{3})?(?!\\d)");
    private static final long RECENT = Duration.ofMinutes(2).toSeconds();
    /** The offset of every time zone is a multiple of the first, and at most the second. */
    private static final long ZONE_STEP = Duration.ofMinutes(15).toSeconds();
    private static final long MAX_OFFSET = Duration.ofHours(14).toSeconds();

    private TimeStamps() { }

    static boolean areIn(byte[] body) {
        long now = Instant.now().getEpochSecond();
        return STAMP.matcher(new String(body, StandardCharsets.ISO_8859_1)).results()
                .anyMatch(stamp -> isRecent(stamp, now));
    }

    private static boolean isRecent(MatchResult stamp, long now) {
        if (stamp.group(3) != null) {
            return Math.abs(now - Long.parseLong(stamp.group(3))) <= RECENT;
        }
        try {
            long age = now - LocalDateTime.parse(stamp.group(1) + "T" + stamp.group(2)).toEpochSecond(ZoneOffset.UTC);
            return Math.abs(age) <= MAX_OFFSET + RECENT && Math.floorMod(age, ZONE_STEP) <= RECENT;
        } catch (DateTimeParseException noTime) {
            return false;
        }
    }
}
