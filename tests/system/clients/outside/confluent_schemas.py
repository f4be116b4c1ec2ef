"""confluent-kafka's serializers. See ../schemas.py for the arguments and commands."""

import pathlib
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

BROKERS, URLS, FOLDER, DESCRIPTORS = sys.argv[1:]
ORDER = {"id": 7, "customer": {"name": "Zoë"}}
Order = message_factory.GetMessages(
    descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(DESCRIPTORS).read_bytes()).file
)["shop.Order"]
SETTINGS = {"url": URLS, "retries.wait.ms": 50}
registry = SchemaRegistryClient(SETTINGS)
producer = Producer({"bootstrap.servers": BROKERS, "enable.idempotence": True})


def order_schema(kind, extension, reference):
    subject = f"customer.{extension}"
    customer = Schema(pathlib.Path(FOLDER, subject).read_text(), kind)
    registry.register_schema(subject, customer)
    version = registry.lookup_schema(subject, customer).version
    return Schema(
        pathlib.Path(FOLDER, f"order.{extension}").read_text(), kind, [SchemaReference(reference, subject, version)]
    )


def write(suffix, place="prefix"):
    conf = {"schema.id.serializer": header_schema_id_serializer} if place == "header" else {}
    serializers = {
        "avro": (AvroSerializer(registry, order_schema("AVRO", "avsc", "shop.Customer"), conf=conf), ORDER),
        "json": (JSONSerializer(order_schema("JSON", "json", "customer.json"), registry, conf=conf), ORDER),
        "protobuf": (ProtobufSerializer(Order, registry, conf), json_format.ParseDict(ORDER, Order())),
    }
    errors = []
    for kind, (serializer, value) in serializers.items():
        context = SerializationContext(f"{kind}-{suffix}", MessageField.VALUE, [])
        producer.produce(
            context.topic,
            serializer(value, context),
            headers=context.headers,
            on_delivery=lambda error, _: errors.append(error),
        )
    producer.flush(60)
    assert errors == [None] * 3, errors


def read(suffix, count):
    fresh = SchemaRegistryClient(SETTINGS)
    deserializers = {
        "avro": AvroDeserializer(fresh),
        "json": JSONDeserializer(None, schema_registry_client=fresh),
        "protobuf": ProtobufDeserializer(Order, schema_registry_client=fresh),
    }
    consumer = Consumer({"bootstrap.servers": BROKERS, "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(f"{kind}-{suffix}", 0, 0) for kind in deserializers])
    records = consumer.consume(3 * int(count), 60)
    assert len(records) == 3 * int(count), records
    for record in records:
        context = SerializationContext(record.topic(), MessageField.VALUE, record.headers())
        value = deserializers[record.topic().split("-")[0]](record.value(), context)
        assert (value if isinstance(value, dict) else json_format.MessageToDict(value)) == ORDER, value
    consumer.close()


for line in sys.stdin:
    command, *arguments = line.split()
    {"write": write, "read": read}[command](*arguments)
    print("ok", flush=True)
