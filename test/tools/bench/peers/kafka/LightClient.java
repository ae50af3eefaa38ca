// A client that does no work per record, so that a benchmark measures the server. It uses one plaintext connection to
// one leader, does not retry, and fails on any error code.

import java.io.*;
import java.net.*;
import java.nio.ByteBuffer;
import java.nio.channels.*;
import java.util.*;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.*;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.common.requests.*;

class LightClient implements AutoCloseable {
  /** The last version of both Produce and Fetch that identifies a topic by its name. */
  static final short VERSION = 12;
  static final int BATCH_BYTES = 128 * 1024;
  /** The Java client's defaults for `max.in.flight.requests.per.connection` and `max.partition.fetch.bytes`. */
  static final int IN_FLIGHT = 5, PARTITION_FETCH_BYTES = 1024 * 1024;
  /** The position in a request, after its size, API key and version. */
  static final int CORRELATION_ID_POSITION = 8;

  final Load load;
  final List<Integer> partitions;
  final SocketChannel socket;
  final Selector selector = Selector.open();
  /** A direct buffer, which the kernel fills without a further copy. Each response overwrites the previous one. */
  final ByteBuffer response;
  int requests, responses;

  /** `led` are partitions that have the same leader. */
  LightClient(Load load, List<PartitionInfo> led) throws IOException {
    this.load = load;
    partitions = led.stream().map(PartitionInfo::partition).toList();
    response = ByteBuffer.allocateDirect((partitions.size() + 1) * PARTITION_FETCH_BYTES);
    var leader = led.get(0).leader();
    socket = SocketChannel.open();
    socket.socket().connect(new InetSocketAddress(leader.host(), leader.port()), (int) Load.TIMEOUT.toMillis());
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
  }

  /** Sends the same request repeatedly. It has one uncompressed batch without a producer id for each partition. */
  void produce() throws Exception {
    byte[] value = new byte[load.number("bytes")];
    new Random(1).nextBytes(value);
    var batch = new SimpleRecord[BATCH_BYTES / value.length];
    Arrays.fill(batch, new SimpleRecord(System.currentTimeMillis(), value));
    var topic = new ProduceRequestData.TopicProduceData().setName(load.topic);
    for (int partition : partitions) {
      topic.partitionData().add(new ProduceRequestData.PartitionProduceData().setIndex(partition)
          .setRecords(MemoryRecords.withRecords(Compression.NONE, batch)));
    }
    var data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    data.topicData().add(topic);
    var serialized = serialize(ApiKeys.PRODUCE, data);
    var request = ByteBuffer.allocateDirect(serialized.remaining()).put(serialized);
    load.starting.decrementAndGet();
    while (load.isWriting || responses < requests) {
      if (load.isWriting && requests - responses < IN_FLIGHT) {
        send(request);
        load.sent.addAndGet(batch.length * partitions.size());
        continue;
      }
      for (var result : new ProduceResponseData(receive(ApiKeys.PRODUCE), VERSION).responses()) {
        for (var partition : result.partitionResponses()) {
          Errors.forCode(partition.errorCode()).maybeThrow();
          load.acknowledged.addAndGet(batch.length);
        }
      }
    }
  }

  /**
   * Replays the backlog, which ends at the offsets `ends`, and reads only the batch headers. Each partition restarts
   * at offset 0 when it reaches its end, so that no fetch waits for records.
   */
  void replay(Map<TopicPartition, Long> ends) throws Exception {
    var positions = new HashMap<Integer, FetchRequestData.FetchPartition>();
    for (int partition : partitions) {
      positions.put(partition,
          new FetchRequestData.FetchPartition().setPartition(partition).setPartitionMaxBytes(PARTITION_FETCH_BYTES));
    }
    var topic = new FetchRequestData.FetchTopic().setTopic(load.topic).setPartitions(List.copyOf(positions.values()));
    var data = new FetchRequestData().setMaxWaitMs(500).setMinBytes(1).setTopics(List.of(topic));
    load.starting.decrementAndGet();
    while (load.isReading) {
      send(serialize(ApiKeys.FETCH, data));
      var fetched = new FetchResponseData(receive(ApiKeys.FETCH), VERSION);
      Errors.forCode(fetched.errorCode()).maybeThrow();
      for (var result : fetched.responses()) {
        for (var partition : result.partitions()) {
          Errors.forCode(partition.errorCode()).maybeThrow();
          var position = positions.get(partition.partitionIndex());
          long next = position.fetchOffset();
          for (var batch : FetchResponse.recordsOrFail(partition).batches()) {
            Load.expect("base offset", batch.baseOffset(), next);
            next = batch.nextOffset();
          }
          load.read.addAndGet(next - position.fetchOffset());
          position.setFetchOffset(next == ends.get(new TopicPartition(load.topic, position.partition())) ? 0 : next);
        }
      }
    }
  }

  static ByteBuffer serialize(ApiKeys api, ApiMessage data) {
    var header = new RequestHeader(api, VERSION, "light", 0);
    var bytes = RequestUtils.serialize(header.data(), header.headerVersion(), data, VERSION);
    return ByteBuffer.allocate(Integer.BYTES + bytes.remaining()).putInt(bytes.remaining()).put(bytes).flip();
  }

  void send(ByteBuffer request) throws Exception {
    request.rewind().putInt(CORRELATION_ID_POSITION, requests++);
    for (socket.write(request); request.hasRemaining(); socket.write(request)) await(SelectionKey.OP_WRITE);
  }

  /** Returns the body of the next response. */
  ByteBufferAccessor receive(ApiKeys api) throws Exception {
    read(Integer.BYTES);
    read(response.getInt());
    var header = ResponseHeader.parse(response, api.responseHeaderVersion(VERSION));
    Load.expect("correlation id", header.correlationId(), responses++);
    return new ByteBufferAccessor(response);
  }

  void read(int bytes) throws Exception {
    response.clear().limit(bytes);
    while (response.hasRemaining()) {
      int count = socket.read(response);
      if (count < 0) throw new EOFException("the broker closed the connection");
      if (count == 0) await(SelectionKey.OP_READ);
    }
    response.flip();
  }

  void await(int operation) throws Exception {
    socket.register(selector, operation);
    if (selector.select(key -> {}, Load.TIMEOUT.toMillis()) == 0) throw new TimeoutException("the broker is not responding");
  }

  public void close() throws IOException {
    selector.close();
    socket.close();
  }
}
