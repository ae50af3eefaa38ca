package example;

import io.grpc.StatusException;
import io.weir.v1.Job;
import io.weir.v1.JobOutcome;
import io.weir.v1.QueuesGrpc;
import io.weir.v1.Settlement;
import io.weir.v1.WorkOpen;
import io.weir.v1.WorkRequest;
import io.weir.v1.WorkResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/** A queue worker that keeps its jobs when it reconnects. Arguments: ADDRESS GROUP TOPIC */
public final class Worker {
  private static final int CONCURRENCY = 1;

  /** Your code. An exception retries the job. A long job should return early once `isHeld` returns false. */
  private static void handle(Job job, BooleanSupplier isHeld) throws Exception {
    var value = job.getValue().toStringUtf8();
    System.out.println(job.getPartition() + " " + job.getOffset() + " " + job.getAttempt() + " " + value);
  }

  static void main(String[] args) throws Exception {
    var worker = new Worker();
    worker.open.setGroup(args[1]).addTopics(args[2]).setClientId(Stream.CLIENT_ID)
        .setMemberId(UUID.randomUUID().toString()).setHeartbeats(true);
    Stream.keepOpen(() -> worker.runStream(args[0]), worker::isBusy);
  }

  private static WorkRequest.Builder request() {
    return WorkRequest.newBuilder().setClockMs(Stream.clockMs()).setClosing(Stream.stopping);
  }

  private static WorkRequest.Builder settleRequest() {
    return request().setConcurrency(Stream.stopping ? 0 : CONCURRENCY);
  }

  /** A job, from its delivery until its settlement has a result. */
  private static final class Task {
    final Job job;
    Settlement settlement;
    volatile long lockedUntilMs;
    volatile boolean isLost;

    Task(Job job) {
      this.job = job;
      lockedUntilMs = job.getLockedUntilMs() > 0 ? job.getLockedUntilMs() : Long.MAX_VALUE;
    }

    boolean isHeld() {
      if (Stream.clockMs() >= lockedUntilMs) isLost = true;
      return !isLost;
    }
  }

  private final WorkOpen.Builder open = WorkOpen.newBuilder();
  // The worker's monitor guards these two fields, and the tasks' settlements.
  private final Map<Long, Task> tasks = new HashMap<>();
  private Stream<WorkRequest, WorkResponse> stream;

  /** Reads responses on this thread, and runs each job on a virtual thread of its own. */
  private void runStream(String address) throws Exception {
    synchronized (this) {
      stream = new Stream<>(address, (channel, responses) -> QueuesGrpc.newStub(channel).work(responses),
          claimTasks(), () -> request().build());
    }
    try {
      for (var response = stream.read(); response != null; response = stream.read()) receive(response);
    } finally {
      stream.cancel();
    }
  }

  /** Returns the first request of a stream, which takes over the jobs and settlements of the previous one. */
  private WorkRequest claimTasks() {
    var request = settleRequest();
    open.setStreamNumber(open.getStreamNumber() + 1).clearClaims();
    for (var task : List.copyOf(tasks.values())) {
      var job = task.job;
      if (job.getLockId() == 0) { // Below feature level 3, a lock ends with its stream.
        tasks.remove(job.getId()).isLost = true;
        continue;
      }
      open.addClaimsBuilder().setId(job.getId()).setTopic(job.getTopic()).setPartition(job.getPartition())
          .setOffset(job.getOffset()).setLockId(job.getLockId());
      if (task.settlement != null) request.addSettle(task.settlement);
    }
    return request.setOpen(open).build();
  }

  private synchronized void receive(WorkResponse response) throws StatusException {
    var status = response.getStatus();
    if (status.getRetriable()) throw Stream.broken(status.getMessage());
    if (status.getCode() != 0) throw new IllegalStateException(status.getName() + ": " + status.getMessage());
    for (var warning : response.getWarningsList()) System.err.println("warning: " + warning.getMessage());
    for (var job : response.getJobsList()) tasks.put(job.getId(), new Task(job));
    for (var lock : response.getRenewedList()) {
      if (tasks.containsKey(lock.getId())) tasks.get(lock.getId()).lockedUntilMs = lock.getLockedUntilMs();
    }
    tasks.forEach((id, task) -> {
      if (response.getLostList().contains(id) || response.getCanceledList().contains(id)) task.isLost = true;
    });
    for (var failure : response.getFailedList()) {
      System.err.println("a job may run again: " + failure.getStatus().getMessage());
      tasks.remove(failure.getId());
    }
    response.getConfirmedList().forEach(tasks::remove);
    for (var job : response.getJobsList()) {
      var task = tasks.get(job.getId());
      Thread.startVirtualThread(() -> process(task));
    }
    if (Stream.stopping && tasks.isEmpty()) stream.close(settleRequest().build());
  }

  private void process(Task task) {
    var settlement = Settlement.newBuilder().setId(task.job.getId()).setOutcome(JobOutcome.RETURN);
    if (task.isHeld() && !Stream.stopping) {
      try {
        handle(task.job, task::isHeld);
        if (task.isHeld()) settlement.setOutcome(JobOutcome.ACCEPT);
        else settlement.setOutcome(JobOutcome.RETRY).setReason("the lock was lost");
      } catch (Throwable error) {
        settlement.setOutcome(JobOutcome.RETRY).setReason(error.toString());
      }
    }
    synchronized (this) {
      task.settlement = settlement.build();
      if (tasks.get(task.job.getId()) == task) stream.send(settleRequest().addSettle(task.settlement).build());
    }
  }

  private synchronized boolean isBusy() {
    return tasks.values().stream().anyMatch(task -> task.settlement == null);
  }
}
