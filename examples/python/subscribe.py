"""Consumes in a group, and reconnects after a failure. Usage: python subscribe.py ADDRESS GROUP TOPIC"""
import queue, sys
import grpc
from weir.v1 import records_pb2 as pb, records_pb2_grpc
from connection import connect, wait_or_exit

address, group, topic = sys.argv[1:]
stub = records_pb2_grpc.RecordsStub(connect(address))
while True:
    outbox = queue.SimpleQueue()
    outbox.put(pb.SubscribeRequest(open=pb.SubscribeOpen(group=group, topics=[topic])))
    try:
        for response in stub.Subscribe(iter(outbox.get, None)):
            if response.HasField("notice"):
                print("notice:", response.notice.message, file=sys.stderr)
            for record in response.records:
                print(response.partition, record.offset, record.value.decode(errors="replace"), flush=True)
            outbox.put(pb.SubscribeRequest(ack=response.number))
    except grpc.RpcError as error:
        wait_or_exit(error)
    outbox.put(None)
