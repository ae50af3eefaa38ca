"""Heartbeats, reconnection and graceful shutdown for the subscriber and the worker."""
import os, queue, signal, socket, sys, threading, time
import grpc
from connection import STREAM_OPTIONS, TEMPORARY_CODES, connect

CLIENT_ID = f"{socket.gethostname()}-{os.getpid()}"
SILENCE_SECONDS = 8
stopping = threading.Event()

def log(*words):
    print(*words, file=sys.stderr)

class Broken(Exception):
    """The stream has failed, and a new one may succeed."""

class Stream:
    """A call that sends `heartbeat()` every second, and fails if the broker is silent. Iterate to read it."""

    def __init__(self, address, method_of, first, heartbeat):
        # A new connection lets a load balancer choose another broker.
        self._channel = connect(address, STREAM_OPTIONS)
        self._outbox = queue.SimpleQueue()
        self._deadline = time.monotonic() + SILENCE_SECONDS
        self._is_closed = self._is_canceled = False
        self.send(first)
        self._call = method_of(self._channel)(iter(self._outbox.get, None))
        threading.Thread(target=self._send_heartbeats, args=[heartbeat], daemon=True).start()

    def __iter__(self):
        try:
            for response in self._call:
                now = time.monotonic()
                # After this process was suspended, the buffered responses are out of date.
                if not self.is_alive():
                    break
                if not self._is_closed:
                    self._deadline = now + SILENCE_SECONDS
                yield response
        except grpc.RpcError:
            if self.is_alive():
                raise
        if not self.is_alive():
            raise Broken(f"no response for {SILENCE_SECONDS} s")
        if not self._is_closed:
            raise Broken("the broker ended the stream")

    def is_alive(self):
        """Once this is false, it stays false."""
        if time.monotonic() >= self._deadline:
            self._is_canceled = True
        return not self._is_canceled

    def send(self, request):
        self._outbox.put(request)

    def close(self, last):
        """Sends the last request. The broker then has SILENCE_SECONDS to end the stream."""
        self._is_closed = True
        self.send(last)
        self.send(None)

    def cancel(self):
        self._is_canceled = True
        self.send(None)
        self._channel.close()

    def _send_heartbeats(self, heartbeat):
        while self.is_alive():
            self.send(heartbeat())
            time.sleep(1)
        self._call.cancel()

def keep_open(run_stream, is_busy=lambda: False):
    """Repeats `run_stream` until it returns. SIGTERM or Ctrl-C sets `stopping`, and a second one exits at once."""
    def stop(number, _):
        stopping.set()
        signal.signal(number, signal.SIG_DFL)
    signal.signal(signal.SIGTERM, stop)
    signal.signal(signal.SIGINT, stop)
    attempts_to_stop = 3
    while attempts_to_stop:
        opened = time.monotonic()
        try:
            return run_stream()
        except Broken as error:
            log("reconnecting:", error)
        except grpc.RpcError as error:
            if error.code().name not in TEMPORARY_CODES:
                sys.exit(f"{error.code().name}: {error.details()}")
            log("reconnecting:", error.details())
        if stopping.is_set() and not is_busy():
            attempts_to_stop -= 1
        # The first attempt is immediate, because a worker has little time to claim its jobs.
        time.sleep(max(0, opened + 1 - time.monotonic()))
    sys.exit("stopped without reaching a broker, so the latest work may be repeated")
