"""A node with one listener of each security protocol, and the requests that tests of secure connections need."""

import pathlib
import struct

import node
import process
import tls_files
import wire

SASL_HANDSHAKE, CREATE_ACLS, SASL_AUTHENTICATE, ALTER_CLIENT_QUOTAS, ALTER_SCRAM_CREDENTIALS = 17, 30, 36, 49, 51
USER, PASSWORD = "alice", "correct-horse"
TOPIC, CLUSTER, READ, DESCRIBE = 2, 4, 3, 8
DENY, ALLOW = 2, 3


def sized(data):
    return struct.pack(">i", len(data)) + data


def log_in(connection, password=PASSWORD, user=USER):
    """SASL/PLAIN; the error code."""
    return connection.call(SASL_HANDSHAKE, 1, wire.string("PLAIN")).number("h") or connection.call(
        SASL_AUTHENTICATE, 1, sized(f"\0{user}\0{password}".encode())
    ).number("h")


def set_quota(broker, entity_type, name, key, value):
    one = struct.pack(">i", 1)
    with broker.connect() as connection:
        response = connection.call(
            ALTER_CLIENT_QUOTAS,
            0,
            one
            + one
            + wire.string(entity_type)
            + wire.string(name)
            + one
            + wire.string(key)
            + struct.pack(">d??", value, False, False),
        )
    response.take(8)
    if response.number("h"):
        raise AssertionError(response.string())


def client_properties(protocol, authority, mechanism="SCRAM-SHA-256"):
    """For librdkafka."""
    return {
        "security.protocol": protocol,
        "ssl.ca.location": authority.file,
        "sasl.mechanism": mechanism,
        "sasl.username": USER,
        "sasl.password": PASSWORD,
    }


class SecureNode(node.Node):
    """`port` is PLAINTEXT, `ports` has the others, and `admin_port` is HTTPS."""

    def __init__(self, **settings):
        folder = pathlib.Path(process.workdir("secure"))
        (folder / "password").write_text(PASSWORD)
        self.authority = tls_files.Authority()
        self.certificate = self.authority.issue("server")
        self.ports = {protocol: process.free_port() for protocol in ("SSL", "SASL_PLAINTEXT", "SASL_SSL")}
        super().__init__(
            folder,
            settings={
                "ssl_certificate_file": self.certificate,
                "ssl_ca_file": self.authority.file,
                "bootstrap_user": USER,
                "bootstrap_password_file": folder / "password",
                "admin_listener": f"127.0.0.1:{process.free_port()},tls",
                **settings,
            },
        )

    def argv(self):
        return super().argv() + [f"--listen={protocol}://127.0.0.1:{port}" for protocol, port in self.ports.items()]

    def start(self):
        super().start()
        process.wait_until(lambda: "node: ready" in self.log_text(), 20, "all listeners")
        return self

    def connect_to(self, protocol, context=None):
        connection = wire.Connection(self.ports[protocol])
        if protocol.endswith("SSL"):
            connection.socket = (context or self.authority.context()).wrap_socket(
                connection.socket, server_hostname="127.0.0.1"
            )
        return connection

    def allow(self, user, operation, resource, name, permission=ALLOW):
        literal = 3
        with self.connect() as connection:
            connection.call(
                CREATE_ACLS,
                1,
                struct.pack(">ib", 1, resource)
                + wire.string(name)
                + bytes([literal])
                + wire.string(f"User:{user}")
                + wire.string("*")
                + bytes([operation, permission]),
            )

    def delete_user(self, as_itself=False):
        with self.connect_to("SASL_PLAINTEXT") if as_itself else self.connect() as connection:
            if as_itself:
                log_in(connection)
            for mechanism in (1, 2):  # one deletion and no upsertion, in the flexible encoding
                connection.call(
                    ALTER_SCRAM_CREDENTIALS, 0, bytes([0, 2, len(USER) + 1, *USER.encode(), mechanism, 0, 1, 0])
                )
