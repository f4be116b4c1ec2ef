"""What the data fixtures hold, and how a running node or cluster is asked for all of it."""

import hashlib

import compaction
import process
import released
import stored_features
import wire
from report import check_equal


def idempotent_batch(producer, sequence):
    """The batch at offset `sequence` of the topic "idempotent"."""
    return wire.batch([b"number %d" % sequence], producer=(*producer, sequence))


def write_idempotent(broker, producer, sequences):
    """Each batch must get the offset of its sequence, also if it is stored already."""
    with broker.connect_leader("idempotent") as c:
        c.await_leadership("idempotent", 0)
        for sequence in sequences:
            outcome = c.produce("idempotent", 0, idempotent_batch(producer, sequence))
            check_equal(outcome, (0, sequence), "error and offset")


def in_segments(one, text):
    return any(text in file.read_bytes() for file in one.folder.glob("data*/topics/*/*/*.log"))


def populate(broker):
    """Returns the (id, epoch) of a producer for the topic "idempotent", which is still empty."""
    first = released.nodes_of(broker)[0]
    compaction.create_topics(broker)
    broker.create_topic("events", 2, configs={"max.message.bytes": 2_000_000, "compression.type": "producer"})
    broker.create_topic("stamped", configs={"message.timestamp.type": "LogAppendTime", "compression.type": "zstd"})
    broker.create_topic("deleted")
    with first.connect() as c:
        check_equal(
            c.set_config(wire.BROKER_RESOURCE, "", "message.max.bytes", 3_000_000)[0], 0, "error of a broker config"
        )
    released.force_snapshot(broker, "events")
    # From here on, metadata changes are in the log after the snapshot.
    first.command("topic", "alter", "events", "--partitions", 3, "--option", "retention.bytes=1GiB", "--yes")
    for topic, partition in (("events", 0), ("events", 1), ("events", 2), ("stamped", 0), ("deleted", 0)):
        for codec in wire.CODECS.values():
            lines = "".join(f"key-{i}:{codec * i}\n" for i in range(10)).encode()
            broker.kcat(
                "-P", "-t", topic, "-p", partition, "-z", codec, "-K:", "-Z", "-H", f"codec={codec}", input=lines
            )
    first.command("topic", "delete", "deleted")
    first.command("topic", "delete-records", "events", "--partition", 1, "--before", 15)
    for group in ("paused", "deleted"):
        first.command("group", "reset-offsets", group, "--topic", "events", "--to", 47)
    first.command("group", "delete", "deleted")
    first.command("consume", "stamped", "--group", "finished", "--from", "beginning", "--count", 50)
    # A member that never leaves, so that its group is stored with an assignment.
    log = broker.folder / "member.log"
    member = process.launch(
        ["kcat", "-b", broker.address, "-G", "active", "-X", "session.timeout.ms=300000", "events"], log
    )
    process.wait_until(lambda: "assigned" in log.read_text(), 30, "the member's assignment")
    member.kill()
    process.wait_until(
        lambda: all(
            in_segments(one, b"finished") and in_segments(one, b"nonenone") for one in released.nodes_of(broker)
        ),
        60,
        "commits and records in segment files",
        step_s=0.5,
    )
    first.command("group", "reset-offsets", "paused", "--topic", "events", "--partition", 2, "--to", 48)
    with broker.connect_leader(broker.create_topic("idempotent")) as c:
        c.await_leadership("idempotent", 0)
        return c.new_producer()


def observe_topic(one, topic, count=None):
    """With `count`, the digest is of that many records from the beginning."""
    # Unlike "beginning", offset 0 needs no ListOffsets, for which librdkafka often waits 500 ms.
    start = "beginning" if any(p["first_offset"] for p in topic["partitions"]) else 0
    records = one.kcat(
        "-C",
        "-t",
        topic["topic"],
        "-o",
        start,
        "-e",
        "-q",
        "-X",
        "check.crcs=true",
        "-X",
        "fetch.wait.max.ms=10",
        "-f",
        "%p %o %T %K %k %S %s %h\n",
    ).stdout.splitlines()[:count]
    return {
        "id": topic["id"],
        "records": len(records),
        "sha256": hashlib.sha256(b"\n".join(sorted(records))).hexdigest(),
        "partitions": [
            [p[key] for key in ("partition", "replicas", "first_offset", "end_offset")] for p in topic["partitions"]
        ],
        "configs": {option["name"]: option["value"] for option in topic["options"] if option["source"] != "default"},
    }


def observe(one):
    """Topics, records, configs and groups as the node reports them, without what a restart may change."""
    state = {
        f"topic {topic['topic']}": observe_topic(one, topic)
        for topic in one.command("topic", "describe")
        if topic["topic"] not in stored_features.TOPICS
    }
    for group in one.command("group", "describe"):
        if group["group"] in stored_features.GROUPS:
            continue
        state[f"group {group['group']}"] = {
            "state": group["state"],
            "members": [[member["member"], member["client"]] for member in group["members"]],
            "partitions": [
                [p.get(key) for key in ("topic", "partition", "committed_offset", "member")]
                for p in group["partitions"]
            ],
        }
    state["cluster id"] = one.command("cluster", "status")[0]["cluster"]
    state["offset by time"] = one.command("topic", "offsets", "thinned", "--at", f"@{compaction.START_MS + 3000}")[0][
        "at_offset"
    ]
    return state


def check_state(one, expected):
    found = observe(one)
    for name in sorted({*found, *expected}):
        check_equal(found.get(name), expected.get(name), name)
