"""The files in build/arm64/dist under qemu-user, beside the x86-64 program in TROUPE_BIN. Start it with arm64.sh."""

import os
import pathlib
import sys

import cluster
import node
import process
from commands import BINARY, ROOT, run
from engine import Container, Image
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("arm64")
DIST = ROOT / "build/arm64/dist"
# Bytes above 127 show a dependence on the sign of `char`.
KEYS = ["ada", "j\u00fcrgen", "\u6771\u4eac", "\U0001f600"]
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
SHOP = """
topic = [{name = "orders", partitions = 3}, {name = "totals"}]

[[actor]]
name = "spending"
type = "lua"
store = "disk"
inputs = ["orders"]
outputs = ["totals"]
options.script = '''
function handle(record, state)
  state.cents = (state.cents or 0) + record.value.cents
  troupe.send("totals", record.key, record.key .. " " .. state.cents)
  return state
end
'''
"""


def built(pattern):
    (file,) = DIST.glob(pattern)
    return file


def unpack_archive():
    folder = pathlib.Path(process.workdir("archive"))
    run("tar", "-xf", built("*-aarch64.tar.gz"), "--strip-components=1", "-C", folder, deadline_s=300)
    return str(folder / "bin/troupe")


@cases.case
def every_program_and_library_loads_with_pages_of_64_kib(program):
    folder = pathlib.Path(program).parents[1]
    files = [*folder.glob("bin/*"), *folder.glob("libexec/*"), folder / "lib/troupe", *folder.glob("lib/**/*.so*")]
    for file in files:
        headers = run("readelf", "--file-header", "--segments", "--wide", file).out
        check_contains(headers, "AArch64")
        alignment = min(int(line.split()[-1], 16) for line in headers.splitlines() if line.split()[:1] == ["LOAD"])
        check(alignment >= 1 << 16, f"{file.name} is aligned to {alignment} bytes")
    return f"{len(files)} files"


@cases.case
def records_and_a_scripts_state_pass_from_x86_64_to_arm64_and_back(program):
    one = node.Node(process.workdir("exchange"), settings={"allow_scripts": "true"})
    shop, records = one.folder / "shop.toml", []
    shop.write_text(SHOP)
    for turn, binary in enumerate((BINARY, program, BINARY), 1):
        one.binary = binary
        with one:  # ends with a kill, so the next program replays the journal
            one.run("apply", shop)
            if turn == 1:
                one.create_topic("stored", configs={"segment.bytes": str(1 << 20)})
            for codec in CODECS:
                lines = [f"{turn} {codec} {number} {' '.join(KEYS) * 20}" for number in range(2000)]
                one.produce("stored", lines, "--compression", codec)
                records += lines
            check_equal(one.consume("stored", deadline_s=120).out.splitlines(), records, "records")
            one.produce("orders", [f'{key}|{{"cents":250}}' for key in KEYS], "-k", "|")
            totals = sorted(f"{key} {250 * count}" for key in KEYS for count in range(1, turn + 1))
            expect(lambda: sorted(set(one.values("totals"))), totals, f"the totals of turn {turn}")
    check(list(one.data.glob("**/CURRENT")), "the state is not in RocksDB")


def survive_kills(nodes, count):
    with nodes:
        nodes.create_topic("orders", configs={"min.insync.replicas": "2"})
        records = []
        for turn in range(count):
            lines = [f"{turn} {number}" for number in range(500)]
            nodes.produce("orders", lines, deadline_s=120)
            records += lines
            leader = nodes.member(nodes.leaders("orders")[0])
            leader.kill()
            nodes.produce("orders", [f"without {leader.name}"], deadline_s=120)
            records.append(f"without {leader.name}")
            check_equal(nodes.values("orders"), records, "records")
            leader.start()
            expect(lambda: [len(isr) for _, _, isr in nodes.partitions("orders")], [3], "replicas in sync")
        check_equal(nodes.stop(), 0, "exit status")


@cases.case
def three_nodes_survive_the_kill_of_a_leader(program):
    survive_kills(cluster.Cluster(process.workdir("arm64"), program=program), 1)


@cases.case
def one_cluster_has_both_architectures(program):
    nodes = cluster.Cluster(process.workdir("mixed"), program=program)
    nodes.members[0].binary = BINARY
    survive_kills(nodes, 2)


@cases.case
def the_wheel_installs_for_aarch64_and_runs_a_node(_):
    site = process.workdir("wheel")
    only_this_file = ["--no-index", "--disable-pip-version-check", "--platform=manylinux2014_aarch64", "--no-deps"]
    run(sys.executable, "-m", "venv", f"{site}/venv", deadline_s=300)
    run(f"{site}/venv/bin/pip", "install", *only_this_file, "--target", site, built("*.whl"), deadline_s=300)
    script = """
import troupe
with troupe.Cluster(1) as one:
    one.run("topic", "create", "orders")
    print(one.run("topic", "list"))
"""
    check_contains(run(sys.executable, "-c", script, env={"PYTHONPATH": site}, deadline_s=300).out, "orders")


@cases.case
def the_image_runs_a_node(_):
    os.umask(0o022)
    with Container(Image(built("*.context.tgz")), "single") as single:
        single.await_health()
        check_equal(single.run("bash", "-c", "uname -m"), b"aarch64\n", "the machine")
        single.run("kafka-topics", "--bootstrap-server", "localhost:9092", "--create", "--topic", "orders")
        single.run("troupe", "produce", "orders", input=b"one\n")
        check_equal(single.run("troupe", "consume", "orders", "--from", "beginning", "-e"), b"one\n", "records")
        check_equal(single.stop(), 0, "exit status")


if __name__ == "__main__":
    main(cases, unpack_archive())
