"""Consumes in a group, in key order and at least once. Usage: python subscribe.py ADDRESS GROUP TOPIC"""
import math, queue, sys
from concurrent.futures import ThreadPoolExecutor
import grpc
from weir.v1 import records_pb2 as pb, records_pb2_grpc
from stream import CLIENT_ID, Broken, Stream, keep_open, log, stopping

def handle(partition, record):
    """Your code. It may take up to five minutes. An exception stops the program, and the record is redelivered."""
    print(partition, record.offset, record.value.decode(errors="replace"), flush=True)

class Member:
    """Reads responses on the main thread, so that it notices a revocation while `handle` runs on another."""

    def __init__(self, address, group, topic):
        self.address = address
        self.open = pb.SubscribeOpen(group=group, topics=[topic], client_id=CLIENT_ID,
                                     paced=True, assignments=True, heartbeats=True)
        self.handler_thread = ThreadPoolExecutor(1)
        self.failure = None

    def run_stream(self):
        self.position = pb.SubscribeRequest()  # What has been processed. It is also the heartbeat.
        self.skip_before = 0  # The responses with lower numbers must not be processed.
        inbox = queue.SimpleQueue()  # `paced` limits its size.
        stream = Stream(self.address, lambda channel: records_pb2_grpc.RecordsStub(channel).Subscribe,
                        pb.SubscribeRequest(open=self.open), lambda: self.position)
        processing = self.handler_thread.submit(self.process, stream, inbox)
        try:
            for response in stream:
                if response.HasField("notice"):
                    log("notice:", response.notice.message)
                if response.HasField("assignment"):
                    self.reassign(stream, response.number, response.assignment)
                inbox.put(response)
        except grpc.RpcError as error:
            raise Broken(error.details()) if self.skip_before == math.inf else error
        finally:
            stream.cancel()
            inbox.put(None)
            # The next stream releases this one's partitions, so the running record must finish first.
            processing.result()

    def reassign(self, stream, number, assignment):
        self.open.previous_member_id = assignment.member_id
        if assignment.lost:
            self.skip_before = math.inf
        elif assignment.revoked:
            self.skip_before = number
            stream.send(self.position)
        for change in "assigned", "revoked", "lost":
            if partitions := getattr(assignment, change):
                log(f"{change}:", *(f"{each.topic}-{each.partition}" for each in partitions))

    def process(self, stream, inbox):
        def can_process(response):
            return stream.is_alive() and not stopping.is_set() and response.number >= self.skip_before
        try:
            while not stopping.is_set() and (response := inbox.get()) is not None:
                for record in response.records:
                    if not can_process(response):
                        break
                    handle(response.partition, record)
                    self.position = pb.SubscribeRequest(ack=self.position.ack, ack_offset=record.offset + 1)
                if not can_process(response):
                    continue
                if response.assignment.revoked:
                    # The skipped records are delivered again, to whichever member then owns them.
                    discard = pb.SubscribeRequest(discard=response.number)
                    discard.MergeFrom(self.position)
                    stream.send(discard)
                self.position = pb.SubscribeRequest(ack=response.number)
                stream.send(self.position)
        except Exception as error:
            # Stop as after SIGTERM, which releases any partitions that the group holds for this member.
            self.failure = error
            stopping.set()
        finally:
            stream.close(self.position)

member = Member(*sys.argv[1:])
try:
    keep_open(member.run_stream)
finally:
    if member.failure:
        raise member.failure
