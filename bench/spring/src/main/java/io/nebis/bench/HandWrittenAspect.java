// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.reflect.MethodSignature;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.Ordered;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.core.annotation.Order;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * What teams usually write: a response cache and a lock in Redis, and a record table with one commit for each step. It
 * has no request hash, lease renewal or fencing, so it does less work than the starter.
 */
@Aspect
@Order(Ordered.HIGHEST_PRECEDENCE + 10)
public class HandWrittenAspect {
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Protected {
        String bizType();

        String keyExpression();
    }

    private static final int PROCESSING = 0;
    private static final int SUCCESS = 1;
    private static final int FAIL = 2;
    private static final RedisScript<Long> UNLOCK = RedisScript.of(
            "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0", Long.class);

    private final Map<String, Expression> expressions = new ConcurrentHashMap<>();
    private final ParameterNameDiscoverer names = new DefaultParameterNameDiscoverer();
    private final ObjectMapper json = new ObjectMapper();
    private final StringRedisTemplate redis;
    private final JdbcTemplate jdbc;

    public HandWrittenAspect(StringRedisTemplate redis, JdbcTemplate jdbc) {
        this.redis = redis;
        this.jdbc = jdbc;
    }

    @Around("@annotation(io.nebis.bench.HandWrittenAspect.Protected)")
    public Object protect(ProceedingJoinPoint call) throws Throwable {
        Method method = ((MethodSignature) call.getSignature()).getMethod();
        Protected annotation = method.getAnnotation(Protected.class);
        String key = annotation.bizType() + ":" + expressions
                .computeIfAbsent(annotation.keyExpression(), text -> new SpelExpressionParser().parseExpression(text))
                .getValue(new MethodBasedEvaluationContext(call.getTarget(), method, call.getArgs(), names));
        String cached = redis.opsForValue().get("hand:record:" + key);
        if (cached != null) {
            return json.readValue(cached, method.getReturnType());
        }
        String lock = "hand:lock:" + key;
        String owner = UUID.randomUUID().toString();
        if (!Boolean.TRUE.equals(redis.opsForValue().setIfAbsent(lock, owner, Duration.ofSeconds(10)))) {
            return json.readValue(storedResponse(key), method.getReturnType());
        }
        try {
            if (!claim(key, annotation.bizType())) {
                return json.readValue(storedResponse(key), method.getReturnType());
            }
            return execute(call, key);
        } finally {
            redis.execute(UNLOCK, List.of(lock), owner);
        }
    }

    private boolean claim(String key, String bizType) {
        try {
            jdbc.update("INSERT INTO hand_record (trace_id, biz_type, status, expire_time) VALUES (?, ?, ?, ?)",
                    key, bizType, PROCESSING, Timestamp.from(Instant.now().plus(Duration.ofDays(1))));
            return true;
        } catch (DuplicateKeyException exists) {
            return jdbc.update("UPDATE hand_record SET status = ? WHERE trace_id = ? AND status = ?",
                    PROCESSING, key, FAIL) == 1;
        }
    }

    private Object execute(ProceedingJoinPoint call, String key) throws Throwable {
        Object result;
        try {
            result = call.proceed();
        } catch (RuntimeException failure) {
            jdbc.update("UPDATE hand_record SET status = ? WHERE trace_id = ?", FAIL, key);
            throw failure;
        }
        String response = json.writeValueAsString(result);
        jdbc.update("UPDATE hand_record SET status = ?, response_body = ? WHERE trace_id = ?", SUCCESS, response, key);
        redis.opsForValue().set("hand:record:" + key, response, Duration.ofMinutes(10));
        return result;
    }

    private String storedResponse(String key) {
        return jdbc.queryForList("SELECT response_body FROM hand_record WHERE trace_id = ? AND status = ?",
                String.class, key, SUCCESS).stream().findFirst()
                .orElseThrow(() -> new IllegalStateException("the request is in progress"));
    }
}
