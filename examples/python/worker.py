"""A queue worker. Usage: python worker.py ADDRESS GROUP TOPIC"""
import queue, sys, time
import grpc
from weir.v1 import queues_pb2 as pb, queues_pb2_grpc
from connection import connect, wait_or_exit

def handle(job):
    print(job.partition, job.offset, job.attempt, job.value.decode(), flush=True)

address, group, topic = sys.argv[1:]
queues = queues_pb2_grpc.QueuesStub(connect(address))
while True:
    outbox = queue.SimpleQueue()
    outbox.put(pb.WorkRequest(open=pb.WorkOpen(group=group, topics=[topic])))
    try:
        for response in queues.Work(iter(outbox.get, None)):
            if response.status.code and not response.status.retriable:
                sys.exit(f"{response.status.name}: {response.status.message}")
            for warning in response.warnings:
                print("warning:", warning.message, file=sys.stderr)
            for job in response.jobs:
                try:
                    handle(job)
                    settlement = pb.Settlement(id=job.id, outcome=pb.ACCEPT)
                except Exception as error:
                    settlement = pb.Settlement(id=job.id, outcome=pb.RETRY, reason=repr(error))
                outbox.put(pb.WorkRequest(settle=[settlement]))
    except grpc.RpcError as error:
        wait_or_exit(error)
    outbox.put(None)
    time.sleep(0.2)
