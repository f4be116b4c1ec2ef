"""troupe actor delete, and the topics that it, a reset and a rename take for state"""

import console_api
import node
import process
from commands import on_terminal
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("actor-delete")
TOPOLOGY = """
topic = [{name = "orders", partitions = 2}, {name = "copies"}]
actor = [
  {name = "totals", type = "aggregate", inputs = ["orders"], options = {sum = "cents"}},
  {name = "jobs", type = "copy", mode = "queue", inputs = ["orders"], outputs = ["copies"]},
]
"""
OWN_TOPICS = ["totals-changelog", "totals-repartition"]


def started():
    settings = {"admin_listener": "off", "group_initial_rebalance_delay_ms": 0, **console_api.SMALL_INTERNAL_TOPICS}
    return node.Node(process.workdir("actor-delete"), settings=settings)


def apply_and_order(broker, more=""):
    """Returns the number of orders that `totals` has counted."""
    (broker.folder / "app.toml").write_text(TOPOLOGY.replace("actor = [", "actor = [" + more))
    broker.run("apply", broker.folder / "app.toml", "--yes")
    broker.produce("orders", ['ada:{"cents":5}'], "-k", ":")
    broker.run("actor", "wait", deadline_s=90)
    return broker.run("actor", "get", "totals", "ada").json["count"]


def names(broker, kind, key):
    return sorted(row[key] for row in broker.command(kind, "list") if not row[key].startswith("__"))


@cases.case
def it_shows_its_plan_asks_and_keeps_the_state():
    with started() as broker:
        check_equal(apply_and_order(broker), 1, "the count")
        shown = broker.run("actor", "delete", "totals", "--dry-run").text
        check_contains(shown, "delete actor totals", "keep group totals", "keep topic totals-changelog", "helm upgrade")
        check_contains(broker.refused("actor", "delete", "totals"), "nothing was changed", "--yes")
        check_equal(on_terminal(broker, "no", "actor", "delete", "totals")[0], 1, "the exit code after a no")
        check_equal(names(broker, "actor", "name"), ["jobs", "totals"], "the actors")
        check_equal(on_terminal(broker, "yes", "actor", "delete", "totals")[0], 0, "the exit code after a yes")
        check_equal(names(broker, "actor", "name"), ["jobs"], "the actors")
        check_contains(broker.refused("actor", "delete", "totals", "--yes"), "totals")
        check_equal(apply_and_order(broker), 2, "the count of the new actor, which neither loses nor repeats an order")


@cases.case
def it_deletes_the_state_only_if_told_and_unused():
    with started() as broker:
        apply_and_order(broker, '{name = "audit", type = "copy", inputs = ["orders"], outputs = ["copies"]},')
        apply_and_order(broker, '{name = "audit", type = "copy", inputs = ["totals-changelog"], outputs = ["copies"]},')
        refused = broker.refused("actor", "delete", "totals", "--delete-state", "--yes")
        check_contains(refused, "actor 'audit' uses topic 'totals-changelog'")
        deleted = [
            broker.command("actor", "delete", one, "--delete-state", "--yes")[0] for one in ("audit", "jobs", "totals")
        ]
        check_equal([one["topics"] for one in deleted], [[], [], OWN_TOPICS], "the deleted topics")
        expect(lambda: names(broker, "topic", "topic"), ["copies", "orders"], "the topics")
        check_equal(names(broker, "group", "group") + names(broker, "actor", "name"), [], "the groups and actors")
        check_equal(apply_and_order(broker), 3, "the count of the new actor, which reads all orders")


@cases.case
def it_spares_a_users_topic_with_the_name_of_its_state():
    """`plain` keeps no state, and `stuck` never starts, because its changelog is a user's."""
    with started() as broker:
        for topic in ("plain-changelog", "plain-repartition", "stuck-changelog"):
            broker.create_topic(topic, 2)
            broker.produce(topic, ["mine"])
        apply_and_order(broker, '{name = "plain", type = "copy", inputs = ["orders"], outputs = ["copies"]},')
        (broker.folder / "more.toml").write_text(
            'actor = [{name = "stuck", type = "aggregate", inputs = ["orders"]},'
            ' {name = "idle", type = "aggregate", inputs = ["empty"]}]\ntopic = [{name = "empty"}]'
        )
        broker.run("apply", broker.folder / "more.toml")
        for actor in ("stuck", "plain"):
            deleted = broker.run("actor", "delete", actor, "--delete-state", "--yes")
            check_contains(deleted.err, f"topic '{actor}-changelog' is left alone")
        for topic in ("stuck-changelog", "plain-changelog", "plain-repartition"):
            check_equal(broker.values(topic), ["mine"], "the user's records")
        expect(lambda: "idle-changelog" in names(broker, "topic", "topic"), True, "the changelog of the idle actor")
        deleted = broker.command("actor", "delete", "idle", "--delete-state", "--yes")[0]
        check_contains(deleted["topics"], "idle-changelog")


@cases.case
def a_reset_leaves_a_users_topic_alone():
    """The records for `plain` look like state, but its type keeps none. `stuck` does not start."""
    records = {"plain": "eu/ada:mine", "stuck": "ada:mine"}
    with started() as broker:
        for actor, record in records.items():
            configs = {"cleanup.policy": "compact", "segment.bytes": "33554432"} if actor == "plain" else {}
            broker.create_topic(f"{actor}-changelog", 2, configs)
            broker.produce(f"{actor}-changelog", [record], "-k", ":")
        apply_and_order(broker, '{name = "plain", type = "copy", inputs = ["orders"], outputs = ["copies"]},')
        (broker.folder / "more.toml").write_text('actor = [{name = "stuck", type = "aggregate", inputs = ["orders"]}]')
        broker.run("apply", broker.folder / "more.toml")
        for actor in records:
            reset = broker.run("actor", "reset", actor, "--yes", "--json")
            check_equal(broker.values(f"{actor}-changelog"), ["mine"], "the user's records")
            check_contains(reset.err, f"topic '{actor}-changelog' is left alone")
            check_equal(reset.json["changelog"], None, "the deleted changelog")
        expect(lambda: len(broker.values("copies")), 3, "the copies of the queue, and of both runs of `plain`")


@cases.case
def a_reset_empties_state_that_no_commit_refers_to():
    with started() as broker:
        apply_and_order(broker)
        broker.run("actor", "pause", "totals")
        expect(lambda: broker.run("group", "delete", "totals", "--yes", code=None).returncode, 0, "the exit code")
        check_contains(broker.run("actor", "reset", "totals", "--yes").out, "deleted the state in totals-changelog")
        broker.run("actor", "resume", "totals")
        check_equal(apply_and_order(broker), 2, "the count, without the former state")


@cases.case
def a_reset_without_commits_and_changelog_counts_forwarded_records_once():
    with started() as broker:
        apply_and_order(broker)
        for partition in "01":
            broker.produce("orders", ['ada:{"cents":5}'], "-k", ":", "-p", partition)
        broker.run("actor", "wait")
        broker.run("actor", "pause", "totals")
        expect(lambda: broker.run("group", "delete", "totals", "--yes", code=None).returncode, 0, "the exit code")
        broker.run("topic", "delete", "totals-changelog", "--yes")
        broker.run("actor", "reset", "totals", "--yes")
        broker.run("actor", "resume", "totals")
        check_equal(apply_and_order(broker), 4, "the count")


@cases.case
def a_former_input_with_the_name_of_the_repartition_topic_is_the_users():
    with started() as broker:
        for source in ("a-repartition", "in"):
            topics = 'topic = [{name = "a-repartition"}, {name = "in"}, {name = "out"}]\n'
            actor = f'actor = [{{name = "a", type = "copy", inputs = ["{source}"], outputs = ["out"]}}]'
            (broker.folder / "a.toml").write_text(topics + actor)
            broker.run("apply", broker.folder / "a.toml", "--yes")
            broker.run("actor", "wait")
            broker.produce(source, ["mine"])
            broker.run("actor", "wait")
        check_contains(broker.run("actor", "reset", "a", "--dry-run").err, "topic 'a-repartition' is left alone")
        for command in (["reset", "a"], ["delete", "a", "--delete-state"]):
            broker.run("actor", *command, "--yes")
            check_equal(broker.values("a-repartition"), ["mine"], f"the user's records after the {command[0]}")


@cases.case
def a_stray_record_does_not_make_the_repartition_topic_a_users():
    with started() as broker:
        apply_and_order(broker)
        broker.run("actor", "pause", "totals")
        broker.run("topic", "delete-records", "totals-repartition", "--before", "end", "--yes", "--force")
        broker.produce("totals-repartition", ["stray"])
        plan = broker.command("actor", "delete", "totals", "--delete-state", "--dry-run")[0]
        check_equal(plan["topics"], OWN_TOPICS, "the topics to delete")
        broker.run("actor", "reset", "totals", "--yes")
        check_equal(broker.values("totals-repartition"), [], "the records after a reset")


@cases.case
def a_reset_keeps_the_partitions_of_a_users_empty_topic():
    with started() as broker:
        apply_and_order(broker, '{name = "plain", type = "copy", inputs = ["orders"], outputs = ["copies"]},')
        broker.create_topic("plain-changelog", 5)
        check_equal(broker.run("actor", "reset", "plain", "--yes", "--json").json["changelog"], None, "the changelog")
        broker.produce("plain-changelog", ["mine"], "-p", "4")


@cases.case
def a_rescale_of_an_actor_without_state_names_the_command_that_adds_partitions():
    with started() as broker:
        file = broker.folder / "copier.toml"
        file.write_text(
            'topic = [{name = "in"}, {name = "out"}]\n'
            'actor = [{name = "copier", type = "copy", inputs = ["in"], outputs = ["out"]}]\n'
        )
        broker.run("apply", file)
        check_contains(broker.refused("actor", "rescale", "copier", "--partitions", 4), "no state", "topic alter")


@cases.case
def a_reset_leaves_a_consumer_group_that_is_no_actor_alone():
    with started() as broker:
        apply_and_order(broker)
        broker.run("consume", "orders", "--group", "billing", "--from", "beginning", "--until-end")
        for flag in ("--yes", "--dry-run"):
            check_contains(broker.refused("actor", "reset", "billing", flag), "no actor 'billing'", "reset-offsets")
        check_contains(broker.refused("actor", "rescale", "billing", "--dry-run"), "only a consumer group")
        check_equal(broker.run("consume", "orders", "--group", "billing", "--until-end").out, "", "what it reads again")
        # Like a stopped cluster.run(), a deleted actor has state and no definition.
        broker.run("actor", "delete", "totals", "--yes")
        check_contains(broker.run("actor", "reset", "totals", "--yes").out, "deleted the state in totals-changelog")


@cases.case
def no_consumer_joins_the_group_of_a_paused_actor():
    with started() as broker:
        apply_and_order(broker)
        broker.run("actor", "pause", "totals")
        expect(lambda: "Empty" in broker.run("group", "describe", "totals").text, True, "an empty group")
        broker.produce("orders", ['ada:{"cents":5}'], "-k", ":")
        check_contains(broker.refused("consume", "orders", "--group", "totals", "--until-end"), "an actor")
        broker.run("actor", "resume", "totals")
        broker.run("actor", "wait", deadline_s=90)
        check_equal(broker.run("actor", "get", "totals", "ada").json["count"], 2, "the count")


@cases.case
def a_reset_empties_the_state_of_a_former_type():
    with started() as broker:
        for kind, settings in [("delay", 'options.after = "1h"'), ("copy", "")]:
            actor = f'[[actor]]\nname = "a"\ntype = "{kind}"\ninputs = ["in"]\noutputs = ["out"]\n{settings}'
            (broker.folder / "a.toml").write_text('topic = [{name = "in"}, {name = "out"}]\n' + actor)
            broker.run("apply", broker.folder / "a.toml", "--yes")
            broker.run("actor", "wait")
            broker.produce("in", [kind])
            broker.run("actor", "wait")
        check_equal(broker.values("out"), ["copy"], "the output, without the delayed record")
        check_contains(broker.run("actor", "reset", "a", "--yes").out, "deleted the state in a-changelog")


@cases.case
def a_rename_replaces_a_former_repartition_topic_but_not_a_users():
    with started() as broker:
        apply_and_order(broker)
        broker.create_topic("sums-repartition", 2)
        broker.produce("sums-repartition", ["mine"])
        check_contains(broker.refused("actor", "rename", "totals", "sums"), "'sums-repartition' already has data")
        check_equal(broker.values("sums-repartition"), ["mine"], "the user's records")
        broker.run("actor", "rename", "totals", "other")
        broker.run("topic", "delete", "totals-changelog", "--yes")
        broker.run("actor", "rename", "other", "totals")
        check_equal(apply_and_order(broker), 2, "the count")


if __name__ == "__main__":
    main(cases)
