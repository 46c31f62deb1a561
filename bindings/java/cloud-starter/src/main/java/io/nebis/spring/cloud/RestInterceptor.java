// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.cloud;

import io.nebis.spring.calls.ChangingCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.lang.reflect.Method;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRequest;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.support.HttpRequestWrapper;
import org.springframework.util.ReflectionUtils;

/** Protects the calls of RestClient and RestTemplate. It runs first, so it sees the service id. */
final class RestInterceptor implements ClientHttpRequestInterceptor, Ordered {
    private static final ScopedValue<WithKey> RESENDING = ScopedValue.newInstance();

    private final Services services;

    /** The client reads the headers last, so a later interceptor cannot leave the incoming request's key in them. */
    private static final class WithKey extends HttpRequestWrapper {
        private final Call call;

        WithKey(HttpRequest request, Call call) {
            super(request);
            this.call = call;
        }

        @Override
        public HttpHeaders getHeaders() {
            HttpHeaders headers = super.getHeaders();
            call.replaceRelayedKey(headers);
            return headers;
        }
    }

    private record PeekedResponse(ClientHttpResponse response, InputStream body) implements ClientHttpResponse {
        @Override
        public HttpStatusCode getStatusCode() throws IOException {
            return response.getStatusCode();
        }

        @Override
        public String getStatusText() throws IOException {
            return response.getStatusText();
        }

        @Override
        public HttpHeaders getHeaders() {
            return response.getHeaders();
        }

        @Override
        public InputStream getBody() {
            return body;
        }

        @Override
        public void close() {
            response.close();
        }
    }

    RestInterceptor(Services services) {
        this.services = services;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        Destination destination = services.find(null, request.getMethod().name(), request.getURI().toString());
        return destination == null ? execution.execute(request, body)
                : ChangingCalls.sendReported(() -> send(destination, request, body, execution));
    }

    private static ClientHttpResponse send(Destination destination, HttpRequest request, byte[] body,
            ClientHttpRequestExecution execution) throws IOException {
        if (RESENDING.isBound() && RESENDING.get().getRequest() == request) {
            return execution.execute(RESENDING.get(), body);
        }
        HttpHeaders headers = request.getHeaders();
        Call call = new Call(destination, Origin.current(), headers::getFirst);
        headers.set(Call.REQUEST_ID, call.requestId());
        if (call.needsKey()) {
            headers.set(Call.KEY, call.key(headers.getFirst("Content-Type"), body));
        }
        SentHeaders sent = new SentHeaders(headers);
        sent.writeTo(headers);
        if (!call.isProtected()) {
            return execution.execute(request, body);
        }
        WithKey keyed = new WithKey(request, call);
        return BlockingExchange.run(call, first -> {
            if (first) {
                return peek(execution.execute(keyed, body));
            }
            sent.writeTo(headers);
            return peek(resend(keyed, body, execution));
        });
    }

    /**
     * Restarts the chain of interceptors. In Spring 6.1, a second {@code execute} would skip the later ones, including
     * the load balancer, and no public method sends a request again.
     */
    private static ClientHttpResponse resend(WithKey keyed, byte[] body, ClientHttpRequestExecution execution)
            throws IOException {
        HttpRequest request = keyed.getRequest();
        Method restart =
                ReflectionUtils.findMethod(request.getClass(), "executeInternal", HttpHeaders.class, byte[].class);
        if (restart == null || !restart.trySetAccessible()) {
            return execution.execute(keyed, body);
        }
        return (ClientHttpResponse) ScopedValue.where(RESENDING, keyed)
                .call(() -> ReflectionUtils.invokeMethod(restart, request, request.getHeaders(), body));
    }

    private static BlockingExchange.Received<ClientHttpResponse> peek(ClientHttpResponse response) throws IOException {
        try {
            int status = response.getStatusCode().value();
            HttpHeaders headers = response.getHeaders();
            byte[] start = new byte[0];
            ClientHttpResponse complete = response;
            // HttpURLConnection throws when asked for the body of a 401, or of an error that has none.
            if (Reply.isJson(headers.getFirst("Content-Type")) && status != 401 && headers.getContentLength() != 0) {
                InputStream body = response.getBody();
                start = body.readNBytes(Reply.MAX_BYTES);
                complete = new PeekedResponse(response, new SequenceInputStream(new ByteArrayInputStream(start), body));
            }
            Reply reply = Reply.of(status, headers::getFirst, start);
            return new BlockingExchange.Received<>(complete, reply, response::close);
        } catch (IOException | RuntimeException e) {
            response.close();
            throw e;
        }
    }
}
