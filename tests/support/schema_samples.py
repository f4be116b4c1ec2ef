"""Small schemas, and a node with a schema registry that is used through the command line."""
import json
import pathlib

import console_api
import node
import process
from report import check_equal

MONEY = {"type": "record", "name": "Money", "namespace": "shop", "fields": [{"name": "cents", "type": "long"}]}


def order(*more_fields):
    return {"type": "record", "name": "Order", "namespace": "shop",
            "fields": [{"name": "id", "type": "long"}, {"name": "total", "type": "shop.Money"}, *more_fields]}


def an_order(number):
    return {"id": number, "total": {"cents": 100 * (number % 1000)}}


def troupe(*args, code=0, input=None, env=None):
    """(standard output, standard error)"""
    done = process.run([node.BINARY, *map(str, args)], 60, input and input.encode(), env)
    out, err = done.stdout.decode(errors="replace"), done.stderr.decode()
    check_equal(done.returncode, code, f"exit code of {args}: {out[-1500:]}{err}")
    return out, err


class SchemaCommands:
    """For a broker with a `folder` and an `address`."""

    def run(self, *args, **options):
        return troupe(*args, "--server", self.address, **options)

    def file(self, name, content):
        (self.folder / name).write_text(content if isinstance(content, str) else json.dumps(content))
        return self.folder / name

    def register(self, subject, schema, *args, suffix=".avsc"):
        return json.loads(self.run("schema", "register", subject, self.file("schema" + suffix, schema), *args, "--json")[0])

    def produce(self, topic, documents, *args, **options):
        return self.run("produce", topic, *args, input="".join(json.dumps(one) + "\n" for one in documents), **options)

    def consume(self, topic, *args):
        return [json.loads(line) for line in self.run("consume", topic, "--from-beginning", "-e", *args)[0].splitlines()]


class RegistryNode(SchemaCommands, node.Node):
    """Has the built-in registry, unless the settings name an external one."""

    def __init__(self, **settings):
        self.admin_port, self.registry_port = process.free_port(), process.free_port()
        self.url = f"http://127.0.0.1:{self.registry_port}"
        own = {} if "schema_registry_url" in settings else {"schema_registry_listener": f"127.0.0.1:{self.registry_port}"}
        super().__init__(pathlib.Path(process.workdir("schemas")),
                         settings={"admin_listener": f"127.0.0.1:{self.admin_port}", **console_api.SMALL_INTERNAL_TOPICS, **own, **settings})
