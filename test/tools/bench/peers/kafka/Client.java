// Runs Kafka's Java clients in one long-lived process, so that no measurement includes JVM warm-up. Each line of stdin
// is a command with tab-separated arguments. The command's output is followed by a line `done` or `failed: REASON`.
//
//   start BOOTSTRAP TOPIC [KEY=VALUE…], sample BOOTSTRAP, stop BOOTSTRAP
//       Starts a load of Load.java in the background, prints its progress, and stops and verifies it. Each cluster can
//       have one load.
//   pause BOOTSTRAP, window BOOTSTRAP MILLISECONDS
//       Pauses that load, and resumes it for one window, whose records and duration it prints.
//   fill BOOTSTRAP TOPIC RECORDS [KEY=VALUE…]
//       Writes a backlog.
//   produce ARGUMENT…
//       Runs Kafka's ProducerPerformance tool.
//   read BOOTSTRAP TOPIC RECORDS [KEY=VALUE…]
//       Reads RECORDS records in total, starting at the beginning of every partition, and sums their key and value sizes.
//   pace BOOTSTRAP TOPIC RATE SECONDS BYTES FILE [KEY=VALUE…]
//       Produces numbered records at a fixed rate, and writes the acknowledged numbers to FILE. With kill=PID,…
//       it kills those processes halfway.
//   keyed BOOTSTRAP TOPIC CONSUMERS RATE SECONDS
//       Produces 1 KiB records with random keys at RATE records/s, while CONSUMERS consumers share the partitions.
//       Fails if a send fails or a record is missing.
//   trip BOOTSTRAP TOPIC RECORDS BYTES
//       Produces and consumes one record at a time, like Kafka's EndToEndLatency tool but without a consumer group.
//   share BOOTSTRAP TOPIC CONSUMERS SECONDS RECORDS
//       Accepts records in a new share group for SECONDS, or until nearly all of the topic's RECORDS are accepted.
//   alter BOOTSTRAP TOPIC [KEY=VALUE…]
//       Changes topic settings. An empty value restores the default.
//   check BOOTSTRAP TOPIC FILE
//       Reads the topic, and counts the duplicates and the numbers in FILE that are missing.
//   create BOOTSTRAP TOPIC PARTITIONS REPLICAS [KEY=VALUE…]
//       With isLedByController=true or false, it places the only partition on nodes 1 to 3 accordingly.
//   await BOOTSTRAP TOPIC
//       Waits until every partition has a leader.
//   delete BOOTSTRAP TOPIC
//   ends BOOTSTRAP TOPICS PARTITIONS
//       Waits for the end offset of every partition of the topics many-0, many-1, …
//   touch BOOTSTRAP TOPICS PARTITIONS [BROKER PID]
//       Produces one record to each of those partitions. With BROKER and PID, it then kills that broker and measures
//       producing one record to each partition that the broker led.
//   leaders BOOTSTRAP TOPIC
//       Prints the leader of partition 0 and the active controller.
//   loopback FILE CONNECTIONS SECONDS
//       Measures the raw throughput of loopback TCP with Loopback.java. FILE is a temporary file.
//
// Every command except `produce` prints one line of JSON. These commands cover what Kafka's own tools do not measure,
// such as consuming with manual assignment, and microsecond latencies at a steady rate during a fault.

import java.io.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.tools.ProducerPerformance;

public class Client {
  static final Map<String, Load> loads = new HashMap<>();

  public static void main(String[] none) throws Exception {
    var commands = new BufferedReader(new InputStreamReader(System.in));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      try {
        run(line.split("\t"));
        System.out.println("done");
      } catch (Exception error) {
        System.out.println("failed: " + error.toString().replace('\n', ' '));
      }
    }
    System.exit(0);
  }

  static void run(String[] args) throws Exception {
    switch (args[0]) {
      case "produce" -> ProducerPerformance.main(Arrays.copyOfRange(args, 1, args.length));
      case "read" -> read(args[1], args[2], Long.parseLong(args[3]), settings(args, 4));
      case "pace" -> pace(args);
      case "keyed" -> keyed(args);
      case "trip" -> trip(args[1], args[2], Integer.parseInt(args[3]), Integer.parseInt(args[4]));
      case "start" -> {
        loads.put(args[1], new Load(args[1], args[2], settings(args, 3)));
        loads.get(args[1]).start();
        System.out.println("{}");
      }
      case "sample" -> System.out.println(loads.get(args[1]).sample().toJson());
      case "pause" -> System.out.println(loads.get(args[1]).pause().toJson());
      case "window" -> System.out.println(loads.get(args[1]).window(Integer.parseInt(args[2])).toJson());
      case "stop" -> {
        loads.remove(args[1]).stop();
        System.out.println("{}");
      }
      case "fill" -> {
        new Load(args[1], args[2], settings(args, 4)).fill(Integer.parseInt(args[3]));
        System.out.println("{}");
      }
      case "share" -> share(args[1], args[2], Integer.parseInt(args[3]), Integer.parseInt(args[4]),
          Long.parseLong(args[5]));
      case "alter" -> {
        var changes = settings(args, 3).entrySet().stream().map(one -> new AlterConfigOp(
            new ConfigEntry(one.getKey(), one.getValue()),
            one.getValue().isEmpty() ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET)).toList();
        try (var admin = Admin.create(Map.of("bootstrap.servers", args[1]))) {
          admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, args[2]), changes)).all()
              .get(30, TimeUnit.SECONDS);
        }
        System.out.println("{}");
      }
      case "await" -> {
        awaitLeaders(args[1], args[2]);
        System.out.println("{}");
      }
      case "ends" -> ends(args[1], many(args));
      case "touch" -> touch(args);
      case "check" -> check(args[1], args[2], Path.of(args[3]));
      case "create" -> create(args);
      case "delete" -> {
        try (var admin = Admin.create(Map.of("bootstrap.servers", args[1]))) {
          admin.deleteTopics(List.of(args[2])).all().get(30, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
          // The client retries a deletion after a timeout, and the first attempt may have succeeded.
          if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) throw e;
        }
        System.out.println("{}");
      }
      case "leaders" -> {
        try (var admin = Admin.create(Map.of("bootstrap.servers", args[1]))) {
          var topic = admin.describeTopics(List.of(args[2])).allTopicNames().get(30, TimeUnit.SECONDS).get(args[2]);
          var quorum = admin.describeMetadataQuorum().quorumInfo().get(30, TimeUnit.SECONDS);
          System.out.printf("{\"leader\":%d,\"controller\":%d}%n", topic.partitions().get(0).leader().id(),
              quorum.leaderId());
        }
      }
      case "loopback" -> System.out.printf(Locale.ROOT, "{\"bytesPerSecond\":%.0f}%n",
          Loopback.measure(Path.of(args[1]), Integer.parseInt(args[2]), Integer.parseInt(args[3])));
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  static void create(String[] args) throws Exception {
    var configs = new HashMap<>(settings(args, 5));
    String isLedByController = configs.remove("isLedByController");
    var topic = new NewTopic(args[2], Integer.parseInt(args[3]), Short.parseShort(args[4]));
    try (var admin = Admin.create(Map.of("bootstrap.servers", args[1]))) {
      if (isLedByController != null) {
        int controller = admin.describeMetadataQuorum().quorumInfo().get(30, TimeUnit.SECONDS).leaderId();
        int leader = Boolean.parseBoolean(isLedByController) ? controller : controller % 3 + 1;
        topic = new NewTopic(args[2], Map.of(0, List.of(leader, leader % 3 + 1, (leader + 1) % 3 + 1)));
      }
      admin.createTopics(List.of(topic.configs(configs))).all().get(60, TimeUnit.SECONDS);
    }
    System.out.println("{}");
  }

  /** Retries, because a broker learns of a new topic after its creation was acknowledged. */
  static List<TopicPartition> partitionsOf(Consumer<?, ?> consumer, String topic) {
    for (long began = System.nanoTime(); System.nanoTime() - began < 60e9; LockSupport.parkNanos(20_000_000)) {
      var found = consumer.partitionsFor(topic, Duration.ofSeconds(60));
      if (!found.isEmpty()) return found.stream().map(one -> new TopicPartition(topic, one.partition())).toList();
    }
    throw new IllegalStateException("unknown topic " + topic);
  }

  static void awaitLeaders(String bootstrap, String topic) {
    try (var offsets = consumer(bootstrap, topic)) {
      offsets.endOffsets(offsets.assignment(), Duration.ofSeconds(120));
    }
  }

  static Map<String, String> settings(String[] args, int from) {
    return Arrays.stream(args).skip(from).map(one -> one.split("=", 2))
        .collect(Collectors.toMap(one -> one[0], one -> one[1]));
  }

  static KafkaConsumer<byte[], byte[]> consumer(String bootstrap, String topic) {
    return consumer(bootstrap, topic, Map.of());
  }

  static KafkaConsumer<byte[], byte[]> consumer(String bootstrap, String topic, Map<String, String> more) {
    var settings = new HashMap<String, Object>(more);
    settings.putAll(Map.of("bootstrap.servers", bootstrap, "enable.auto.commit", false));
    var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    var partitions = partitionsOf(consumer, topic);
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    return consumer;
  }

  static void read(String bootstrap, String topic, long expected, Map<String, String> settings) {
    try (var consumer = consumer(bootstrap, topic, settings)) {
      long records = 0, bytes = 0, began = System.nanoTime(), ended = began;
      // Stop after 10 s without a record, because the producer may have failed to deliver some.
      while (records < expected && System.nanoTime() - ended < 10_000_000_000L) {
        long before = records;
        for (var record : consumer.poll(Duration.ofMillis(500))) {
          records++;
          bytes += (record.key() == null ? 0 : record.key().length) + record.value().length;
        }
        if (records > before) ended = System.nanoTime();
      }
      double seconds = (ended - began) / 1e9;
      System.out.printf(Locale.ROOT, "{\"records\":%d,\"bytes\":%d,\"mbPerSecond\":%.2f,\"seconds\":%.3f}%n",
          records, bytes, bytes / 1e6 / seconds, seconds);
    }
  }

  static void trip(String bootstrap, String topic, int count, int bytes) throws Exception {
    var properties = Map.<String, Object>of("bootstrap.servers", bootstrap, "acks", "all", "linger.ms", 0);
    long[] took = new long[count];
    try (var consumer = consumer(bootstrap, topic);
        var producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer())) {
      int warm = count / 10;
      for (int number = -warm; number < count; number++) {
        long began = System.nanoTime();
        producer.send(new ProducerRecord<>(topic, value(number, bytes))).get(60, TimeUnit.SECONDS);
        for (int seen = 0; seen == 0;) {
          for (var record : consumer.poll(Duration.ofSeconds(30))) {
            if (ByteBuffer.wrap(record.value()).getInt() != number) throw new IllegalStateException("wrong record");
            seen++;
          }
        }
        if (number >= 0) took[number] = System.nanoTime() - began;
      }
    }
    double average = LongStream.of(took).average().orElse(-1) / 1e6;
    Arrays.sort(took);
    System.out.printf(Locale.ROOT, "{\"average\":%.3f,\"p50\":%.3f,\"p99\":%.3f,\"p999\":%.3f}%n", average,
        part(took, 0.5), part(took, 0.99), part(took, 0.999));
  }

  interface Worker { double rate(int index, CountDownLatch warm) throws Exception; }

  /** Runs `workers` threads and returns the sum of their rates. */
  static double together(int workers, Worker worker) throws Exception {
    var warm = new CountDownLatch(workers);
    var threads = Executors.newFixedThreadPool(workers);
    try {
      var rates = IntStream.range(0, workers).mapToObj(one -> threads.submit(() -> worker.rate(one, warm))).toList();
      double all = 0;
      for (var rate : rates) all += rate.get(180, TimeUnit.SECONDS);
      return all;
    } finally {
      threads.shutdownNow();
    }
  }

  /** Counts the records whose acknowledgement the broker has confirmed, once every consumer has received records. */
  static void share(String bootstrap, String topic, int consumers, int seconds, long records) throws Exception {
    String group = remoteGroup(bootstrap, topic);
    try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(earliest)))
          .all().get(30, TimeUnit.SECONDS);
    }
    try (var offsets = consumer(bootstrap, topic)) {
      long stored = offsets.endOffsets(offsets.assignment()).get(new TopicPartition(topic, 0));
      if (stored < records) throw new IllegalStateException(topic + " has " + stored + " of " + records + " records");
    }
    var accepted = new AtomicLong();
    var failure = new AtomicReference<Exception>();
    var isOver = new AtomicBoolean();
    // The last index is not a consumer. It takes the time, and is the only one to report a rate.
    double rate = together(consumers + 1, (index, warm) -> {
      if (index == consumers) {
        warm.countDown();
        warm.await();
        if (accepted.get() > records * 0.8) failure.set(new IllegalStateException("the backlog ran out during the joins"));
        long began = System.nanoTime(), before = accepted.get();
        while (System.nanoTime() - began < seconds * 1_000_000_000L && accepted.get() < records * 0.95) Thread.sleep(10);
        double measured = (accepted.get() - before) / ((System.nanoTime() - began) / 1e9);
        isOver.set(true);
        return measured;
      }
      var settings = Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", group);
      try (var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
        consumer.setAcknowledgementCommitCallback((offsets, error) -> {
          if (error == null) offsets.values().forEach(some -> accepted.addAndGet(some.size()));
          else if (!isOver.get()) failure.set(error);
        });
        consumer.subscribe(List.of(topic));
        while (consumer.poll(Duration.ofMillis(100)).isEmpty()) continue;
        consumer.commitSync();
        warm.countDown();
        // Without polls, prefetched records would block the other members until their locks expire.
        while (!warm.await(500, TimeUnit.MILLISECONDS)) {
          consumer.poll(Duration.ofMillis(10));
          consumer.commitSync();
        }
        while (!isOver.get()) consumer.poll(Duration.ofMillis(100));
        return 0;
      }
    });
    if (failure.get() != null) throw failure.get();
    System.out.printf(Locale.ROOT, "{\"acceptedPerSecond\":%.0f}%n", rate);
  }

  /** Returns a new group whose coordinator does not lead the topic, because a local coordinator would be faster. */
  static String remoteGroup(String bootstrap, String topic) throws Exception {
    try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      // This creates the offsets topic.
      admin.listConsumerGroupOffsets("none").all().get(60, TimeUnit.SECONDS);
      var topics = admin.describeTopics(List.of(topic, "__consumer_offsets")).allTopicNames().get(30, TimeUnit.SECONDS);
      var leader = topics.get(topic).partitions().get(0).leader();
      var shards = topics.get("__consumer_offsets").partitions();
      for (int attempt = 0; attempt < 1000; attempt++) {
        String group = "share-" + UUID.randomUUID();
        if (!leader.equals(shards.get(Math.abs(group.hashCode() % shards.size())).leader())) return group;
      }
      throw new IllegalStateException("the leader of " + topic + " coordinates every group");
    }
  }

  static void pace(String[] args) throws Exception {
    int rate = Integer.parseInt(args[3]), bytes = Integer.parseInt(args[5]);
    int count = rate * Integer.parseInt(args[4]);
    // Use long timeouts, so that a fault shows up as a gap between acknowledgments instead of an error.
    var properties = new HashMap<String, Object>(Map.of("bootstrap.servers", args[1], "acks", "all",
        "delivery.timeout.ms", 180_000, "max.block.ms", 180_000));
    properties.putAll(settings(args, 7));
    var victims = (String) properties.remove("kill");
    long[] took = new long[count], acknowledged = new long[count];
    long began;
    try (var producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.partitionsFor(args[2]);
      for (int warm = 0; warm < 200; warm++) producer.send(new ProducerRecord<>(args[2], value(-1, bytes)));
      producer.flush();
      began = System.nanoTime();
      for (int number = 0; number < count; number++) {
        int at = number;
        long due = began + number * 1_000_000_000L / rate;
        for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
          LockSupport.parkNanos(left);
        }
        if (victims != null && number == count / 2) {
          for (String pid : victims.split(",")) ProcessHandle.of(Long.parseLong(pid)).orElseThrow().destroyForcibly();
        }
        producer.send(new ProducerRecord<>(args[2], value(number, bytes)), (metadata, error) -> {
          if (error != null) return;
          acknowledged[at] = System.nanoTime();
          took[at] = acknowledged[at] - due;
        });
      }
    }
    var numbers = IntStream.range(0, count).filter(one -> acknowledged[one] != 0).toArray();
    Files.write(Path.of(args[6]), IntStream.of(numbers).mapToObj(Integer::toString).toList());
    long[] times = Arrays.stream(acknowledged).filter(at -> at != 0).sorted().toArray();
    long gap = times.length == 0 ? -1_000_000 : times[0] - began;
    for (int index = 1; index < times.length; index++) gap = Math.max(gap, times[index] - times[index - 1]);
    long[] sorted = IntStream.of(numbers).mapToLong(one -> took[one]).sorted().toArray();
    System.out.printf(Locale.ROOT,
        "{\"acknowledged\":%d,\"sent\":%d,\"p50\":%.3f,\"p99\":%.3f,\"p999\":%.3f,\"max\":%.3f,\"gapMs\":%.1f}%n",
        numbers.length, count, part(sorted, 0.5), part(sorted, 0.99), part(sorted, 0.999), part(sorted, 1), gap / 1e6);
  }

  static void keyed(String[] args) throws Exception {
    String bootstrap = args[1], topic = args[2];
    int consumers = Integer.parseInt(args[3]), rate = Integer.parseInt(args[4]);
    try (var offsets = consumer(bootstrap, topic); var producer = new KeyedProducer(bootstrap, topic)) {
      // This also waits until every partition of a new topic has a leader.
      var starts = offsets.endOffsets(offsets.assignment(), Duration.ofSeconds(180));
      long[] took;
      try (var readers = new Readers(bootstrap, starts, consumers)) {
        // The new clients connect and register with every partition before anything is measured.
        producer.sendToEach(starts.size());
        producer.pace(rate, 0.5);
        readers.await(producer.sent);
        took = producer.pace(rate, Double.parseDouble(args[5]));
        readers.await(producer.sent);
      }
      long stored = offsets.endOffsets(starts.keySet()).entrySet().stream()
          .mapToLong(end -> end.getValue() - starts.get(end.getKey())).sum();
      if (stored != producer.sent) {
        throw new IllegalStateException(producer.sent + " records were acknowledged, but the topic grew by " + stored);
      }
      System.out.printf(Locale.ROOT, "{\"p50\":%.3f,\"p99\":%.3f}%n", part(took, 0.5), part(took, 0.99));
    }
  }

  /** Sends 1 KiB records with the default settings. Each phase returns when all its records are acknowledged. */
  static class KeyedProducer implements AutoCloseable {
    final Random random = new Random();
    final byte[] value = new byte[1024];
    final AtomicReference<Exception> failure = new AtomicReference<>();
    final Callback check = (metadata, error) -> {
      if (error != null) failure.compareAndSet(null, error);
    };
    final Producer<byte[], byte[]> producer;
    final String topic;
    long sent;

    KeyedProducer(String bootstrap, String topic) {
      this.topic = topic;
      random.nextBytes(value);
      producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap), new ByteArraySerializer(),
          new ByteArraySerializer());
    }

    void sendToEach(int partitions) throws Exception {
      for (int partition = 0; partition < partitions; partition++) send(partition, check);
      flush();
    }

    /** Returns the sorted times in ns from when each record was due until it was acknowledged. */
    long[] pace(int rate, double seconds) throws Exception {
      long[] took = new long[(int) (rate * seconds)];
      long began = System.nanoTime();
      for (int number = 0; number < took.length; number++) {
        int at = number;
        long due = began + number * 1_000_000_000L / rate;
        while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
        send(null, (metadata, error) -> {
          took[at] = System.nanoTime() - due;
          check.onCompletion(metadata, error);
        });
      }
      flush();
      Arrays.sort(took);
      return took;
    }

    /** If `partition` is null, the key determines it. */
    void send(Integer partition, Callback callback) {
      producer.send(new ProducerRecord<>(topic, partition, Integer.toString(random.nextInt()).getBytes(), value), callback);
      sent++;
    }

    void flush() throws Exception {
      producer.flush();
      if (failure.get() != null) throw failure.get();
    }

    public void close() {
      producer.close(Duration.ZERO);
    }
  }

  /** Runs consumers that share the partitions and count the records after the given offsets. */
  static class Readers implements AutoCloseable {
    final AtomicLong records = new AtomicLong();
    final ExecutorService threads = Executors.newCachedThreadPool();
    final List<Future<?>> running = new ArrayList<>();
    volatile boolean isClosed;

    Readers(String bootstrap, Map<TopicPartition, Long> starts, int count) {
      var settings = Map.<String, Object>of("bootstrap.servers", bootstrap, "auto.offset.reset", "none");
      IntStream.range(0, count).forEach(index -> running.add(threads.submit(() -> {
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
          consumer.assign(starts.keySet().stream().filter(one -> one.partition() % count == index).toList());
          for (var partition : consumer.assignment()) consumer.seek(partition, starts.get(partition));
          while (!isClosed) records.addAndGet(consumer.poll(Duration.ofMillis(100)).count());
        }
      })));
    }

    /** Waits until the consumers, if there are any, have read exactly `expected` records. */
    void await(long expected) throws Exception {
      if (running.isEmpty()) return;
      for (long began = System.nanoTime(); records.get() < expected && System.nanoTime() - began < 60e9;) {
        // A consumer finishes early only if it has failed, and `get` throws its exception.
        for (var one : running) if (one.isDone()) one.get();
        Thread.sleep(2);
      }
      if (records.get() != expected) {
        throw new IllegalStateException(expected + " records were acknowledged, but the consumers read " + records);
      }
    }

    public void close() throws Exception {
      isClosed = true;
      threads.shutdown();
      for (var one : running) one.get(60, TimeUnit.SECONDS);
    }
  }

  static List<TopicPartition> many(String[] args) {
    int partitions = Integer.parseInt(args[3]);
    return IntStream.range(0, Integer.parseInt(args[2]) * partitions)
        .mapToObj(one -> new TopicPartition("many-" + one / partitions, one % partitions)).toList();
  }

  static void ends(String bootstrap, List<TopicPartition> partitions) {
    // By default the retry backoff grows to one second, which would distort the measurement.
    var settings = Map.<String, Object>of("bootstrap.servers", bootstrap, "allow.auto.create.topics", false,
        "retry.backoff.ms", 250, "retry.backoff.max.ms", 250);
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      System.out.printf("{\"partitions\":%d}%n", consumer.endOffsets(partitions, Duration.ofSeconds(230)).size());
    }
  }

  static void touch(String[] args) throws Exception {
    var settings = Map.<String, Object>of("bootstrap.servers", args[1], "batch.size", 256,
        "delivery.timeout.ms", 200_000);
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      var partitions = many(args);
      long[] took = sendToEach(producer, partitions);
      if (args.length > 4) {
        var led = partitions.stream().map(TopicPartition::topic).distinct()
            .flatMap(topic -> producer.partitionsFor(topic).stream())
            .filter(one -> one.leader().id() == Integer.parseInt(args[4]))
            .map(one -> new TopicPartition(one.topic(), one.partition())).toList();
        ProcessHandle.of(Long.parseLong(args[5])).orElseThrow().destroyForcibly();
        took = sendToEach(producer, led);
      }
      System.out.printf(Locale.ROOT, "{\"partitions\":%d,\"p50\":%.1f,\"p99\":%.1f}%n", took.length, part(took, 0.5),
          part(took, 0.99));
    }
  }

  /** Sends one record to each partition, and returns the sorted times in ns from this call to each acknowledgment. */
  static long[] sendToEach(Producer<byte[], byte[]> producer, List<TopicPartition> partitions) throws Exception {
    long began = System.nanoTime();
    var took = new ConcurrentLinkedQueue<Long>();
    var sent = partitions.stream().map(one -> producer.send(
        new ProducerRecord<>(one.topic(), one.partition(), null, value(0, 100)),
        (metadata, error) -> took.add(System.nanoTime() - began))).toList();
    for (var one : sent) one.get();
    return took.stream().mapToLong(one -> one).sorted().toArray();
  }

  static double part(long[] sorted, double share) {
    return sorted.length == 0 ? -1 : sorted[(int) Math.min(sorted.length - 1, sorted.length * share)] / 1e6;
  }

  static byte[] value(int number, int bytes) {
    return ByteBuffer.allocate(Math.max(4, bytes)).putInt(number).array();
  }

  static void check(String bootstrap, String topic, Path file) throws Exception {
    var missing = Files.readAllLines(file).stream().map(Integer::valueOf).collect(Collectors.toCollection(HashSet::new));
    var seen = new HashSet<Integer>();
    long duplicates = 0;
    try (var consumer = consumer(bootstrap, topic)) {
      var ends = consumer.endOffsets(consumer.assignment());
      long limit = System.nanoTime() + 60_000_000_000L;
      while (System.nanoTime() < limit && ends.entrySet().stream().anyMatch(end ->
          consumer.position(end.getKey()) < end.getValue())) {
        for (var record : consumer.poll(Duration.ofMillis(500))) {
          int number = ByteBuffer.wrap(record.value()).getInt();
          if (number < 0) continue;
          if (!seen.add(number)) duplicates++;
          missing.remove(number);
        }
      }
    }
    System.out.printf("{\"missing\":%d,\"duplicates\":%d}%n", missing.size(), duplicates);
  }
}
