"""A metadata entry that no controller can apply, and the procedure of docs/self-healing.md for it."""

import json
import pathlib
import struct

import cluster
import process
import wire
from recover_test import DEADLINE_S, SMALL, await_fencing, await_voters, recover
from report import Cases, check, check_equal, main

cases = Cases("bad entry")
BLOCK = 4096
GROUP = struct.Struct(">4sHBxQQQIII16x")  # see docs/design/formats.md
ENTRY = struct.Struct(">QQI")


def read_log(file):
    """The entries as (term, index, payload), and the segment and sequence of the last group."""
    data, position, entries = file.read_bytes(), BLOCK, []
    while position < len(data):
        _, _, _, segment, sequence, _, length, count, _ = GROUP.unpack_from(data, position)
        at = position + GROUP.size + 4
        for _ in range(count):
            index, term, size = ENTRY.unpack_from(data, at)
            begin = at + ENTRY.size
            at = begin + size % 2**28
            entries.append((term, index, data[begin:at]))
        position += length
    return entries, segment, sequence


def repeat_creation(members, topic):
    """Appends the entry that created the topic again to the longest logs, and returns its new index."""
    logs = {file: read_log(file) for one in members for file in one.data.glob("metadata/*.log")}
    term, last = max(entries[-1][:2] for entries, _, _ in logs.values())
    for file, (entries, segment, sequence) in logs.items():
        if entries[-1][:2] != (term, last):
            continue
        payload = next(payload for _, _, payload in entries if topic.encode() in payload)
        body = ENTRY.pack(last + 1, term, len(payload)) + payload
        body += bytes(-(GROUP.size + 4 + len(body)) % BLOCK)
        length = GROUP.size + 4 + len(body)
        header = GROUP.pack(b"TRLG", 1, 1, segment, sequence + 1, last + 1, length, 1, wire.crc32c(body))
        file.write_bytes(file.read_bytes() + header + struct.pack(">I", wire.crc32c(header)) + body)
    return last + 1


def break_cluster(made):
    """Leaves all nodes stopped, after each has reported the entry and restarted its actors."""
    await_voters(made.members[0], [one.node_id for one in made.members[:3]])
    for one in made.members:
        process.pause(one.pid)
    for one in made.members:
        one.kill()
    index = repeat_creation(made.members, "orders")
    for one in made.members:
        one.launch()
    process.wait_until(
        lambda: all(one.log_text().count("--drop-bad-entry") > 1 for one in made.members), DEADLINE_S, "the error"
    )
    for one in made.members:
        one.kill()
    return index


def comes_back(folder, nodes):
    records = [f"record {number}" for number in range(200)]
    with cluster.Cluster(folder, nodes=nodes, settings=SMALL) as made:
        first, *others = made.members
        topics = {"orders": min(nodes, 3)} | {f"single-{number}": 1 for number in range(nodes)}
        for topic, replicas in topics.items():
            first.produce(made.create_topic(topic, replicas=replicas), records)
        index = break_cluster(made)
        before = {file.name: file.read_bytes() for file in first.data.glob("metadata/*.log")}
        check("--drop-bad-entry" in recover(made, first, "--yes", code=1), "the refusal does not name the flag")
        shown = recover(made, first, "--drop-bad-entry", code=1)
        check("topic_record orders" in shown and "nothing was changed" in shown, shown)
        dropped = json.loads(recover(made, first, "--drop-bad-entry", "--yes", "--json"))["dropped"]
        check_equal([entry["index"] for entry in dropped["entries"]], [index], "the dropped entries")
        first.launch()
        for one in others:
            one.launch()
        for one in others:
            await_fencing(one)
            recover(made, one, "--rejoin", "--yes")
            one.launch()
        await_voters(first, [one.node_id for one in made.members[:3]])
        for topic in topics:
            first.produce(topic, ["later"])
            check_equal(first.consume(topic).out.splitlines(), [*records, "later"], f"the records of {topic}")
        copy = {file.name: file.read_bytes() for file in pathlib.Path(dropped["copy"]).glob("*.log")}
        check(copy == before, "the copy differs from the old log")


@cases.background
def three_controllers_and_a_broker_come_back_with_all_records(folder):
    comes_back(folder / "four", 4)


@cases.case
def one_node_comes_back_with_all_records(folder):
    comes_back(folder / "one", 1)


if __name__ == "__main__":
    main(cases, pathlib.Path(process.workdir("bad-entry")))
