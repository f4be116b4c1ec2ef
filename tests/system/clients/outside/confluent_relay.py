"""Confluent's serializers as the other side of a C++ actor.

python_peer.py SERVERS REGISTRY_URL FOLDER_OF_PB2_MODULES
"""

import datetime
import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    SchemaRegistryClient,
    header_schema_id_serializer,
    prefix_schema_id_serializer,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

SERVERS, URL = sys.argv[1:3]
sys.path.insert(0, sys.argv[3])
from shop.order_pb2 import Basket  # noqa: E402

NOON = datetime.datetime(2024, 2, 29, 12, tzinfo=datetime.UTC)
# It lacks the actor's `items`, has a `coupon` that the actor lacks, and its id is an int.
AVRO = json.dumps(
    {
        "type": "record",
        "name": "shop.Order",
        "fields": [
            {"name": "note", "type": ["string", "null"]},
            {"name": "id", "type": "int"},
            {"name": "coupon", "type": "string"},
            {"name": "placed_at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
        ],
    }
)
JSON = json.dumps({"title": "Order", "type": "object", "properties": {"id": {"type": "integer"}}})


def protobuf_order(number):
    return Basket.Order(id=number, customer={"name": "Zoë"}, placed_at=NOON, items={"fig": -2}, note="")


def exchange(name, serializer, deserializer, sent, expected):
    """Sends one record with its schema id in front, and one with a GUID in a header."""
    producer = Producer({"bootstrap.servers": SERVERS})
    for place in (prefix_schema_id_serializer, header_schema_id_serializer):
        context = SerializationContext(f"{name}-in", MessageField.VALUE, [])
        value = serializer({"schema.id.serializer": place})(sent, context)
        producer.produce(context.topic, value, headers=context.headers)
    assert producer.flush(30) == 0
    consumer = Consumer({"bootstrap.servers": SERVERS, "group.id": "peer", "enable.auto.commit": False})
    consumer.assign([TopicPartition(f"{name}-out", 0, OFFSET_BEGINNING)])
    context = SerializationContext(f"{name}-out", MessageField.VALUE)
    got = [deserializer(record.value(), context) for record in consumer.consume(2, 30)]
    assert got == [expected] * 2, f"{name}: {got}"
    consumer.close()


def main():
    registry = SchemaRegistryClient({"url": URL})
    exchange(
        "avro",
        lambda conf: AvroSerializer(registry, AVRO, conf=conf),
        AvroDeserializer(registry),
        {"id": 1, "note": "Zoë", "coupon": "x", "placed_at": NOON},
        {"id": 1001, "note": "Zoë", "items": {}, "placed_at": NOON},
    )
    exchange(
        "json",
        lambda conf: JSONSerializer(JSON, registry, conf=conf),
        JSONDeserializer(None, schema_registry_client=registry),
        {"id": 2, "coupon": "x"},
        {"id": 1002, "note": ""},
    )
    exchange(
        "protobuf",
        lambda conf: ProtobufSerializer(Basket.Order, registry, conf),
        ProtobufDeserializer(Basket.Order, {}, registry),
        protobuf_order(3),
        protobuf_order(1003),
    )
    ids = {registry.get_latest_version(f"protobuf-{end}-value").schema_id for end in ("in", "out")}
    assert len(ids) == 1, f"one .proto file has the ids {ids} in Python and C++"


main()
