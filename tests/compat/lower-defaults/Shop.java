// SPDX-License-Identifier: Apache-2.0
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.StreamObserver;
import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentCallerResolver;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Type;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.MethodParameter;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpInputMessage;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.RequestBodyAdviceAdapter;

/** An application whose keys depend on the {@code defaults} of release 0.8.0. Its properties declare the rest. */
@EnableAutoConfiguration
@Import({Shop.Orders.class, Shop.Decryption.class, Shop.Payments.class, Shop.Points.class, Shop.Stock.class})
public class Shop {
    static final List<String> RUNS = new CopyOnWriteArrayList<>();
    /** The calls are made one at a time. Null stands for an anonymous visitor or a job. */
    static volatile String user;

    public record Order(String item) { }

    public record SecretOrder(String item) { }

    @RestController
    public static class Orders {
        @PostMapping("/orders")
        @Idempotent(bizType = "order")
        public String order(@RequestBody Order order) {
            return run(order.item());
        }

        @PostMapping("/secret-orders")
        @Idempotent(bizType = "secretOrder")
        public String secretOrder(@RequestBody SecretOrder order) {
            return run(order.item());
        }

        @PostMapping("/wishes")
        @Idempotent(bizType = "wish", window = "1h")
        public String wish(@RequestBody Order order) {
            return run(order.item());
        }
    }

    /** Base64 stands in for a cipher. */
    @ControllerAdvice
    public static class Decryption extends RequestBodyAdviceAdapter {
        private record Decrypted(InputStream getBody, HttpHeaders getHeaders) implements HttpInputMessage { }

        @Override
        public boolean supports(MethodParameter parameter, Type type, Class<? extends HttpMessageConverter<?>> reader) {
            return type == SecretOrder.class;
        }

        @Override
        public HttpInputMessage beforeBodyRead(HttpInputMessage sent, MethodParameter parameter, Type type,
                Class<? extends HttpMessageConverter<?>> reader) throws IOException {
            return new Decrypted(Base64.getDecoder().wrap(sent.getBody()), sent.getHeaders());
        }
    }

    public static class Payments {
        @Idempotent(bizType = "pay", keyExpression = "#order")
        public String pay(String order) {
            return run(order);
        }
    }

    public static class Points {
        @KafkaListener(topics = "${shop.name}")
        @Idempotent(bizType = "addPoints")
        public void add(String order) {
            run(order);
        }
    }

    /** It implements gRPC's own health service, so that this program needs no generated code. */
    public static class Stock extends HealthGrpc.HealthImplBase {
        @Override
        @Idempotent(bizType = "reserve", effects = Idempotent.Effects.EXTERNAL)
        public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> reply) {
            run(request.getService());
            reply.onNext(HealthCheckResponse.getDefaultInstance());
            reply.onCompleted();
        }
    }

    @Bean
    IdempotentCallerResolver callers() {
        return () -> user;
    }

    @Bean
    NewTopic topic(@Value("${shop.name}") String name) {
        return new NewTopic(name, 1, (short) 1);
    }

    private static String run(String request) {
        RUNS.add(request);
        return "done";
    }
}
