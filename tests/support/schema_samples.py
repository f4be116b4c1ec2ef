"""Small schemas, and a node with a schema registry that is used through the command line."""

import json

import console_api
import process
from schema_registry import RegistryNode

MONEY = {"type": "record", "name": "Money", "namespace": "shop", "fields": [{"name": "cents", "type": "long"}]}


def order(*more_fields):
    return {
        "type": "record",
        "name": "Order",
        "namespace": "shop",
        "fields": [{"name": "id", "type": "long"}, {"name": "total", "type": "shop.Money"}, *more_fields],
    }


def an_order(number):
    return {"id": number, "total": {"cents": 100 * (number % 1000)}}


class SchemaCommands:
    """For a node."""

    def file(self, name, content):
        (self.folder / name).write_text(content if isinstance(content, str) else json.dumps(content))
        return self.folder / name

    def register(self, subject, schema, *args, suffix=".avsc"):
        return self.run("schema", "register", subject, self.file("schema" + suffix, schema), *args, "--json").json

    def produce_json(self, topic, documents, *args, **options):
        return self.produce(topic, map(json.dumps, documents), *args, **options)


class SchemaNode(SchemaCommands, RegistryNode):
    def __init__(self, **settings):
        super().__init__(
            admin_listener=f"127.0.0.1:{process.free_port()}", **console_api.SMALL_INTERNAL_TOPICS, **settings
        )
