"""Input that a user could plausibly type or save is read correctly, or refused with its cause."""

import json
import os

import node
import process
from commands import all_commands, troupe
from console_api import SMALL_INTERNAL_TOPICS
from report import Cases, check_contains, check_equal, main

cases = Cases("plausible input")


def reset(broker, group, *how, **options):
    broker.run("group", "reset-offsets", group, *how, **options)
    return broker.run("group", "offsets", group).out


@cases.case
def saved_offsets_survive_a_spreadsheet(broker):
    broker.run("topic", "create", "o", "-p", 2)
    broker.produce("o", list("abcdef"), "-p", 0)
    saved = reset(broker, "saved", "-t", "o", "--to", 4)
    for text in (
        broker.run("group", "offsets", "saved", "--json").out + "\r\n",
        saved.replace(",", ";"),
        saved.replace("\n", "\r"),
        "Group,Topic,Partition,Offset\nold,o,0,4\n,o,1,0\n",
        saved.replace(",", "\t"),
        "offset, topic, partition\n4, o, 0\n,,\n",
        "old offset\ttopic\tpartition\toffset\n\to\t0\t4\n",
        'sep=;\nSaved on Monday\n\nnote;topic;partition;offset\n"#1; ""a""\nb";o;0;4\nc, d;o;1;0\n',
    ):
        reset(broker, "saved", "--to", "beginning")
        check_equal(reset(broker, "saved", "--to-file", "-", input=text), saved, repr(text))
    for text, cause in (
        ("o,0,1,234", "line 1 is not TOPIC,PARTITION,OFFSET"),
        ("topic,partition,offset\r\no,0,1,234", "line 2 is not"),
        ("topic,partition,offset\no 0 4", "line 2 is not"),
        ("TOPIC   OFFSET  PARTITION\no       4       0", "line 1 is not TOPIC,PARTITION,OFFSET"),
        ("topic,partition,offset,offset\no,0,1,2", "each of them once"),
        ("o,0,1.2E+9\no,1,0", "invalid offset '1.2E+9'"),
        ('topic,partition,offset,note\no,0,1,"a\no,1,0,b', "not closed"),
        ('{"topic": "o", "partition": 0}', "JSON object"),
        ("group,topic,partition,offset\nsaved,o,0,1\nother,o,1,0", "line 3 is of another group"),
        (
            '{"group":"a","topic":"o","partition":0,"offset":1}\n{"group":"b","topic":"o","partition":1,"offset":0}',
            "line 2 is of another group",
        ),
        (saved.encode("utf-16"), "UTF-16"),
    ):
        check_contains(broker.refused("group", "reset-offsets", "saved", "--to-file", "-", input=text, code=2), cause)


@cases.case
def a_time_in_another_unit_gets_a_warning(broker):
    records = [json.dumps({"value": "", "timestamp": 1769860800000 + ms}) for ms in (-1, 0, 1)]
    broker.run("topic", "create", "times", "-o", "retention.ms=-1")
    broker.produce("times", records, "--input-format", "json")
    for time, at in ("1769860800000", 1), ("2026-01-31T13:00+01:00", 1), ("2026-01-31 12:00:00.001", 2):
        check_equal(reset(broker, "timed", "-t", "times", "--to", f"@{time}"), f"times,0,{at}\n", time)
    past, future = (
        (86400000, 1769860800, 20260131, 202601311200),
        (20260131120000, 1769860800 * 10**6, 1769860800 * 10**9),
    )
    for time in past + future:
        for command in "group reset-offsets timed --yes --to", "consume times -e --from":
            check_contains(broker.run(*command.split(), f"@{time}").err, "warning", "is milliseconds")
        done = broker.run(
            "topic", "delete-records", "times", "--yes", "--before", f"@{time}", code=0 if time in past else 2
        )
        check_contains(done.err, "is milliseconds")
    check_equal(len(broker.values("times")), 3, "records")


@cases.case
def the_output_format_does_not_change_a_selection(broker):
    broker.produce("people", ['ada={"country":"FR","age":7}', 'bob={"country":"DE"}'], "-k", "=", "-p", 0)

    def offsets(form, *selection):
        return broker.consume("people", "--key-format", form, "--value-format", form, "-f", "%o", *selection).out

    for form, ada in ("text", "ada"), ("hex", "616461"), ("base64", "YWRh"):
        for condition in "country=FR", "country!=DE", "age!=null", "key=ada", "key<b", f"key={ada}":
            check_equal(offsets(form, "--where", condition), "0", f"{condition} with {form}")
        check_equal(offsets(form, "--where", f"key!={ada}"), "1", f"the other key with {form}")
        for pattern in '"FR"', "7", ada, f"^{ada[:2]}":
            check_equal(offsets(form, "--filter", pattern), "0", f"{pattern} with {form}")


@cases.case
def a_quota_for_an_unknown_user_gets_a_warning(broker):
    broker.run("user", "create", "shipping", "--password-env", "SECRET", env={"SECRET": "a long secret"})
    for user, warns in ("shiping", True), ("shipping", False), ("ANONYMOUS", False), ("<default>", False):
        done = broker.run("quota", "set", "--user", user, "producer_byte_rate=1MiB", "--dry-run")
        check_equal("no stored or connected user" in done.err, warns, f"a warning for {user}")


@cases.case
def a_quota_that_would_limit_nobody_is_refused(broker):
    quota = "producer_byte_rate=1MiB", "--dry-run"
    for option, name, cause in (
        ("--user", "User:billing", "without 'User:', so write 'billing'"),
        ("--user", "carol ", "white space"),
        ("--client-id", " app", "white space"),
    ):
        check_contains(broker.run("quota", "set", option, name, *quota, code=2).err, cause)
    broker.run("quota", "delete", "--user", "User:billing", "producer_byte_rate", "--dry-run")
    check_equal("User:" in broker.run("quota", "set", "--user", "billing", *quota).err, False, "a warning")


@cases.case
def a_new_copy_of_a_queue_is_a_queue(broker):
    broker.produce("jobs", list("abc"))
    reset(broker, "blue", "-t", "jobs", "--to", 2, "--queue")
    check_contains(broker.run("group", "reset-offsets", "plain", "-t", "jobs", "--to", 0).err, "--queue")
    broker.run("group", "reset-offsets", "green", "plain", "--to-group", "blue")
    check_equal(broker.run("consume", "jobs", "--queue", "--group", "green", "-n", 1).out, "c\n", "the new group")
    check_equal(broker.values("jobs", "--group", "plain"), ["c"], "the existing consumer group")


@cases.case
def wide_json_is_refused_before_it_is_parsed(broker):
    broker.run("topic", "create", "wide", "-o", "max.message.bytes=8000000")
    lines = ['{"value":[' + "1," * 4_000_000 + "1]}", json.dumps({"value": '"' + "," * 4_000_001})]
    said = broker.produce("wide", lines, "--input-format", "json", code=1).err
    check_contains(said, "more than 4000000 values")
    check_equal([len(value) for value in broker.values("wide")], [4_000_002], "the string of commas")


@cases.case
def leading_zeros_do_not_mean_octal(broker):
    broker.run("topic", "create", "010", "--partitions", "010")
    check_equal(broker.command("topic", "list", "010")[0]["partitions"], 10, "the partitions")
    # Values are converted before --help takes effect, and 08 is not an octal number.
    distinct = {
        json.dumps(one): [*path, "--help", *one.get("names", [])[-1:]]
        for path, command in all_commands().items()
        for one in command["arguments"] + command["options"]
        if one.get("takes_value", True)
    }
    for words in distinct.values():
        if troupe(*words, "08", code=None).returncode != 0:
            troupe(*words, "8", code=2)


@cases.case
def habits_from_other_tools_get_a_hint(broker):
    for pattern, hint in (["ord.*"], "--regex"), (["--regex", "ord*"], "whole name"):
        listed = broker.run("topic", "list", *pattern)
        check_equal(listed.out, "", "the topics")
        check_contains(listed.err, hint)
    for command in "redpanda start --smp 1 --mode dev-container", "rpk redpanda start":
        check_contains(troupe(*command.split(), code=2).err, "troupe node")


@cases.case
def variables_of_other_images_are_read(broker):
    file = broker.folder / "image.toml"
    file.write_text('listen = "0.0.0.0:9092,insecure,advertised=localhost:9092"\nallow_insecure_listeners = true\n')
    host = "ADVERTISED_HOST_NAME=kafka"
    for variables, *expected in (
        ("SCHEMA_REGISTRY_URL=localhost:8081,https://localhost", "http://localhost:8081,https://localhost"),
        ("LISTENERS=PLAINTEXT_HOST://localhost:9094", "PLAINTEXT_HOST://localhost:9094"),
        (f"{host} PORT=tcp://127.0.0.1:1", "://kafka:9092"),
        (f"{host} PORT=9094", "://0.0.0.0:9094", "://kafka:9094"),
        (f"{host} ADVERTISED_PORT=9094 ZOOKEEPER_CONNECT=z", "://0.0.0.0:9092", "://kafka:9094"),
        (f"{host} ADVERTISED_LISTENERS=PLAINTEXT://b:1", "://b:1", "KAFKA_ADVERTISED_HOST_NAME: this variable has no"),
        ("ZOOKEEPER_CONNECT=z", "warning: KAFKA_ZOOKEEPER_CONNECT: Troupe needs no ZooKeeper"),
    ):
        env = dict(f"KAFKA_{one}".split("=") for one in variables.split())
        shown = troupe("config", "show", file, env={**os.environ, **env, "TROUPE_KAFKA_VARIABLES": "true"})
        for text in expected:
            check_contains(shown.text, text)


if __name__ == "__main__":
    with node.Node(process.workdir("plausible-input"), settings=SMALL_INTERNAL_TOPICS) as one:
        main(cases, one)
