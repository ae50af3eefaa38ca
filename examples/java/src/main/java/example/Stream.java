package example;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A call that sends a heartbeat every second while it is read, and fails if the broker is silent. */
final class Stream<Request, Response> {
  static final String CLIENT_ID =
      System.getenv().getOrDefault("HOSTNAME", "java") + "-" + ProcessHandle.current().pid();
  private static final long SILENCE_MS = 8000;
  private static final long STARTED = System.nanoTime();
  static volatile boolean stopping;

  /** A response, or else the status that ends the call. */
  private record Event<Response>(Response response, Status status) {}

  private final BlockingQueue<Event<Response>> events = new LinkedBlockingQueue<>();
  private final ManagedChannel channel;
  private final StreamObserver<Request> requests;
  private final Supplier<Request> heartbeat;
  private long heartbeatMs;
  private volatile long deadlineMs;
  private volatile boolean isClosed;
  private volatile boolean isCanceled;

  Stream(String address, BiFunction<ManagedChannel, StreamObserver<Response>, StreamObserver<Request>> start,
      Request first, Supplier<Request> heartbeat) throws IOException {
    this.heartbeat = heartbeat;
    // A new connection lets a load balancer choose another broker.
    channel = Connection.open(address);
    requests = start.apply(channel, new StreamObserver<>() {
      public void onNext(Response response) { events.add(new Event<>(response, null)); }
      public void onError(Throwable error) { events.add(new Event<>(null, Status.fromThrowable(error))); }
      public void onCompleted() { events.add(new Event<>(null, Status.OK)); }
    });
    send(first);
    deadlineMs = clockMs() + SILENCE_MS;
  }

  static long clockMs() {
    return (System.nanoTime() - STARTED) / 1_000_000;
  }

  /** Returns an error after which a new stream may succeed. */
  static StatusException broken(String reason) {
    return Status.UNAVAILABLE.withDescription(reason).asException();
  }

  /** Returns the next response, or null once the broker has confirmed {@link #close}. */
  Response read() throws StatusException, InterruptedException {
    while (true) {
      var event = events.poll(heartbeatMs - clockMs(), TimeUnit.MILLISECONDS);
      var nowMs = clockMs();
      // After this process was suspended, the buffered responses are out of date.
      if (!isAlive()) throw broken("no response for " + SILENCE_MS + " ms");
      if (nowMs >= heartbeatMs) {
        heartbeatMs = nowMs + 1000;
        send(heartbeat.get());
      }
      if (event == null) continue;
      if (event.status != null && !event.status.isOk()) throw event.status.asException();
      if (event.status != null && !isClosed) throw broken("the broker ended the stream");
      if (!isClosed) deadlineMs = nowMs + SILENCE_MS;
      return event.response;
    }
  }

  /** Once this is false, it stays false. */
  boolean isAlive() {
    if (clockMs() >= deadlineMs) isCanceled = true;
    return !isCanceled;
  }

  synchronized void send(Request request) {
    if (!isClosed && !isCanceled) requests.onNext(request);
  }

  /** Sends the last request. The broker then has SILENCE_MS to end the stream. */
  synchronized void close(Request last) {
    if (isClosed || isCanceled) return;
    send(last);
    isClosed = true;
    requests.onCompleted();
  }

  synchronized void cancel() {
    isCanceled = true;
    channel.shutdownNow();
  }

  interface Attempt {
    void run() throws Exception;
  }

  /** Repeats `runStream` until it returns. SIGTERM or Ctrl-C sets `stopping`, and waits for this method. */
  static void keepOpen(Attempt runStream, BooleanSupplier isBusy) throws Exception {
    var finished = new CompletableFuture<Void>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stopping = true;
      finished.join();
    }));
    try {
      for (var attemptsToStop = 3; attemptsToStop > 0; ) {
        var openedMs = clockMs();
        try {
          runStream.run();
          return;
        } catch (StatusException error) {
          if (!Connection.TEMPORARY_CODES.contains(error.getStatus().getCode().name())) throw error;
          System.err.println("reconnecting: " + error.getMessage());
        }
        if (stopping && !isBusy.getAsBoolean()) attemptsToStop--;
        // The first attempt is immediate, because a worker has little time to claim its jobs.
        Thread.sleep(Math.max(0, openedMs + 1000 - clockMs()));
      }
      System.err.println("stopped without reaching a broker, so the latest work may be repeated");
    } finally {
      finished.complete(null);
    }
  }
}
