"""Python's clients against a server: see main.ts."""

import asyncio
import json
import sys

name, url, broker = sys.argv[1:]
OWN = f"of_{name}"
CREATE = f"CREATE STREAM {OWN} (n INT) WITH (kafka_topic='{OWN}', value_format='JSON', partitions=1);"
PULL = "SELECT * FROM zones WHERE zone = 'a';"
PUSH = f"SELECT n FROM {OWN} EMIT CHANGES"


def same(actual, expected):
    assert actual == expected, f"{actual!r} is not {expected!r}"


def ng():
    from ksql import KSQLAPI, utils

    client = KSQLAPI(url, timeout=60)
    client.ksql(CREATE)
    assert OWN.upper() in utils.get_all_streams(client)
    assert client.get_properties()
    same(utils.get_stream_info(client, "nothing"), None)
    same([each["status"] for each in client.inserts_stream(OWN, [{"n": 1}, {"n": 2}])], ["ok", "ok"])
    same(list(client.query(PULL, use_http2=True, parse=True)), [{"ZONE": "a", "TOTAL": 5}])
    older = json.loads("".join(client.query(f"{PUSH} LIMIT 1")))
    same(older[1:], [{"row": {"columns": [1]}}, {"finalMessage": "Limit Reached"}])
    pushed = client.query(PUSH, use_http2=True)
    head, first = json.loads(next(pushed)), json.loads(next(pushed))
    same(first, [1])
    assert client.close_query(head["queryId"])
    utils.drop_stream(client, OWN)
    assert OWN.upper() not in utils.get_all_streams(client)


def ksqldb():
    from ksqldb import KSQLdbClient

    client = KSQLdbClient(url)
    same(client.ksql(CREATE)[0]["commandStatus"]["status"], "SUCCESS")
    assert client.get_properties()
    same(client.inserts_stream(OWN, [{"n": 1}]), [{"status": "ok", "seq": 0}])
    same(client.query_sync(PULL, timeout=60)[-1], ["a", 5])

    async def push():
        items = []
        async for item in client.query_async(f"{PUSH};", timeout=60):
            items.append(item)
            if len(items) == 2:
                assert client.close_query(items[0]["queryId"])
        return items[1:]

    same(asyncio.run(push()), [[1]])


def dbapi():
    """By its client alone: its cursors need a grammar file that the package leaves out."""
    from jetblack_ksql_dbapi import AsyncKsqlDbClient

    async def ask(client):
        same((await client.info())["KsqlServerInfo"]["serverStatus"], "RUNNING")
        assert (await client.healthcheck())["isHealthy"]
        [made] = await client.ksql(CREATE, timeout=60)
        same((await client.queury_status(made["commandId"]))["status"], "SUCCESS")
        await client.ksql(
            f"INSERT INTO {OWN} VALUES (${{n}});",
            session_variables={"n": "1"},
            command_sequence_number=made["commandSequenceNumber"],
        )
        same([each["status"] async for each in client.inserts_stream(OWN, [{"n": 2}])], ["ok"])
        same([row async for row in client.query_stream(PULL)], [{"ZONE": "a", "TOTAL": 5}])
        same([row["N"] async for row in client.query_stream(f"{PUSH} LIMIT 2;")], [1, 2])
        await client.close()

    asyncio.run(ask(AsyncKsqlDbClient(url)))


def serializers():
    """What they write SQL reads by the schema alone, and they read what SQL writes."""
    from urllib.request import urlopen

    from confluent_kafka import Consumer, Producer, TopicPartition
    from confluent_kafka.schema_registry import SchemaRegistryClient
    from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
    from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
    from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
    from confluent_kafka.serialization import SerializationContext
    from google.protobuf.api_pb2 import Mixin

    registry = SchemaRegistryClient({"url": url})
    names = ["name", "root"]
    avro = json.dumps({"type": "record", "name": "Part", "fields": [{"name": n, "type": "string"} for n in names]})
    plain = json.dumps({"title": "Part", "type": "object", "properties": {n: {"type": "string"} for n in names}})
    producer = Producer({"bootstrap.servers": broker})
    consumer = Consumer({"bootstrap.servers": broker, "group.id": OWN})

    def read_at(topic, offset, read):
        consumer.assign([TopicPartition(topic, 0, offset)])
        return read(consumer.poll(60).value(), SerializationContext(topic, "value"))

    def ask(path, text):
        return json.load(urlopen(f"{url}/{path}", json.dumps({"ksql": text}).encode(), 60))

    for form, more, make, write, read in [
        ("AVRO", "", dict, AvroSerializer(registry, avro), AvroDeserializer(registry)),
        ("JSON_SR", "", dict, JSONSerializer(plain, registry), JSONDeserializer(plain)),
        (
            "PROTOBUF",
            ", value_schema_full_name='google.protobuf.Mixin'",
            Mixin,
            ProtobufSerializer(Mixin, registry),
            ProtobufDeserializer(Mixin),
        ),
    ]:
        topic = f"in_{form}"
        producer.produce(topic, write(make(name="a", root="b"), SerializationContext(topic, "value")))
        producer.flush()
        ask("ksql", f"CREATE STREAM {topic} WITH (kafka_topic='{topic}', value_format='{form}'{more});")
        ask("ksql", f"INSERT INTO {topic} VALUES ('c', 'd');")
        same(ask("query", f"SELECT * FROM {topic};")[1]["row"]["columns"], ["a", "b"])
        same(read_at(topic, 1, read), make(name="c", root="d"))
        same(registry.get_versions(f"{topic}-value"), [1])
    ask("ksql", "CREATE STREAM made WITH (value_format='AVRO') AS SELECT name, ARRAY[1.5] AS x FROM in_PROTOBUF;")
    same(read_at("MADE", 0, AvroDeserializer(registry)), {"NAME": "a", "X": [1.5]})


globals()[name]()
