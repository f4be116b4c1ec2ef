"""Nodes and clusters with the built-in schema registry, and requests to it."""

import base64
import contextlib
import http.client
import json
import struct

import cluster
import node
import process

TOPIC = "_schemas"


def avro_record(*fields, name="Order"):
    """With int fields. A field whose name ends with ? has a default."""
    return json.dumps(
        {
            "type": "record",
            "name": name,
            "fields": [
                {"name": field.rstrip("?"), "type": "int", **({"default": 0} if field.endswith("?") else {})}
                for field in fields
            ],
        }
    )


def framed(schema_id, payload=b"\2"):
    return struct.pack(">bi", 0, schema_id) + payload


class Registry:
    """One listener. `login` is (user, password), and `tls` an ssl.SSLContext."""

    def __init__(self, port, login=None, tls=None):
        self.port, self.tls = port, tls
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{port}"
        self.headers = {"Content-Type": "application/vnd.schemaregistry.v1+json"}
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(":".join(login).encode()).decode()

    def connect(self):
        if self.tls:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=30, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)

    def call(self, method, path, body=None, headers=None):
        """(status, JSON). A dict is sent as JSON, and any other body as it is."""
        with contextlib.closing(self.connect()) as connection:
            connection.request(
                method, path, json.dumps(body) if isinstance(body, dict) else body, self.headers | (headers or {})
            )
            response = connection.getresponse()
            return response.status, json.loads(response.read())

    def ok(self, method, path, body=None):
        status, answer = self.call(method, path, body)
        if status != 200:
            raise AssertionError(f"{method} {path}: {answer}")
        return answer

    def error(self, method, path, body=None, headers=None):
        """The error_code; 0 if the request succeeds."""
        status, answer = self.call(method, path, body, headers)
        return 0 if status == 200 else answer["error_code"]

    def register(self, subject, schema, **more):
        return self.ok("POST", f"/subjects/{subject}/versions", {"schema": schema, **more})["id"]


class RegistryNode(node.Node):
    """Has the built-in registry, unless the settings name an external one."""

    def __init__(self, folder=None, **settings):
        self.registry = Registry(process.free_port())
        own = (
            {} if "schema_registry_url" in settings else {"schema_registry_listener": f"127.0.0.1:{self.registry.port}"}
        )
        super().__init__(folder or process.workdir("registry"), settings={**own, "admin_listener": "off", **settings})


class RegistryCluster(cluster.Cluster):
    """The option is at the top of the file, so the nodes take consecutive ports. Each has its `registry`."""

    def __init__(self, nodes=3, controllers=0, **settings):
        first = process.free_ports(nodes + controllers)
        self.reserved = set(range(first, first + nodes + controllers))
        super().__init__(
            process.workdir("registry"),
            nodes,
            {"schema_registry_listener": f'"127.0.0.1:{first}"', **settings},
            controllers=controllers,
        )
        for place, member in enumerate([*self.controllers, *self.members]):
            member.registry = Registry(first + place)

    def fresh_port(self):
        self.ports |= self.reserved
        return super().fresh_port()

    @property
    def urls(self):
        return ",".join(member.registry.url for member in self.members)

    def registry_leader(self):
        """Waits until _schemas has three replicas in sync, so that its leader can be killed."""

        def leader():
            partitions = self.partitions(TOPIC)
            return partitions and len(partitions[0][2]) == 3 and partitions[0][0] > 0 and self.member(partitions[0][0])

        return process.wait_until(leader, 60, "three replicas of _schemas in sync", step_s=0.05)
