"""Consumers that fetch from disk and do not read, on a node with a small response pool.

Run alone: TROUPE_BIN=build/release/troupe tests/system/node/stalled_consumers_test.py
"""

import contextlib
import os
import pathlib
import select
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import node  # noqa: E402
import process  # noqa: E402
import wire  # noqa: E402
from report import Cases, check, check_equal, main  # noqa: E402

FETCH_BYTES = 4_000_000
cases = Cases("stalled_consumers")


def records_of(response, topic):
    """Of a Fetch v4 response with one partition."""
    response.take(4 + 4 + 2 + len(topic) + 4 + 4)
    check_equal(response.number("h"), 0, "error of a fetch")
    response.take(8 + 8 + 4)
    return response.bytes()


@cases.case
def others_get_full_responses_and_the_stalled_lose_nothing(broker):
    stall_on(broker, broker.create_topic("stalled"))


@cases.case
def likewise_when_responses_are_sent_from_files(broker):
    stall_on(broker, broker.create_topic("unverified", configs={"read.verification": "false"}))


def stall_on(broker, topic):
    batch = wire.batch([os.urandom(100_000)])
    with contextlib.ExitStack() as stack:
        healthy = stack.enter_context(broker.connect(30))
        for _ in range(60):
            check_equal(healthy.produce(topic, 0, batch)[0], 0, "error of a produce")

        def fetch(offset=1, max_bytes=FETCH_BYTES):
            return b"".join(one.raw for one in healthy.fetch(topic, 0, offset, max_bytes=max_bytes)[2])

        expected = b"".join(fetch(1 + i, max_bytes=1) for i in range(FETCH_BYTES // len(batch)))
        fetch(0, max_bytes=1)  # only a read that continues another is sent from a file
        # A read from disk ends where the cache begins, so responses are shorter until enough has been flushed.
        process.wait_until(lambda: fetch() == expected, 30, "a full response from disk")
        stalled = [stack.enter_context(broker.connect(30)) for _ in range(30)]
        for connection in stalled:
            for _ in range(3):
                connection.send(wire.FETCH, 4, wire.fetch_body(topic, 0, 1, max_bytes=FETCH_BYTES))
            check(select.select([connection.socket], [], [], 30)[0], "no response has begun")
        process.wait_until(lambda: fetch() == expected, 30, "a full response beside the stalled consumers")
        for connection in stalled:
            for correlation in range(1, 4):
                check(
                    expected.startswith(records_of(connection.answer_to(correlation), topic)),
                    "a response has other records",
                )


if __name__ == "__main__":
    with node.Node(
        process.workdir("stalled-consumers"), settings={"memory_bytes": "256MiB", "cache_bytes": "1MiB"}
    ) as started:
        main(cases, started)
