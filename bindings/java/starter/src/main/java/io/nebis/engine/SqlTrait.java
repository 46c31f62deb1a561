// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

/** The bits of {@code nebis_sql_error_traits}, from the lowest. */
public enum SqlTrait {
    /** The server did not apply the statement. */
    REFUSAL,
    /** The same statement may succeed later. */
    TRANSIENT,
    /** PostgreSQL or a pooler can also send the error after a commit. */
    SESSION_FAULT
}
