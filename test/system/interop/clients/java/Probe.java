import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Prepares and reads both sides of a migration. ../../mirrors/probe.ts describes the commands. Usage: Probe SOURCE. */
public class Probe {
    record Command(String op, String bootstrap, String isolation, List<String> topics, String topic, int partition,
        long offset, String group, int epoch, String user, List<String> rights, int count, String clientId,
        double bytesPerSecond) {}
    record Entry(long offset, long time, String timeType, String key, String value, String headers) {}
    record Log(long start, long end, List<Entry> records) {}

    static String source;
    static Admin admin;
    static KafkaProducer<String, String> open;
    static Thread load;
    static volatile boolean isLoading;
    static final Semaphore transactions = new Semaphore(0);

    public static void main(String[] args) throws Exception {
        source = args[0];
        admin = Admin.create(Map.of("bootstrap.servers", source));
        var json = JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();
        var in = new BufferedReader(new InputStreamReader(System.in));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            try {
                System.out.println(json.writeValueAsString(Map.of("ok", run(json.readValue(line, Command.class)))));
            } catch (Exception e) {
                System.out.println(json.writeValueAsString(Map.of("error", e.toString())));
            }
        }
        System.exit(0);
    }

    static Object run(Command c) throws Exception {
        switch (c.op) {
            case "read" -> {
                return read(c);
            }
            case "trim" -> admin.deleteRecords(
                Map.of(new TopicPartition(c.topic, c.partition), RecordsToDelete.beforeOffset(c.offset))).all().get();
            case "setEpoch" -> {
                var offsets = new HashMap<>(admin.listConsumerGroupOffsets(c.group).partitionsToOffsetAndMetadata().get());
                offsets.replaceAll((partition, old) -> new OffsetAndMetadata(old.offset(), Optional.of(c.epoch), old.metadata()));
                admin.alterConsumerGroupOffsets(c.group, offsets).all().get();
            }
            case "allow" -> admin.createAcls(c.rights.stream().map(right -> acl(c.user, right.split(" "))).toList()).all().get();
            case "limit" -> admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, c.clientId)),
                List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", c.bytesPerSecond))))).all().get();
            case "shareFromStart" -> admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, c.group),
                List.of(new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET))))
                .all().get();
            case "begin" -> {
                open = producer("open");
                open.initTransactions();
                open.beginTransaction();
                open.send(new ProducerRecord<>(c.topic, 0, "open", "open")).get();
            }
            case "commit" -> {
                open.commitTransaction();
                open.close();
            }
            case "startLoad" -> {
                isLoading = true;
                load = new Thread(() -> writeUntilStopped(c.topic));
                load.start();
            }
            case "awaitLoad" -> {
                transactions.drainPermits();
                transactions.acquire(c.count);
            }
            case "stopLoad" -> {
                isLoading = false;
                load.join();
            }
            default -> throw new IllegalArgumentException(c.op);
        }
        return true;
    }

    static AclBinding acl(String user, String[] right) {
        return new AclBinding(new ResourcePattern(ResourceType.valueOf(right[1]), right[2], PatternType.LITERAL),
            new AccessControlEntry("User:" + user, "*", AclOperation.valueOf(right[0]), AclPermissionType.ALLOW));
    }

    static KafkaProducer<String, String> producer(String id) {
        return new KafkaProducer<>(Map.of("bootstrap.servers", source, "transactional.id", id,
            "transaction.timeout.ms", 600_000, "compression.type", "lz4"), new StringSerializer(), new StringSerializer());
    }

    static void writeUntilStopped(String topic) {
        for (int number = 0; ; ) {
            try (var producer = producer("load")) {
                producer.initTransactions();
                for (; isLoading; number++) {
                    producer.beginTransaction();
                    for (int key = 0; key < 12; key++) producer.send(new ProducerRecord<>(topic, "k" + key, "t" + number));
                    producer.flush();
                    Thread.sleep(50);
                    if (number % 3 == 0) producer.abortTransaction();
                    else producer.commitTransaction();
                    transactions.release();
                }
                return;
            } catch (Exception e) {
                // The next producer aborts the interrupted transaction.
                System.err.println(e);
            }
        }
    }

    static Map<String, Log> read(Command c) {
        Map<String, Object> settings = Map.of("bootstrap.servers", c.bootstrap, "isolation.level", c.isolation,
            "fetch.max.wait.ms", 50, "allow.auto.create.topics", false, "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            var partitions = c.topics.stream().flatMap(topic -> consumer.partitionsFor(topic).stream())
                .map(one -> new TopicPartition(one.topic(), one.partition())).toList();
            consumer.assign(partitions);
            var starts = consumer.beginningOffsets(partitions);
            var ends = consumer.endOffsets(partitions);
            var logs = new TreeMap<String, Log>();
            partitions.forEach(one -> logs.put(one.toString(), new Log(starts.get(one), ends.get(one), new ArrayList<>())));
            while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
                for (var r : consumer.poll(Duration.ofMillis(50))) {
                    logs.get(r.topic() + "-" + r.partition()).records.add(new Entry(r.offset(), r.timestamp(),
                        r.timestampType().name, r.key(), r.value(), r.headers().toString()));
                }
            }
            return logs;
        }
    }
}
