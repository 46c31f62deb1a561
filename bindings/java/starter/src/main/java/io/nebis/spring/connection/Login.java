// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.connection;

/** A user name and a password. Either may be null. */
record Login(String username, String password) {
    @Override
    public String toString() {
        return "the login of " + username;
    }
}
