"""What `troupe produce`, `consume`, `transaction` and `bench` do with records."""

import bz2
import gzip
import itertools
import json
import lzma
import signal
import subprocess

from cli import cases
import node
import process
from commands import on_terminal, troupe
from report import check, check_equal, main

NUMBERS = itertools.count()


def read(broker, *args):
    return broker.run("consume", "--from-beginning", "-e", *args).out.split()


def stored(broker, topic):
    return broker.run("consume", topic, "-o", "earliest", "-e", "--json").rows


def produced(broker, data, *args, code=0):
    """The keys and values that arrive, and standard error."""
    topic = f"input-{next(NUMBERS)}"
    broker.create_topic(topic)
    said = troupe("produce", topic, *args, "--brokers", broker.address, input=data, code=code).err
    return [(r["key"], r["value"]) for r in stored(broker, topic)], said


@cases.case
def text_from_other_systems(broker):
    check_equal(produced(broker, b"a\t1\n", "-k", "\\t"), ([("a", "1")], ""), "tabs")
    windows = b"\xef\xbb\xbfa:1\r\nb:\r\n"
    check_equal(produced(broker, windows, "-k:", "--empty-is-null")[0], [("a", "1"), ("b", None)], "CRLF and a BOM")
    check_equal(produced(broker, windows, "-k:", "--raw")[0], [("\ufeffa", "1\r"), ("b", "\r")], "--raw")
    got, said = produced(broker, b"a:1\nb\n", "-k:")
    check(got == [("a", "1"), (None, "b")] and "line 2: warning: no key separator" in said, (got, said))
    got, said = produced(broker, "a\n".encode("utf-16"), code=1)
    check(not got and "UTF-16" in said, (got, said))


@cases.case
def files_by_line_and_whole(broker):
    files = [broker.folder / name for name in ("first", "empty", "last")]
    for file, content in zip(files, (b"a:1\r\nb:2", b"", b"c\n"), strict=True):
        file.write_bytes(content)
    got, said = produced(broker, None, *files, "-k:")
    check(got == [("a", "1"), ("b", "2"), (None, "c")] and "last, line 1" in said, (got, said))
    check_equal(
        produced(broker, None, *files, "--input-format=whole")[0],
        [(None, "a:1\r\nb:2"), (None, ""), (None, "c\n")],
        "whole",
    )
    check("missing" in broker.refused("produce", "x", files[0], broker.folder / "missing", code=2), "a missing file")


@cases.case
def control_characters_reach_a_pipe_but_no_terminal(broker):
    broker.produce("coloured", ["\x1b[31mred\té"])
    check_equal(broker.consume("coloured").out, "\x1b[31mred\té\n", "in a pipe")
    _, screen = on_terminal(broker, "", "consume", "coloured", "-o", "0", "-e", "-f", "\\x1b[1m%s")
    check("\x1b[1m\\x1b[31mred\té" in screen, repr(screen))


@cases.case
def a_compressed_file_is_refused_before_anything_is_sent(broker):
    broker.create_topic("packed")
    plain, packed = broker.folder / "app.log", broker.folder / "app.log.1"
    plain.write_text("line\n")
    for program, module in (("gzip", gzip), ("bzip2", bz2), ("xz", lzma)):
        packed.write_bytes(module.compress(b"line\n"))
        check(f"{program} -dcf" in broker.refused("produce", "packed", plain, packed), program)
        check(f"{program} -dcf" in broker.refused("produce", "packed", input=packed.read_bytes()), program)
    broker.run("produce", "packed", packed, "--input-format", "whole")
    check_equal(broker.consume("packed", "-f", "%s").stdout, packed.read_bytes(), "the only record")


@cases.case
def json_output_is_replayed(broker):
    broker.run("topic", "create", "original", "copy", "-p", 3)
    broker.run(
        "produce",
        "original",
        "-p",
        2,
        "-k:",
        "-H",
        "h=1",
        "--empty-is-null",
        input=b"a:\xff\x00\nb:\n\xfe:\xe2\x82\xac\n",
    )
    original = broker.run("consume", "original", "--from-beginning", "-e", "--json")
    broker.run("produce", "copy", "--input-format", "json", "--keep-partitions", input=original.stdout)
    check_equal(len(original.rows), 3, "records")
    check_equal([{**r, "topic": "original"} for r in stored(broker, "copy")], original.rows, "the copy")
    got, said = produced(broker, b'{"value":"a"}\n\n{\n{"value":"b"}', "--input-format=json", code=1)
    check_equal((got, said), ([(None, "a"), (None, "b")], "troupe: line 3: not a JSON object\n"), "around a bad line")


@cases.case
def batches_close_by_size_and_by_age(broker):
    broker.run(
        "produce", "sized", "--batch-size", 260, "--linger=1h", input=b"\n".join([b"x" * 60] * 3 + [b"y" * 1000, b"z"])
    )
    with broker.connect() as connection:
        check_equal(
            [batch.last_delta + 1 for batch in connection.fetch_all("sized", 0)], [2, 1, 1, 1], "records per batch"
        )
    broker.create_topic("aged")
    log = broker.folder / "lingering.log"
    with process.launch(
        [node.BINARY, "produce", "aged", "--show-records", "-b", broker.address], log, stdin=subprocess.PIPE
    ) as producer:
        producer.stdin.write(b"a\nb\n")
        producer.stdin.flush()
        process.wait_until(lambda: log.read_text() == "1 0 0\n2 0 1\n", 20, "acknowledgements while the input is open")


@cases.case
def records_without_a_key_start_at_partition_zero(broker):
    broker.create_topic("keyless", 50)
    for _ in range(2):
        out = broker.run(
            "produce", "keyless", "--show-records", "--batch-size=260", "--linger=1h", input=(b"x" * 80 + b"\n") * 3
        ).out
        check_equal(sorted(line[:-2] for line in out.splitlines()), ["1 0", "2 0", "3 1"], "lines and partitions")


@cases.case
def more_input_than_the_window_and_no_acks(broker):
    for acks in ("all", "0"):
        topic = broker.create_topic(f"bulk-{acks}")
        broker.run("produce", topic, "--acks", acks, input=(b"x" * 20_000 + b"\n") * 2000)
        sizes = broker.run("consume", topic, "-o", 0, "--until", 2000, "-f", "%S ").out.split()
        check_equal(sizes, ["20000"] * 2000, f"records with acks={acks}")


@cases.case
def no_acks_never_reports_unsent_records_as_written(broker):
    """The broker stops reading, and the last record is larger than the socket buffers."""
    topic = broker.create_topic("stalled", configs={"max.message.bytes": "40000000"})
    log = broker.folder / "stalled.log"
    producer = process.launch(
        [node.BINARY, "produce", topic, "--acks", 0, "--delivery-timeout=3s", "-b", broker.address],
        log,
        stdin=subprocess.PIPE,
    )
    producer.stdin.write(b"first\n")
    producer.stdin.flush()
    process.wait_until(lambda: read(broker, topic), 20, "the first record", 0.1)
    process.pause(broker.pid)
    try:
        producer.communicate(b"x" * 30_000_000 + b"\n", timeout=60)
    finally:
        broker.process.send_signal(signal.SIGCONT)
    check(producer.returncode == 1 and "line 2" in log.read_text(), (producer.returncode, log.read_text()))


@cases.case
def several_topics_and_ranges(broker):
    for name in "ab":
        lines = [json.dumps({"value": f"{name}{i}", **({} if i else {"timestamp": 1000})}) for i in range(3)]
        broker.run("produce", f"log-{name}", "--input-format=json", input="\n".join(lines).encode())
    check_equal(sorted(read(broker, "log-a", "log-b", "--until", 2)), ["a0", "a1", "b0", "b1"], "up to an offset")
    check_equal(sorted(read(broker, "-r", "log-.", "--until", 1)), ["a0", "b0"], "a pattern")
    check_equal(
        sorted(read(broker, "-r", "log-.", "-g", "ranges", "--until", 2)), ["a0", "a1", "b0", "b1"], "in a group"
    )
    check_equal(sorted(read(broker, "-r", "log-.", "-g", "ranges")), ["a2", "b2"], "the group's rest")
    check_equal(broker.run("consume", "log-a", "-e", "--from", "@-1h").out.split(), ["a1", "a2"], "the last hour")
    check(
        "--from beginning" in broker.run("consume", "log-a", "-e", "-o", "latest", code=0).err,
        "why nothing was printed",
    )
    check("beyond the end offset 3" in broker.refused("consume", "log-a", "-o", 4), "an offset that does not exist")
    check("no topic" in broker.refused("consume", "-r", "log"), "a pattern without a match")
    check("regular expression" in broker.refused("consume", "-r", "(", code=2), "a malformed pattern")
    broker.run("topic", "delete-records", "log-a", "--before", 2)
    done = troupe("consume", "log-a", "-o", 0, "-e", "-b", broker.address)
    check(done.out == "a2\n" and "has been deleted; resuming at 2" in done.err, done.text)


@cases.case
def consume_gives_up_only_without_a_broker(broker):
    with node.Node(broker.folder / "mortal", settings=broker.settings) as mortal:
        mortal.run("produce", "t", input=b"first\n")
        log = mortal.folder / "consumer.log"
        consumer = process.launch([node.BINARY, "consume", "t", "-o", 0, "--give-up=200ms", "-b", mortal.address], log)
        process.wait_until(log.read_text, 20, "the first record")
        mortal.run("bench", "produce", "--rate=10", "--seconds=1", "--warmup=0")
        check_equal(consumer.poll(), None, "exit code on an idle topic")
    check(consumer.wait(20) == 1 and "giving up" in log.read_text(), log.read_text())


@cases.case
def benchmarks_count_the_same_records(broker):
    load = ("--rate=500", "--seconds=0.5", "--warmup=0", "--producers=2", "--partitions=2")
    (written,) = broker.command("bench", "produce", *load)
    (timed,) = broker.command("bench", "latency", *load)
    check_equal(timed["arrived"], timed["records"], "arrivals")
    check(
        broker.command("bench", "consume")[0]["records"] == written["records"] + timed["records"] > 0, (written, timed)
    )


def open_transaction(broker, name):
    """kcat commits when its input ends."""
    producer = process.launch(
        ["kcat", "-P", "-b", broker.address, "-t", "ledger", "-X", f"transactional.id={name}"],
        broker.folder / "kcat.log",
        stdin=subprocess.PIPE,
    )
    producer.stdin.write(name.encode() + b"\n" * 8192)  # it reads whole blocks, and skips empty lines
    producer.stdin.flush()
    process.wait_until(
        lambda: name in read(broker, "ledger", "--isolation=uncommitted"), 30, f"the record of {name}", 0.1
    )
    return producer


@cases.case
def transactions_are_shown_aborted_and_hidden(broker):
    def committed():
        return read(broker, "ledger")

    broker.run("produce", "ledger", input=b"plain\n")
    by_id, by_offset, kept = (open_transaction(broker, name) for name in ("by-id", "by-offset", "kept"))
    check("would abort" in broker.run("transaction", "abort", "kept", "--dry-run").out, "a dry run")
    check_equal(
        [t["transactional_id"] for t in broker.command("transaction", "list", "--state", "ongoing")],
        ["by-id", "by-offset", "kept"],
        "open",
    )
    check_equal(broker.command("transaction", "list", "--older-than=1h"), [], "old transactions")
    check_equal(
        {t["start_offset"]: t["transactional_id"] for t in broker.command("transaction", "list", "-t", "ledger")},
        {1: "by-id", 2: "by-offset", 3: "kept"},
        "of the topic",
    )
    check("ledger-0" in broker.run("transaction", "describe", "kept").out, "its partitions")
    kept.communicate(timeout=20)
    check_equal(committed(), ["plain"], "behind open transactions")
    check(
        "no open transaction" in broker.refused("transaction", "abort", "-t", "ledger", "-p", 0, "--start-offset", 0),
        "a plain record",
    )
    broker.run("transaction", "abort", "by-id")
    broker.run("transaction", "abort", "-t", "ledger", "-p", 0, "--start-offset", 2)
    for fenced in (by_id, by_offset):
        fenced.communicate(timeout=20)
        check(fenced.returncode != 0, "a fenced producer committed")
    check_equal(committed(), ["plain", "kept"], "after the aborts")
    check("CompleteCommit" in broker.refused("transaction", "abort", "kept"), "a finished transaction")
    check("no such transactional id" in broker.refused("transaction", "abort", "nobody"), "an unknown id")


@cases.case
def a_hanging_transaction_is_found_and_aborted(broker):
    with node.Node(broker.folder / "forgetful", settings=broker.settings) as other:
        other.create_topic("ledger")
        open_transaction(other, "forgotten").kill()
        other.run("topic", "delete", "__transaction_state", "--force")
        other.run("produce", "ledger", input=b"later\n")
        check_equal(read(other, "ledger", "--isolation=committed"), [], "behind the transaction")
        check_equal([t["hanging"] for t in other.command("transaction", "list", "-t", "ledger")], [True], "the list")
        other.run("transaction", "abort", "-t", "ledger", "-p", 0, "--start-offset", 0)
        check_equal(read(other, "ledger", "--isolation=committed"), ["later"], "after the abort")


@cases.case
def a_hidden_transaction_is_not_called_hanging(broker):
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": "User:root"}
    with node.Node(broker.folder / "guarded", settings=broker.settings | acls) as other:
        other.create_topic("ledger")
        open_transaction(other, "healthy").kill()
        listing = ("transaction", "list", "-t", "ledger")
        check_equal([t["hanging"] for t in other.command(*listing)], [False], "with the permission")
        other.run("acl", "add", "--user", "owner", "--transactional-id", "*", "--operation", "write")
        process.wait_until(lambda: "unknown" in other.run(*listing).out, 30, "the effect of the ACL", 0.1)
        check_equal([t["hanging"] for t in other.command(*listing)], [None], "without the permission")
        shown = other.run("transaction", "abort", "-t", "ledger", "-p", 0, "--start-offset", 0, "--dry-run")
        check("Without Describe" in shown.err, shown.err)


if __name__ == "__main__":
    with node.Node(
        process.workdir("cli-records"), settings={"admin_listener": "off", "group_initial_rebalance_delay_ms": 0}
    ) as started:
        main(cases, started)
