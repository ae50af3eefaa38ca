"""A queue worker. Usage: python worker.py BROKER GROUP TOPIC. See docs/queues.md for how to generate the stubs."""
import queue, sys, time
import grpc
import queues_pb2 as pb, queues_pb2_grpc

def handle(job):
    print(job.partition, job.offset, job.attempt, job.value.decode(), flush=True)

broker, group, topic = sys.argv[1:]
queues = queues_pb2_grpc.QueuesStub(grpc.insecure_channel(broker))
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
        print("reconnecting:", error.details(), file=sys.stderr)
    outbox.put(None)
    time.sleep(0.2)
