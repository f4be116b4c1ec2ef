"""An application that creates a producer for each request is throttled and named, and others carry on."""

import struct

import admin_http
import node
import process
import wire
from report import Cases, check, check_equal, main

cases = Cases("many_producers")
PARTITIONS = 100
NOT_ENOUGH_REPLICAS = 19
USER = "User:ANONYMOUS at 127.0.0.1"


def produce_everywhere(connection, producer):
    """The error codes of all partitions."""
    batch = wire.batch([b"x"], producer=(*producer, 0))
    body = wire.string(None) + struct.pack(">hii", -1, 30_000, 1) + wire.string("t") + struct.pack(">i", PARTITIONS)
    body += b"".join(struct.pack(">ii", partition, len(batch)) + batch for partition in range(PARTITIONS))
    response = connection.call(wire.PRODUCE, 3, body)
    response.take(8 + len(wire.string("t")))
    return {struct.unpack(">4xh16x", response.take(22))[0] for _ in range(PARTITIONS)}


@cases.case
def a_full_pool_throttles_and_names_the_user(broker):
    with broker.connect() as connection:
        check_equal(connection.create_topic("t", PARTITIONS, {"retention.ms": "-1"}), 0, "CreateTopics")
        connection.await_leadership("t", PARTITIONS - 1)
        established = connection.new_producer()
        first, second = (wire.batch([b"x"], producer=(*established, sequence)) for sequence in range(2))
        check_equal(connection.produce("t", 0, first), (0, 0), "the first batch")
        floods = (produce_everywhere(connection, connection.new_producer()) for _ in range(3_000))
        check({NOT_ENOUGH_REPLICAS} in floods, "new producers are not throttled")
        check_equal(connection.produce("t", 0, second)[0], 0, "the next batch of an established producer")
    metrics = admin_http.get(broker.admin_port, "/metrics")[2].decode()
    check(f'troupe_producer_recent_states{{user="{USER}"}}' in metrics, "no metric names the user")
    admin = f"127.0.0.1:{broker.admin_port}"
    process.wait_until(lambda: USER in broker.run("status", "--admin", admin).out, 30, "the warning of status")
    broker.kill()
    broker.start()
    with broker.connect_leader("t") as connection:
        check_equal(connection.produce("t", 0, first), (0, 0), "a retry after a restart")


if __name__ == "__main__":
    settings = {"memory_bytes": "128MiB", "admin_listener": f"127.0.0.1:{process.free_port()}"}
    settings["log_cleaner_dedupe_buffer_size"] = "16MiB"  # leaves the smallest pool
    with node.Node(process.workdir("many_producers"), settings=settings) as shared:
        main(cases, shared)
