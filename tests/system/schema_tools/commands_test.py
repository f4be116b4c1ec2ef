"""troupe schema, produce --schema and consume --decode against the built-in registry."""

import json
import re

import console_api
import wire
from commands import on_terminal, troupe
from report import Cases, check, check_contains, check_equal, main
from schema_samples import MONEY, SchemaNode, an_order, order

cases = Cases("schema_commands")
CLICK = 'syntax = "proto3";\npackage web;\nmessage Page { string url = 1; }\nmessage Click { Page page = 1; int64 user = 2; }\n'
READING = {"type": "object", "properties": {"level": {"type": "number"}}, "required": ["level"]}


def orders_subject(broker, subject):
    broker.register("money", MONEY)
    return broker.register(subject, order(), "--reference", "shop.Money=money")


@cases.case
def a_subject_is_registered_evolved_and_deleted(broker):
    first = orders_subject(broker, "a/b c-value")
    check_equal((first["version"], first["format"], first["created"]), (1, "AVRO", True), "the first registration")
    check_equal(orders_subject(broker, "a/b c-value"), {**first, "created": False}, "the same again")
    bad = [
        "a/b c-value",
        broker.file("bad.avsc", order({"name": "email", "type": "string"})),
        "-r",
        "shop.Money=money@1",
    ]
    check("email" in broker.run("schema", "check", *bad, code=1).out, "check names the field")
    check(
        "email" in broker.run("schema", "register", *bad, "--compatibility", "full", code=1).err,
        "register names the field",
    )
    check_equal(
        broker.command("schema", "compatibility", "a/b c-value")[0]["default"], True, "the level after a refusal"
    )
    broker.run("schema", "check", *bad, "--compatibility", "Forward")
    broker.run("schema", "compatibility", "a/b c-value", "--level", "forward-transitive")
    broker.run("schema", "register", *bad)
    check_equal(
        broker.command("schema", "compatibility", "a/b c-value", "--reset")[0]["compatibility"],
        "BACKWARD",
        "the default",
    )
    check_equal(
        broker.run("schema", "get", "a/b c-value@1").text,
        broker.run("schema", "get", "--id", first["id"]).text,
        "by version and by id",
    )
    check_equal(
        broker.command("schema", "get", "a/b c-value")[0]["references"],
        [{"name": "shop.Money", "subject": "money", "version": 1}],
        "references",
    )
    check_equal(
        troupe("completion", "candidates", "schema", "get", "-b", broker.address, "mo").out, "money\n", "completion"
    )
    for more in ([], ["--dry-run"]):
        check("refers to it" in broker.run("schema", "delete", "money", *more, code=1).err, "a referenced subject")
    check(
        "no version" in broker.run("schema", "check", "mony", broker.file("money.avsc", MONEY)).out,
        "a misspelled subject",
    )
    broker.run("schema", "delete", "a/b c-value", "--dry-run")
    broker.run("schema", "delete", "a/b c-value@latest")
    listed = broker.command("schema", "list", "a/b c-value", "--deleted")
    check_equal([(one["version"], one["deleted"]) for one in listed], [(1, False), (2, True)], "versions")
    broker.run("schema", "delete", "a/b c-value")
    check_equal(
        [one["deleted"] for one in broker.command("schema", "list", "--prefix", "a/", "--deleted")],
        [True],
        "soft-deleted",
    )
    broker.run("schema", "delete", "a/b c-value", "--permanent")
    check_equal(broker.run("schema", "list", "--prefix", "a/", "--deleted").out, "", "after a permanent delete")


@cases.case
def formats_are_inferred_and_bad_files_named(broker):
    for number, (content, suffix, wanted) in enumerate(
        [
            (MONEY, ".json", "AVRO"),
            (READING, ".json", "JSON"),
            (CLICK, ".txt", "PROTOBUF"),
            ("\ufeff" + CLICK.replace("\n", "\r\n"), ".PROTO", "PROTOBUF"),
        ]
    ):
        check_equal(broker.register(f"inferred-{number}", content, suffix=suffix)["format"], wanted, suffix)
    broker.run("schema", "check", "inferred-2", "-", input=CLICK)
    for name, content, code, words in [
        ("s.json", '{"type": "string"}', 2, "cannot tell"),
        ("s.avsc", " \n", 2, "empty"),
        ("s.avsc", json.dumps(order()), 1, "shop.Money"),
        ("s.proto", "message {", 1, "s.proto: "),
    ]:
        for verb in ("check", "register"):
            err = broker.run("schema", verb, "new", broker.file(name, content), code=code).err
            check(words in err, err)


@cases.case
def every_format_makes_a_round_trip(broker):
    orders_subject(broker, "trip-value")
    broker.register("clicks-value", CLICK, suffix=".proto")
    broker.register("readings-value", READING, suffix=".json")
    for topic, document, more in [
        ("trip", an_order(2**63 - 1), []),
        ("readings", {"level": 0.5, "note": "a\x1b\u202e"}, []),
        ("clicks", {"page": {"url": "/é"}, "user": 7}, ["--message", "web.Click"]),
    ]:
        broker.produce_json(topic, [document], "--schema", f"{topic}-value", *more)
        check_equal(broker.consume(topic, "--decode").rows, [document], topic)
    check(
        broker.run("consume", "readings", "--from-beginning", "-e", "-d").out.strip().isprintable(),
        "controls are escaped",
    )
    raw = broker.consume("trip", "--json").rows[0]
    check_equal(
        list(raw), ["topic", "partition", "offset", "timestamp", "key", "value_base64", "headers"], "without --decode"
    )


@cases.case
def keys_tombstones_and_bad_lines(broker):
    value_id = orders_subject(broker, "keyed-value")["id"]
    key_id = broker.register("keyed-key", '"string"')["id"]
    records = [
        {"key": 'a",}:', "value": an_order(1)},
        {"Value": {"id": 2, "total": {"cents": "x"}}},
        {"key": "b", "value": None},
        {"key": 5, "value": None},
    ]
    options = ["--input-format", "json", "--schema", "keyed-value@1", "--key-schema", "keyed-key"]
    for topic in ("keyed", "copied"):
        broker.create_topic(topic)
    first, second = broker.produce_json("keyed", records, *options, code=1).err.splitlines()
    check("line 2: the value" in first and "total.cents" in first and "line 4: the key" in second, first + second)
    got = broker.consume("keyed", "--decode", "--json").rows
    check_equal(
        [(one["key"], one["key_schema_id"], one["value"], one.get("value_schema_id")) for one in got],
        [('a",}:', key_id, an_order(1), value_id), ("b", key_id, None, None)],
        "records",
    )
    check_equal(broker.produce_json("copied", got, *options).err, "", "warnings")
    check_equal(
        [{**one, "topic": "keyed"} for one in broker.consume("copied", "--json").rows],
        broker.consume("keyed", "--json").rows,
        "the copy",
    )
    check("nothing" in broker.produce_json("unmade", [{}], "--schema", "nothing", code=1).err, "an unknown subject")
    check("unmade" not in broker.run("topic", "list").out, "the topic was created")


@cases.case
def records_are_filtered_and_odd_ones_kept(broker):
    schema_id = orders_subject(broker, "mixed-value")["id"].to_bytes(4)
    broker.produce_json("mixed", map(an_order, range(10)), "--schema", "mixed-value")
    broker.produce_json("mixed", [{"id": 8, "plain": True}])
    with broker.connect() as connection:
        in_header = wire.record(0, None, b"\x16\x00", [(b"__value_schema_id", b"\0" + schema_id)])
        connection.produce("mixed", 0, wire.batch([b""], body=in_header))
        connection.produce(
            "mixed", 0, wire.batch([b"\0" + schema_id + b"\x80", b"\0\0\0\x7f\x7fx", b"\0\0\0\x7f\x7fy"])
        )

    def ids(*args):
        return [one["id"] for one in broker.consume("mixed", "-d", *args).rows]

    check_equal(ids("-w", "id>=8"), [8, 9, 8, 11], "a condition")
    check_equal(ids("-w", "id>2", "--where", "total.cents < 600", "--count", "2"), [3, 4], "two conditions")
    check_equal(ids("--filter", '"cents":[12]00'), [1, 2], "a pattern")
    noted = broker.consume("mixed", "-d", "-w", "total.cents=1 or totl.cents=1 or totl.cents=2").err
    check_equal(re.findall("no record had the field '(.*?)'", noted), ["totl.cents"], "the misspelt fields")
    with_header = broker.consume("mixed", "-d", "--json", "-w", "id=11").rows
    broker.produce_json("mixed-copy", with_header, "--input-format", "json", "--schema", "mixed-value")
    check_equal(
        [(one["value"], one["headers"]) for one in broker.consume("mixed-copy", "-d", "--json").rows],
        [(with_header[0]["value"], [])],
        "a copy",
    )
    done = broker.run("consume", "mixed", "--from", "12", "-e", "-d", "--json")
    check_equal(["value_error" in row for row in done.rows], [True] * 3, "undecodable records")
    check_equal(done.err.count("warning"), 2, done.err)
    check("--decode" in broker.run("consume", "mixed", "--from-beginning", "-e", "-w", "id=1").err, "a hint")
    console = console_api.Console(broker.admin_port)
    for arguments, offsets in [
        ({"where": "id>=8"}, [8, 9, 10, 11]),
        ({"filter": '"CENTS":300', "field": "value"}, [3]),
    ]:
        check_equal(
            [one["offset"] for one in console("records/search", topic="mixed", **arguments)["records"]],
            offsets,
            "the console",
        )
    console.refuses(400, "not a condition", "records/search", topic="mixed", where="id")


@cases.case
def a_version_that_is_registered_during_the_question_is_shown(broker):
    def register(*names):
        fields = [{"name": name, "type": "int", "default": 0} for name in names]
        broker.register("growing", {"type": "record", "name": "Growing", "fields": fields})

    register("a")
    command = ["schema", "delete", "growing", "--permanent"]
    code, screen = on_terminal(broker, "yes\nno", *command, meanwhile=lambda: register("a", "b"))
    check_contains(screen, "version 1 of growing", "The plan has changed", "versions 1, 2 of growing")
    check_equal((code, len(broker.command("schema", "list", "growing"))), (1, 2), screen)


if __name__ == "__main__":
    with SchemaNode() as running:
        main(cases, running)
