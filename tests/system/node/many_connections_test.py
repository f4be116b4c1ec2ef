"""Connections that do nothing cost nothing, and do not keep others out."""

import contextlib
import time

import login_storm
import monitored
import node
import process
import secure_node
import wire
from report import Cases, check, check_equal, main

cases = Cases("many_connections")
CLIENTS = 200


def metric(broker, name):
    return sum(monitored.values([broker], name))


def await_sleep(broker):
    """Returns the number of wake-ups once a tick of the listener has passed without one."""

    def settled():
        before = metric(broker, "troupe_kafka_connection_wakeups_total")
        time.sleep(1.2)
        return before if before == metric(broker, "troupe_kafka_connection_wakeups_total") else 0

    return process.wait_until(settled, 60, "the connections to sleep")


@cases.background
def metadata_wakes_only_the_connections_that_it_may_concern():
    folder = process.workdir("wakeups")
    settings = {
        "admin_listener": f"127.0.0.1:{process.free_port()}",
        "object_store": f"file://{folder}/store",
        "remote_upload_interval_ms": 100,
    }
    with node.Node(folder, settings=settings) as broker, contextlib.ExitStack() as stack:
        broker.create_topic("quiet")
        idle, fetching = ([stack.enter_context(broker.connect(60)) for _ in range(CLIENTS)] for _ in range(2))
        for client in fetching:
            client.send(wire.FETCH, 4, wire.fetch_body("quiet", 0, 0, 200_000))
        before = await_sleep(broker)
        broker.create_topic("tiered", 1, {"remote.storage.enable": "true", "retention.ms": -1})
        check_equal(idle[0].produce("tiered", 0, wire.batch([b"x"]))[0], 0, "a produce after a sleep")
        process.wait_until(lambda: metric(broker, "troupe_tier_remote_bytes"), 60, "an upload")
        woken = await_sleep(broker) - before
        check(woken < CLIENTS, f"{woken} wake-ups for another topic")
        check_equal(idle[1].delete_topic("quiet"), 0, "DeleteTopics")
        for client in fetching:
            response = client.receive()[1]
            response.take(8), response.string(), response.take(8)
            check(response.number("h") in (3, 6), "a fetch of a deleted topic did not fail")


@cases.background
def sleeping_connections_close_when_idle_or_revoked():
    with secure_node.SecureNode(admin_listener=f"127.0.0.1:{process.free_port()}") as broker:
        with broker.connect_to("SASL_SSL") as client:
            check_equal(secure_node.log_in(client), 0, "login")
            await_sleep(broker)
            broker.delete_user()
            check(client.closed(), "the connection of a deleted user")
    with node.Node(process.workdir("idle"), settings={"connections_max_idle_ms": 2000}) as broker:
        with broker.connect(60) as client:
            check(client.closed(), "an idle connection")


@cases.background
def clients_that_stall_in_their_logins_keep_nobody_out():
    with secure_node.SecureNode(connection_authentication_timeout_ms="1h") as broker, contextlib.ExitStack() as stack:
        for _ in range(50):
            stack.enter_context(wire.Connection(broker.ports["SASL_SSL"]))
            stack.enter_context(wire.Connection(broker.ports["SASL_SSL"])).socket.send(b"\x16\x03")
            stack.enter_context(broker.connect_to("SASL_SSL")).api_versions()
        login_storm.log_in_all(broker, CLIENTS, stack)


if __name__ == "__main__":
    main(cases)
