"""Every call of python-schema-registry-client, and its serializers. The argument is the registry's URL."""

import asyncio
import sys

from schema_registry.client import AsyncSchemaRegistryClient, SchemaRegistryClient
from schema_registry.client.schema import AvroSchema, JsonSchema
from schema_registry.serializers import AvroMessageSerializer, JsonMessageSerializer


def client():
    """A new one has nothing cached."""
    return SchemaRegistryClient(sys.argv[1])


def avro(kind):
    return AvroSchema({"type": "record", "name": "Order", "fields": [{"name": "id", "type": kind}]})


def json(kind):
    return JsonSchema({"type": "object", "properties": {"id": {"type": kind}}})


for subject, serializer, (first, wider, incompatible) in (
    ("avro-value", AvroMessageSerializer, map(avro, ("int", "long", "string"))),
    ("json-value", JsonMessageSerializer, map(json, ("integer", "number", "string"))),
):
    record = serializer(client()).encode_record_with_schema(subject, first, {"id": 7})
    assert serializer(client()).decode_message(record) == {"id": 7}
    assert client().check_version(subject, first).version == 1
    assert client().check_version(subject, wider) is None
    assert client().test_compatibility(subject, wider)
    assert not client().test_compatibility(subject, incompatible)
    schema_id = asyncio.run(AsyncSchemaRegistryClient(sys.argv[1]).register(subject, wider))
    assert client().get_schema(subject).schema_id == schema_id
    assert client().get_by_id(schema_id).raw_schema == wider.raw_schema
    assert [(one.subject, one.version) for one in client().get_schema_subject_versions(schema_id)] == [(subject, 2)]
    assert client().update_compatibility("FULL", subject)
    assert (client().get_compatibility(subject), client().get_compatibility()) == ("FULL", "BACKWARD")
    assert (client().get_subjects(), client().get_versions(subject)) == ([subject], [1, 2])
    assert (client().delete_version(subject), client().delete_subject(subject)) == (2, [1])
