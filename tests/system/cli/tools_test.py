"""Offsets, patterns and binary formats, on the command line and in the console; and what a user without ACLs is told."""

import json

import console_api
import node
import process
from report import Cases, check, check_contains, check_equal, main

cases = Cases("tools")


def console_of(broker):
    return console_api.Console(broker.admin_port)


def started(**settings):
    admin = f"127.0.0.1:{process.free_port()}"
    return node.Node(process.workdir("tools"), settings={"admin_listener": admin, **settings})


@cases.case
def offsets_are_shifted_copied_saved_and_restored(broker):
    broker.run("topic", "create", "o", "-p", 2)
    broker.produce("o", list("abcdefghij"), "-p", 0)

    def reset(group, *how):
        broker.run("group", "reset-offsets", group, *how)
        return broker.run("group", "offsets", group).out

    saved = reset("g", "-t", "o", "--to", 4)
    check_equal(saved, "o,0,4\no,1,0\n", "the saved offsets")
    check_equal(reset("copy", "--to-group", "g"), saved, "a copy")
    for shift, at in (-3, 1), (-3, 0), (2**63 - 1, 10):
        check_equal(reset("g", "--shift-by", shift), f"o,0,{at}\no,1,0\n", f"a shift by {shift}")
    file = broker.folder / "offsets"
    for text in saved, '\ufeffTopic,Partition,Offset\r\n"o",0,4\r\n', "# a comment\no\t0\t4":
        file.write_text(text)
        reset("g", "--to", "beginning")
        check_equal(reset("g", "--to-file", file), saved, repr(text))
    for text, code, words in (
        ("o,0,1\no,1", 2, "line 2"),
        ("o,0,1\no,0,2", 2, "repeats"),
        ("o,0,1\no,7,0", 1, "no partition 7"),
    ):
        file.write_text(text)
        check_contains(broker.run("group", "reset-offsets", "g", "--to-file", file, code=code).err, words)
    broker.run("group", "reset-offsets", "g", "--to", 1, "--shift-by", 1, code=2)
    check_equal(broker.run("group", "offsets", "g").out, saved, "the offsets after the refusals")
    check_equal({row["lag"] for row in broker.run("group", "list", "-l", "--json").rows}, {6}, "the lag")


@cases.case
def topics_are_listed_by_pattern_with_sizes(broker):
    broker.run("topic", "create", "logs-a", "logs-b", "logs")
    broker.produce("logs-a", ["x" * 5000])
    for pattern in ["logs-*"], ["--regex", "logs-."]:
        rows = broker.run("topic", "list", "-l", "--json", *pattern).rows
        check_equal(
            [(row["topic"], row["size_bytes"] // 1000) for row in rows], [("logs-a", 5), ("logs-b", 0)], pattern
        )
    broker.run("topic", "list", "-r", "(", code=2)


@cases.case
def binary_formats_agree(broker):
    for name, text, digits in (
        ("int16", "-2", "fffe"),
        ("int32", "258", "00000102"),
        ("int64", str(-(2**63)), "8000000000000000"),
        ("base64", "//79", "fffefd"),
        ("hex", "00ff", "00ff"),
    ):
        broker.produce(name, [text], "--key", text, "--key-format", name, "--value-format", name)
        console_of(broker)("records/produce", topic=name, key=text, value=text, key_format=name, value_format=name)
        shown = broker.consume(name, "--key-format", name, "--value-format", "hex", "-f", "%k %s %S;").out
        check_equal(shown, f"{text} {digits} {len(digits) // 2};" * 2, name)
        filters = ["--where", f"key={text}", "--where", f"value={text}", "--filter", f"^{text}$"]
        shown = broker.consume(name, "--key-format", name, "--value-format", name, *filters).out
        check_equal(shown.split(), [text] * 2, f"filters on {name}")
        console_of(broker).refuses(400, "the value is not", "records/produce", topic=name, value="?", value_format=name)
    console_of(broker).refuses(400, "16 bits", "records/produce", topic="hex", value="32768", value_format="int16")
    check_contains(broker.refused("consume", "hex", "-o", 0, "-e", "--value-format", "int64"), "2 bytes")


@cases.case
def json_values_keep_their_text_and_a_word_is_no_key(broker):
    value = '{"n": 9007199254740993.10}'
    broker.produce("objects", [f'{{"key": 7, "value": {value}}}'], "--input-format", "json")
    check_equal(broker.consume("objects", "-f", "%k=%s").out, f"7={value}", "the record")
    check_contains(broker.produce("objects", ["for alice"], "-k", "alice").err, "use --key")


@cases.case
def verbose_names_each_connection(broker):
    done = broker.produce("verbose", ["x"], "--verbose", "--json")
    check_equal(done.json["records"], 1, "standard output")
    check_contains(done.err, "PLAINTEXT", f"{broker.address}: connected", f"advertises {broker.address}")


@cases.case
def an_export_reads_each_record_about_once(broker):
    broker.run("quota", "set", "--client-id", "troupe-console", "consumer_byte_rate=4MiB")
    for batch in "1MiB", "2KiB":
        broker.run("topic", "create", batch, "-p", 12)
        broker.produce(batch, [f"{i}:{'x' * 600}" for i in range(10000)], "-k", ":", "--batch-size", batch)
        page, keys = {"remaining": 1}, []
        while page["remaining"]:
            cursor = {name: page[name] for name in ("from", "to") if name in page}
            page = console_of(broker)("records/search", topic=batch, newest_first=True, long=True, limit=200, **cursor)
            keys += [int(record["key"]["text"]) for record in page["records"]]
        check(sorted(keys) == list(range(10000)), f"{len(keys)} records")


@cases.case
def a_dry_run_is_refused_like_the_deletion(_):
    registry = {"schema_registry_listener": f"127.0.0.1:{process.free_port()}"}
    for settings, words, console_words in (
        (registry, "while schema_registry_listener", "while schema_registry_listener"),
        ({"delete_topic_enable": "false"}, "DELETION_DISABLED", "topic deletion disabled"),
    ):
        with started(**settings) as broker:
            broker.run("topic", "create", "_schemas", "-o", "cleanup.policy=compact", "--if-not-exists")
            for flags in [], ["--dry-run"]:
                check_contains(broker.refused("topic", "delete", "_schemas", *flags), words)
                console_of(broker).refuses(400, console_words, "topics/delete", name="_schemas", dry_run=bool(flags))


@cases.case
def refusals_name_the_permission_and_no_actor(_):
    with started(authorizer_enable="true", allow_everyone_if_no_acl_found="true", super_users="User:root") as broker:
        deny = ("acl", "add", "--user", "*", "--deny", "--operation", "all")
        check_contains(broker.run(*deny, "--topic", "a,b", code=2).err, "matches no topic")
        check_contains(broker.run(*deny, "--group", "a,b").err, "not a list")
        console_of(broker).refuses(400, "matches no topic", "acls/create", principals="a", topics="a b", producer=True)
        broker.run("topic", "create", "in", "out")
        actor = {"name": "payroll", "type": "copy", "principal": "User:ANONYMOUS", "inputs": ["in"], "outputs": ["out"]}
        file = broker.folder / "actor.toml"
        file.write_text("[[actor]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in actor.items()))
        broker.run("apply", file)
        broker.run(*deny, "--topic", "*", "--group", "*", "--cluster")
        console_of(broker).refuses(403, "Create on the topic", "topics/create", name="new")
        console_of(broker).refuses(403, "Delete on the group", "groups/delete", name="g")
        said = [broker.refused("actor", "get", name, "k").replace(name, "") for name in ("payroll", "missing")]
        check_equal(*said, "the refusals")


if __name__ == "__main__":
    with started(**console_api.SMALL_INTERNAL_TOPICS) as one:
        main(cases, one)
