// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** The dashboard and the admin API of an engine. It is thread-safe, and its methods block. */
public record NativeAdmin(NativeEngine engine) {
    /** Checks the dashboard's settings, and returns its base path. */
    public String openDashboard(boolean onLoopback) {
        return Unpacker.text(engine.useBlocking(handle -> Native.openDashboard(handle, onLoopback)));
    }

    /** Adds the token to the page's address if one is needed and stderr is a terminal. Never log the result. */
    public String dashboardLink(String url) {
        byte[] packed = new Packer(128).name(url).array();
        return Unpacker.text(engine.use(handle -> Native.dashboardLink(handle, packed)));
    }

    /**
     * Answers an HTTP request. The target and the headers have one character for each byte that was received.
     *
     * @param peer the IP address of the socket's other end
     */
    public Response serveDashboard(String method, String target, List<Header> headers, byte[] body, String peer) {
        Packer request = new Packer(1024 + body.length).text(method).bytes(received(target)).bytes(body)
                .number(headers.size());
        headers.forEach(header -> request.bytes(received(header.name())).bytes(received(header.value())));
        byte[] packed = request.name(peer).array();
        return new Unpacker(engine.useBlocking(handle -> Native.serveDashboard(handle, packed))).response();
    }

    /** Sends a POST of the admin API as an operator, and returns its JSON. {@code result} is null unless it settles. */
    public String call(String path, String json, String actor, Result result) {
        byte[] packed = new Packer(512).name(path).text(json).name(actor).array();
        byte[] outcome = result == null ? null : result.pack();
        return Unpacker.text(engine.useBlocking(handle -> Native.callAdminApi(handle, packed, outcome)));
    }

    private static byte[] received(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
