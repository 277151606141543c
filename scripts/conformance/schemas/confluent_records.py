"""Writes and reads records with confluent-kafka's serializers: see contents.ts.

Arguments: the bootstrap server, the registry's URL, and a JSON array of jobs. A job with `records`
writes them. Any other job reads its topic, and prints the keys and values as one line of JSON.
"""

import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

registry = SchemaRegistryClient({"url": sys.argv[2]})
CLIENT = {"bootstrap.servers": sys.argv[1]}


def message_class(name: str, fields: dict[str, str]) -> type:
    """What protoc would generate for a message with these fields."""
    file = json_format.ParseDict({
        "name": f"{name}.proto", "syntax": "proto3",
        "messageType": [{"name": name, "field": [
            {"name": field, "number": number, "type": f"TYPE_{kind.upper()}", "label": "LABEL_OPTIONAL"}
            for number, (field, kind) in enumerate(fields.items(), 1)
        ]}],
    }, descriptor_pb2.FileDescriptorProto())
    pool = descriptor_pool.Default()
    pool.AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(name))


MESSAGES = {
    "key": message_class("CustomerKey", {"id": "int32"}),
    "value": message_class("Customer", {"id": "int32", "city": "string"}),
}


def serialize(job: dict, side: str, value: object) -> bytes | None:
    context = SerializationContext(job["topic"], MessageField(side))
    if value is None:
        return None
    if job["format"] == "PROTOBUF":
        return ProtobufSerializer(MESSAGES[side], registry)(json_format.ParseDict(value, MESSAGES[side]()), context)
    schema = json.dumps(job[side])
    if job["format"] == "AVRO":
        return AvroSerializer(registry, schema)(value, context)
    return JSONSerializer(schema, registry)(value, context)


def deserialize(job: dict, side: str, data: bytes | None) -> object:
    context = SerializationContext(job["topic"], MessageField(side))
    if data is None:
        return None
    if job["format"] == "PROTOBUF":
        return json_format.MessageToDict(ProtobufDeserializer(MESSAGES[side], {}, registry)(data, context))
    if job["format"] == "AVRO":
        return AvroDeserializer(registry)(data, context)
    return JSONDeserializer(None, schema_registry_client=registry)(data, context)


def write(job: dict) -> None:
    producer = Producer(CLIENT)
    for key, value in job["records"]:
        producer.produce(job["topic"], serialize(job, "value", value), serialize(job, "key", key))
    assert producer.flush(60) == 0


def read(job: dict) -> None:
    consumer = Consumer({**CLIENT, "group.id": "judge", "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([TopicPartition(job["topic"], 0, OFFSET_BEGINNING)])
    records = []
    while (record := consumer.poll(60)).error() is None:
        records.append([deserialize(job, "key", record.key()), deserialize(job, "value", record.value())])
    consumer.close()
    print(json.dumps(records))


for each in json.loads(sys.argv[3]):
    (write if "records" in each else read)(each)
