"""The owner of a topic: how it is recorded, what keeps it, and troupe actor adopt"""

import process
from commands import on_terminal
from linked import Link, single_node
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("actor-owners")
TOPOLOGY = """
topic = [{name = "orders", partitions = 2}, %s]
actor = [{name = "totals", type = "aggregate", inputs = ["orders"], options = {sum = "cents"}}]
"""
OWNERS = {"totals-changelog": "totals/changelog", "totals-repartition": "totals/repartition"}
COMPACTED = {"cleanup.policy": "compact"}


def started(**settings):
    return single_node("actor-owners", group_initial_rebalance_delay_ms=0, **settings)


def apply(broker, topic=""):
    (broker.folder / "app.toml").write_text(TOPOLOGY % topic)
    broker.run("apply", broker.folder / "app.toml", "--yes")


def order(broker, actor="totals"):
    """Returns the number of orders that the actor has counted."""
    broker.produce("orders", ['ada:{"cents":5}'], "-k", ":")
    broker.run("actor", "wait", deadline_s=90)
    return broker.run("actor", "get", actor, "ada").json["count"]


def owners(broker):
    return {
        topic["topic"]: option["value"]
        for topic in broker.command("topic", "describe")
        for option in topic["options"]
        if option["name"] == "actor.owner" and option["value"]
    }


@cases.case
def the_owner_outlasts_changes_of_configs_a_reset_and_a_rename():
    with started() as broker:
        apply(broker)
        check_equal(order(broker), 1, "the count")
        check_equal(owners(broker), OWNERS, "the owners")
        apply(broker, '{name = "totals-changelog", cleanup_policy = "compact"}')
        broker.run("plan", broker.folder / "app.toml", "--check")
        check_contains(broker.refused("topic", "alter", "totals-changelog", "--reset", "actor.owner"), "be removed")
        broker.run("actor", "reset", "totals", "--yes")
        check_equal(owners(broker), OWNERS, "the owners after a reset")
        check_equal(order(broker), 2, "the count after a reset")
        broker.run("actor", "rename", "totals", "sums")
        renamed = {"sums-changelog": "sums/changelog", "sums-repartition": "sums/repartition"}
        retired = {topic: f"{owner}/retired" for topic, owner in OWNERS.items()}
        check_equal(owners(broker), retired | renamed, "the owners after a rename")
        check_equal(order(broker, "sums"), 3, "the count after a rename")


@cases.case
def a_prune_spares_a_topic_that_another_file_declares_during_the_prompt():
    with started() as broker:
        first, second = broker.folder / "first.toml", broker.folder / "second.toml"
        for file in (first, second):
            file.write_text('topic = [{name = "reports"}]')
        broker.run("apply", first)
        first.write_text("topic = []")
        prune = ["apply", str(first), "--prune"]
        code, screen = on_terminal(broker, "yes", *prune, meanwhile=lambda: broker.run("apply", second))
        check_equal((code, "would no longer" in screen), (1, True), screen)
        broker.run("topic", "describe", "reports")


@cases.case
def a_plan_does_not_take_a_users_topic_for_an_actors_state():
    with started() as broker:
        broker.produce(broker.create_topic("copier-changelog", 4), ["mine"])
        file = broker.folder / "copier.toml"
        file.write_text(
            'topic = [{name = "orders", partitions = 1}, {name = "copies"}]\n'
            'actor = [{name = "copier", type = "copy", inputs = ["orders"], outputs = ["copies"]}]'
        )
        check_equal("DISCARDS" in broker.run("apply", file).out, False, "a warning of discarded state")
        check_equal(broker.values("copier-changelog"), ["mine"], "the user's topic")


@cases.case
def an_actor_adopts_an_unwritten_topic_and_waits_for_any_other():
    with started() as broker:
        broker.create_topic("totals-repartition", 2)
        broker.create_topic("totals-changelog", 2, COMPACTED)
        broker.produce("totals-changelog", ["eu/ada:mine"], "-k", ":")
        apply(broker)
        command = "troupe actor adopt totals totals-changelog"
        expect(lambda: command in broker.run("actor", "describe", "totals", code=None).text, True, "the error")
        check_contains(broker.run("actor", "reset", "totals", "--yes").err, "'totals-changelog' is left alone")
        check_contains(broker.refused("actor", "rescale", "totals"), command)
        check_equal(broker.values("totals-changelog"), ["mine"], "the user's records")
        check_contains(broker.refused("actor", "adopt", "totals", "orders"), "can own only")
        check_contains(broker.refused(*command.split()[1:]), "nothing was changed", "--yes")
        check_contains(broker.run(*command.split()[1:], "--dry-run").out, "would adopt")
        check_equal(owners(broker), {}, "the owners before the adoption")
        check_contains(broker.run(*command.split()[1:], "--yes").out, "adopted")
        check_contains(broker.run(*command.split()[1:]).out, "already owns")
        broker.run("actor", "reset", "totals", "--yes")
        expect(lambda: owners(broker), OWNERS, "the owners")
        check_equal(order(broker), 1, "the count")


@cases.case
def a_rename_frees_an_actor_from_a_users_topic():
    with started() as broker:
        broker.create_topic("totals-changelog", 2, COMPACTED)
        broker.produce("totals-changelog", ["eu/ada:mine"], "-k", ":")
        apply(broker)
        broker.run("actor", "rename", "totals", "sums")
        check_equal(order(broker, "sums"), 1, "the count")
        check_equal("mine" in broker.values("sums-changelog"), False, "a copy of the user's record")
        check_equal(broker.values("totals-changelog"), ["mine"], "the user's records")


@cases.case
def a_rename_takes_no_group_that_is_in_use():
    with started() as broker:
        apply(broker)
        broker.run("consume", "orders", "--queue", "-g", "mail", "-e")
        argv = ["kcat", "-b", broker.address, "-G", "live", "orders"]
        consumer = process.launch(argv, broker.folder / "consumer.log")
        try:
            expect(lambda: "assigned" in (broker.folder / "consumer.log").read_text(), True, "the consumer's join")
            for group in ("mail", "live"):
                check_contains(broker.refused("actor", "rename", "totals", group), f"the group '{group}' is in use")
        finally:
            consumer.terminate()
            consumer.wait(60)
        check_equal(order(broker), 1, "the count")


@cases.case
def only_a_user_who_may_read_and_erase_a_topic_hands_it_over():
    with started(authorizer_enable="true", allow_everyone_if_no_acl_found="true") as broker:
        broker.create_topic("totals-changelog", 2, COMPACTED)
        for operation in ("alter-configs", "read", "write", "delete"):
            broker.run("acl", "add", "--user", "*", "--topic", "totals-changelog", "--operation", operation)
            done = broker.run("actor", "adopt", "totals", "totals-changelog", "--yes", code=None)
            check_equal(done.returncode, 0 if operation == "delete" else 1, f"the exit code with {operation}")


@cases.case
def a_link_carries_the_owners_through_a_failover():
    with started() as source, started() as target:
        apply(source)
        order(source)
        link = Link(target, "standby").create(source, "orders,totals-.*").catch_up()
        link("failover", "--yes")
        check_equal(owners(target), OWNERS, "the owners")
        apply(target)
        check_equal(order(target), 2, "the count without a reset")
        check_contains(target.run("actor", "reset", "totals", "--yes").out, "deleted the state in totals-changelog")
        check_equal(order(target), 3, "the count")


@cases.case
def an_actor_leaves_the_mirrored_state_of_its_namesake_alone():
    with started() as source, started() as target:
        apply(source)
        order(source)
        (file := target.folder / "own.toml").write_text(
            'topic = [{name = "own"}, {name = "copies"}]\n'
            'actor = [{name = "totals", type = "copy", inputs = ["own"], outputs = ["copies"]}]'
        )
        target.run("apply", file)
        Link(target, "standby").create(source, "totals-.*").catch_up()
        check_contains(target.run("actor", "reset", "totals", "--yes").err, "'totals-changelog' is left alone")
        target.run("actor", "delete", "totals", "--delete-state", "--yes")
        check_equal(target.values("totals-changelog"), source.values("totals-changelog"), "the mirror")


@cases.case
def the_letters_of_an_actor_and_no_others_follow_it_across_a_link():
    def fail_once(broker, value):
        text = TOPOLOGY.replace("options", 'dead_letter_topic = "dead", options') % '{name = "dead"}'
        (broker.folder / "app.toml").write_text(text)
        broker.run("apply", broker.folder / "app.toml", "--yes")
        broker.produce("orders", [f"ada:{value}"], "-k", ":")
        broker.run("actor", "wait", deadline_s=90)

    def letters(broker):
        return sum(row["records"] for row in broker.command("actor", "replay", "totals", "--dry-run"))

    with started() as source, started() as target:
        fail_once(source, "first")
        source.run("actor", "delete", "totals", "--delete-state", "--yes", deadline_s=90)
        fail_once(source, "second")
        check_equal((len(source.values("dead")), letters(source)), (3, 2), "all letters, and those of the actor")
        Link(target, "standby").create(source, "orders,dead,totals-.*").catch_up()("failover", "--yes")
        fail_once(target, "third")
        check_equal(letters(target), 3, "the letters after the failover")


@cases.case
def a_wait_ends_at_its_timeout_or_once_only_an_operator_can_help():
    url = f"http://127.0.0.1:{process.free_port()}"  # nothing listens, so a call stays open
    with started(allowed_urls=url) as broker:
        broker.create_topic("totals-changelog", 2)
        apply(broker)
        check_contains(broker.refused("actor", "wait", deadline_s=25), "set it to compact")
        file = broker.folder / "hook.toml"
        file.write_text(f'actor = [{{name = "hook", type = "http", inputs = ["orders"], options.url = "{url}"}}]')
        broker.run("apply", file)
        broker.produce("orders", ["ada:1"], "-k", ":")
        check_contains(broker.refused("actor", "wait", "hook", "--timeout", "3s", deadline_s=25), "has not caught up")


@cases.case
def a_hidden_repartition_topic_does_not_count_as_missing():
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": "User:native"}
    with started(**acls) as broker:
        apply(broker)
        order(broker)
        broker.run("acl", "add", "--user", "other", "--operation", "read", "--topic", "totals-repartition")
        for line in ("reset totals --yes", "rename totals sums", "delete totals --delete-state --yes"):
            check_contains(broker.refused("actor", *line.split()), "Describe on the topic 'totals-repartition'")
        check_equal(broker.run("actor", "get", "totals", "ada").json["count"], 1, "the count")


@cases.case
def an_empty_changelog_that_only_another_file_declares_is_not_adopted():
    with started() as broker:
        (broker.folder / "other.toml").write_text('topic = [{name = "totals-changelog", partitions = 2}]')
        broker.run("apply", broker.folder / "other.toml")
        (broker.folder / "app.toml").write_text(TOPOLOGY % "")
        broker.run("apply", broker.folder / "app.toml", "--yes", code=None)
        expect(
            lambda: "is used by file" in broker.run("actor", "describe", "totals", code=None).text, True, "the cause"
        )
        check_equal("totals-changelog" in owners(broker), False, "an owner")


@cases.case
def a_reset_refuses_to_delete_a_topic_that_another_actor_writes():
    with started() as broker:
        apply(broker)
        order(broker)
        (broker.folder / "other.toml").write_text(
            'topic = [{name = "more"}]\n'
            'actor = [{name = "feed", type = "copy", inputs = ["more"], outputs = ["totals-repartition"]}]'
        )
        broker.run("apply", broker.folder / "other.toml", "--yes")
        check_contains(broker.refused("actor", "reset", "totals", "--yes"), "'feed' writes", "totals-repartition")


@cases.case
def a_command_changes_nothing_without_the_acls_of_the_replay_topic():
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": "User:root"}
    with started(**acls) as broker:
        text = TOPOLOGY.replace("options", 'principal = "User:root", dead_letter_topic = "dead", options')
        (broker.folder / "app.toml").write_text(text % '{name = "dead"}')
        broker.run("apply", broker.folder / "app.toml", "--yes")
        broker.produce("orders", ["ada:no JSON"], "-k", ":")
        order(broker)
        broker.run("actor", "replay", "totals", deadline_s=90)
        for user, granted, missing in (
            ("other", "read", "Describe"),
            ("ANONYMOUS", "read", "DescribeConfigs"),
            ("ANONYMOUS", "describe-configs", "Delete"),
        ):
            broker.run("acl", "add", "--user", user, "--operation", granted, "--topic", "totals-replay")
            for line in ("reset totals --yes", "rename totals sums", "delete totals --delete-state --yes"):
                check_contains(broker.refused("actor", *line.split()), f"{missing} on the topic 'totals-replay'")
        check_equal(order(broker), 2, "the count")


@cases.case
def a_restore_carries_the_owner_unless_it_renames_the_topic():
    store = f"file://{process.workdir('store')}/objects"
    with started(object_store=store, remote_upload_interval_ms=200) as source:
        apply(source)
        order(source)
        restore = ("restore", "--from", store, "--topic", "totals-changelog")
        probe = (*restore, "--as", "copy")
        expect(lambda: source.run(*probe, "--dry-run", code=None).returncode, 0, "the exit code of the dry run")
        source.run(*probe, "--yes")
        check_equal(owners(source), OWNERS, "the owners, without the copy")
        with started(object_store=store) as target:
            target.run(*restore, "--yes")
            check_equal(owners(target), {"totals-changelog": "totals/changelog"}, "the restored owner")


if __name__ == "__main__":
    main(cases)
