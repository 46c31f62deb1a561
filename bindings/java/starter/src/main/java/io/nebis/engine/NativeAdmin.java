// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Api;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.jni.Header;
import io.nebis.jni.Response;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The dashboard and the admin API of an engine. It is thread-safe, and its methods block. */
public record NativeAdmin(NativeEngine engine) {
    /** Checks the dashboard's settings, and returns its base path. */
    public String openDashboard(boolean onLoopback) {
        return engine.useBlocking(handle -> Api.OPEN_DASHBOARD.text(handle, onLoopback));
    }

    /** Adds the token to the page's address if one is needed and stderr is a terminal. Never log the result. */
    public String dashboardLink(String url) {
        return engine.use(handle -> Api.DASHBOARD_LINK.text(handle, url));
    }

    /**
     * Answers an HTTP request. The target and the headers have one character for each byte that was received.
     *
     * @param peer the IP address of the socket's other end
     */
    public Response serveDashboard(String method, String target, List<Header> headers, byte[] body, String peer) {
        Memory.Content request = memory -> memory.struct(Layout.REQUEST).set("method", method)
                .set("path", received(target)).set("body", body)
                .setHeaders("headers", headers, one -> received(one.name()), one -> received(one.value()));
        long response = engine.useBlocking(handle -> Api.SERVE_DASHBOARD.check(handle, request, peer));
        try {
            return Layout.RESPONSE.at(response).toResponse();
        } finally {
            Api.FREE_DASHBOARD_RESPONSE.call(response);
        }
    }

    /** Sends a POST of the admin API as an operator, and returns its JSON. {@code result} is null unless it settles. */
    public String call(String path, String json, String actor, Result result) {
        return engine.useBlocking(handle -> Api.CALL_ADMIN_API.text(handle, path, json, actor, result));
    }

    private static byte[] received(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
