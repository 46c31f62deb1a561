// SPDX-License-Identifier: Apache-2.0
package io.nebis.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.nebis.spring.Idempotent;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.FetchType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.PersistenceContext;
import jakarta.persistence.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.hibernate.Hibernate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Hibernate's proxies, lazy collections and cycles in a stored value. */
class EntityValuesTest {
    @Entity
    @Table(name = "tx_categories")
    public static class Category {
        @Id
        private long id;
        @JsonIgnore
        @ManyToOne(fetch = FetchType.LAZY)
        private Category parent;
        @OneToMany(mappedBy = "parent")
        private Set<Category> children;

        public long getId() {
            return id;
        }

        public Set<Category> getChildren() {
            return children;
        }
    }

    @Entity
    @Table(name = "tx_folders")
    public static class Folder {
        @Id
        private long id;
        @ManyToOne
        private Folder parent;
        @OneToMany(mappedBy = "parent")
        private List<Folder> children = new ArrayList<>();
    }

    static class Folders {
        @PersistenceContext
        private EntityManager entities;

        @Idempotent(settings = "key-rule=all-parameters")
        @Transactional
        public Folder create(Folder folder) {
            entities.persist(folder);
            folder.children.forEach(entities::persist);
            return folder;
        }

        @Transactional
        public void createAgain(Folders proxy, long id) {
            proxy.create(entities.find(Folder.class, id));
        }
    }

    static class Categories {
        @PersistenceContext
        private EntityManager entities;

        @Idempotent(settings = "key-rule=all-parameters")
        @Transactional
        public Category loadedProxy(UUID key) {
            Category category = entities.getReference(Category.class, 2L);
            category.getChildren().forEach(child -> Hibernate.initialize(child.getChildren()));
            return category;
        }

        @Idempotent(settings = "key-rule=all-parameters")
        @Transactional
        public Category lazy(UUID key) {
            return entities.find(Category.class, 2L);
        }
    }

    @Entity
    @Table(name = "tx_tickets")
    public static class Ticket {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        private Long id;
        private String seat;
    }

    static class Tickets {
        @PersistenceContext
        private EntityManager entities;

        @Idempotent(keyExpression = "#key", scope = "public", recordExpireHours = 24)
        @Transactional
        public void create(UUID key, Ticket ticket) {
            entities.persist(ticket);
        }

        @Idempotent(keyExpression = "#key", scope = "public", recordExpireHours = 24)
        @Transactional
        public void seat(UUID key, Ticket ticket) {
            ticket.seat = "12A";
        }
    }

    @Test
    void aReplayFillsANewEntityButDoesNotChangeOneThatHasItsRow(@TempDir Path folder) {
        try (var context = Application.on(Application.Server.MARIADB, true, folder)
                .sources(Payments.class, Tickets.class).run()) {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE IF NOT EXISTS tx_tickets (id SERIAL PRIMARY KEY, seat VARCHAR(8))");
            Tickets tickets = context.getBean(Tickets.class);
            UUID key = UUID.randomUUID();
            Ticket first = new Ticket();
            Ticket retry = new Ticket();
            tickets.create(key, first);
            tickets.create(key, retry);
            assertThat(retry.id).isNotNull().isEqualTo(first.id);

            EntityManager entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            Runnable seat = () -> new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                    .executeWithoutResult(status -> tickets.seat(key, entities.find(Ticket.class, first.id)));
            seat.run();
            assertThat(jdbc.update("UPDATE tx_tickets SET seat = NULL WHERE id = ? AND seat = '12A'", first.id))
                    .isOne();
            seat.run();
            assertThat(jdbc.queryForObject("SELECT seat FROM tx_tickets WHERE id = ?", String.class, first.id))
                    .isNull();
        }
    }

    @Test
    void entitiesAreReplayed(@TempDir Path folder) {
        try (var context = Application.on(Application.Server.MARIADB, true, folder)
                .sources(Payments.class, Categories.class, Folders.class).run()) {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("CREATE TABLE IF NOT EXISTS tx_categories (id BIGINT PRIMARY KEY, parent_id BIGINT)");
            jdbc.update("REPLACE INTO tx_categories VALUES (1, NULL), (2, 1), (3, 2)");
            Categories categories = context.getBean(Categories.class);
            UUID key = UUID.randomUUID();

            categories.loadedProxy(key);
            Category replayed = categories.loadedProxy(key);
            assertThat(replayed).isExactlyInstanceOf(Category.class);
            assertThat(replayed.parent).isNull();
            assertThat(replayed.children).extracting(child -> child.parent).containsExactly(replayed);

            categories.lazy(key);
            assertThat(categories.lazy(key).children).extracting(child -> child.parent.id).containsExactly(2L);

            jdbc.execute("CREATE TABLE IF NOT EXISTS tx_folders (id BIGINT PRIMARY KEY, parent_id BIGINT)");
            assertCyclesAreHashedAndReplayed(context.getBean(Folders.class));
        }
    }

    private static void assertCyclesAreHashedAndReplayed(Folders folders) {
        long id = System.nanoTime();
        for (int call = 0; call < 2; call++) {
            Folder parent = new Folder();
            Folder child = new Folder();
            parent.id = id;
            child.id = id + 1;
            child.parent = parent;
            parent.children.add(child);
            Folder created = folders.create(parent);
            assertThat(created.children).extracting(one -> one.parent).containsExactly(created);
        }
        assertThatThrownBy(() -> folders.createAgain(folders, id)).hasMessageContaining("entities that JPA has loaded");
    }
}
