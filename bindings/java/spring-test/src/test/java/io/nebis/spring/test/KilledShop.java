// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.test;

import io.nebis.shop.Mailer;
import io.nebis.shop.Shop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.http.RequestEntity;
import org.springframework.web.client.RestTemplate;

/** A process in which one request waits at each point, with its transaction and its lease, until a real kill. */
@AutoConfigureCrashTest(calls = Mailer.class)
@SuppressWarnings("removal") // RestTemplate, which applications still use
class KilledShop {
    static final String READY = "all requests wait";

    static void send(RestTemplate http, String url, String path, String key) {
        String target = url + "/" + path + (path.contains("?") ? "&" : "?") + "order=" + key;
        http.exchange(RequestEntity.post(target).header("Idempotency-Key", key).build(), String.class);
    }

    static String describe(String path, String key, List<Point.Fault> faults) {
        return faults.stream().map(fault -> fault.point().site() + "\t" + fault.point().occurrence())
                .collect(Collectors.joining("\t", path + "\t" + key + "\t", ""));
    }

    public static void main(String[] arguments) throws IOException {
        var context = new SpringApplicationBuilder(Shop.class, KilledShop.class).profiles("postgres")
                .run("--server.port=0", "--spring.datasource.hikari.maximum-pool-size=70",
                        "--nebis.idempotent.lock-expire-millis=10000");
        String url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String[] fields = line.split("\t");
            List<Point.Fault> faults = new ArrayList<>();
            for (int i = 2; i < fields.length; i += 2) {
                faults.add(new Point.Fault(new Point(null, "", "", fields[i], Integer.parseInt(fields[i + 1]), null),
                        i + 2 == fields.length));
            }
            CrashPlan plan = context.getBean(CrashTest.class).of(key -> send(new RestTemplate(), url, fields[0], key));
            if (!new Client(plan, new BackgroundTasks(context)).send(plan.request, fields[1], faults, 1).isDead()) {
                System.out.println("not reached: " + line);
                Runtime.getRuntime().halt(1);
            }
        }
        System.out.println(READY);
        System.in.read(); // ends with the test's process
        Runtime.getRuntime().halt(1);
    }
}
