// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener.kafka;

import io.nebis.engine.BrokerMessage;
import io.nebis.jni.Header;
import io.nebis.spring.listener.delivery.Subscription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** A dead-letter topic. It copies a record's bytes from the source topic, so no serializer changes them. */
final class KafkaDeadLetters {
    static final String TIMESTAMP = "nebis-timestamp";

    private static final int MAX_BYTES = 64 << 20;
    private static final int ADDED_HEADER_BYTES = 16_384;
    private static final int TIMEOUT_MILLIS = (int) Subscription.TIMEOUT.toMillis();

    private final Supplier<Map<String, Object>> consumerProperties;
    private final String group;
    private final String topic;
    /** Guards the two clients. */
    private final Lock lock = new ReentrantLock();
    private KafkaConsumer<byte[], byte[]> source;
    private KafkaProducer<byte[], byte[]> producer;

    KafkaDeadLetters(Supplier<Map<String, Object>> consumerProperties, String group, String topic) {
        this.consumerProperties = consumerProperties;
        this.group = group;
        this.topic = topic;
    }

    void park(TopicPartition partition, long offset, List<Header> added) throws Exception {
        lock.lock();
        try {
            if (source == null) {
                source = reader(Map.of("max.partition.fetch.bytes", 1));
                if (source.partitionsFor(topic).isEmpty()) {
                    create(partition.topic());
                }
            }
            source.assign(List.of(partition));
            source.seek(partition, offset);
            var records = source.poll(Subscription.TIMEOUT).records(partition);
            if (records.isEmpty() || records.get(0).offset() != offset) {
                throw new IOException("offset " + offset + " of " + partition + " could not be read again");
            }
            ConsumerRecord<byte[], byte[]> record = records.get(0);
            added.forEach(one -> record.headers().remove(one.name()).add(one.name(), BrokerMessage.bytes(one.value())));
            record.headers().remove(TIMESTAMP).add(TIMESTAMP, BrokerMessage.bytes(record.timestamp()));
            append(record);
        } catch (Exception e) {
            close();
            throw e;
        } finally {
            lock.unlock();
        }
    }

    void review(Predicate<ConsumerRecord<byte[], byte[]>> removes) throws Exception {
        try (var reader = reader(Map.of("group.id", group + ".dead-letter"))) {
            var partitions = reader.partitionsFor(topic).stream()
                    .map(partition -> new TopicPartition(topic, partition.partition())).toList();
            for (var end : reader.endOffsets(partitions).entrySet()) {
                review(reader, end.getKey(), end.getValue(), removes);
            }
        }
    }

    void close() {
        lock.lock();
        var reader = source;
        var writer = producer;
        source = null;
        producer = null;
        try (reader) {
            if (writer != null) {
                writer.close(Subscription.TIMEOUT);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Kafka deletes only the oldest records, so those that are kept before a removed one are appended again. */
    private void review(KafkaConsumer<byte[], byte[]> reader, TopicPartition partition, long end,
                        Predicate<ConsumerRecord<byte[], byte[]>> removes) throws Exception {
        reader.assign(List.of(partition));
        List<ConsumerRecord<byte[], byte[]>> kept = new ArrayList<>();
        long keptBytes = 0;
        long committed = 0;
        for (long next = reader.position(partition); next < end; next = reader.position(partition)) {
            for (var copy : reader.poll(Subscription.TIMEOUT)) {
                if (copy.offset() >= end) {
                    break;
                }
                if (!removes.test(copy)) {
                    kept.add(copy);
                    keptBytes += copy.serializedValueSize() + 1024;
                    if (keptBytes < MAX_BYTES / 4) {
                        continue;
                    }
                }
                for (var one : kept) {
                    append(one);
                }
                kept.clear();
                keptBytes = 0;
                committed = copy.offset() + 1;
                reader.commitSync(Map.of(partition, new OffsetAndMetadata(committed)));
            }
            if (reader.position(partition) == next) {
                throw new TimeoutException("no record of " + partition + " arrived");
            }
        }
        // The broker forgets an unused group's offset after a week, and removed records would then be parked again.
        if (committed > 0) {
            try (Admin admin = Admin.create(connection(Map.of()))) {
                admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(committed))).all().get();
            }
        }
    }

    private void append(ConsumerRecord<byte[], byte[]> record) throws Exception {
        lock.lock();
        try {
            send(record);
        } finally {
            lock.unlock();
        }
    }

    private void send(ConsumerRecord<byte[], byte[]> record) throws Exception {
        if (producer == null) {
            producer = new KafkaProducer<>(connection(Map.of("acks", "all", "enable.idempotence", false, "linger.ms", 0,
                    "compression.type", "gzip", "max.request.size", MAX_BYTES, "buffer.memory", 2L * MAX_BYTES,
                    "max.block.ms", TIMEOUT_MILLIS, "delivery.timeout.ms", 2 * TIMEOUT_MILLIS)),
                    new ByteArraySerializer(), new ByteArraySerializer());
        }
        producer.send(new ProducerRecord<>(topic, null, record.key(), record.value(), record.headers())).get();
    }

    /** Managed services cap the size of a record. The source topic's size is then allowed, or the default. */
    private void create(String sourceTopic) throws ExecutionException, InterruptedException {
        try (Admin admin = Admin.create(connection(Map.of()))) {
            if (create(admin, MAX_BYTES)) {
                return;
            }
            long size = maxBytesOf(admin, sourceTopic);
            if (size == 0 || !create(admin, size + ADDED_HEADER_BYTES) && !create(admin, size)) {
                create(admin, 0);
            }
        }
    }

    /** Returns false if the cluster refuses the size. 0 leaves it to the broker. */
    private boolean create(Admin admin, long maxBytes) throws ExecutionException, InterruptedException {
        Map<String, String> settings =
                new HashMap<>(Map.of("retention.ms", "-1", "retention.bytes", "-1", "cleanup.policy", "delete"));
        if (maxBytes > 0) {
            settings.put("max.message.bytes", Long.toString(maxBytes));
        }
        try {
            admin.createTopics(List.of(new NewTopic(topic, Optional.of(1), Optional.empty()).configs(settings)))
                    .all().get();
        } catch (ExecutionException e) {
            if (maxBytes > 0 && (e.getCause() instanceof PolicyViolationException
                    || e.getCause() instanceof InvalidConfigurationException)) {
                return false;
            }
            if (!(e.getCause() instanceof TopicExistsException)) {
                throw e;
            }
        }
        return true;
    }

    /** Returns 0 without the right to read the topic's configuration. */
    private static long maxBytesOf(Admin admin, String name) throws InterruptedException {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
        try {
            var size = admin.describeConfigs(List.of(resource)).all().get().get(resource).get("max.message.bytes");
            return size == null ? 0 : Long.parseLong(size.value());
        } catch (ExecutionException e) {
            return 0;
        }
    }

    private KafkaConsumer<byte[], byte[]> reader(Map<String, Object> own) {
        Map<String, Object> properties = connection(own);
        properties.putAll(Map.of("enable.auto.commit", false, "auto.offset.reset", "earliest",
                "allow.auto.create.topics", false, "fetch.max.wait.ms", 10));
        return new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** Returns the container's addresses and login, with these properties. */
    private Map<String, Object> connection(Map<String, Object> own) {
        Map<String, Object> properties = new HashMap<>(consumerProperties.get());
        properties.keySet().removeIf(name -> "client.id".equals(name)
                || ConsumerConfig.configNames().contains(name) && !AdminClientConfig.configNames().contains(name));
        properties.putAll(Map.of("request.timeout.ms", TIMEOUT_MILLIS, "default.api.timeout.ms", 2 * TIMEOUT_MILLIS));
        properties.putAll(own);
        return properties;
    }
}
