// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import io.nebis.spring.IdempotentCallerResolver;
import io.nebis.spring.web.CurrentRequest;
import io.nebis.spring.web.InboundRequest;
import java.security.Principal;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Finds the user and tenant of the current call. */
public final class Callers implements IdempotentCallerResolver {
    /**
     * All that is known about a caller.
     *
     * @param declared as the resolver bean, Spring Security or the servlet reports it; release 0.2.0 used this
     * @param stable the same, with the user's id in place of a {@code toString()}
     * @param recognized also with the user of Sa-Token or a Reactor context, and the tenant of the user object or
     *     MyBatis-Plus
     */
    public record Found(Caller declared, Caller stable, Caller recognized) {
        static final Found NOBODY = new Found(Caller.NOBODY, Caller.NOBODY, Caller.NOBODY);

        Found or(Found other) {
            return new Found(declared.or(other.declared), stable.or(other.stable), recognized.or(other.recognized));
        }
    }

    private static final List<String> REMOTE_SERVICES =
            List.of("io.grpc.BindableService", "org.apache.dubbo.config.spring.ServiceBean");
    private static final boolean HAS_SHIRO =
            ClassUtils.isPresent("org.apache.shiro.SecurityUtils", Callers.class.getClassLoader());

    private final ConfigurableBeanFactory beans;
    private final IdempotentCallerResolver bean;
    private final SingletonSupplier<MybatisTenant> mybatis;
    /** Their calls may name a tenant or an account, although the application has no login. */
    private final SingletonSupplier<Boolean> hasRemoteServices;
    private final SingletonSupplier<Boolean> servesHttp;

    /** Uses the application's resolver bean, if it has one. */
    public Callers(ConfigurableBeanFactory beans) {
        this.beans = beans;
        bean = beans.getBeanProvider(IdempotentCallerResolver.class).getIfAvailable();
        mybatis = SingletonSupplier.of(() -> new MybatisTenant(beans));
        hasRemoteServices = SingletonSupplier.of(() -> REMOTE_SERVICES.stream().anyMatch(this::hasBean));
        servesHttp = SingletonSupplier.of(() -> beans.getRegisteredScope("request") != null
                || hasBean("org.springframework.web.server.WebHandler"));
    }

    /** Returns whether the application has a way to log users in. */
    public boolean hasUsers() {
        return bean != null || SaTokenLogin.AVAILABLE || HAS_SHIRO;
    }

    /** Returns whether a scope lacks the user or tenant that the application's requests would give it. */
    boolean misses(Caller caller, boolean perCaller) {
        if (!perCaller) {
            return caller.tenant() == null;
        }
        if (caller.principal() != null) {
            return false;
        }
        boolean hasOwnResolver = bean != null && !(bean instanceof SecurityCaller);
        if (!hasOwnResolver && hasUsers() && servesHttp.obtain()) {
            return true;
        }
        return caller.tenant() == null
                && (hasOwnResolver || mybatis.obtain().isPresent() || hasRemoteServices.obtain());
    }

    void carryIntoTasks() {
        beans.getBeanProvider(TaskCallers.class).ifAvailable(tasks -> tasks.enable(this));
    }

    private boolean hasBean(String type) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(type, loader) && beans instanceof ListableBeanFactory all
                && all.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), true, false).length > 0;
    }

    /** With {@code acceptsText}, a user object without an id is named by its own {@code toString()}. */
    public Found find(boolean acceptsText) {
        Caller recorded = RecordedCaller.current();
        if (recorded != null) {
            return new Found(recorded, recorded, recorded);
        }
        if (bean != null && !(bean instanceof SecurityCaller)) {
            Caller declared = new Caller(bean.principal(), bean.tenant());
            return new Found(declared, declared, declared.tenant() != null ? declared
                    : new Caller(declared.principal(), mybatis.obtain().current()));
        }
        InboundRequest request = CurrentRequest.get();
        Login declared = bean instanceof SecurityCaller security ? security.login() : loginOf(request);
        Login reactive = ReactiveCaller.current().login();
        Login login = reactive != null ? reactive : declared != null ? declared : loginOf(request);
        String name = login != null ? nameOf(login, acceptsText) : SaTokenLogin.principal();
        String tenant = mybatis.obtain().current();
        Caller recognized = new Caller(name != null ? name : request.remoteUser(),
                tenant != null || login == null ? tenant : UserIds.tenantOf(login.user()));
        if (declared == null) {
            return new Found(Caller.NOBODY, Caller.NOBODY, recognized);
        }
        Caller reported = new Caller(declared.reportedName(), null);
        return new Found(reported, name.equals(reported.principal()) ? reported : recognized, recognized);
    }

    /** Returns whether the current login is Spring Security's, and has nothing but a name as its principal. */
    boolean hasPlainLogin() {
        Login login = ReactiveCaller.current().login();
        if (login == null && bean instanceof SecurityCaller security) {
            login = security.login();
        }
        return login != null && login.user() instanceof String && (bean == null || bean instanceof SecurityCaller);
    }

    @Override
    public String principal() {
        return find(true).recognized().principal();
    }

    @Override
    public String tenant() {
        return find(true).recognized().tenant();
    }

    private static Login loginOf(InboundRequest request) {
        Principal user = request.user();
        return user == null ? null : new Login(user.getName(), user);
    }

    private static String nameOf(Login login, boolean acceptsText) {
        return acceptsText && login.hasOwnText() ? Objects.requireNonNullElse(login.stableName(), login.reportedName())
                : login.requireStableName();
    }
}
