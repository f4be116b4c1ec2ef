"""The brokers that librdkafka's tests expect. Tests with the same setup share a cluster."""

import collections
import contextlib
import json
import pathlib
import re

import cluster
import clusters
import node
import process
import secure_node
import tls_files
from suite_build import must

Setup = collections.namedtuple("Setup", "address scenario properties env")
# 0081 deletes all ACLs and changes broker configs, so it has a cluster to itself.
PATTERNS = {
    "noautocreate": "0045_subscribe_update_|0107|0111",
    "admin": "0081",
    "acls": "0109|0115|0119",
    "SSL": "0097",
    "SASL_PLAINTEXT": "0135|0142",
    "default": "",
}
SECURE = ("SSL", "SASL_PLAINTEXT")
NEED_THREE_NODES = "0098|0101|0103|0107|0111|0135|0142"


def setup_of(test):
    return next(name for name, pattern in PATTERNS.items() if re.match(pattern, test))


def can_run(test, nodes):
    return (nodes == 3 or not re.match(NEED_THREE_NODES, test)) and (
        setup_of(test) not in SECURE or (node.PEER, nodes) == ("troupe", 3)
    )


def tls_setup():
    """Node options, client properties and the environment of test 0097, which loads its key in every format.

    Where a certificate is required, the test expects the alert numbers of Java's TLS stack, so it is only requested.
    """
    authority, password = tls_files.Authority(), "test-password"
    client = authority.issue("client")
    conversions = {
        "SSL_pub_pem": ["x509", "-in", client],
        "SSL_pub_der": ["x509", "-in", client, "-outform", "DER"],
        "SSL_priv_pem": ["pkey", "-in", client],
        "SSL_priv_der": ["pkey", "-in", client, "-outform", "DER"],
        "SSL_all_cas_pem": ["x509", "-in", authority.file],
        "SSL_ca_der": ["x509", "-in", authority.file, "-outform", "DER"],
        "SSL_pkcs": ["pkcs12", "-export", "-in", client, "-certfile", authority.file, "-passout", f"pass:{password}"],
    }
    env = {name: str(authority.folder / name) for name in conversions}
    for name, arguments in conversions.items():
        must(["openssl", *arguments, "-out", env[name]], 30)
    return (
        {
            "ssl_certificate_file": str(authority.issue("server")),
            "ssl_ca_file": str(authority.file),
            "ssl_client_auth": "requested",
        },
        {
            "ssl.ca.location": authority.file,
            "ssl.certificate.location": env["SSL_pub_pem"],
            "ssl.key.location": env["SSL_priv_pem"],
            "ssl.key.password": password,
        },
        {**env, "SSL_password": password, "SSL_client_auth": "requested"},
    )


def sasl_setup(folder):
    (folder / "password").write_text(secure_node.PASSWORD)
    return (
        {
            "bootstrap_user": secure_node.USER,
            "bootstrap_password_file": str(folder / "password"),
            "connections_max_reauth_ms": 10_000,
        },
        {"sasl.mechanism": "SCRAM-SHA-256", "sasl.username": secure_node.USER, "sasl.password": secure_node.PASSWORD},
        {},
    )


def add_listeners(brokers, protocol):
    """Gives every node a second listener and returns their addresses."""
    text, addresses = brokers.file.read_text(), []
    for member in brokers.members:
        port = brokers.fresh_port()
        text = text.replace(
            f'listen = "{member.address}"',
            f'listeners = [{{port = {member.port}}}, {{port = {port}, protocol = "{protocol}"}}]',
        )
        addresses.append(f"127.0.0.1:{port}")
    brokers.file.write_text(text)
    return ",".join(addresses)


def make_brokers(folder, nodes, settings):
    if nodes == 1:
        return node.broker(folder, settings=settings)
    if node.PEER == "kafka":
        brokers = clusters.make("kafka", folder)
        for member in brokers.members:
            member.settings = {
                **settings,
                "broker_rack": f"RACK{member.number}",
                "replica_selector_class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
            }
        return brokers
    brokers = cluster.Cluster(folder, nodes, settings)
    for member in brokers.members:
        member.lines = [f'rack = "RACK{member.node_id}"']
    brokers.write()
    return brokers


@contextlib.contextmanager
def started(name, nodes):
    folder = pathlib.Path(process.workdir(f"compat-{name}"))
    options, properties, env = tls_setup() if name == "SSL" else sasl_setup(folder) if name in SECURE else ({}, {}, {})
    options |= {
        "num_partitions": 4,
        "default_replication_factor": nodes,
        "auto_create_topics_enable": name != "noautocreate",
        "group_initial_rebalance_delay_ms": 3000,
        "group_share_min_record_lock_duration_ms": 1000,
    }
    settings = {key: json.dumps(value) for key, value in options.items()}
    if name in ("admin", "acls"):
        settings |= (node.Kafka if node.PEER == "kafka" else node.Node).open_authorizer
    brokers = make_brokers(folder, nodes, settings)
    members, address = brokers.members if nodes > 1 else [brokers], brokers.address
    if name in SECURE:
        address, properties["security.protocol"] = add_listeners(brokers, name), name
    try:
        brokers.start()
        yield Setup(address, name if name == "noautocreate" else "default", properties, env)
        for member in members:
            if not member.alive():
                raise SystemExit(f"compat: a node ended: {member.log_text()[-1500:]}")
    finally:
        for member in members:
            member.kill()
