"""Scripts beside the same handlers in C++, which use nlohmann-json. All are exactly-once.

Each works through a backlog in one partition of one node. The CPU time is that of the whole node.
"""

import argparse
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))
import node  # noqa: E402
import process  # noqa: E402
import sandbox  # noqa: E402
from builtin_actors import PROGRAM, committed, measure  # noqa: E402
from report import check_equal  # noqa: E402

SCRIPTS = {
    "add_total": """function handle(record)
      local order = record.value
      order.total, order.email = order.count * order.cents, nil
      troupe.send("out", record.key, order)
    end""",
    "spending": """function handle(record, state)
      state.cents = (state.cents or 0) + record.value.cents
      troupe.send("out", record.key, state)
    end""",
}


def last_output(name, kind, records):
    site = node.Node(process.workdir("script-bench"), settings={"allow_scripts": "true"})
    site.binary, site.deadline_s = PROGRAM, 300
    with site:
        for topic in "in", "out":
            site.create_topic(topic)
        order = '{}|{{"id":{},"email":"ada@example.com","sku":"tea","count":3,"cents":250}}'
        site.produce("in", (order.format(n % 1000, n) for n in range(records)), "-k", "|")
        path = site.folder / "actor.toml"
        path.write_text(
            f"[[actor]]\nname = 'a'\ntype = '{kind}'\ninputs = ['in']\noutputs = ['out']\n"
            f"guarantee = 'exactly-once'\noptions.script = '''{SCRIPTS[name]}'''"
        )
        site.run("apply", path)
        measure(f"{name}, {'Lua' if kind == 'lua' else 'C++'}", site, lambda: committed(site, "in"), records)
        return site.run("consume", "out", "--from", records - 1, "--until-end").rows[-1]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000)
    records = parser.parse_args().records
    print("| Load | Records/s | CPU µs/record |\n|---|---|---|")
    for name in SCRIPTS:
        check_equal(last_output(name, "lua", records), last_output(name, name, records), "the last output")


if __name__ == "__main__":
    sandbox.enter()
    main()
