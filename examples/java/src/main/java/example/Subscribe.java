package example;

import io.grpc.StatusException;
import io.weir.v1.Record;
import io.weir.v1.RecordsGrpc;
import io.weir.v1.SubscribeAssignment;
import io.weir.v1.SubscribeOpen;
import io.weir.v1.SubscribeRequest;
import io.weir.v1.SubscribeResponse;
import io.weir.v1.SubscribedPartition;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;

/** Consumes in a group, in key order and at least once. Arguments: ADDRESS GROUP TOPIC */
public final class Subscribe {
  /** Your code. It may take up to five minutes. An exception stops the program, and the record is redelivered. */
  private static void handle(int partition, Record record) throws Exception {
    System.out.println(partition + " " + record.getOffset() + " " + record.getValue().toStringUtf8());
  }

  static void main(String[] args) throws Exception {
    var open = SubscribeOpen.newBuilder().setGroup(args[1]).addTopics(args[2]).setClientId(Stream.CLIENT_ID)
        .setPaced(true).setAssignments(true).setHeartbeats(true);
    try {
      Stream.keepOpen(() -> new Subscribe(args[0], open).runStream(), () -> false);
    } finally {
      if (failure != null) throw failure;
    }
  }

  private static volatile Exception failure;
  private final SubscribeOpen.Builder open;
  private final Stream<SubscribeRequest, SubscribeResponse> stream;
  /** `paced` limits its size. */
  private final BlockingQueue<SubscribeResponse> inbox = new LinkedBlockingQueue<>();
  /** What has been processed. It is also the heartbeat. */
  private volatile SubscribeRequest position = SubscribeRequest.getDefaultInstance();
  /** The responses with lower numbers must not be processed. */
  private volatile long skipBefore;

  private Subscribe(String address, SubscribeOpen.Builder open) throws Exception {
    this.open = open;
    stream = new Stream<>(address, (channel, responses) -> RecordsGrpc.newStub(channel).subscribe(responses),
        SubscribeRequest.newBuilder().setOpen(open).build(), () -> position);
  }

  /** Reads responses on this thread, so that it notices a revocation while `handle` runs on another. */
  private void runStream() throws Exception {
    var processing = new FutureTask<>(this::process);
    new Thread(processing).start();
    try {
      for (var response = stream.read(); response != null; response = stream.read()) {
        if (response.hasNotice()) System.err.println("notice: " + response.getNotice().getMessage());
        if (response.hasAssignment()) reassign(response.getNumber(), response.getAssignment());
        inbox.add(response);
      }
    } catch (StatusException error) {
      throw skipBefore == Long.MAX_VALUE ? Stream.broken(error.getMessage()) : error;
    } finally {
      stream.cancel();
      inbox.add(SubscribeResponse.getDefaultInstance()); // Wakes the other thread.
      // The next stream releases this one's partitions, so the running record must finish first.
      processing.get();
    }
  }

  private void reassign(long number, SubscribeAssignment assignment) {
    open.setPreviousMemberId(assignment.getMemberId());
    if (assignment.getLostCount() > 0) {
      skipBefore = Long.MAX_VALUE;
      log("lost:", assignment.getLostList());
    } else if (assignment.getRevokedCount() > 0) {
      skipBefore = number;
      stream.send(position);
      log("revoked:", assignment.getRevokedList());
    } else {
      log("assigned:", assignment.getAssignedList());
    }
  }

  private static void log(String change, List<SubscribedPartition> partitions) {
    var names = partitions.stream().map(each -> each.getTopic() + "-" + each.getPartition()).toList();
    System.err.println(change + " " + String.join(" ", names));
  }

  private boolean canProcess(SubscribeResponse response) {
    return stream.isAlive() && !Stream.stopping && response.getNumber() >= skipBefore;
  }

  private Void process() throws Exception {
    try {
      while (stream.isAlive() && !Stream.stopping) {
        var response = inbox.take();
        for (var record : response.getRecordsList()) {
          if (!canProcess(response)) break;
          handle(response.getPartition(), record);
          position = position.toBuilder().setAckOffset(record.getOffset() + 1).build();
        }
        if (!canProcess(response)) continue;
        if (response.getAssignment().getRevokedCount() > 0) {
          // The skipped records are delivered again, to whichever member then owns them.
          stream.send(position.toBuilder().setDiscard(response.getNumber()).build());
        }
        position = SubscribeRequest.newBuilder().setAck(response.getNumber()).build();
        stream.send(position);
      }
    } catch (Exception error) {
      // Stop as after SIGTERM, which releases any partitions that the group holds for this member.
      failure = error;
      Stream.stopping = true;
    } finally {
      stream.close(position);
    }
    return null;
  }
}
