"""Serializers with the built-in schema registry: Avro, JSON Schema and Protobuf, each with a reference, on topics that
validate ids.

A client's program takes BROKERS, URLS, the folder of the schemas and their descriptor set. It prints "ok" after each
command:

  write SUFFIX [header]   registers the schemas, and writes an order to avro-SUFFIX, json-SUFFIX and protobuf-SUFFIX
  read SUFFIX COUNT       reads that many from each, fetching their schemas anew
"""

import subprocess

import process
from libraries import HERE, go_binary, npm_program
from packages import environment
from report import check, check_equal
from schema_registry import RegistryCluster, RegistryNode

FORMATS = ("avro", "json", "protobuf")


def confluent_schemas_python():
    return environment("confluent-schemas", ["confluent-kafka[avro,protobuf,json,schemaregistry]==2.16.2"])


CLIENTS = {
    "confluent_kafka": lambda: [confluent_schemas_python(), HERE / "confluent_schemas.py"],
    "confluent_js": lambda: npm_program(
        "js-schemas", ["@confluentinc/schemaregistry@1.10.1", "kafkajs@2.2.4"], HERE / "confluent_schemas.js"
    ),
    "franz_go": lambda: [go_binary("franzgo")],
}


class Client:
    def __init__(self, name, brokers, urls):
        self.name, self.done = name, 0
        self.output, self.errors, descriptors = (
            brokers.folder / f"{name}.{extension}" for extension in ("out", "err", "pb")
        )
        made = process.run(["protoc", "--include_imports", f"-I{HERE / 'schemas'}", f"-o{descriptors}", "order.proto"])
        check_equal(made.returncode, 0, made.stderr.decode())
        self.process = process.launch(
            [*CLIENTS[name](), brokers.address, urls, HERE / "schemas", descriptors],
            self.output,
            stdin=subprocess.PIPE,
            errors_path=self.errors,
        )

    def run(self, command):
        self.process.stdin.write(f"{command}\n".encode())
        self.process.stdin.flush()
        self.done += 1

        def is_done():
            check(self.process.poll() is None, f"{self.name}: {command}: {self.errors.read_text()[-2000:]}")
            return self.output.read_text().split().count("ok") == self.done

        process.wait_until(is_done, 90, f"{self.name}: {command}")


def across_a_failover(*names):
    """The clients read each other's records. They know the registry's leader first, and it is killed between two
    rounds."""
    with RegistryCluster(group_initial_rebalance_delay_ms=0, offsets_topic_num_partitions=3) as brokers:
        for topic in (f"{kind}-{suffix}" for kind in FORMATS for suffix in ("before", "after", "header")):
            brokers.create_topic(topic, configs={"confluent.value.schema.validation": "true"})
        brokers.members[0].registry.ok("PUT", "/config", {"compatibility": "FULL"})
        leader = brokers.registry_leader()
        others = [member for member in brokers.members if member is not leader]
        clients = [
            Client(name, brokers, ",".join(member.registry.url for member in [leader, *others])) for name in names
        ]
        try:
            for client in clients:
                client.run("write before")
            leader.kill()
            for client in clients:
                client.run("write after")
            for client in clients:
                client.run(f"read before {len(clients)}")
                client.run(f"read after {len(clients)}")
                if client.name == "confluent_kafka":
                    client.run("write header header")
                    client.run("read header 1")
        finally:
            for client in clients:
                client.process.kill()
        stored = others[0].registry.ok("GET", "/schemas")
        check_equal(
            len({one["id"] for one in stored}), 2 * len(FORMATS), f"ids, however clients spell the schemas: {stored}"
        )


def python_schema_registry_client(_):
    python = environment("schema-registry-client", ["python-schema-registry-client==2.6.1"])
    with RegistryNode() as broker:
        # Isolated, because tests/support has a module with the name of its package.
        done = process.run([python, "-I", HERE / "python_registry_client.py", broker.registry.url], 120)
        check_equal(done.returncode, 0, done.stderr.decode()[-2000:])


def add_cases(cases):
    cases.add("schemas_python_registry_client", python_schema_registry_client)
    cases.add("schemas_confluent_kafka", lambda _: across_a_failover("confluent_kafka"))
    cases.add("schemas_all_clients", lambda _: across_a_failover(*CLIENTS))
