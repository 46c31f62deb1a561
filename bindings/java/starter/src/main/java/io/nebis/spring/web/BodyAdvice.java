// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.web;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.MethodParameter;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpInputMessage;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.web.servlet.mvc.method.annotation.RequestBodyAdviceAdapter;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;

/**
 * Sees a protected method's bodies after all of the application's advice, which may decrypt the request or encrypt the
 * response. It is added to Spring's adapter directly, because that puts it after every {@code @ControllerAdvice}.
 */
public final class BodyAdvice extends RequestBodyAdviceAdapter
        implements ResponseBodyAdvice<Object>, BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof RequestMappingHandlerAdapter adapter) {
            adapter.setRequestBodyAdvice(List.of(this));
        }
        return bean;
    }

    @Override
    public boolean supports(MethodParameter parameter, Type type, Class<? extends HttpMessageConverter<?>> converter) {
        return exchangeOf(parameter) != null;
    }

    @Override
    public boolean supports(MethodParameter returnType, Class<? extends HttpMessageConverter<?>> converter) {
        return exchangeOf(returnType) != null;
    }

    @Override
    public HttpInputMessage beforeBodyRead(HttpInputMessage message, MethodParameter parameter, Type type,
                                           Class<? extends HttpMessageConverter<?>> converter) throws IOException {
        ReceivedRequest received = exchangeOf(parameter).adviceMayReplace();
        if (received == null) {
            return message;
        }
        InputStream source = message.getBody();
        byte[] read = source.readNBytes(ReceivedRequest.MAX_BODY_BYTES + 1);
        received.readAs(read);
        return new Message(message.getHeaders(), new SequenceInputStream(new ByteArrayInputStream(read), source));
    }

    @Override
    public Object afterBodyRead(Object body, HttpInputMessage message, MethodParameter parameter, Type type,
                                Class<? extends HttpMessageConverter<?>> converter) {
        ReceivedRequest received = exchangeOf(parameter).adviceMayReplace();
        if (received != null && body instanceof String text) {
            received.readAs(text.getBytes(StandardCharsets.UTF_8));
        } else if (received != null && body instanceof byte[] bytes) {
            received.readAs(bytes);
        }
        return body;
    }

    @Override
    public Object beforeBodyWrite(Object body, MethodParameter returnType, MediaType contentType,
                                  Class<? extends HttpMessageConverter<?>> converter, ServerHttpRequest request,
                                  ServerHttpResponse response) {
        exchangeOf(returnType).wrote(body);
        return body;
    }

    /** Returns null unless the parameter is of the protected method that the current request calls. */
    private static ServletExchange exchangeOf(MethodParameter parameter) {
        Method method = parameter.getMethod();
        return method != null && ServletInboundRequest.current().controller(method) instanceof ServletExchange exchange
                ? exchange : null;
    }

    private record Message(HttpHeaders headers, InputStream body) implements HttpInputMessage {
        @Override
        public HttpHeaders getHeaders() {
            return headers;
        }

        @Override
        public InputStream getBody() {
            return body;
        }
    }
}
