"""On the admin listener and the schema registry, a "+" in a query is a space, and "%2B" is a plus."""

import urllib.parse

import console_api
import process
from report import Cases, check_equal, expect, main
from schema_registry import RegistryNode, avro_record

cases = Cases("plus-in-query")
TOPOLOGY = """
topic = [{name = "orders", partitions = 2}, {name = "sums"}]
group = [{name = "web+shop", backoff = "7s"}]
actor = [
  {name = "totals", type = "aggregate", inputs = ["orders"], options = {sum = "cents"}},
  {name = "daily", type = "aggregate", inputs = ["orders"], outputs = ["sums"], options = {window = "1000d"}},
]
"""
KEYS = ["Ada Lovelace", "ada+a@example.com", "ada+b@example.com", "ada+shop@example.com", "x y", "x+y"]


def get(broker, target):
    status, body = console_api.Console(broker.admin_port).send("GET", target)
    check_equal(status, 200, f"{target}: {body}")
    return body


def keys(broker, route, query):
    actor = {"entries": "totals", "windows": "daily"}[route]
    rows = get(broker, f"{route}?name={actor}&{query}")[route]
    return [row["key"] if isinstance(row["key"], str) else row["key"]["text"] for row in rows]


@cases.case
def keys_are_decoded(broker):
    for route in ("entries", "windows"):
        for written, found in (
            ("ada+shop@example.com", []),
            ("ada%2Bshop@example.com", ["ada+shop@example.com"]),
            ("ada%20shop@example.com", []),
            ("Ada+Lovelace", ["Ada Lovelace"]),
            ("Ada%2BLovelace", []),
            ("x+y", ["x y"]),
            ("x%2By", ["x+y"]),
            ("no+one", []),
        ):
            check_equal(keys(broker, route, f"key={written}"), found, f"{route} of {written}")


@cases.case
def ranges_are_decoded(broker):
    check_equal(keys(broker, "entries", "from=ada%2Bb@example.com&limit=2"), KEYS[2:4], "the next page")
    check_equal(keys(broker, "entries", "from=a&to=ada%2Bshop@example.com"), KEYS[1:3], "the end")
    check_equal(keys(broker, "entries", "from=ada%2B&to=ada%2Bc"), KEYS[1:3], "a prefix")
    check_equal(keys(broker, "entries", "from=x+y"), KEYS[4:], "a space")


@cases.case
def groups_are_decoded(broker):
    for name in ("web+shop", "night shift"):
        broker.commit(name, "orders", 1)
        written = urllib.parse.quote_plus(name)
        check_equal(get(broker, f"group?name={written}")["name"], name, "the group")
        check_equal([one["name"] for one in get(broker, f"groups?filter={written}")["groups"]], [name], "the filter")
    configs = get(broker, "configs?type=group&name=web%2Bshop")["configs"]
    own = {one["name"]: one["value"] for one in configs if one["source"] == "group"}
    check_equal(own.get("share.delivery.backoff.ms"), "7000", "its config")
    status, body = console_api.Console(broker.admin_port).send("GET", "group?name=no+one")
    check_equal((status, "no one" in body["error"]), (404, True), f"a missing group: {body}")


@cases.case
def subjects_are_decoded(broker):
    for name in ("a+b-value", "c d-value"):
        broker.registry.register(name.replace(" ", "%20"), avro_record("id"))
        written = urllib.parse.quote_plus(name)
        check_equal(broker.registry.ok("GET", f"/subjects?subjectPrefix={written}"), [name], "the registry's prefix")
        check_equal(get(broker, f"subject?name={written}")["versions"], [1], "the console's subject")
        check_equal(get(broker, f"subjects?filter={written}")["count"], 1, "the console's filter")
    check_equal(broker.registry.ok("GET", "/subjects?subjectPrefix=no+one"), [], "a missing subject")


if __name__ == "__main__":
    admin = f"127.0.0.1:{process.free_port()}"
    with RegistryNode(admin_listener=admin, **console_api.SMALL_INTERNAL_TOPICS) as shared:
        (shared.folder / "app.toml").write_text(TOPOLOGY)
        shared.run("apply", shared.folder / "app.toml")
        shared.produce("orders", [f'{key}:{{"cents":5}}' for key in KEYS], "-k", ":")
        shared.run("actor", "wait")
        expect(lambda: keys(shared, "entries", "limit=9"), KEYS, "the keys")
        main(cases, shared)
