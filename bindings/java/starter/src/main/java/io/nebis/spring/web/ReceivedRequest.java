// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import io.nebis.engine.Request;
import io.nebis.spring.arguments.FileDigests;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.ServletRequestWrapper;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.SequenceInputStream;
import java.io.UnsupportedEncodingException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.springframework.util.StringUtils;
import org.springframework.web.multipart.MultipartFile;
import org.springframework.web.multipart.MultipartRequest;
import org.springframework.web.util.WebUtils;

/** Reads what the client sent, and leaves it readable for the application. */
final class ReceivedRequest {
    static final int MAX_BODY_BYTES = 16 << 20;

    private static final String FORM = "application/x-www-form-urlencoded";
    /** Spring Security masks this token differently on each page. */
    private static final String CSRF_PARAMETER = "_csrf";

    private HttpServletRequest request;
    private final boolean form;
    private final MultipartRequest multipart;
    /** Null if it is too large, or was consumed before. */
    private byte[] body = {};
    /** Null unless the application's advice has made another body of it. */
    private byte[] replacedBody;

    /** With {@code readsStream}, the method may read even a form's bytes, for example to check a signature. */
    ReceivedRequest(HttpServletRequest original, boolean readsStream) throws IOException {
        request = original;
        form = StringUtils.startsWithIgnoreCase(original.getContentType(), FORM);
        multipart = WebUtils.getNativeRequest(original, MultipartRequest.class);
        if (multipart == null && (!form || readsStream || !"POST".equals(original.getMethod()))) {
            readBody();
        }
    }

    /** Returns the request for the application. */
    HttpServletRequest request() {
        return request;
    }

    /** Lets the application read the body again. */
    void rewind() {
        if (request instanceof WithBody once && body != null) {
            once.setContent(new ByteArrayInputStream(body));
        }
    }

    /** Returns whether the content is one body, as opposed to fields or parts. */
    boolean isOneBody() {
        return body != null && body.length > 0 && !form && multipart == null;
    }

    /** Takes the body as the application reads it. */
    void readAs(byte[] read) {
        replacedBody = read.length > MAX_BODY_BYTES || Arrays.equals(read, body) ? null : read;
    }

    /** See {@link ControllerExchange#receivedAfterAdvice}. */
    Request toHashAfterAdvice(String extraParameter) {
        return replacedBody == null ? null : withBody(extraParameter, replacedBody);
    }

    /** See {@link ControllerExchange#received}. */
    Request toHash(String extraParameter) throws IOException {
        if (body == null) {
            return null;
        }
        if (body.length > 0 && !(form && "POST".equals(request.getMethod()) && isOnlyFields())) {
            return withBody(extraParameter, body);
        }
        // The server has merged the query with the form's fields.
        StringJoiner fields = new StringJoiner("&").add(extraParameter);
        new TreeMap<>(request.getParameterMap()).forEach((name, values) -> {
            for (String value : CSRF_PARAMETER.equals(name) ? new String[0] : values) {
                fields.add(field(name, value));
            }
        });
        if (multipart != null) {
            for (List<MultipartFile> files : new TreeMap<>(multipart.getMultiFileMap()).values()) {
                for (MultipartFile file : files) {
                    fields.add(field(file.getName(), file.getOriginalFilename() + "\0" + file.getContentType() + "\0"
                            + FileDigests.read(file)));
                }
            }
        }
        return methodAndPath().query(fields.toString());
    }

    private Request withBody(String extraParameter, byte[] content) {
        return methodAndPath().query(Objects.toString(request.getQueryString(), "") + "&" + extraParameter)
                .contentType(request.getContentType()).body(content);
    }

    private Request methodAndPath() {
        String path = request.getRequestURI().substring(request.getContextPath().length());
        return new Request().method(request.getMethod()).path(withoutSessionId(path));
    }

    static String withoutSessionId(String text) {
        return text.contains(";jsessionid=") ? text.replaceAll(";jsessionid=[\\w.!-]+", "") : text;
    }

    /** Clients also send XML and JSON with a form's content type. */
    private boolean isOnlyFields() {
        String text = new String(body, StandardCharsets.ISO_8859_1);
        return text.matches("[\\w.*~%+=&\\[\\]-]*+") && Arrays.stream(text.split("&")).allMatch(pair -> {
            String[] values = request.getParameterValues(decode(pair.split("=", 2)[0], request));
            return values != null && Arrays.stream(values).noneMatch(value -> value.contains("\uFFFD"));
        });
    }

    private void readBody() throws IOException {
        ServletInputStream source;
        try {
            source = request.getInputStream();
        } catch (IllegalStateException readerInUse) {
            body = form ? body : null;
            return;
        }
        byte[] read = source.readNBytes(MAX_BODY_BYTES + 1);
        if (read.length > MAX_BODY_BYTES) {
            body = null;
            request = new WithBody(request, new SequenceInputStream(new ByteArrayInputStream(read), source));
            return;
        }
        boolean consumed = read.length == 0 && !form && request.getContentLengthLong() > 0;
        body = consumed ? null : read;
        // A request that can be read again keeps its class, which the application may rely on.
        ServletInputStream again = request.getInputStream();
        if (again == source || again.read() < 0) {
            request = new WithBody(form && read.length > 0 ? withFields() : request, new ByteArrayInputStream(read));
        }
    }

    /** The server can no longer parse the form. The fields go below other wrappers, so that XSS filters still apply. */
    private HttpServletRequest withFields() {
        if (!(request instanceof ServletRequestWrapper outermost)) {
            return new WithFields(request, body);
        }
        ServletRequestWrapper innermost = outermost;
        while (innermost.getRequest() instanceof ServletRequestWrapper next) {
            innermost = next;
        }
        innermost.setRequest(new WithFields((HttpServletRequest) innermost.getRequest(), body));
        return request;
    }

    private static String field(String name, String value) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8) + "="
                + URLEncoder.encode(Objects.toString(value, ""), StandardCharsets.UTF_8);
    }

    private static Charset charsetOf(HttpServletRequest request) {
        String name = request.getCharacterEncoding();
        return name == null ? StandardCharsets.ISO_8859_1 : Charset.forName(name);
    }

    private static String decode(String text, HttpServletRequest request) {
        try {
            return URLDecoder.decode(text, charsetOf(request));
        } catch (IllegalArgumentException notEncoded) {
            return text;
        }
    }

    private static final class WithFields extends HttpServletRequestWrapper {
        private static final int MAX_FIELDS = 10_000;

        private final byte[] body;
        private Map<String, String[]> fields;

        WithFields(HttpServletRequest request, byte[] body) {
            super(request);
            this.body = body;
        }

        @Override
        public void setCharacterEncoding(String encoding) throws UnsupportedEncodingException {
            super.setCharacterEncoding(encoding);
            fields = null;
        }

        @Override
        public Map<String, String[]> getParameterMap() {
            if (fields == null) {
                fields = new LinkedHashMap<>(super.getParameterMap());
                for (String pair : new String(body, charsetOf(this)).split("&", MAX_FIELDS)) {
                    String[] parts = pair.split("=", 2);
                    fields.merge(decode(parts[0], this), new String[] {parts.length < 2 ? "" : decode(parts[1], this)},
                            StringUtils::concatenateStringArrays);
                }
                fields.remove("");
            }
            return Collections.unmodifiableMap(fields);
        }

        @Override
        public String getParameter(String name) {
            String[] values = getParameterMap().get(name);
            return values == null ? null : values[0];
        }

        @Override
        public String[] getParameterValues(String name) {
            String[] values = getParameterMap().get(name);
            return values == null ? null : values.clone();
        }

        @Override
        public Enumeration<String> getParameterNames() {
            return Collections.enumeration(getParameterMap().keySet());
        }
    }

    private static final class WithBody extends HttpServletRequestWrapper {
        private ServletInputStream stream;
        private BufferedReader reader;

        WithBody(HttpServletRequest request, InputStream content) {
            super(request);
            setContent(content);
        }

        void setContent(InputStream content) {
            reader = null;
            stream = new ServletInputStream() {
                private boolean finished;

                @Override
                public int read() throws IOException {
                    return noteEnd(content.read());
                }

                @Override
                public int read(byte[] bytes, int offset, int length) throws IOException {
                    return noteEnd(content.read(bytes, offset, length));
                }

                @Override
                public boolean isFinished() {
                    return finished;
                }

                @Override
                public boolean isReady() {
                    return true;
                }

                @Override
                public void setReadListener(ReadListener listener) {
                    throw new IllegalStateException("an @Idempotent method must read its request before it returns");
                }

                private int noteEnd(int result) {
                    finished = result < 0;
                    return result;
                }
            };
        }

        @Override
        public ServletInputStream getInputStream() {
            return stream;
        }

        @Override
        public BufferedReader getReader() {
            if (reader == null) {
                reader = new BufferedReader(new InputStreamReader(stream, charsetOf(this)));
            }
            return reader;
        }
    }
}
