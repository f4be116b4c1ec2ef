"""A confirmation does exactly what its preview showed, or is refused. Counts are true, or are marked as lower bounds."""

import random

import console_api
from report import Cases, check, check_contains, check_equal, expect, main
from web_client import WebNode

cases = Cases("console-plans")
OUT_OF_DATE = "the preview is out of date"


def apply_failing_actors(node, letters, *names):
    file = node.folder / f"{letters}.toml"
    file.write_text(
        f'[[topic]]\nname = "{letters}"\npartitions = 2\n'
        + "".join(
            f'[[topic]]\nname = "{name}-in"\npartitions = 2\n[[actor]]\nname = "{name}"\ntype = "lua"\n'
            f'inputs = ["{name}-in"]\ndead_letter_topic = "{letters}"\n'
            "options.script = 'function handle(record) error(\"no\") end'\n"
            for name in names
        )
    )
    node.run("apply", file, deadline_s=90)


@cases.case
def a_changed_plan_is_refused(node, console):
    def recreate():
        node.run("topic", "delete", "t")
        node.create_topic("t")

    node.create_topic("t")
    for interfere in (recreate, lambda: console_api.produce(node, "t", list("abcd"))):
        plan = console("topics/delete", name="t", dry_run=True)["plan"]
        interfere()
        console.refuses(412, OUT_OF_DATE, "topics/delete", name="t", **plan)
    node.commit("g", "t", 1)
    reset = {"name": "g", "to": "latest"}
    plan = console("groups/reset", **reset, dry_run=True)["plan"]
    node.commit("g", "t", 2)
    console.refuses(412, OUT_OF_DATE, "groups/reset", **reset | plan)
    shorter = {"type": "topic", "name": "t", "configs": {"retention.ms": "1000"}}
    for route, request in (("groups/reset", reset), ("configs/alter", shorter)):
        plan = console(route, **request, dry_run=True)["plan"]
        recreate()
        console_api.produce(node, "t", list("abcd"))
        node.commit("g", "t", 2)
        console.refuses(412, OUT_OF_DATE, route, **request | plan)
    console.refuses(400, "maps topics to partitions", "groups/reset", name="g", offsets={"t": {"0": "x"}})
    console.refuses(400, "exactly one of", "groups/reset", name="g")
    console.refuses(400, "both 'partition' and 'offset'", "letters/skip", name="accounts", offset=0)
    console.refuses(400, "write a field", "letters/skip", name="accounts", where="total")
    check_equal(node.values("t"), list("abcd"), "the records")


@cases.case
def selections_of_letters_agree_with_a_model(node, console):
    """New letters arrive between each preview and its confirmation."""
    apply_failing_actors(node, "modelled", "model")
    chooser, waiting, numbers = random.Random(1), set(), iter(range(1000))

    def listed():
        return {int(one["value"]["text"][5:-1]): one for one in console("letters", name="model")["letters"]}

    def fail_more():
        for number in (next(numbers), next(numbers), next(numbers)):
            console_api.produce(node, "model-in", [f'{{"n":{number}}}'], chooser.randrange(2))
            waiting.add(number)
        expect(lambda: set(listed()), waiting, "the waiting letters")

    fail_more()
    for _ in range(15):
        before = listed()
        number = chooser.choice(list(before))
        selection, chosen = chooser.choice(
            [
                ({key: before[number][key] for key in ("partition", "offset")}, {number}),
                ({key: before[number][key] for key in ("partition", "offset")}, {number}),
                ({"where": f"n>={number}"}, {one for one in before if one >= number}),
                ({"count": 2}, set(list(before)[:2])),
                ({}, set(before)),
            ]
        )
        request = {"name": "model", **selection}
        preview = console("letters/skip", **request, dry_run=True)
        fail_more()
        done = console("letters/skip", **request | preview["plan"])
        waiting -= chosen
        check_equal((preview["count"], done["count"], set(listed())), (len(chosen), len(chosen), waiting), selection)
        console.refuses(412, OUT_OF_DATE, "letters/skip", **request | preview["plan"])


@cases.case
def letters_are_counted_behind_those_of_another_actor(node, console):
    def counted(name):
        actor = console("actor", name=name)
        return actor["letters_to_replay"], actor["has_more_letters"]

    def warnings():
        return "\n".join(node.run("status", "--json", "--admin", node.admin, code=None).json["warnings"])

    apply_failing_actors(node, "shared", "first", "second", "third")
    for name, count, shown in (("first", 1300, (1000, True)), ("second", 3, (3, False))):
        console_api.produce(node, f"{name}-in", ["x"] * count)
        node.run("actor", "wait", name)
        expect(lambda name=name: counted(name), shown, f"the letters of {name}")
    check_contains(warnings(), "actor second has dead letters")
    for partition in (0, 1):
        console_api.produce(node, "shared", ["of a stranger"] * 21_000, partition)
    check_equal(counted("third"), (0, True), "the count that has not reached the end")
    check_contains(warnings(), "actor third may have dead letters")
    node.run("actor", "replay", "third")
    check_equal(counted("third"), (0, False), "the count after a replay")
    check("actor third" not in warnings(), "the warning has stayed")


@cases.case
def partitions_without_an_offset_are_listed(node, console):
    node.create_topic("wide", 3)
    for partition in (0, 1):
        console_api.produce(node, "wide", list("abcde"), partition)
    node.commit("some", "wide", 2)
    group = console.until(lambda body: body["lag"] == 3 and body["lag_is_partial"], "group", name="some")
    check_equal(
        [(row["offset"], row["end"]) for row in group["offsets"]], [(2, 5), (None, 5), (None, 0)], "the console"
    )
    [described] = node.command("group", "describe", "some")
    listed = described["partitions"] + described["other_partitions"]
    rows = [(row.get("committed_offset"), row["end_offset"]) for row in listed]
    check_equal(rows, [(2, 5), (None, 5), (None, 0)], "the command")
    check_contains(node.run("group", "list", "--long").out, "at least 3")


if __name__ == "__main__":
    with WebNode() as shared:
        main(cases, shared, console_api.Console(shared.admin_port))
