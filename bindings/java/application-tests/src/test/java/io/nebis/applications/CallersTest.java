// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static io.nebis.applications.App.assertProblem;
import static io.nebis.applications.App.assertReplays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import cn.dev33.satoken.stp.StpUtil;
import com.baomidou.mybatisplus.extension.plugins.MybatisPlusInterceptor;
import com.baomidou.mybatisplus.extension.plugins.inner.TenantLineInnerInterceptor;
import io.nebis.spring.Idempotent;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpSession;
import java.net.http.HttpResponse;
import java.security.Principal;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import net.sf.jsqlparser.expression.StringValue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** A response reaches only its caller. */
class CallersTest {
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static volatile ServletRequestAttributes lastLogin;
    private static App app;

    record LoginUser(long id, String expiresTime) { }

    /** As Shiro gives it to the servlet. */
    static class ObjectPrincipal implements Principal {
        private final Object user;

        ObjectPrincipal(Object user) {
            this.user = user;
        }

        public Object getObject() {
            return user;
        }

        @Override
        public String getName() {
            return toString();
        }

        @Override
        public String toString() {
            return user.toString();
        }
    }

    static class Logins {
        @Bean
        Filter loginFilter() {
            return (plain, response, chain) -> {
                HttpServletRequest request = (HttpServletRequest) plain;
                Function<String, LoginUser> user = header -> request.getHeader(header) == null ? null
                        : new LoginUser(request.getIntHeader(header), App.unique());
                SecurityContextHolder.getContext().setAuthentication(user.apply("Spring") == null ? null
                        : new TestingAuthenticationToken(user.apply("Spring"), "", "USER"));
                TENANT.set(request.getHeader("Site"));
                chain.doFilter(new HttpServletRequestWrapper(request) {
                    @Override
                    public Principal getUserPrincipal() {
                        return user.apply("Servlet") == null ? null : new ObjectPrincipal(user.apply("Servlet"));
                    }
                }, response);
            };
        }

        @Bean
        MybatisPlusInterceptor tenants() {
            MybatisPlusInterceptor plugin = new MybatisPlusInterceptor();
            plugin.addInnerInterceptor(new TenantLineInnerInterceptor(() -> new StringValue(TENANT.get())));
            return plugin;
        }
    }

    @RestController
    static class Coupons {
        @PostMapping("/login")
        public String login(@RequestParam String user, HttpSession session) {
            lastLogin = (ServletRequestAttributes) RequestContextHolder.getRequestAttributes();
            session.setAttribute("user", user);
            return StpUtil.createLoginSession(user);
        }

        @PostMapping("/claim")
        @Idempotent
        public String claim(@RequestBody String coupon) {
            return App.unique();
        }

        @PostMapping("/refund")
        @Idempotent(keyExpression = "#order", scope = "caller")
        public String refund(@RequestBody String order) {
            return App.unique();
        }

        @PostMapping("/notice")
        @Idempotent(scope = "public")
        public String notice(@RequestBody String event) {
            return App.unique();
        }
    }

    private final String body = App.unique();

    @BeforeAll
    static void start() {
        app = App.start(List.of(Logins.class, Coupons.class), App.MEMORY, App.EXTERNAL,
                "nebis.idempotent.on-finished=replay", "sa-token.is-share=false");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @Test
    void saTokenUsersEachRunOnce() {
        var first = app.post("/claim", body, saToken("1"));
        assertRuns(first, app.post("/claim", body, saToken("2")));
        assertReplays(first, app.post("/claim", body, saToken("1")));
    }

    @ParameterizedTest
    @CsvSource({"Spring", "Servlet", "X-User-Id"})
    void aUserIsNamedByItsId(String header) {
        var first = app.post("/claim", body, header, "1");
        assertRuns(first, app.post("/claim", body, header, "2"));
        assertReplays(first, app.post("/claim", body, header, "1"));
    }

    @ParameterizedTest
    @CsvSource({"tenant-id", "X-Tenant-ID", "Site"})
    void oneUserRunsOnceInEachTenant(String header) {
        var first = app.post("/claim", body, "Spring", "1", header, "one");
        assertRuns(first, app.post("/claim", body, "Spring", "1", header, "two"));
        assertReplays(first, app.post("/claim", body, "Spring", "1", header, "one"));
    }

    @ParameterizedTest
    @CsvSource({"Authorization,Bearer ", "X-Token,t", "Blade-Auth,t", "Cookie,theme=dark; Admin-Token="})
    void anotherUnknownCredentialGetsNothing(String header, String prefix) {
        var first = app.post("/claim", body, header, prefix + "1");
        var other = app.post("/claim", body, header, prefix + "2");
        assertProblem("other-credential", other);
        assertThat(other.body()).contains("IdempotentCallerResolver");
        assertProblem("other-credential", app.post("/claim", body));
        assertReplays(first, app.post("/claim", body, header, prefix + "1", "X-Request-Id", App.unique()));
    }

    @Test
    void aTokenAgainstForgeryIsNoCredential() {
        Supplier<HttpResponse<String>> claim =
                () -> app.post("/claim", body, "Idempotency-Key", body, "X-XSRF-Token", App.unique());
        assertReplays(claim.get(), claim.get());
    }

    @Test
    void aSessionIsACredential() {
        Supplier<String> login = () -> app.post("/login?user=1", "").headers().allValues("Set-Cookie").get(0);
        String session = login.get();
        var first = app.post("/claim", body, "Cookie", session);
        assertProblem("other-credential", app.post("/claim", body, "Cookie", login.get()));
        assertReplays(first, app.post("/claim", body, "Cookie", session));
    }

    @Test
    void eachUserHasItsOwnBusinessKeys() {
        var first = app.post("/refund", body, saToken("1"));
        assertRuns(first, app.post("/refund", body, saToken("2")));
        assertReplays(first, app.post("/refund", body, saToken("1")));
    }

    @Test
    void thePublicScopeIgnoresCallers() {
        assertReplays(app.post("/notice", body, saToken("1")), app.post("/notice", body, "Authorization", "other"));
    }

    @Test
    void aTaskMayOutliveTheRequestThatItWasGiven() {
        saToken("1");
        await().atMost(App.PATIENCE).untilAsserted(() ->
                assertThatThrownBy(lastLogin.getRequest()::getProtocol).isInstanceOf(IllegalStateException.class));
        RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(lastLogin.getRequest()));
        try {
            assertThat(app.bean(Coupons.class).claim(body)).isEqualTo(app.bean(Coupons.class).claim(body));
        } finally {
            RequestContextHolder.resetRequestAttributes();
        }
    }

    private static String[] saToken(String user) {
        return new String[] {"satoken", app.post("/login?user=" + user, "").body()};
    }

    private static void assertRuns(HttpResponse<String> first, HttpResponse<String> second) {
        assertThat(second.statusCode()).as(second.body()).isEqualTo(200);
        assertThat(second.body()).isNotEqualTo(first.body());
    }
}
