"""Stores each value once, in order. Usage: python publish.py ADDRESS TOPIC KEY VALUE..."""
import sys
import grpc
from weir.v1 import records_pb2 as pb, records_pb2_grpc
from weir.v1.common_pb2 import Record
from connection import connect

address, topic, key, *values = sys.argv[1:]
stub = records_pb2_grpc.RecordsStub(connect(address))

def publish(token, *records):
    """The channel's retry policy repeats the request after a temporary failure."""
    return stub.Publish(pb.PublishRequest(topic=topic, records=records, producer_token=token), timeout=60)

# A call without records returns the first token, and each later call returns the next one.
token = publish(b"").producer_token
abandoned = 0
for value in values:
    try:
        response = publish(token, Record(key=key.encode(), value=value.encode()))
        print(response.positions[0].partition, response.positions[0].offset, value)
    except grpc.RpcError as error:
        print(f"abandoning {value}, which may be stored: {error.details()}", file=sys.stderr)
        abandoned += 1
        # Renewing the call's token keeps its record from being stored after a later one. A new token would not.
        response = publish(token)
    token = response.producer_token
if abandoned:
    sys.exit(f"abandoned {abandoned} of {len(values)} values")
