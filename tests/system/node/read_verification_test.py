"""Topics with and without read.verification, read from segments over plaintext and TLS."""

import os
import pathlib
import select
import socket
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import node  # noqa: E402
import process  # noqa: E402
import tls_files  # noqa: E402
import wire  # noqa: E402
from report import Cases, check, check_equal, main  # noqa: E402

UNVERIFIED = {"read.verification": "false"}
KAFKA_STORAGE_ERROR = 56
cases = Cases("read_verification")


class SecureNode(node.Node):
    def __init__(self):
        self.authority, self.tls_port = tls_files.Authority(), process.free_port()
        settings = {"cache_bytes": "1MiB", "ssl_certificate_file": self.authority.issue("server")}
        super().__init__(process.workdir("read-verification"), settings=settings)

    def argv(self):
        return [*super().argv(), f"--listen=SSL://127.0.0.1:{self.tls_port}"]

    def fill(self, topic, configs, sizes):
        """Returns the values, each of which is a batch in a segment."""
        values = [os.urandom(size // 2).hex() for size in sizes]
        self.create_topic(topic, 1, configs)
        with self.connect(30) as connection:
            for value in values:
                check_equal(connection.produce(topic, 0, wire.batch([value.encode()]))[0], 0, "error of a produce")
        process.wait_until(lambda: self.place_of(values[-1]), 60, "the flush", 0.1)
        check_equal(self.stop(), 0, "exit status")
        self.start()
        return values

    def place_of(self, value):
        for path in self.data.glob("topics/**/*.log"):
            if (position := path.read_bytes().find(value.encode())) >= 0:
                return path, position

    def flip_a_bit(self, value):
        path, position = self.place_of(value)
        with path.open("r+b") as segment:
            os.pwrite(segment.fileno(), bytes([ord(value[0]) ^ 1]), position)


@cases.case
def clients_get_every_record_with_and_without_tls():
    with SecureNode() as broker:
        values = broker.fill("mixed", UNVERIFIED, [20_000, 90_000, 40, 9_000, 300_000, 30_000] * 10 + [900_000])
        secure = ["-X", "security.protocol=SSL", "-X", f"ssl.ca.location={broker.authority.file}"]
        for limit in (1 << 20, 130_000, 1_000):
            options = ["-C", "-t", "mixed", "-e", "-X", "check.crcs=true", "-X", f"max.partition.fetch.bytes={limit}"]
            for more in ([], ["-b", f"127.0.0.1:{broker.tls_port}", *secure]):
                check(broker.kcat(*options, *more).out.split() == values, f"other records with {limit} and {more}")
        check(broker.values("mixed") == values, "troupe consume gave other records")


@cases.case
def only_a_topic_that_opts_out_serves_a_corrupt_batch():
    with SecureNode() as broker:
        for topic, configs in (("default", {}), ("unverified", UNVERIFIED)):
            broker.flip_a_bit(broker.fill(topic, configs, [20_000] * 4 + [900_000] * 2)[1])
            with broker.connect(30) as connection:
                connection.await_leadership(topic, 0)
                check_equal(len(connection.fetch(topic, 0, 0, max_bytes=30_000)[2]), 1, "batches")
                error, _, found = connection.fetch(topic, 0, 1, max_bytes=100_000)
            expected = (0, [False, True, True]) if configs else (KAFKA_STORAGE_ERROR, [])
            check_equal((error, [batch.crc_ok for batch in found]), expected, f"the fetch from {topic}")


@cases.case
def a_broker_that_knows_of_corruption_verifies_every_read():
    with SecureNode() as broker:
        broker.flip_a_bit(broker.fill("known", UNVERIFIED, [20_000] * 4 + [900_000] * 2)[1])
        with broker.connect(30) as connection:
            connection.await_leadership("known", 0)
            connection.fetch("known", 0, 0)  # a first read is always verified
            process.wait_until(lambda: "are corrupt" in broker.log_text(), 30, "the broker to find the batch")
            connection.fetch("known", 0, 0, max_bytes=30_000)
            check_equal(connection.fetch("known", 0, 1, max_bytes=100_000)[0], KAFKA_STORAGE_ERROR, "the error")


@cases.background
def a_paused_consumer_does_not_keep_deleted_segments():
    with SecureNode() as broker:
        broker.fill("large", UNVERIFIED, [300_000] * 20)

        def holds_deleted_segment():
            return any(os.path.realpath(one).endswith(".log (deleted)") for one in descriptors.iterdir())

        descriptors = pathlib.Path(f"/proc/{broker.pid}/fd")
        with broker.connect(30) as paused, broker.connect(30) as admin:
            paused.await_leadership("large", 0)
            paused.fetch("large", 0, 0, max_bytes=1)
            paused.send(wire.FETCH, 4, wire.fetch_body("large", 0, 1, max_bytes=8_000_000))
            check(select.select([paused.socket], [], [], 30)[0], "no response has begun")
            admin.delete_topic("large")
            process.wait_until(lambda: not list(broker.data.glob("topics/**/*.log")), 60, "the deletion", 0.1)
            process.wait_until(lambda: not holds_deleted_segment(), 60, "the segment to be closed", 0.2)


@cases.case
def a_client_that_resets_its_connection_does_not_end_the_node():
    with SecureNode() as broker:
        values = broker.fill("large", UNVERIFIED, [300_000] * 20)
        for _ in range(20):
            with broker.connect(30) as connection:
                connection.fetch("large", 0, 0, max_bytes=1)
                connection.send(wire.FETCH, 4, wire.fetch_body("large", 0, 1, max_bytes=8_000_000))
                check(select.select([connection.socket], [], [], 30)[0], "no response has begun")
                connection.socket.shutdown(socket.SHUT_WR)
                connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        check(broker.values("large") == values, "other records")


if __name__ == "__main__":
    main(cases)
