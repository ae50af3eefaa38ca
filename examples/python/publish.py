"""Stores each value once, in order. Usage: python publish.py ADDRESS TOPIC KEY VALUE..."""
import sys
from weir.v1 import records_pb2 as pb, records_pb2_grpc
from weir.v1.common_pb2 import Record
from connection import connect

address, topic, key, *values = sys.argv[1:]
stub = records_pb2_grpc.RecordsStub(connect(address))
# A call without records returns the first token, and each later call returns the next one.
token = stub.Publish(pb.PublishRequest(topic=topic), timeout=60).producer_token
for value in values:
    records = [Record(key=key.encode(), value=value.encode())]
    response = stub.Publish(pb.PublishRequest(topic=topic, records=records, producer_token=token), timeout=60)
    token = response.producer_token
    print(response.positions[0].partition, response.positions[0].offset, value)
