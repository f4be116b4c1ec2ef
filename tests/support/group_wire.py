"""Group requests over a wire.Connection: FindCoordinator v0, OffsetCommit v2 and ConsumerGroupHeartbeat."""

import collections
import struct

import process
import wire

OFFSET_COMMIT, FIND_COORDINATOR, CONSUMER_GROUP_HEARTBEAT = 8, 10, 68
GROUP_RESOURCE = 32
RETRIABLE = (14, 15, 16)
Heartbeat = collections.namedtuple("Heartbeat", "error message member epoch interval_ms assignment")


def compact_size(items):
    if items is None:
        return b"\0"
    size = len(items) + 1
    return wire.varint((size >> 1) ^ -(size & 1))  # undoes the zigzag


def compact_string(text):
    raw = None if text is None else text.encode()
    return compact_size(raw) + (raw or b"")


def compact_array(items, element):
    return compact_size(items) + b"".join(map(element, items or ()))


def read_size(reader):
    """-1 is null."""
    value, shift = 0, 0
    while (byte := reader.number("B")) & 0x80:
        value, shift = value | (byte & 0x7F) << shift, shift + 7
    return (value | byte << shift) - 1


def heartbeat_body(
    group, member, epoch, version=1, instance=None, rebalance_ms=-1, topics=None, regex=None, assignor=None, owned=None
):
    """`owned`: [(topic id, [partition])]"""
    return b"".join(
        [
            b"\0",
            compact_string(group),
            compact_string(member),
            struct.pack(">i", epoch),
            compact_string(instance),
            b"\0",
            struct.pack(">i", rebalance_ms),
            compact_array(topics, compact_string),
            compact_string(regex) if version else b"",
            compact_string(assignor),
            compact_array(owned, lambda t: t[0] + compact_array(t[1], struct.Struct(">i").pack) + b"\0"),
            b"\0",
        ]
    )


def read_heartbeat(reader):
    def text():
        return reader.take(max(read_size(reader), 0)).decode()

    reader.take(5)
    fields = reader.number("h"), text(), text(), reader.number("i"), reader.number("i")
    assignment = None
    if reader.number("b") > 0:
        assignment = [
            (reader.take(16), sorted(reader.number("i") for _ in range(read_size(reader))), reader.take(1))[:2]
            for _ in range(read_size(reader))
        ]
        reader.take(1)
    reader.take(1)
    reader.end()
    return Heartbeat(*fields, assignment)


def heartbeat(connection, group, member, epoch, version=1, **fields):
    """Retries until the coordinator, which must be this broker, has loaded."""

    def attempt():
        reply = read_heartbeat(
            connection.call(CONSUMER_GROUP_HEARTBEAT, version, heartbeat_body(group, member, epoch, version, **fields))
        )
        if reply.error not in RETRIABLE:
            return reply
        connection.call(FIND_COORDINATOR, 0, wire.string(group))
        return None

    return process.wait_until(attempt, 60, f"the coordinator of {group}", step_s=0.05)


def joining(*topics):
    return {"rebalance_ms": 60000, "topics": topics, "owned": []}


def commit_body(group, topic, offset):
    """For partition 0, from outside the group. The response ends with the error code."""
    return (
        wire.string(group)
        + struct.pack(">ihqi", -1, 0, -1, 1)
        + wire.string(topic)
        + struct.pack(">iiqh", 1, 0, offset, 0)
    )
