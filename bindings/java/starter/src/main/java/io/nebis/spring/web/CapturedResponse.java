// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.jni.Header;
import io.nebis.jni.Response;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/** Keeps a response's body in memory until {@link #release}. Status and headers go to the real response at once. */
final class CapturedResponse extends HttpServletResponseWrapper {
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private final ServletOutputStream stream = new Body();
    private PrintWriter writer;
    private int maxBytes;
    private boolean holding;
    private String redirect;
    /** The message of {@code sendError}; null if that was not called. */
    private String error;

    CapturedResponse(HttpServletResponse response) {
        super(response);
    }

    void hold(int limit) {
        maxBytes = limit;
        holding = !super.isCommitted();
    }

    boolean isHolding() {
        return holding;
    }

    /** Returns the real response's headers. */
    List<Header> headers() {
        List<Header> headers = new ArrayList<>();
        Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        seen.addAll(List.of("Content-Type", "Content-Length"));
        for (String name : getHeaderNames()) {
            if (seen.add(name)) {
                getHeaders(name).forEach(value -> headers.add(new Header(name, value)));
            }
        }
        if (getContentType() != null) {
            headers.add(new Header("Content-Type", getContentType()));
        }
        return headers;
    }

    /** Returns the response without the given headers. Its body is null if it was not held back. */
    Response snapshot(List<Header> earlier) {
        List<Header> headers = headers();
        earlier.forEach(headers::remove);
        headers.add(new Header(ControllerExchange.STORED_AS_HTTP, error == null ? "body" : "error"));
        byte[] body = error == null ? buffer.toByteArray() : error.getBytes(StandardCharsets.UTF_8);
        return new Response(getStatus(), headers, holding ? body : null);
    }

    /** Replaces all that was written by the given headers and a snapshot. */
    void replace(List<Header> earlier, Response response) {
        List<Header> headers = new ArrayList<>(earlier);
        headers.removeIf(header -> response.header(header.name()) != null
                && !"Set-Cookie".equalsIgnoreCase(header.name()) && !"Vary".equalsIgnoreCase(header.name()));
        headers.addAll(response.headers());
        restart(headers);
        setStatus(response.status());
        if ("error".equals(response.header(ControllerExchange.STORED_AS_HTTP))) {
            error = response.text();
        } else if (response.status() == SC_FOUND && response.body().length == 0) {
            redirect = response.header("Location");
        } else {
            buffer.writeBytes(response.body());
        }
    }

    /** Replaces all that was written by these headers. */
    void restart(List<Header> headers) {
        reset();
        Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (Header header : headers) {
            if (header.name().startsWith("Nebis-")) {
                continue;
            }
            if (seen.add(header.name())) {
                setHeader(header.name(), header.value()); // some servers keep headers such as Date in a reset
            } else {
                addHeader(header.name(), header.value());
            }
        }
    }

    /** Passes on what was held back, and all that follows. */
    void release() throws IOException {
        if (!holding) {
            return;
        }
        holding = false;
        if (error != null) {
            super.sendError(getStatus(), error.isEmpty() ? null : error);
        } else if (redirect != null) {
            super.sendRedirect(redirect);
        } else if (buffer.size() > 0) {
            buffer.writeTo(super.getOutputStream());
        }
        buffer.reset();
    }

    @Override
    public ServletOutputStream getOutputStream() {
        return stream;
    }

    @Override
    public PrintWriter getWriter() throws IOException {
        if (writer == null) {
            setCharacterEncoding(getCharacterEncoding()); // as a server does, so that Content-Type names it
            writer = new PrintWriter(new Text(getCharacterEncoding()));
        }
        return writer;
    }

    @Override
    public void sendRedirect(String location) throws IOException {
        if (!holding) {
            super.sendRedirect(location);
            return;
        }
        resetBuffer();
        setStatus(SC_FOUND);
        setHeader("Location", location);
        redirect = location;
    }

    @Override
    public void sendError(int status) throws IOException {
        sendError(status, null);
    }

    @Override
    public void sendError(int status, String message) throws IOException {
        if (!holding) {
            super.sendError(status, message);
            return;
        }
        setStatus(status);
        error = Objects.toString(message, "");
    }

    @Override
    public boolean isCommitted() {
        return redirect != null || error != null || super.isCommitted();
    }

    @Override
    public void flushBuffer() throws IOException {
        if (!holding) {
            super.flushBuffer();
        }
    }

    @Override
    public void resetBuffer() {
        super.resetBuffer();
        buffer.reset();
    }

    @Override
    public void reset() {
        super.reset();
        buffer.reset();
        writer = null;
        redirect = null;
        error = null;
    }

    private final class Body extends ServletOutputStream {
        @Override
        public void write(int oneByte) throws IOException {
            write(new byte[] {(byte) oneByte}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            if (length > maxBytes - buffer.size()) {
                release();
            }
            (holding ? buffer : getResponse().getOutputStream()).write(bytes, offset, length);
        }

        @Override
        public void flush() throws IOException {
            flushBuffer();
        }

        @Override
        public void close() throws IOException {
            if (!holding) {
                getResponse().getOutputStream().close();
            }
        }

        @Override
        public boolean isReady() {
            return holding || real().isReady();
        }

        @Override
        public void setWriteListener(WriteListener listener) {
            real().setWriteListener(listener);
        }

        private ServletOutputStream real() {
            try {
                release();
                return getResponse().getOutputStream();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Keeps no text back, because applications need not flush a servlet's writer. */
    private final class Text extends Writer {
        private final ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        private final Writer encoder;

        Text(String encoding) throws IOException {
            encoder = new OutputStreamWriter(encoded, encoding);
        }

        @Override
        public void write(char[] text, int offset, int length) throws IOException {
            encoder.write(text, offset, length);
            encoder.flush();
            encoded.writeTo(stream);
            encoded.reset();
        }

        @Override
        public void flush() throws IOException {
            stream.flush();
        }

        @Override
        public void close() throws IOException {
            stream.close();
        }
    }
}
