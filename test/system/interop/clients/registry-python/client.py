"""Implements the registry commands of ../README.md with confluent-kafka. Usage: client.py URL GENERATED."""

import base64
import importlib
import json
import sys
from datetime import datetime
from decimal import Decimal
from pathlib import Path

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pool, json_format, message_factory

sys.path[:0] = [str(Path(__file__).parent.parent / "contract"), sys.argv[2]]
from contract import CA, PASSWORD, USER, serve  # noqa: E402

# Generated modules import the decimal type under this name.
sys.modules["confluent.type"] = importlib.import_module("confluent_kafka.schema_registry.confluent.type")

SECURITY = {} if USER is None else {"ssl.ca.location": CA, "basic.auth.user.info": f"{USER}:{PASSWORD}"}
FROM_TEXT = {"total": Decimal, "at": lambda text: datetime.fromisoformat(text.replace("Z", "+00:00"))}


def to_text(value):
    return str(value) if isinstance(value, Decimal) else value.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def schema_of(c):
    return Schema(c["schema"], c["type"], [SchemaReference(**reference) for reference in c["references"]])


def message_class(c):
    importlib.import_module(c["file"].replace(".proto", "_pb2"))
    return message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName(c["message"]))


def register(registry, c):
    return registry.register_schema(c["subject"], schema_of(c))


def serialize(registry, c):
    value = json.loads(c["json"])
    if c["type"] == "AVRO":
        serializer = AvroSerializer(registry, schema_of(c))
        value.update({name: parse(value[name]) for name, parse in FROM_TEXT.items() if name in value})
    elif c["type"] == "PROTOBUF":
        serializer = ProtobufSerializer(message_class(c), registry)
        value = json_format.ParseDict(value, message_class(c)())
    else:
        serializer = JSONSerializer(schema_of(c), registry)
    return base64.b64encode(serializer(value, SerializationContext(c["topic"], MessageField.VALUE))).decode()


def deserialize(registry, c):
    record = base64.b64decode(c["bytes"]), SerializationContext(c["topic"], MessageField.VALUE)
    if c["type"] == "AVRO":
        return json.dumps(AvroDeserializer(registry)(*record), default=to_text)
    if c["type"] == "PROTOBUF":
        deserializer = ProtobufDeserializer(message_class(c), schema_registry_client=registry)
        return json_format.MessageToJson(deserializer(*record))
    return json.dumps(JSONDeserializer(None, schema_registry_client=registry)(*record))


def run(c):
    operation = {"register": register, "serialize": serialize, "deserialize": deserialize}[c["op"]]
    with SchemaRegistryClient({"url": sys.argv[1], **SECURITY}) as registry:
        return operation(registry, c)


serve(run, lambda error: getattr(error, "error_code", -1))
