import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Drives Kafka's share consumer. Each input line is a JSON command, and the response is one line with `ok` or `error`.
 * The arguments are the bootstrap addresses, the group, the topic, and consumer properties as KEY=VALUE.
 */
public class ShareClient {
    static KafkaShareConsumer<String, String> consumer;
    static final List<ConsumerRecord<String, String>> polled = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        var properties = new HashMap<String, Object>(Map.of("bootstrap.servers", args[0], "group.id", args[1]));
        for (int at = 3; at < args.length; at++) properties.put(args[at].split("=")[0], args[at].split("=")[1]);
        consumer = new KafkaShareConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(args[2]));
        var json = new JsonMapper();
        var in = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
        for (var line = in.readLine(); line != null; line = in.readLine()) {
            Map<String, Object> response;
            try {
                response = Map.of("ok", run(json.readTree(line), args[0], args[2]));
            } catch (RuntimeException error) {
                response = Map.of("error", error.toString());
            }
            System.out.println(json.writeValueAsString(response));
        }
        consumer.close();
    }

    static Object run(JsonNode command, String bootstrap, String topic) throws Exception {
        switch (command.get("op").asString()) {
            case "poll":
                polled.clear();
                consumer.poll(Duration.ofMillis(command.get("waitMs").asLong())).forEach(polled::add);
                return polled.stream()
                    .map(record -> Map.of("value", record.value(), "count", record.deliveryCount().get()))
                    .toList();
            case "commit":
                // In the explicit mode, `types` has one entry for each record of the last poll.
                var types = command.get("types");
                for (int at = 0; at < types.size(); at++) {
                    consumer.acknowledge(polled.get(at), AcknowledgeType.valueOf(types.get(at).asString()));
                }
                return consumer.commitSync().values().stream()
                    .flatMap(error -> error.stream().map(one -> one.getClass().getSimpleName()))
                    .toList();
            case "send":
                var settings = Map.<String, Object>of("bootstrap.servers", bootstrap, "compression.type", "gzip");
                try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                    for (var job : command.get("jobs")) {
                        var sent = new ProducerRecord<>(topic, job.get("key").asString(), job.get("value").asString());
                        var due = job.get("deliverAt");
                        if (due != null) sent.headers().add("weir.deliver.at", due.asString().getBytes("UTF-8"));
                        producer.send(sent);
                    }
                }
                return true;
            case "close":
                consumer.close();
                return true;
            default:
                throw new IllegalArgumentException(command.toString());
        }
    }
}
