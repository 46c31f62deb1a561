// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Header;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import org.springframework.util.StringUtils;

/** Commits no response that an {@link OpenRequest} withholds. It passes any other on, and buffers nothing. */
final class GuardedResponse extends HttpServletResponseWrapper {
    private final HttpServletRequest request;

    GuardedResponse(HttpServletRequest request, HttpServletResponse response) {
        super(response);
        this.request = request;
    }

    /** Returns null unless the request is open. */
    OpenRequest open() {
        return ServletInboundRequest.openRequest(request);
    }

    /** Forgets the application's answer, but not the headers of filters, such as those for CORS. */
    void discard() {
        CapturedResponse real = new CapturedResponse((HttpServletResponse) getResponse());
        List<Header> kept = real.headers();
        kept.removeIf(header -> StringUtils.startsWithIgnoreCase(header.name(), "Content-")
                && !"Content-Security-Policy".equalsIgnoreCase(header.name()));
        real.restart(kept);
    }

    @Override
    public void sendError(int status) throws IOException {
        sendError(status, null);
    }

    @Override
    public void sendError(int status, String message) throws IOException {
        OpenRequest open = open();
        if (open != null && open.withholds(status)) {
            setStatus(status);
        } else {
            super.sendError(open == null ? status : open.statusFor(status), message);
        }
    }

    @Override
    public ServletOutputStream getOutputStream() throws IOException {
        if (mayWrite()) {
            return super.getOutputStream();
        }
        CapturedResponse unsent = new CapturedResponse((HttpServletResponse) getResponse());
        unsent.hold(Integer.MAX_VALUE);
        return unsent.getOutputStream();
    }

    @Override
    public PrintWriter getWriter() throws IOException {
        return mayWrite() ? super.getWriter() : new PrintWriter(Writer.nullWriter());
    }

    @Override
    public void flushBuffer() throws IOException {
        if (mayWrite()) {
            super.flushBuffer();
        }
    }

    /** Gives a body that stays the status of the open request. */
    boolean mayWrite() {
        OpenRequest open = open();
        if (open == null || isCommitted()) {
            return true;
        }
        if (open.withholds(getStatus())) {
            return false;
        }
        setStatus(open.statusFor(getStatus()));
        return true;
    }
}
