"""The CPU time of a backlog in two inputs whose timestamps alternate, as a ratio to the same records in one input.

The CPU time is that of the whole node, from `apply` until `copy` has committed all records. The order is checked.
"""

import argparse
import pathlib
import sys
import time

from confluent_kafka import Producer

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))
import node  # noqa: E402
import process  # noqa: E402
from report import check_equal  # noqa: E402


def cost_us(inputs, records):
    with node.Node(process.workdir("merged-inputs")) as site:
        for topic in *inputs, "out":
            site.create_topic(topic)
        producer = Producer({"bootstrap.servers": site.address, "queue.buffering.max.messages": records})
        first_ms = int(time.time() * 1000) - records
        for n in range(records):
            producer.produce(inputs[n % len(inputs)], str(n), timestamp=first_ms + n)
        check_equal(producer.flush(120), 0, "the unwritten records")
        path = site.folder / "actor.toml"
        path.write_text(f"[[actor]]\nname = 'a'\ntype = 'copy'\ninputs = {inputs}\noutputs = ['out']\n")

        def committed():
            with site.connect(60) as connection:
                return sum(connection.committed_offset("a", topic, 0)[1] for topic in inputs)

        before = process.cpu_seconds(site.pid)
        site.run("apply", path)
        process.wait_until(lambda: committed() == records, 600, "all records", 0.2)
        seconds = process.cpu_seconds(site.pid) - before
        last = site.run("consume", "out", "--from", records - 100, "--until-end").rows[-100:]
        check_equal(last, list(range(records - 100, records)), "the last records")
        return seconds / records * 1e6


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000)
    records = parser.parse_args().records
    one, two = cost_us(["left"], records), cost_us(["left", "right"], records)
    print(f"CPU µs/record: {one:.1f} with one input, {two:.1f} with two; ratio {two / one:.1f}")


if __name__ == "__main__":
    main()
