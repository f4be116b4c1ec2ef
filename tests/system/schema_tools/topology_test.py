"""[[schema]] in topologies."""

import json
import pathlib

import node
import process
from commands import troupe
from report import Cases, check, check_contains, check_equal, main
from schema_samples import MONEY, SchemaNode, order

cases = Cases("schema_topology")
# The entry that refers to another comes first, also by name.
SHOP = """
[[topic]]
name = "carts"

[[schema]]
subject = "a-orders"
file = "order.avsc"
references = [{ name = "shop.Money", subject = "money" }]

[[schema]]
subject = "money"
file = "money.avsc"
"""
CURRENCY = {**MONEY, "fields": [*MONEY["fields"], {"name": "currency", "type": "string", "default": "EUR"}]}
EMAIL = {"name": "email", "type": "string"}


def write(broker, money=MONEY, orders=None, text=SHOP):
    broker.file("money.avsc", money)
    broker.file("order.avsc", orders or order())
    return broker.file("shop.toml", text)


def plan(broker, *args):
    return [f"{one['action']} {one['name']}" for one in broker.command("plan", *args) if one["kind"] == "schema"]


@cases.case
def schemas_follow_the_file(broker):
    file = write(broker)
    check_equal(plan(broker, file), ["create money", "create a-orders"], "the first plan")
    check_equal(broker.run("schema", "list").out, "", "subjects after a plan")
    broker.run("apply", file)
    broker.run("plan", file, "--check")
    for money in (MONEY, CURRENCY):  # judged by the registry, and then locally
        err = broker.run("apply", write(broker, money, order(EMAIL)), code=2).err
        check("email" in err and "a-orders" in err and "line 7" in err, err)
    check_equal(len(broker.command("schema", "list", "money")), 1, "versions after a refusal")
    check_equal(plan(broker, write(broker, CURRENCY)), ["update money", "update a-orders"], "a changed reference")
    broker.run("apply", file)
    check_equal(broker.command("schema", "get", "a-orders")[0]["references"][0]["version"], 2, "the reference")
    done = broker.run("plan", write(broker), "--check")
    check("No changes" in done.out and "latest version is 2" in done.err, done.text)
    overlay = broker.file("loose.toml", '[[schema]]\nsubject = "a-orders"\ncompatibility = "FORWARD"\n')
    broker.run("apply", write(broker, CURRENCY, order(EMAIL)), "--overlay", overlay)
    check_equal(broker.command("schema", "compatibility", "a-orders")[0]["compatibility"], "FORWARD", "the level")
    check_equal(broker.command("schema", "get", "a-orders")[0]["version"], 3, "the version")


@cases.case
def pruning_keeps_what_is_in_use(broker):
    for base, referrer in (("kept-base", "carts-value"), ("old-base", "old-user")):
        broker.register(base, MONEY)
        broker.register(referrer, order(), "-r", f"shop.Money={base}")
    broker.register("by-hand", MONEY)
    entry = '[[schema]]\nsubject = "{}"\nfile = "{}.avsc"\n'.format
    more = entry("kept-base", "money") + entry("old-base", "money")
    for base, referrer in (("kept-base", "carts-value"), ("old-base", "old-user")):
        more += entry(referrer, "order") + f'references = [{{ name = "shop.Money", subject = "{base}" }}]\n'
    broker.run("apply", write(broker, text=SHOP + more))
    file = broker.file("shop.toml", '[[topic]]\nname = "carts"\n[[schema]]\nsubject = "money"\nfile = "money.avsc"\n')
    check_equal(plan(broker, file, "--prune", "--registry", broker.registry.url), [], "with a URL")
    broker.run("apply", file, "--prune", code=1)
    broker.run("apply", file, "--prune", "--yes")
    check_equal(broker.run("schema", "list").out.split(), ["by-hand", "carts-value", "kept-base", "money"], "subjects")


@cases.case
def pruning_keeps_a_subject_that_was_deleted_and_registered_again(broker):
    schema = broker.file("money.avsc", MONEY)
    broker.run("apply", broker.file("own.toml", '[[schema]]\nsubject = "reused"\nfile = "money.avsc"\n'))
    broker.run("schema", "delete", "reused", "--yes")
    broker.run("schema", "register", "reused", schema)
    broker.run("apply", broker.file("own.toml", '[[topic]]\nname = "own"\n'), "--prune", "--yes")
    check_contains(broker.run("schema", "list").out, "reused")


@cases.case
def the_level_of_another_files_subject_needs_a_confirmation(broker):
    broker.file("money.avsc", MONEY)
    text = '[[schema]]\nsubject = "guarded"\nfile = "money.avsc"\ncompatibility = "{}"\n'
    broker.run("apply", broker.file("strict.toml", text.format("full")))
    check_contains(broker.run("apply", broker.file("lax.toml", text.format("none")), code=1).text, "strict.toml")


@cases.case
def pruning_keeps_the_subject_of_another_files_topic(broker):
    topic = '[[topic]]\nname = "shared"\n'
    broker.file("money.avsc", MONEY)
    broker.run("apply", broker.file("one.toml", topic + '[[schema]]\nsubject = "shared-value"\nfile = "money.avsc"\n'))
    broker.run("apply", broker.file("two.toml", topic))
    broker.run("apply", broker.file("one.toml", '[[topic]]\nname = "own"\n'), "--prune", "--yes")
    check_contains(broker.run("schema", "list").out, "shared-value")


@cases.case
def mistakes_are_located(broker):
    for old, new, words in [
        ('"money.avsc"', '"none.avsc"', "cannot read"),
        ('subject = "money" }', 'subject = "a-orders" }', "a-orders -> a-orders"),
        ('name = "shop.Money", ', "", "needs a 'name'"),
        ('"a-orders"', '"money"', "defined twice"),
        ('file = "money.avsc"', 'text = "{"\nformat = "avro"', "'money' is invalid"),
        ('file = "money.avsc"', 'path = "money.avsc"', "unknown key 'path'"),
        ('"money.avsc"', '"money.avsc"\ncompatibility = "strict"', "not a compatibility level"),
    ]:
        err = troupe("config", "check", write(broker, text=SHOP.replace(old, new)), code=1).err
        check(words in err and "shop.toml" in err and "at line" in err, err)
    err = broker.run("plan", write(broker, text=SHOP.replace('"money" }', '"cash" }')), code=2).err
    check("unknown reference" in err and "cash" in err, err)


@cases.case
def up_registers_them_and_they_outlast_a_broker(_):
    folder, port = pathlib.Path(process.workdir("up")), process.free_ports(9)
    (folder / "money.avsc").write_text(json.dumps(MONEY))
    (folder / "order.avsc").write_text(json.dumps(order()))
    (folder / "c.toml").write_text(
        f"kafka_port = {port}\npeer_port = {port + 3}\nadmin_listener = 'off'\ndata_directory = '{folder}/data'\n"
        f"schema_registry_listener = '127.0.0.1:{port + 6}'\n[[node]]\ncount = 3\n{SHOP}"
    )
    first = process.launch([node.BINARY, "node", folder / "c.toml", "--name", "n1"], folder / "n1.log")
    others = process.launch([node.BINARY, "up", folder / "c.toml", "--nodes", "n2,n3"], folder / "up.log")
    try:
        process.wait_until(
            lambda: any("schema a-orders: created" in (folder / log).read_text() for log in ("n1.log", "up.log")),
            60,
            "the schemas",
        )
        first.terminate()
        first.wait(60)
        servers = ",".join(f"127.0.0.1:{port + i}" for i in range(3))
        check_equal(
            troupe("schema", "list", "-b", servers, "--timeout", "30s").out.split(), ["a-orders", "money"], "subjects"
        )
    finally:
        first.kill()
        others.terminate()
        others.wait(60)


if __name__ == "__main__":
    with SchemaNode() as running:
        main(cases, running)
