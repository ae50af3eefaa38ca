"""Creates a topic unless it exists. Usage: python create_topic.py ADDRESS TOPIC"""
import sys
from weir.v1 import admin_pb2 as pb, admin_pb2_grpc
from connection import connect

address, topic = sys.argv[1:]
admin = admin_pb2_grpc.AdminStub(connect(address))
[result] = admin.CreateTopics(pb.CreateTopicsRequest(topics=[pb.NewTopic(name=topic, partitions=6)]), timeout=30).topics
if result.status.code and result.status.name != "TOPIC_ALREADY_EXISTS":
    sys.exit(f"{result.status.name}: {result.status.message}")
print("topic", topic, "exists")
