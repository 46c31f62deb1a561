// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.ibatis.executor.Executor;
import org.apache.ibatis.mapping.MappedStatement;
import org.apache.ibatis.plugin.Interceptor;
import org.apache.ibatis.plugin.Intercepts;
import org.apache.ibatis.plugin.Invocation;
import org.apache.ibatis.plugin.Signature;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.context.WebApplicationContext;

/** A shop that waits for a kill: with one order in its charge, and with one between its charge and its commit. */
@Intercepts(@Signature(type = Executor.class, method = "update", args = {MappedStatement.class, Object.class}))
class KilledShop implements Interceptor {
    static final String WAITS = "an order waits";
    /** Each is also the key of its order. */
    static final List<String> CARDS = List.of("slow", "visa");

    @Override
    public Object intercept(Invocation call) throws Throwable {
        if (((MappedStatement) call.getArgs()[0]).getId().endsWith(".confirm")) {
            System.out.println(WAITS);
            System.in.read(); // ends with the test's process
            Runtime.getRuntime().halt(1);
        }
        return call.proceed();
    }

    public static void main(String[] arguments) {
        MockMvc web = MockMvcBuilders.webAppContextSetup((WebApplicationContext) new SpringApplicationBuilder(
                ShopApplication.class, KilledShop.class).properties("server.port=0",
                "spring.rabbitmq.listener.simple.auto-startup=false").run(arguments)).build();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            CARDS.forEach(card -> threads.submit(() -> web.perform(post("/orders").sessionAttr("userId", "ann")
                    .header("Idempotency-Key", card).contentType("application/json")
                    .content("{\"sku\": \"tea\", \"cardId\": \"" + card + "\"}"))));
        }
        Runtime.getRuntime().halt(1);
    }
}
