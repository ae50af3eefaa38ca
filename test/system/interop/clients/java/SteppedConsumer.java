import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Drives Kafka's consumer with group.protocol=consumer. The arguments are the bootstrap addresses, and the name of the
 * group, the topic and the transactional id. The line `poll` waits for records and prints their values. The other lines
 * print `ok` or the name of the exception: `commit` commits those records, `send` begins a transaction with their
 * offsets, and `end` and `abort` complete it.
 */
public class SteppedConsumer {
    public static void main(String[] args) throws Exception {
        var properties = Map.<String, Object>of(
            "bootstrap.servers", args[0],
            "group.id", args[1],
            "group.protocol", "consumer",
            "enable.auto.commit", false,
            "auto.offset.reset", "earliest");
        var ofProducer = Map.<String, Object>of("bootstrap.servers", args[0], "transactional.id", args[1]);
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
             var producer = new KafkaProducer<>(ofProducer, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of(args[1]));
            var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
            var in = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
            for (var line = in.readLine(); line != null; line = in.readLine()) {
                System.out.println(switch (line) {
                    case "poll" -> poll(consumer, offsets);
                    case "commit" -> attempt(() -> consumer.commitSync(offsets));
                    case "send" -> attempt(() -> {
                        producer.beginTransaction();
                        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                    });
                    case "end" -> attempt(producer::commitTransaction);
                    case "abort" -> attempt(producer::abortTransaction);
                    default -> throw new IllegalArgumentException(line);
                });
            }
        }
    }

    static String poll(KafkaConsumer<String, String> consumer, Map<TopicPartition, OffsetAndMetadata> offsets) {
        var values = new ArrayList<String>();
        while (values.isEmpty()) {
            for (var record : consumer.poll(Duration.ofMillis(200))) {
                values.add(record.value());
                offsets.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
            }
        }
        return String.join(" ", values);
    }

    static String attempt(Runnable step) {
        try {
            step.run();
            return "ok";
        } catch (RuntimeException error) {
            return error.getClass().getSimpleName();
        }
    }
}
