package example;

import io.weir.v1.Job;
import io.weir.v1.JobOutcome;
import io.weir.v1.QueuesGrpc;
import io.weir.v1.Settlement;
import io.weir.v1.WorkOpen;
import io.weir.v1.WorkRequest;

/** A queue worker. Arguments: ADDRESS GROUP TOPIC */
public final class Worker {
  private static void handle(Job job) {
    var value = job.getValue().toStringUtf8();
    System.out.println(job.getPartition() + " " + job.getOffset() + " " + job.getAttempt() + " " + value);
  }

  public static void main(String[] args) throws Exception {
    var stub = QueuesGrpc.newBlockingV2Stub(Connection.open(args[0]));
    var open = WorkOpen.newBuilder().setGroup(args[1]).addTopics(args[2]);
    Connection.keepOpen(() -> {
      var stream = stub.work();
      stream.write(WorkRequest.newBuilder().setOpen(open).build());
      for (var response = stream.read(); response != null; response = stream.read()) {
        var status = response.getStatus();
        if (status.getCode() != 0 && !status.getRetriable()) {
          throw new IllegalStateException(status.getName() + ": " + status.getMessage());
        }
        for (var warning : response.getWarningsList()) System.err.println("warning: " + warning.getMessage());
        for (var job : response.getJobsList()) {
          var settlement = Settlement.newBuilder().setId(job.getId()).setOutcome(JobOutcome.ACCEPT);
          try {
            handle(job);
          } catch (RuntimeException error) {
            settlement.setOutcome(JobOutcome.RETRY).setReason(error.toString());
          }
          stream.write(WorkRequest.newBuilder().addSettle(settlement).build());
        }
      }
    });
  }
}
