// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import io.nebis.spring.Idempotent.Scope;
import io.nebis.spring.IdempotentOutcomeResolver;
import io.nebis.spring.IdempotentStep;
import io.nebis.spring.NotExecutedException;
import io.nebis.spring.OutcomeUnknownException;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Options;
import org.apache.ibatis.session.SqlSession;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.AfterReturning;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.stereotype.Controller;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.ui.Model;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseBody;

/** A replay shows what the first caller saw, which is what a caller sees without Nebis. */
class ReplaysTest {
    private static final String KEY = "Idempotency-Key";
    private static final String NUMBER = "4111111111111111";
    private static final String MASKED = "****1111";
    private static final AtomicInteger NOTICES = new AtomicInteger();
    private static final List<String> SEEN = new CopyOnWriteArrayList<>();
    private static volatile boolean maskFails;
    private static App app;
    private static App without;

    static class Card {
        public String number = NUMBER;
    }

    static class Line {
        public Long id;
        public String item;
    }

    static class Purchase {
        public Long id;
        public String item;
        public String password = "clear";
        public List<Line> lines = new ArrayList<>();
    }

    static class Approval {
        public String comment;
        @JsonIgnore
        public String orderId;
        @JsonIgnore
        public long clientRequestTime;
        @JsonIgnore
        public transient long receivedAt;
    }

    static class Declined extends Exception {
        private static final long serialVersionUID = 1L;

        Declined(String message) {
            super(message);
        }
    }

    interface Rows {
        @Insert("INSERT INTO replay_rows (item) VALUES (#{item})")
        @Options(useGeneratedKeys = true, keyProperty = "id", keyColumn = "id")
        void insert(Object row);
    }

    static class Cards {
        @Autowired SqlSession session;

        @Transactional
        @Idempotent(bizType = "replaced", keyExpression = "#item")
        public String replaced(String item) {
            return add(item).number;
        }

        @Transactional
        @Idempotent(bizType = "inPlace", keyExpression = "#item")
        public Card inPlace(String item) {
            return add(item);
        }

        @Transactional
        @Idempotent(bizType = "encryptedLater", keyExpression = "#item")
        public String encryptedLater(String item) {
            return add(item).number;
        }

        @Idempotent(bizType = "encryptedFirst", keyExpression = "#item", effects = Effects.EXTERNAL)
        public String encryptedFirst(String item) {
            return add(item).number;
        }

        @Transactional
        @Idempotent(bizType = "declined", keyExpression = "#item")
        public String declined(String item) throws Declined {
            throw new Declined(add(item).number);
        }

        @Transactional
        @Idempotent(bizType = "createRow", keyExpression = "#order.item")
        public void create(Purchase order) {
            order.password = "hashed";
            session.getMapper(Rows.class).insert(order);
            order.lines.forEach(session.getMapper(Rows.class)::insert);
        }

        @Idempotent(bizType = "createFromMap", keyExpression = "#row['item']", effects = Effects.EXTERNAL)
        public void createFromMap(Map<String, Object> row, List<String> notes) {
            session.getMapper(Rows.class).insert(row);
            notes.add("created");
        }

        @Idempotent(bizType = "number", keyExpression = "#item", effects = Effects.EXTERNAL,
                settings = "max-response-bytes=2048")
        public void number(String item, List<Line> lines) {
            add(item);
            lines.forEach(line -> line.id = 1L);
        }

        @Transactional
        @Idempotent(bizType = "approve", window = "1h", settings = "on-finished=replay")
        public String approve(Approval approval) {
            return addFor(approval);
        }

        @Transactional
        @Idempotent(bizType = "approveAll", settings = "key-rule=all-parameters")
        public String approveAll(List<Approval> approvals) {
            return addFor(approvals.get(0));
        }

        @Transactional
        @Idempotent(bizType = "approveWhole", keyExpression = "#approval")
        public String approveWhole(Approval approval) {
            return addFor(approval);
        }

        public Card add(String item) {
            session.getMapper(Rows.class).insert(new HashMap<>(Map.of("item", item)));
            return new Card();
        }

        private String addFor(Approval approval) {
            add(approval.comment);
            return "approved " + approval.orderId;
        }
    }

    static class CardStep {
        @Autowired Cards cards;

        @Transactional
        @IdempotentStep("card")
        public String replaced(String item) {
            return cards.add(item).number;
        }
    }

    static class Checkout {
        @Autowired CardStep step;

        @Idempotent(bizType = "checkout", keyExpression = "#item", steps = "card")
        public void open(String item) {
            SEEN.add(step.replaced(item));
            if (SEEN.size() == 1) {
                throw new NotExecutedException("the bank is closed");
            }
        }

        @Idempotent(bizType = "resolved", keyExpression = "#item", effects = Effects.EXTERNAL, outcomeResolver = "bank")
        public String replaced(String item) {
            throw new OutcomeUnknownException("the bank did not reply");
        }
    }

    @Component("bank")
    static class Bank implements IdempotentOutcomeResolver {
        @Override
        public Finding resolve(Question question) {
            return Finding.happened(NUMBER);
        }
    }

    @Controller
    static class Pages {
        @Autowired Cards cards;

        @PostMapping("/card")
        @ResponseBody
        @Transactional
        @Idempotent(bizType = "cardPage", keyFromHeader = KEY)
        public Card inPlace(@RequestParam String item) {
            return cards.add(item);
        }

        @PostMapping("/view")
        @Transactional
        @Idempotent(bizType = "replayedView", keyFromHeader = KEY)
        public String view(@RequestParam String item, Model model) {
            cards.add(item);
            model.addAttribute("visit", "booked " + item);
            return "visit";
        }

        @PostMapping("/written")
        @Transactional
        @Idempotent(bizType = "written", keyFromHeader = KEY)
        public void written(@RequestParam String item, HttpServletResponse response) throws IOException {
            cards.add(item);
            response.getOutputStream().write(("booked " + item).getBytes(StandardCharsets.UTF_8));
        }
    }

    @Aspect
    static class Masks {
        @Around("within(io.nebis.applications.ReplaysTest.*) && execution(* replaced(..))")
        Object replace(ProceedingJoinPoint call) throws Throwable {
            return mask((String) call.proceed());
        }

        @AfterReturning(pointcut = "within(io.nebis.applications.ReplaysTest.*) && execution(* inPlace(..))",
                returning = "card")
        void change(Card card) {
            card.number = mask(card.number);
        }

        @Around("within(io.nebis.applications.ReplaysTest.*) && execution(* declined(..))")
        Object explain(ProceedingJoinPoint call) throws Throwable {
            try {
                return call.proceed();
            } catch (Declined declined) {
                return "declined " + mask(declined.getMessage());
            }
        }

        @Around("within(io.nebis.applications.ReplaysTest.*) && execution(* written(..))")
        Object pass(ProceedingJoinPoint call) throws Throwable {
            return call.proceed();
        }

        private static String mask(String number) {
            if (maskFails) {
                throw new IllegalStateException("no rule for this number");
            }
            return "****" + number.substring(number.length() - 4);
        }
    }

    @Aspect
    @Order(Ordered.LOWEST_PRECEDENCE - 1)
    static class Cipher {
        @Around("within(io.nebis.applications.ReplaysTest.*) && execution(* encrypted*(..))")
        Object encrypt(ProceedingJoinPoint call) throws Throwable {
            return "encrypted(" + call.proceed() + ")";
        }
    }

    @Aspect
    @Order(2000)
    static class Notifier {
        @AfterReturning(pointcut = "within(io.nebis.applications.ReplaysTest.*) && execution(* replaced(..))",
                returning = "number")
        void send(String number) {
            NOTICES.incrementAndGet();
        }
    }

    private final String item = App.unique();

    @BeforeAll
    static void start() {
        app = startWith("nebis.idempotent.enabled=true");
        without = startWith("nebis.idempotent.enabled=false");
    }

    private static App startWith(String enabled) {
        App started = App.start(List.of(Cards.class, CardStep.class, Checkout.class, Bank.class, Pages.class,
                        Masks.class, Cipher.class, Notifier.class), enabled,
                "nebis.idempotent.effects=database", App.NO_FAILURES, "nebis.idempotent.service=replays",
                "nebis.idempotent.scope=" + Scope.PUBLIC, "nebis.idempotent.record-expire-hours=24");
        started.bean(SqlSession.class).getConfiguration().addMapper(Rows.class);
        started.bean(JdbcTemplate.class).execute("CREATE TABLE IF NOT EXISTS replay_rows (id BIGSERIAL, item TEXT)");
        return started;
    }

    @AfterAll
    static void stop() {
        app.close();
        without.close();
    }

    @BeforeEach
    void reset() {
        maskFails = false;
    }

    private List<Long> rows() {
        return app.bean(JdbcTemplate.class)
                .queryForList("SELECT id FROM replay_rows WHERE item = ? ORDER BY id", Long.class, item);
    }

    /** Makes the call without Nebis, and then twice with it. */
    private void assertAllSee(String expected, BiFunction<App, String, String> call) {
        assertThat(call.apply(without, App.unique())).isEqualTo(expected);
        assertThat(List.of(call.apply(app, item), call.apply(app, item))).containsOnly(expected);
        assertThat(rows()).hasSize(1);
    }

    @Test
    void anAspectMasksTheReplayOfAValueThatCommittedWithItsRows() {
        assertAllSee(MASKED, (target, key) -> target.bean(Cards.class).replaced(key));
    }

    @Test
    void anAspectMasksTheReplayInPlace() {
        assertAllSee(MASKED, (target, key) -> target.bean(Cards.class).inPlace(key).number);
    }

    @Test
    void anAspectMasksTheReplayOfATransactionalController() {
        assertAllSee("{\"number\":\"" + MASKED + "\"}",
                (target, key) -> target.post("/card?item=" + key, "", KEY, key).body());
    }

    @Test
    void anAspectMasksTheReplayOfAStep() {
        assertThatThrownBy(() -> app.bean(Checkout.class).open(item)).isInstanceOf(NotExecutedException.class);
        app.bean(Checkout.class).open(item);
        assertThat(SEEN).containsExactly(MASKED, MASKED);
        assertThat(rows()).hasSize(1);
    }

    @Test
    void anAspectMasksTheValueOfAResolver() {
        assertThatThrownBy(() -> app.bean(Checkout.class).replaced(item)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(app.bean(Checkout.class).replaced(item)).isEqualTo(MASKED);
    }

    @Test
    void anAspectOutsideTheTransactionEncryptsTheReplay() {
        assertAllSee("encrypted(" + NUMBER + ")", (target, key) -> target.bean(Cards.class).encryptedLater(key));
    }

    @Test
    void aValueThatWasStoredEncryptedIsNotEncryptedAgain() {
        assertAllSee("encrypted(" + NUMBER + ")", (target, key) -> target.bean(Cards.class).encryptedFirst(key));
    }

    @Test
    void anAspectTurnsTheReplayOfAnExceptionIntoItsValue() {
        assertAllSee("declined " + MASKED, (target, key) -> {
            try {
                return target.bean(Cards.class).declined(key);
            } catch (Declined unmasked) {
                return unmasked.getMessage();
            }
        });
    }

    @Test
    void anAspectWithAnEffectOfItsOwnRunsOnce() {
        NOTICES.set(0);
        app.bean(Cards.class).replaced(item);
        app.bean(Cards.class).replaced(item);
        assertThat(NOTICES).hasValue(1);
    }

    @Test
    void aReplayThatCannotBeMaskedIsDoneButHasNoValue() {
        app.bean(Cards.class).replaced(item);
        maskFails = true;
        assertThatThrownBy(() -> app.bean(Cards.class).replaced(item))
                .hasFieldOrPropertyWithValue("problem", "done-not-stored");
    }

    @Test
    void aTransactionalControllerReplaysItsModel() {
        assertAllSee("true", (target, key) ->
                "" + target.post("/view?item=" + key, "", KEY, key).body().contains("<p>booked " + key + "</p>"));
    }

    @Test
    void aTransactionalControllerBelowAnAspectReplaysWhatItWrote() {
        assertAllSee("booked ", (target, key) -> target.post("/written?item=" + key, "", KEY, key).body()
                .replace(key, ""));
    }

    private static Purchase created(App target, String name) {
        Purchase order = new Purchase();
        order.item = name;
        order.lines.add(new Line());
        order.lines.get(0).item = name;
        target.bean(Cards.class).create(order);
        return order;
    }

    @Test
    void aRetryGetsTheGeneratedIds() {
        assertThat(created(without, App.unique()).id).isNotNull();
        for (Purchase order : List.of(created(app, item), created(app, item))) {
            assertThat(List.of(order.id, order.lines.get(0).id)).isEqualTo(rows());
        }
    }

    @Test
    void aValueThatReplacesAnotherIsNotStored() {
        assertThat(created(app, item).password).isEqualTo("hashed");
        assertThat(created(app, item).password).isEqualTo("clear");
    }

    @Test
    void aRetryGetsNewEntriesAndElements() {
        for (int call = 0; call < 2; call++) {
            Map<String, Object> row = new HashMap<>(Map.of("item", item));
            List<String> notes = new ArrayList<>(List.of("received"));
            app.bean(Cards.class).createFromMap(row, notes);
            assertThat(List.of(row.get("id"))).isEqualTo(rows());
            assertThat(notes).containsExactly("received", "created");
        }
    }

    @Test
    void aRetryWhoseIdsAreTooManyToStoreLearnsOnlyThatItIsDone() {
        Runnable call = () -> app.bean(Cards.class).number(item,
                IntStream.range(0, 200).mapToObj(i -> new Line()).toList());
        call.run();
        assertThatThrownBy(call::run).hasFieldOrPropertyWithValue("problem", "done-not-stored");
        assertThat(rows()).hasSize(1);
    }

    private Approval approval(String orderId) {
        Approval approval = new Approval();
        approval.comment = item;
        approval.orderId = orderId;
        approval.receivedAt = System.nanoTime();
        return approval;
    }

    @Test
    void anIgnoredFieldThatIsNoiseMayDiffer() {
        Approval retry = approval("A-1");
        retry.clientRequestTime = 1;
        app.bean(Cards.class).approve(approval("A-1"));
        assertThat(app.bean(Cards.class).approve(retry)).isEqualTo("approved A-1");
        assertThat(rows()).hasSize(1);
    }

    @Test
    void aCallThatDiffersOnlyInAnIgnoredFieldIsNoRepeat() {
        Cards cards = app.bean(Cards.class);
        for (Function<Approval, String> approve : List.<Function<Approval, String>>of(cards::approve,
                cards::approveWhole, approval -> cards.approveAll(List.of(approval)))) {
            String first = "A-" + App.unique();
            assertThat(approve.apply(approval(first))).isEqualTo("approved " + first);
            assertThat(approve.apply(approval(first))).isEqualTo("approved " + first);
            for (String other : new String[] {"A-2", null}) {
                assertThatThrownBy(() -> approve.apply(approval(other)))
                        .hasFieldOrPropertyWithValue("problem", "mismatch");
            }
        }
        assertThat(rows()).hasSize(3);
        assertThat(without.bean(Cards.class).approve(approval("A-2"))).isEqualTo("approved A-2");
    }
}
