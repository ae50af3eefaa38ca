import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Implements the commands of ../README.md with kafka-clients 2.8 to 4.x. Usage: Client BOOTSTRAP. */
public class Client {
    record Header(String key, byte[] value) {}
    record Entry(String topic, int partition, byte[] key, byte[] value, List<Header> headers, long time, Long offset) {}
    record Command(String op, String topic, int partition, int partitions, short replicas, Map<String, String> configs,
        int acks, String codec, boolean idempotent, List<Entry> records, long from, String reset, int count,
        long waitMs, long at, String group, List<String> topics, boolean autoCommit, boolean cooperative,
        String instance, String protocol, int sessionMs, long offset, String metadata, String transactionalId,
        boolean committed, String to) {}

    /** The settings that all clients share: bootstrap addresses and the security settings in KAFKA_PROPERTIES. */
    static final Map<String, Object> common = new HashMap<>();
    static Admin admin;
    static Member member;

    public static void main(String[] args) throws Exception {
        if (System.getenv("KAFKA_PROPERTIES") != null) {
            var secured = new Properties();
            try (var file = new FileInputStream(System.getenv("KAFKA_PROPERTIES"))) {
                secured.load(file);
            }
            secured.forEach((name, value) -> common.put((String) name, value));
            if (SubjectCredentials.isNeeded()) common.put("sasl.client.callback.handler.class", SubjectCredentials.class);
        }
        common.put("bootstrap.servers", args[0]);
        admin = Admin.create(common);
        var json = JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES).build();
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            var answer = new HashMap<String, Object>();
            try {
                answer.put("ok", run(json.readValue(line, Command.class)));
            } catch (Exception e) {
                Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
                answer.put("error", cause instanceof OffsetOutOfRangeException
                    ? Errors.OFFSET_OUT_OF_RANGE.code() : Errors.forException(cause).code());
                answer.put("message", cause.toString());
            }
            System.out.println(json.writeValueAsString(answer));
        }
        admin.close();
    }

    static Map<String, Object> with(Map<String, ?> settings) {
        var all = new HashMap<>(common);
        all.putAll(settings);
        return all;
    }

    static Map<String, ?> run(Command c) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, c.topic == null ? "" : c.topic);
        switch (c.op) {
            case "metadata":
                return metadata();
            case "create":
                var topic = new NewTopic(c.topic, c.partitions, c.replicas).configs(c.configs);
                admin.createTopics(List.of(topic)).all().get();
                return Map.of();
            case "delete":
                admin.deleteTopics(List.of(c.topic)).all().get();
                return Map.of();
            case "grow":
                admin.createPartitions(Map.of(c.topic, NewPartitions.increaseTo(c.partitions))).all().get();
                return Map.of();
            case "alter":
                Collection<AlterConfigOp> ops = c.configs.entrySet().stream().map(e -> new AlterConfigOp(
                    new ConfigEntry(e.getKey(), e.getValue()), AlterConfigOp.OpType.SET)).toList();
                admin.incrementalAlterConfigs(Map.of(resource, ops)).all().get();
                return Map.of();
            case "configs":
                var configs = new HashMap<String, String>();
                admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()
                    .forEach(e -> configs.put(e.name(), e.value()));
                return Map.of("configs", configs);
            case "produce":
                return produce(c);
            case "transact":
                transact(c);
                return Map.of();
            case "copy":
                Copier.run(c);
                return Map.of();
            case "read":
                return Map.of("records", read(c));
            case "offset":
                return offset(c);
            case "join":
                member = new Member(c);
                return Map.of();
            case "poll":
                return member.poll(c);
            case "commit":
                member.commit(c);
                return Map.of();
            case "committed":
                return committed(c);
            case "leave":
                member.consumer.close();
                return Map.of();
            default:
                throw new IllegalArgumentException(c.op);
        }
    }

    static Map<String, ?> metadata() throws Exception {
        var topics = new HashMap<String, Integer>();
        try (var consumer = consumer("none")) {
            consumer.listTopics().forEach((name, partitions) -> topics.put(name, partitions.size()));
        }
        return Map.of("brokers", admin.describeCluster().nodes().get().size(), "topics", topics);
    }

    static Map<String, ?> produce(Command c) throws Exception {
        var settings = with(Map.of("acks", String.valueOf(c.acks), "compression.type", c.codec,
            "enable.idempotence", c.idempotent, "max.request.size", 16 << 20, "linger.ms", 5));
        var sent = new ArrayList<Future<RecordMetadata>>();
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (Entry r : c.records) {
                var record = new ProducerRecord<>(c.topic, c.partition < 0 ? null : c.partition, r.time, r.key, r.value);
                r.headers.forEach(h -> record.headers().add(new RecordHeader(h.key, h.value)));
                sent.add(producer.send(record));
            }
        }
        for (var one : sent) one.get();
        var first = new HashMap<String, Long>();
        first.put("offset", sent.get(0).get().hasOffset() ? sent.get(0).get().offset() : null);
        return first;
    }

    static void transact(Command c) throws Exception {
        var settings = with(Map.of("transactional.id", c.transactionalId));
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            for (Entry r : c.records) producer.send(new ProducerRecord<>(c.topic, c.partition, r.time, r.key, r.value));
            producer.sendOffsetsToTransaction(Map.of(new TopicPartition(c.topic, c.partition),
                new OffsetAndMetadata(c.offset)), new ConsumerGroupMetadata(c.group));
            if (c.committed) producer.commitTransaction();
            else producer.abortTransaction();
        }
    }

    static KafkaConsumer<byte[], byte[]> consumer(String reset) {
        return new KafkaConsumer<>(with(Map.of("auto.offset.reset", reset, "enable.auto.commit", false,
            "fetch.max.wait.ms", 100)),
            new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    static Entry entry(ConsumerRecord<byte[], byte[]> r) {
        var headers = new ArrayList<Header>();
        r.headers().forEach(h -> headers.add(new Header(h.key(), h.value())));
        return new Entry(r.topic(), r.partition(), r.key(), r.value(), headers, r.timestamp(), r.offset());
    }

    static List<Entry> read(Command c) {
        var partition = new TopicPartition(c.topic, c.partition);
        var records = new ArrayList<Entry>();
        try (var consumer = consumer(c.reset)) {
            consumer.assign(List.of(partition));
            if (c.from == -2) consumer.seekToBeginning(List.of(partition));
            else if (c.from == -1) consumer.seekToEnd(List.of(partition));
            else consumer.seek(partition, c.from);
            long deadline = System.currentTimeMillis() + c.waitMs;
            while (records.size() < c.count && System.currentTimeMillis() < deadline) {
                consumer.poll(Duration.ofMillis(100)).forEach(r -> records.add(entry(r)));
            }
        }
        return records.subList(0, Math.min(c.count, records.size()));
    }

    static Map<String, Long> offset(Command c) {
        var partition = new TopicPartition(c.topic, c.partition);
        var found = new HashMap<String, Long>();
        try (var consumer = consumer("none")) {
            if (c.at == -2) found.put("offset", consumer.beginningOffsets(List.of(partition)).get(partition));
            else if (c.at == -1) found.put("offset", consumer.endOffsets(List.of(partition)).get(partition));
            else {
                OffsetAndTimestamp at = consumer.offsetsForTimes(Map.of(partition, c.at)).get(partition);
                found.put("offset", at == null ? null : at.offset());
            }
        }
        return found;
    }

    static Map<String, ?> committed(Command c) throws Exception {
        OffsetAndMetadata found = admin.listConsumerGroupOffsets(c.group).partitionsToOffsetAndMetadata().get()
            .get(new TopicPartition(c.topic, c.partition));
        var answer = new HashMap<String, Object>();
        answer.put("offset", found == null ? null : found.offset());
        if (found != null) answer.put("metadata", found.metadata());
        return answer;
    }

    /** A consumer group member. */
    static class Member implements ConsumerRebalanceListener {
        final KafkaConsumer<byte[], byte[]> consumer;
        int revoked;

        Member(Command c) {
            var settings = with(Map.of("group.id", c.group,
                "auto.offset.reset", c.reset, "enable.auto.commit", c.autoCommit));
            if (c.instance != null) settings.put("group.instance.id", c.instance);
            if (c.protocol.equals("consumer")) settings.put("group.protocol", "consumer");
            else settings.putAll(Map.of("session.timeout.ms", c.sessionMs, "heartbeat.interval.ms", 500,
                "partition.assignment.strategy",
                (c.cooperative ? CooperativeStickyAssignor.class : RangeAssignor.class).getName()));
            consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            consumer.subscribe(c.topics, this);
        }

        @Override public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
        @Override public void onPartitionsRevoked(Collection<TopicPartition> partitions) { revoked += partitions.size(); }

        Map<String, ?> poll(Command c) {
            var records = new ArrayList<Entry>();
            long deadline = System.currentTimeMillis() + c.waitMs;
            while (records.size() < c.count && System.currentTimeMillis() < deadline) {
                consumer.poll(Duration.ofMillis(100)).forEach(r -> records.add(entry(r)));
            }
            return Map.of("records", records, "revoked", revoked,
                "assigned", consumer.assignment().stream().map(TopicPartition::toString).sorted().toList());
        }

        void commit(Command c) {
            consumer.commitSync(Map.of(new TopicPartition(c.topic, c.partition),
                new OffsetAndMetadata(c.offset, c.metadata)));
        }
    }
}
