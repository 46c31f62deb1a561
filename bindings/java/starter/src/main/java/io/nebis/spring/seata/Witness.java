// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Identifies the rows that an attempt inserts inside its global transaction. The record stores it as {@link #text}.
 *
 * <p>The first row is inserted before the method starts, so without it there is no effect. In somebody else's
 * transaction a second row follows the method's return, because that transaction may commit although the method failed.
 *
 * @param database a short digest of Seata's resource id of the database that has the rows
 * @param attempt empty in the method's own transaction; otherwise random, since several attempts can share one XID
 */
record Witness(String xid, String database, String attempt) {
    static Witness own(String xid, String database) {
        return new Witness(xid, database, "");
    }

    static Witness joined(String xid, String database) {
        return new Witness(xid, database, HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong()));
    }

    /** Returns null for a text that is not that of a witness. */
    static Witness parse(String text) {
        String[] parts = text.split("\\|");
        return parts.length == 2 || parts.length == 3
                ? new Witness(parts[0], parts[1], parts.length == 3 ? parts[2] : "") : null;
    }

    boolean isJoined() {
        return !attempt.isEmpty();
    }

    /** Also the key of the first row. */
    String text() {
        return xid + "|" + database + (isJoined() ? "|" + attempt : "");
    }

    /** The key of a row outside the transaction. It shows that the rollback may not have undone the whole attempt. */
    String holdKey() {
        return text() + "|held";
    }

    /** The key of the row that shows a complete attempt. */
    String completionKey() {
        return isJoined() ? text() + "|done" : text();
    }
}
