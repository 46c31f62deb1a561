// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.jni.Header;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * What an HTTP request says about its sender. None of it is verified. The engine decides from it who may get a stored
 * response.
 *
 * @param query may be null, like the parts after it
 * @param address that of the connection's other end
 * @param session the id of a session in which the application keeps something
 * @param emptySession otherwise, the id of a session that holds nothing now or has ended
 */
public record Sender(List<Header> headers, String query, String address, String session, String emptySession) {
    /** The method returns nothing, and its caller is known. Only accounts are compared. */
    public static final int NO_RESPONSE = 1;
    /** Headers such as X-Tenant-Id have their own keys. */
    public static final int ACCOUNT_KEYS = 4;
    /** The headers are those of a remote procedure call, which another instance of the caller may repeat. */
    public static final int SERVICE_CALL = 16;

    static final int SPRING_RECORDS = 2;
    static final int EMPTY_SESSION = 8;

    private static final String INHERITED = ":inherited:";

    /** Creates a sender without an empty session. */
    public Sender(List<Header> headers, String query, String address, String session) {
        this(headers, query, address, session, null);
    }

    /** Adds the request's session. It is empty if it holds only what frameworks keep for anonymous visitors. */
    public Sender withSession(String id, Collection<String> attributes) {
        return attributes.stream().allMatch(name -> name.startsWith("org.springframework."))
                ? new Sender(headers, query, address, null, id) : new Sender(headers, query, address, id);
    }

    /**
     * Returns the sender of a call that this sender's request makes within the JVM. The call's own headers override the
     * request's, which the engine still needs to find the records of release 0.7.0.
     */
    public Sender overriddenBy(List<Header> own) {
        List<Header> all = new ArrayList<>(own);
        headers.stream().filter(one -> own.stream().noneMatch(other -> other.name().equalsIgnoreCase(one.name())))
                .forEach(all::add);
        if (headers.stream().noneMatch(one -> INHERITED.equals(one.name()))) {
            all.add(new Header(INHERITED, ""));
            headers.forEach(one -> all.add(new Header(INHERITED + one.name(), one.value())));
        }
        return new Sender(all, query, address, session, emptySession);
    }

    /** Adds the headers whose accounts release 0.8.0 put into the key. See {@link Request#earlierCaller}. */
    public Sender withEarlier(List<Header> seen) {
        List<Header> all = new ArrayList<>(headers);
        seen.forEach(one -> all.add(new Header(":earlier:" + one.name(), one.value())));
        return new Sender(all, query, address, session, emptySession);
    }

    /** Leaves out the values, which are secrets. */
    @Override
    public String toString() {
        return "Sender";
    }
}
