// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.steps;

import io.nebis.engine.NativeRules;
import io.nebis.engine.Result;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.springframework.util.StringUtils;

/**
 * The value that a step's caller got although the step failed, as after {@code markNotExecuted()} or a rollback. It is
 * kept in the failure's headers, because the engine logs a failure's body.
 */
public final class CarriedValue {
    private static final String STATUS = "Nebis-Value-Status";
    /** Absent if the value could not be stored. */
    private static final String BODY = "Nebis-Value";
    private static final String HEADER = "Nebis-Value-Header-";
    private static final int MAX_BYTES = 64 * 1024;

    private CarriedValue() { }

    public static Result attach(Result failure, Result success) {
        Response value = success.response();
        List<Header> headers = new ArrayList<>(List.of(new Header(STATUS, Integer.toString(value.status()))));
        if (!success.notStored() && value.body().length <= MAX_BYTES) {
            headers.add(new Header(BODY, Base64.getEncoder().encodeToString(value.body())));
            value.headers().stream().filter(header -> NativeRules.mayReplay(header.name()))
                    .forEach(header -> headers.add(new Header(HEADER + header.name(), header.value())));
        }
        return failure.with(headers);
    }

    static boolean isIn(Response failure) {
        return failure.header(STATUS) != null;
    }

    static Response read(Response failure) throws IOException {
        if (failure.header(BODY) == null) {
            throw new IOException("the value was not stored");
        }
        List<Header> headers = failure.headers().stream()
                .filter(header -> StringUtils.startsWithIgnoreCase(header.name(), HEADER))
                .map(header -> new Header(header.name().substring(HEADER.length()), header.value())).toList();
        return new Response(Integer.parseInt(failure.header(STATUS)), headers,
                Base64.getDecoder().decode(failure.header(BODY)));
    }
}
