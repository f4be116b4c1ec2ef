"""The wheel as a user's tests see it. dist.sh runs this with pytest-xdist, in a new venv outside the checkout."""

import ctypes
import json
import os
import pathlib
import select
import signal
import socket
import subprocess
import sys
import threading
import urllib.request

import pytest
import troupe
from confluent_kafka import Consumer, Producer

pytestmark = pytest.mark.troupe(options={"num.partitions": 2})


def produce(servers, *values):
    errors = []
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True, "message.max.bytes": 20 << 20})
    for value in values:
        producer.produce("orders", value, partition=0, on_delivery=lambda error, _: errors.append(error))
    producer.flush(60)
    assert errors == [None] * len(values)


def consume(servers, count):
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "test", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    values = [message.value() for message in consumer.consume(count, 60)]
    consumer.close()
    return values


def test_the_command_and_the_types_are_installed():
    command = pathlib.Path(sys.executable).with_name("troupe")
    assert subprocess.check_output([command, "--version"]).startswith(b"troupe ")
    assert subprocess.run([command, "--no-such-flag"], capture_output=True).returncode == 2
    assert pathlib.Path(troupe.__file__).with_name("py.typed").exists()


def test_a_node_is_small(troupe_node):
    produce(troupe_node.bootstrap_servers, b"one")
    assert consume(troupe_node.bootstrap_servers, 1) == [b"one"]
    troupe_node.stop()
    assert "node: stopped" in troupe_node.log_tail()
    assert sum(path.stat().st_blocks * 512 for path in troupe_node.log_file.parent.rglob("*")) < 10e6
    with pytest.raises(troupe.TroupeError, match="schema_registry=True"):
        _ = troupe_node.schema_registry_url


@pytest.mark.troupe(options={"message_max_bytes": "20MiB"})
def test_records_larger_than_the_journal_survive_a_crash(troupe_node):
    values = [os.urandom(size) for size in (10, (2 << 20) - 9000, 2 << 20, 17 << 20, 10)]
    for value in values:
        produce(troupe_node.bootstrap_servers, value)
    troupe_node.kill()
    with socket.socket() as other, pytest.raises(OSError, match="in use"):
        other.bind(("127.0.0.1", int(troupe_node.bootstrap_servers.split(":")[1])))
    troupe_node.start()
    assert consume(troupe_node.bootstrap_servers, len(values)) == values
    assert len(json.loads(troupe_node.run("topic", "describe", "orders", "--json"))["partitions"]) == 2


def test_failover(troupe_cluster):
    troupe_cluster.run("topic", "create", "orders")
    for value in (b"one", b"two"):
        leader = troupe_cluster.leader("orders")
        leader.kill()
        assert troupe_cluster.leader("orders") is not leader
        produce(troupe_cluster.bootstrap_servers, value)
        leader.start()
    troupe_cluster.kill()
    troupe_cluster.start()
    assert consume(troupe_cluster.bootstrap_servers, 2) == [b"one", b"two"]


@pytest.mark.troupe(schema_registry=True)
def test_the_schema_registry(troupe_node, troupe_cluster):
    for target in (troupe_node, troupe_cluster):
        request = urllib.request.Request(
            f"{target.schema_registry_url}/subjects/orders-value/versions",
            json.dumps({"schema": '"int"'}).encode(),
            {"Content-Type": "application/json"},
        )
        with urllib.request.urlopen(request, timeout=60) as response:
            assert json.load(response)["id"] == 1


@pytest.mark.troupe(http_listener=True)
def test_the_http_listener(troupe_node, troupe_cluster):
    for target in (troupe_node, troupe_cluster):
        target.run("topic", "create", "orders", "--partitions", "1")
        with urllib.request.urlopen(f"{target.http_url}/topics/orders", b"one", timeout=60) as response:
            assert json.load(response) == {"offsets": [{"partition": 0, "offset": 0}]}


def test_a_failed_start_shows_the_log_and_leaves_nothing(tmp_path):
    cluster = troupe.Cluster(3, options={"num_partitons": 3}, directory=tmp_path)
    with pytest.raises(troupe.TroupeError, match=r"(?s)status 2.*num_partitons"), cluster:
        pass
    assert [node.pid for node in cluster.nodes] == [None] * 3
    assert list(tmp_path.iterdir()) == []


def test_a_failed_test_shows_the_log(tmp_path):
    (tmp_path / "test_it.py").write_text("def test_it(troupe_node): assert False")
    done = subprocess.run([sys.executable, "-m", "pytest"], cwd=tmp_path, capture_output=True, text=True)
    assert "node: ready" in done.stdout


def test_a_node_outlives_its_thread_and_ignores_the_users_variables(monkeypatch):
    monkeypatch.setenv("TROUPE_NUM_PARTITIONS", "many")
    with troupe.Cluster() as cluster:
        cluster.kill()
        thread = threading.Thread(target=cluster.start)
        thread.start()
        thread.join()
        produce(cluster.bootstrap_servers, b"one")


def test_nodes_end_with_a_killed_process_that_has_forked():
    script = "import os, troupe; c = troupe.Cluster(); c.start(); os.fork() and print(c.nodes[0].pid); os.read(0, 1)"
    with subprocess.Popen([sys.executable, "-uc", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as owner:
        node = ctypes.CDLL(None).pidfd_open(int(owner.stdout.readline()), 0)  # portable builds of Python lack it
        assert not select.select([node], [], [], 0)[0]
        owner.send_signal(signal.SIGKILL)
        assert select.select([node], [], [], 60)[0]


def test_commands_log_in_and_stay_in_their_cluster(troupe_node, tmp_path):
    file, password = tmp_path / "shop.toml", tmp_path / "password"
    file.write_text(f'[[node]]\nlisten = "{troupe_node.bootstrap_servers}"\n[[topic]]\nname = "orders"\n')
    password.write_text("secret\n")
    options = {"security_protocol": "SASL_PLAINTEXT", "bootstrap_user": "a", "bootstrap_password_file": password}
    with troupe.Cluster(options={**options, "authorizer_enable": True, "super_users": ["User:a", "User:b"]}) as own:
        own.run("apply", file, "--prune", "--yes")
        assert own.run("topic", "list", "--config", file) == "orders\n"
    assert troupe_node.run("topic", "list") == ""
    assert troupe_node.admin_url.removeprefix("http://") in troupe_node.run("status", "--json")
