"""C++ codecs against real registries: one that hangs, and one that requires TLS, a login and ACLs."""

import json

import node
import process
from fault_proxy import Proxy
from relay_program import PROGRAM, apply, topology
from report import Cases, check, check_equal, main
from schema_registry import RegistryNode
from secure_node import PASSWORD, TOPIC, USER, SecureNode

cases = Cases("typed-records")
WRITE, ALL, GROUP, TRANSACTIONAL_ID = 4, 2, 3, 5
QUICK = {
    "offsets_topic_num_partitions": 1,
    "transaction_state_log_num_partitions": 1,
    "group_initial_rebalance_delay_ms": 0,
}


def write_order(address, topic, number, properties="/dev/null"):
    """The error, or nothing."""
    done = process.run([PROGRAM, "write", address, properties, topic, str(number)], 60)
    check_equal(done.returncode != 0, bool(done.stderr), "an exit code that matches the output")
    return done.stderr.decode()


def values(broker, topic):
    return broker.consume(topic, "-f", r"%S\n", code=None).stdout.split()


def await_status(broker, text):
    def status():
        return json.dumps(broker.command("actor", "describe", "avro"))

    try:
        process.wait_until(lambda: text in status(), 30, f"the actor to show '{text}'", 0.1)
    except process.DeadlineExceeded as late:
        raise AssertionError(f"{late}: {status()}") from None


@cases.case
def a_registry_that_hangs_costs_no_attempt():
    with RegistryNode() as outside, Proxy(outside.registry.port) as proxy:
        urls = f"http://127.0.0.1:{process.free_port()},http://127.0.0.1:{proxy.port}"
        broker = node.Node(process.workdir("typed"), settings={"schema_registry_url": urls, **QUICK})
        broker.binary = PROGRAM
        with broker:
            broker.create_topic("avro-in")
            check_equal(
                write_order(broker.address, "avro-in", 1), "", "a producer that asks the broker for the registry"
            )
            proxy.hang()
            apply(broker.folder, broker.address, topology(["avro"], handler_timeout_ms=2000, max_attempts=1))
            await_status(broker, "it has not responded yet")
            proxy.latency_s = 0.3  # longer than a handler waits
            proxy.heal()
            process.wait_until(lambda: values(broker, "avro-out"), 30, "the relayed order", 0.1)
            check_equal(values(broker, "invalid"), [], "dead letters")
            check("timed out" not in broker.log_text(), broker.log_text())
            check_equal(broker.stop(), 0, "exit code")


@cases.case
def clients_and_actors_use_their_own_logins():
    broker = SecureNode(
        schema_registry_listener=f"127.0.0.1:{process.free_port()},tls",
        authorizer_enable="true",
        super_users="User:ANONYMOUS",
        **QUICK,
    )
    broker.binary = PROGRAM
    with broker:
        for resource, name in ((TOPIC, "avro-in"), (TOPIC, "invalid"), (GROUP, "avro"), (TRANSACTIONAL_ID, "*")):
            broker.allow("clerk", ALL, resource, name)
        apply(broker.folder, broker.address, topology(["avro"], principal="User:clerk"))
        properties = broker.folder / "client.properties"
        properties.write_text(
            f"security.protocol=SASL_SSL\nssl.ca.location={broker.authority.file}\nsasl.mechanism=SCRAM-SHA-256\n"
            f"sasl.username={USER}\nsasl.password={PASSWORD}\n"
        )

        def write():
            return write_order(f"127.0.0.1:{broker.ports['SASL_SSL']}", "avro-in", 1, properties)

        check("the codec's schema under subject 'avro-in-value'" in (refusal := write()), refusal)
        broker.allow(USER, WRITE, TOPIC, "avro-in")
        process.wait_until(lambda: not write(), 20, "the producer's ACL to apply")
        broker.allow("clerk", WRITE, TOPIC, "avro-out")
        process.wait_until(lambda: values(broker, "avro-out"), 30, "the relayed order", 0.1)
        check_equal(values(broker, "invalid"), [], "dead letters")


@cases.case
def a_cluster_without_a_registry_says_so():
    with node.Node(process.workdir("typed")) as broker:
        check(
            "set the node option schema_registry_listener" in (refusal := write_order(broker.address, "t", 1)), refusal
        )


if __name__ == "__main__":
    main(cases)
