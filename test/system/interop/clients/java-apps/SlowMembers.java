import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Utils;

/** Runs one slow member of each group. See "Slow members" in ../README.md. */
public class SlowMembers {
    public static void main(String[] args) {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.out.println(thread.getName() + " error " + error);
        });
        var topics = List.of(args[1].split(","));
        for (var group : List.of(args).subList(3, args.length)) {
            var settings = new Properties();
            settings.put("bootstrap.servers", args[0]);
            settings.put("auto.offset.reset", "earliest");
            new Thread(() -> consume(settings, group, topics, args[2]), group).start();
        }
    }

    static void consume(Properties settings, String group, List<String> topics, String directory) {
        var commitsEachPoll = group.contains("sync");
        settings.put("group.id", group);
        settings.put("enable.auto.commit", !commitsEachPoll);
        if (group.contains("cooperative"))
            settings.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        if (group.contains("static")) settings.put("group.instance.id", "member" + directory.hashCode());
        if (group.contains("848")) settings.put("group.protocol", "consumer");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(topics);
            while (true) {
                var records = consumer.poll(Duration.ofSeconds(1));
                for (var record : records) handle(group, record.value());
                if (!commitsEachPoll || records.isEmpty()) continue;
                try {
                    consumer.commitSync();
                } catch (RebalanceInProgressException error) {
                    // A cooperative consumer polls records during any rebalance, and then throws this without a request.
                    if (!group.contains("cooperative")) System.out.println(group + " error " + error);
                } catch (KafkaException error) {
                    System.out.println(group + " error " + error);
                }
            }
        }
    }

    static void handle(String group, String value) {
        Utils.sleep(50);
        System.out.println(group + " " + value);
    }
}
