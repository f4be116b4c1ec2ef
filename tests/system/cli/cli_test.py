"""Troupe's own commands against one node: what they print, what they change, how they end.

Run alone: TROUPE_BIN=build/release/troupe tests/system/cli/cli_test.py [part of a case's name ...]
"""
import os
import shutil
import signal

from cli import cases, exit_code_of, listens, options_of
import node
import process
from commands import troupe
from report import Skip, check, check_equal, main
import cluster_cases  # noqa: F401  (its cases)
import own_nodes  # noqa: F401  (its cases)

LEGAL = set("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-")


@cases.case
def options_are_set_shown_and_reset(broker):
    broker.run("topic", "create", "options", "--option", "retention.ms=36h", "-o", "segment.bytes=64MiB")
    options = options_of(broker, "options")
    check_equal(options["retention.ms"]["value"], "129600000", "retention.ms")
    check_equal(options["retention.ms"]["source"], "topic", "source of retention.ms")
    check_equal(options["retention.ms"]["default"], "604800000", "default of retention.ms")
    check_equal(options["max.message.bytes"]["source"], "default", "source of max.message.bytes")
    check(all(o["documentation"] for o in options.values()), "an option without documentation")
    listed = {o["name"] for o in troupe("config", "list", "--json").rows if o["of"] == "topic"}
    check_equal(set(options), listed, "options that the node tells and that the program lists")

    broker.run("topic", "alter", "options", "-o", "retention.ms=1h", "-o", "cleanup.policy=delete", "--reset", "segment.bytes", "--yes")
    options = options_of(broker, "options")
    check_equal((options["retention.ms"]["value"], options["segment.bytes"]["source"]), ("3600000", "default"), "after alter")
    text = broker.run("topic", "describe", "options").out
    check("option retention.ms" in text and "3600000 (1h)" in text and "otherwise 604800000 (7d)" in text, text)
    check("segment.bytes" not in text, f"an option that was reset is shown as set: {text}")
    check("option segment.bytes" in broker.run("topic", "describe", "options", "--options").out, "--options shows all")


@cases.case
def kafka_names_of_a_node_reach_its_topics(_):
    settings = {"admin_listener": "off", "log.retention.hours": 2, "log.cleanup.policy": "compact", "delete.topic.enable": "false"}
    with node.Node(process.workdir("cli-kafka-names"), settings=settings) as broker:
        broker.run("topic", "create", "named", "-o", "segment_ms=1 day")
        options = options_of(broker, "named")
        check_equal([options[name]["value"] for name in ("retention.ms", "cleanup.policy", "segment.ms")],
                    ["7200000", "compact", "86400000"], "options of the topic")
        said = broker.refused("topic", "alter", "named", "-o", "retention.hours=24")
        check("retention.ms=86400000" in said, said)
        said = broker.refused("topic", "delete", "named")
        check("TOPIC_DELETION_DISABLED" in said, said)


@cases.case
def wrong_options_are_refused_and_change_nothing(broker):
    before = options_of(broker, "options")
    said = broker.refused("topic", "alter", "options", "-o", "retention.mss=1h")
    check("retention.ms" in said and "INVALID_CONFIG" in said, said)
    for option in before.values():
        if option["name"].endswith((".ms", ".bytes", ".replicas")) and option["value"].lstrip("-").isdigit():
            for value in ("x", "1.5", "-99", "99999999999999999999", ""):
                said = broker.refused("topic", "alter", "options", "-o", f"{option['name']}={value}")
                check(option["name"] in said, said)
    for setting in ("cleanup.policy=shred", "message.timestamp.type=Now", "compression.type=rar", "preallocate=perhaps"):
        check(setting.split("=")[0] in broker.refused("topic", "alter", "options", "-o", setting), setting)
        check(setting.split("=")[0] in broker.refused("topic", "create", "never", "-o", setting), setting)
    said = broker.refused("topic", "alter", "no-such-topic", "-o", "retention.ms=1h")
    check("no-such-topic" in said, said)
    check_equal(options_of(broker, "options"), before, "options after refusals")
    check("never" not in broker.run("topic", "list").out.split(), "a topic with a wrong option was made")


@cases.case
def a_dry_run_changes_nothing(broker):
    before = options_of(broker, "options")
    check("would alter" in broker.run("topic", "alter", "options", "-o", "retention.ms=2h", "--dry-run").out, "said")
    check("would create" in broker.run("topic", "create", "dry", "--dry-run").out, "said")
    broker.refused("topic", "alter", "options", "-o", "retention.ms=soon", "--dry-run")
    check_equal(options_of(broker, "options"), before, "options after a dry run")
    check("dry" not in broker.run("topic", "list").out.split(), "a dry run made a topic")


@cases.case
def partitions_are_added(broker):
    broker.run("topic", "create", "growing", "--partitions", 2)
    broker.run("topic", "alter", "growing", "--partitions", 5)
    described = broker.run("topic", "describe", "growing", "--json").json
    check_equal([p["partition"] for p in described["partitions"]], [0, 1, 2, 3, 4], "partitions")
    broker.run("produce", "growing", "--partition", 4, input=b"in a new one\n")
    check_equal(broker.run("consume", "growing", "--partition", 4, "--from", "beginning", "--until-end").out, "in a new one\n", "read")
    for fewer in (5, 3):
        check("growing" in broker.refused("topic", "alter", "growing", "--partitions", fewer), "fewer or as many")
    broken = broker.run("topic", "alter", "growing", "options", "--partitions", 4, "--json", code=1).rows
    check_equal({r["topic"]: r["ok"] for r in broken}, {"growing": False, "options": True}, "each topic has its own answer")


@cases.case
def offsets_and_deleted_records(broker):
    broker.run("topic", "create", "numbers", "--partitions", 2)
    broker.run("produce", "numbers", "--partition", 0, input=b"".join(b"%d\n" % i for i in range(100)))

    def offsets(*more):
        return [(r["partition"], r["first_offset"], r["end_offset"], *([r["at_offset"]] if more else []))
                for r in broker.run("topic", "offsets", "numbers", "--json", *more).rows]
    check_equal(offsets(), [(0, 0, 100), (1, 0, 0)], "offsets")
    check_equal(offsets("--at=-7"), [(0, 0, 100, 93), (1, 0, 0, 0)], "the last seven")
    check_equal(offsets("--at=@0"), [(0, 0, 100, 0), (1, 0, 0, 0)], "not older than 1970")
    check_equal(offsets("--at=@2199-01-01"), [(0, 0, 100, 100), (1, 0, 0, 0)], "in the future")

    broker.run("topic", "delete-records", "numbers", "--partition", 0, "--before", 40)
    check_equal(offsets(), [(0, 40, 100), (1, 0, 0)], "after deleting before 40")
    read = broker.run("consume", "numbers", "--from", "beginning", "--until-end").out.split()
    check_equal(read, [str(i) for i in range(40, 100)], "what is left")
    broker.run("topic", "delete-records", "numbers", "--before=-10")
    check_equal(offsets()[0], (0, 90, 100), "but for the last ten")
    said = broker.refused("topic", "delete-records", "numbers", "--partition", 0, "--before", 101)
    check("OFFSET_OUT_OF_RANGE" in said, said)
    said = broker.refused("topic", "delete-records", "numbers", "--partition", 9, "--before", 1)
    check("no partition 9" in said, said)
    broker.run("topic", "delete-records", "numbers", "--before", "end")
    check_equal(offsets()[0], (0, 100, 100), "all")


@cases.case
def groups_are_seen_sent_back_and_deleted(broker):
    broker.run("topic", "create", "grouped", "--partitions", 2)
    broker.run("produce", "grouped", "--partition", 0, input=b"".join(b"%d\n" % i for i in range(100)))
    read = ["kcat", "-b", broker.address, "-G", "readers", "-q", "-X", "auto.offset.reset=earliest"]
    done = process.run([*read, "-c", "60", "grouped"], 30)
    check_equal(done.stdout.split(), [b"%d" % i for i in range(60)], "what the group read")
    check_equal(broker.run("group", "list").out, "readers\n", "the groups")

    def described():
        about = broker.run("group", "describe", "readers", "--json").json
        return about["state"], len(about["members"]), [(p["partition"], p.get("committed_offset"), p.get("lag")) for p in about["partitions"]]
    check_equal(described(), ("Empty", 0, [(0, 60, 40)]), "the group")
    check("readers  Empty  members 0" in broker.run("group", "describe").out, "as text")

    def reset(*more):
        return [(r["partition"], r.get("before"), r["offset"], r["changed"])
                for r in broker.run("group", "reset-offsets", "readers", "--json", *more).rows]
    check_equal(reset("--to", "beginning", "--dry-run"), [(0, 60, 0, False), (1, None, 0, False)], "a dry run")
    check_equal(described()[2], [(0, 60, 40)], "after a dry run")
    check_equal(reset("--to=-5", "--partition", 0), [(0, 60, 95, True)], "the last five")
    check_equal(reset("--to", 1000, "--topic", "grouped", "-p", 0, "--yes"), [(0, 95, 100, True)], "beyond the end")
    check_equal(reset("--to", "@0", "-p", 0), [(0, 100, 0, True)], "by time")
    check_equal(described()[2], [(0, 0, 100)], "where it is now")

    log = broker.folder / "member.log"
    member = process.launch([*read, "grouped"], log)
    process.wait_until(lambda: described()[:2] == ("Stable", 1), 20, "a member", 0.1)
    check("has 1 member: stop it first" in broker.refused("group", "reset-offsets", "readers", "--to", "end"), "reset with a member")
    check("NON_EMPTY_GROUP" in broker.refused("group", "delete", "readers"), "deleted with a member")
    member.terminate()
    member.wait(10)
    check_equal(broker.run("group", "delete", "readers").out, "deleted group 'readers'\n", "deleted")
    check("no such group" in broker.refused("group", "describe", "readers"), "described when it is gone")
    check("specify topics" in broker.refused("group", "reset-offsets", "readers", "--to", "end"), "reset when it has read nothing")


@cases.case
def members_of_a_group_share_a_topic(broker):
    broker.run("topic", "create", "shared", "--partitions", 2)
    wanted = [f"{p}-{i}" for p in range(2) for i in range(100)]
    for p in range(2):
        broker.run("produce", "shared", "--partition", p, input="\n".join(wanted[100 * p:100 * (p + 1)]).encode())
    read = ("consume", "shared", "--group", "sharers", "--from", "beginning")
    got = broker.run(*read, "--count", 130).out.split()
    check_equal(len(got), 130, "records of the first member")
    check_equal(sorted(got + broker.run(*read, "--until-end").out.split()), sorted(wanted), "records of both, one after the other")

    def members():
        about = broker.run("group", "describe", "sharers", "--json").json
        return about["state"], len(about["members"])
    check_equal(members(), ("Empty", 0), "the group when both have left")
    logs = [broker.folder / f"sharer{i}.log" for i in range(2)]
    sharers = [process.launch([node.BINARY, *read, "--server", broker.address], log) for log in logs]
    process.wait_until(lambda: members() == ("Stable", 2), 30, "two members", 0.1)
    for p in range(2):
        broker.run("produce", "shared", "--partition", p, input=b"more%d" % p)
    process.wait_until(lambda: all(log.read_text() for log in logs), 20, "a record for each", 0.1)
    check_equal(sorted(log.read_text() for log in logs), ["more0\n", "more1\n"], "what each got")
    sharers[0].send_signal(signal.SIGINT)
    check_equal(sharers[0].wait(10), 0, "exit code after SIGINT")
    process.wait_until(lambda: members() == ("Stable", 1), 20, "one member", 0.1)
    for p in range(2):
        broker.run("produce", "shared", "--partition", p, input=b"last%d" % p)
    process.wait_until(lambda: logs[1].read_text().count("last") == 2, 20, "all for the one that stays", 0.1)
    sharers[1].terminate()
    check_equal(sharers[1].wait(10), 0, "exit code after SIGTERM")
    check_equal(members(), ("Empty", 0), "the group in the end")
    check_equal(broker.run(*read, "--until-end").out, "", "what was committed is not read again")
    check("exclude" in broker.refused(*read, "--partition", 0, code=2).lower(), "a member that chooses its partitions")


@cases.case
def refused_records_are_named_by_their_line(broker):
    broker.run("topic", "create", "compacted", "-o", "cleanup.policy=compact")
    done = broker.run("produce", "compacted", "--key-separator", ":", "--json", code=1,
                   input=b"a:1\nno key\nb:2\nnor here\n")
    check_equal((done.json["records"], done.json["failed"]), (0, 4), "delivered and failed")
    said = done.err.splitlines()[2:]  # after the warnings about the separator
    check_equal(len(said), 4, f"a line for each record: {done.err}")
    for number, line in enumerate(said, 1):
        start = f"troupe: line {number}: INVALID_RECORD: "
        check_equal(line.endswith("another record in the same batch was rejected"), number % 2 == 1, line)
        check(line.startswith(start), f"{line!r} does not start with {start!r}")
    check_equal(broker.run("produce", "compacted", "--key-separator", ":", "--json", input=b"a:1\nb:2\n").json["records"], 2,
                "good records afterwards")


@cases.case
def batches_beyond_a_segment_go_in_parts(broker):
    broker.run("topic", "create", "small", "-o", "segment.bytes=1MiB", "-o", "max.message.bytes=2GiB", code=1)
    broker.run("topic", "create", "small", "-o", "segment.bytes=1MiB", "-o", "max.message.bytes=7MiB")
    lines = [(str(i) * 10_000)[:10_000].encode() for i in range(400)]
    sent = broker.run("produce", "small", "--batch-size", "4MiB", "--linger", "10s", "--json", input=b"\n".join(lines) + b"\n").json
    check_equal((sent["records"], sent["failed"]), (400, 0), "delivered and failed")
    read = broker.run("consume", "small", "--from", "beginning", "--until-end").out.encode().splitlines()
    check(read == lines, f"{len(read)} records came back, or not as they were")


@cases.case
def forbidden_names_of_topics(broker):
    before = broker.run("topic", "list").out
    # An argument of a process has no zero byte; the dash at the front would make it an option.
    bad = [f"a{chr(c)}b" for c in range(1, 256) if chr(c) not in LEGAL]
    bad += [".", "..", "a" * 250, "/", "a b", "\u00fcmlaut", "\u4e2d", "a\u0301"]
    answers = broker.run("topic", "create", "--json", *bad, code=1).rows
    check_equal(sorted(a["topic"] for a in answers), sorted(bad), "an answer for each")
    wrong = [a for a in answers if a["ok"] or a["error"] != "INVALID_TOPIC_EXCEPTION"]
    check_equal(wrong, [], "names that were not refused")
    for name in ("a b", "..", "a" * 250):
        for command in (("produce",), ("consume",), ("topic", "describe")):
            said = broker.refused(*command, name)
            check(said.startswith("troupe: ") and said.count("\n") == 1, f"{command} {name}: {said}")
    broker.refused("topic", "create", "", code=1)
    check_equal(broker.run("topic", "list").out, before, "topics")
    good = ["a" * 249, "A.b_c-9", "...", "_"]
    broker.run("topic", "create", *good)
    broker.run("topic", "delete", *good)


@cases.case
def status_says_what_there_is(broker):
    status = broker.run("status", "--json", "--admin", "none").json
    check(status["healthy"] and status["problems"] == [], status)
    topics = broker.run("topic", "list", "--internal", "--json").rows
    check_equal((status["topics"], status["partitions"]), (len(topics), sum(t["partitions"] for t in topics)), "counts")
    check_equal([(n["node"], n["port"]) for n in status["nodes"]], [(1, broker.port)], "nodes")
    disk = status["nodes"][0]["disks"]
    if disk:
        check(disk[0]["total_bytes"] >= disk[0]["usable_bytes"] > 0, disk)
    check("health" in broker.run("status").out, "text")
    check("127.0.0.1:1: cannot connect to the broker: Connection refused; specify" in troupe("status", "--server", "127.0.0.1:1", code=1).err, "nobody there")


@cases.case
def status_asks_the_admin_listener(broker):
    port = process.free_port()
    with node.Node(broker.folder / "admin", settings={"admin_listener": f"127.0.0.1:{port}"}) as other:
        process.wait_until(lambda: listens(port), 10, "the admin listener")
        with_admin = other.run("status", "--json", "--admin", f"127.0.0.1:{port}").json
        check(with_admin["healthy"] and with_admin["admin"]["live"] and with_admin["admin"]["ready"], with_admin)
        version = troupe("--version").out.split()[1]
        check_equal(with_admin["admin"]["version"], version, "version")
        check(0 <= with_admin["admin"]["uptime_ms"] < 60_000, with_admin)
        # That one belongs to another cluster.
        check("admin" not in broker.run("status", "--json", "--admin", f"127.0.0.1:{port}").json, "another cluster's")
        # A Kafka listener is no admin listener.
        check("admin" not in broker.run("status", "--json", "--admin", other.address).json, "no HTTP there")


@cases.case
def bash_completes(broker):
    bash = shutil.which("bash")
    if not bash:
        raise Skip("no bash")
    script = troupe("completion", "bash").out

    def completed(line):
        words = line.split(" ")
        words[0] = node.BINARY
        # As readline does: it splits at '=' and ':' too.
        split = []
        for word in words:
            piece = ""
            for c in word if split else "":
                if c in "=:":
                    split += ([piece] if piece else []) + [c]
                    piece = ""
                else:
                    piece += c
            split.append(piece if split else word)
        program = script + f"""
compopt() {{ echo "compopt $*"; }}
COMP_LINE={shell(' '.join(words))}; COMP_POINT=${{#COMP_LINE}}
COMP_WORDS=({' '.join(map(shell, split))}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
_troupe; printf '%s\\n' "${{COMPREPLY[@]}}"
"""
        done = process.run([bash, "--norc", "-u", "-c", program], 20, env={"TROUPE_SERVER": broker.address})
        check_equal(done.returncode, 0, f"bash for {line}: {done.stderr.decode()}")
        return done.stdout.decode().split("\n")[:-1]

    check_equal(completed("troupe topic al"), ["alter"], "a command")
    check_equal(completed("troupe consume num"), ["numbers"], "a topic of the running node")
    check_equal(completed("troupe consume --until-"), ["--until-end"], "an option")
    check_equal(completed("troupe produce x --acks=a"), ["all"], "behind '='")
    check_equal(completed("troupe topic alter x -o retention.m"), ["compopt -o nospace", "retention.ms="], "an option of topics")
    check_equal(completed("troupe consume --server 127.0.0.1:1 num"), [""], "nobody there")
    check_equal(completed("troupe node --data /t")[0], "compopt -o default", "files")


def shell(text):
    return "'" + text.replace("'", "'\\''") + "'"


@cases.case
def the_manual_is_good_roff(broker):
    groff = shutil.which("groff")
    page = troupe("man").out
    check(".SH EXIT STATUS" in page and "troupe topic alter" in page, "the page")
    if not groff:
        raise Skip("no groff")
    done = process.run([groff, "-man", "-ww", "-Tutf8", "-P-cbou"], 30, page.encode())
    check_equal((done.returncode, done.stderr), (0, b""), "warnings of groff")
    text = " ".join(done.stdout.decode().split())
    for part in ("-p, --partitions N", "troupe config check FILE", "Usage error", "log_retention_ms = 7d"):
        check(part in text, f"{part} is not on the page")


@cases.case
def a_group_misses_nothing(broker):
    """Neither what comes while its only member, which has read nothing yet, is away, nor what its output did not take."""
    broker.run("topic", "create", "quiet")
    read = ("consume", "quiet", "--group", "listeners")
    member = process.launch([node.BINARY, *read, "--server", broker.address], broker.folder / "listener.log")
    process.wait_until(lambda: broker.run("group", "describe", "listeners", code=None).out.count("quiet"), 20,
                       "a place that is committed", 0.1)
    member.send_signal(signal.SIGINT)
    check_equal(member.wait(10), 0, "exit code after SIGINT")
    broker.run("produce", "quiet", input=b"one\ntwo\nthree\n")
    check_equal(broker.run(*read, "--until-end").out.split(), ["one", "two", "three"], "what came meanwhile")
    full = f"consume quiet --group full --from beginning --until-end --server {broker.address}"
    check_equal(exit_code_of(f"TROUPE {full} > /dev/full"), 1, "exit code when the output is full")
    check_equal(broker.run(*full.split()[:-2]).out.split(), ["one", "two", "three"], "what could not be written")


@cases.case
def standard_streams_that_are_full_or_closed(broker):
    broker.run("topic", "create", "streams")
    check_equal(exit_code_of(f"TROUPE topic list --server {broker.address} > /dev/full"), 1, "exit code when the output is full")
    check_equal(exit_code_of(f"TROUPE produce streams --server {broker.address} <&-"), 1, "exit code without an input")
    check_equal(exit_code_of(f"TROUPE topic list --server {broker.address} >&-"), 1, "exit code without an output")


@cases.case
def a_closed_pipe_is_no_crash(broker):
    done = process.run(["bash", "-c", f"{node.BINARY} config list | head -n 1; echo ${{PIPESTATUS[0]}}"], 20)
    code = int(done.stdout.split()[-1])
    check(code in (0, 1, 141), f"exit code {code}")

if __name__ == "__main__":
    os.environ.pop("TROUPE_SERVER", None)
    with node.Node(process.workdir("cli"), settings={"admin_listener": "off", "group_initial_rebalance_delay_ms": 0}) as started:
        main(cases, started)
