"""`troupe link` from one node to a cluster of three."""

import contextlib
import threading

import cluster
import console_api
import process
import transaction_wire
from linked import SETTINGS, Link, records, single_node, values
from report import Cases, check, check_contains, check_equal, main

cases = Cases("link commands")
ESCAPING_GROUP = "night\x1b[2Jshift"


@contextlib.contextmanager
def writing(broker, topic):
    done = threading.Event()

    def write():
        while not done.wait(0.005):
            console_api.produce(broker, topic, ["more"])

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        done.set()
        writer.join()


@cases.case
def mistakes_fail_at_create(source, target):
    link = Link(target, "wrong")
    nobody = f"127.0.0.1:{process.free_port()}"
    check_contains(link("create", "--source", nobody, code=1), nobody)
    check_contains(link("create", "--source", "localhost", code=1), "HOST:PORT")
    check_contains(link("create", "--source", target.address, code=1), "is this cluster")
    check_contains(
        link("create", "--source", source.address, "--source-config", "a.properties", code=1), "link_config_directory"
    )
    check_contains(link("create", "--source", source.address, "--replicas", 4, code=1), "3 are registered")
    check_contains(
        link("create", "--source", source.address, "--topics", "*.eu", code=2), "write .* for any characters"
    )
    check_contains(link("create", "--source", source.address, "--dry-run"), "would create")
    check_equal(target.run("link", "list").text, "", "the links")
    for action in ("status", "pause", "resume", "promote", "failover", "repair", "failback", "delete"):
        check_contains(link(action, code=1), "there is no cluster link wrong")
    check_contains(link("create", "--source", source.address, "--topics", "orders*"), "no topic at the source matches")
    check_contains(link("create", "--source", source.address, code=1), "exists already")
    check_contains(link("alter", "--replicas", 4, code=1), "3 are registered")
    check_contains(link("promote", code=1), "the link has no topics")
    link("delete")


@cases.case
def topics_and_groups_move_one_at_a_time(source, target):
    for topic in ("shop.a", "shop.b", "shop.tmp"):
        source.create_topic(topic, 3)
        source.produce(topic, [1, 2, 3], "-p", 0)
    for group in ("billing", ESCAPING_GROUP):
        source.commit(group, "shop.a", 2)
    link = (
        Link(target, "shop")
        .create(source, r"shop\..{1,3},other", "--exclude-topics", ".*tmp", "--exclude-groups", "private")
        .catch_up()
    )
    check_equal(link.states(), {"shop.a": "mirroring", "shop.b": "mirroring"}, "the mirrors")
    check_equal(records(target, "shop.a"), records(source, "shop.a"), "the records")
    check_contains(target.run("topic", "describe", "shop.a").text, "read-only mirror of cluster link shop")
    check_contains(target.produce("shop.a", ["x"], "-p", 0, code=1).text, "read-only mirror")
    check_contains(target.run("topic", "delete-records", "shop.a", "--before", 1, code=1).text, "read-only mirror")
    check_contains(link("status", "--wait", "--group", "billing"), r"night\x1b[2Jshift")
    check_equal(
        target.run("consume", "shop.a", "--group", "billing", "--until-end").text, "3\n", "what the group reads next"
    )
    source.commit("billing", "shop.b", 1)
    check_contains(
        link("status", "--wait", "--group", "billing", code=1),
        "has run here, and is 1 offset(s) behind",
        "troupe group delete",
    )
    target.run("group", "delete", "billing")
    link("status", "--wait", "--group", "billing")
    check_equal(
        target.run("consume", "shop.b", "--group", "billing", "--until-end").text,
        "2\n3\n",
        "what it reads after going back",
    )
    link.until(
        lambda status: (
            {group["name"]: group["state"] for group in status["groups"]}
            == {"billing": "moved", ESCAPING_GROUP: "synced"}
        )
    )
    check_contains(link("status", "--wait", "--group", "biling", code=1), "has no offsets")
    check_contains(link("status", "--wait", "--group", "private", code=1), "is not selected")
    check_contains(link("promote", "--topics", "shop", code=1), "no topic whose whole name matches 'shop'")

    check_equal(link.json("promote", "--topics", "shop.a")["topics"], ["shop.a"], "the promoted topics")
    check_equal(link.states(), {"shop.a": "promoted", "shop.b": "mirroring"}, "the states")
    target.produce("shop.a", ["new"], "-p", 0)
    check("mirror" not in target.run("topic", "describe", "shop.a", "--json").json, "a promoted topic is no mirror")
    source.produce("shop.a", ["late", "later"], "-p", 0)
    link.until(lambda status: status["left_behind"] == 2)
    check_contains(link("status", code=1), "2 offset(s) that were not copied")

    check_contains(link("delete", code=1), "still has 1 mirror")
    check_contains(link("delete", "--delete-mirrors", code=1), "0 to 2", "nothing was changed")
    link("delete", "--delete-mirrors", "--yes")
    process.wait_until(lambda: "shop.b" not in target.run("topic", "list").text, 30, "the mirror's deletion")
    check_equal(values(target, "shop.a"), ["1", "2", "3", "new"], "the promoted topic")


@cases.case
def promote_says_what_it_waits_for(source, target):
    source.create_topic("busy")
    link = Link(target, "busy").create(source, "busy").catch_up()
    with writing(source, "busy"):
        link.catch_up()
        check_contains(
            link("promote", "--dry-run", code=1), "busy/0: producers are still writing", "nothing was promoted"
        )
    producer = transaction_wire.Producer(source, "busy").run(None)
    check_contains(link("promote", "--give-up", "2s", code=1), "a transaction is open")
    check_equal(producer.end(True), 0, "the commit")
    link("pause")
    check_contains(link("promote", code=1), "troupe link resume busy")
    link("resume")
    check_contains(link("promote"), "promoted link 'busy'")
    check_equal(records(target, "busy"), records(source, "busy"), "the records")
    check_contains(link("promote"), "already writable; nothing was changed")
    link("delete")


@cases.case
def pauses_and_a_rate_limit_hold_copying_back(source, target):
    for topic in ("slow.a", "slow.b"):
        source.create_topic(topic)
    link = Link(target, "slow").create(source, "slow.*").catch_up()
    check_contains(link("pause", "--topics", "slow.a"), "paused 1 topic of link 'slow'")
    link.catch_up()
    for topic in ("slow.a", "slow.b"):
        source.produce(topic, ["x"], "-p", 0)
    link.catch_up("--topics", "slow.b")
    check_contains(link("status", "--wait", code=1), "slow.a is paused")
    check_equal((values(target, "slow.a"), values(target, "slow.b")), ([], ["x"]), "the mirrors")
    link("alter", "--rate-limit", "1kB/s")
    for _ in range(30):
        console_api.produce(source, "slow.a", ["x" * 100_000])
    link("resume")
    check_contains(link("status", "--wait", "--give-up", "1s", code=1), "gave up after 1s", "Rate limit  1.0 kB/s")
    check_contains(link("promote", "--dry-run", code=1), "the mirror lags by")
    link("alter", "--rate-limit", "0")
    check_equal(link.catch_up().status()["settings"]["topics"], ["slow.*"], "a setting that was not given")
    check_equal(len(values(target, "slow.a")), 31, "records")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def a_topology_declares_a_link_and_leaves_its_topics_alone(source, target):
    source.create_topic("plan.in", 2, {"retention.ms": "86400000"})
    source.create_topic("plan.other")
    source.produce("plan.in", ["x"], "-p", 0)
    file = target.folder / "linked.toml"
    topics = '[[topic]]\nname = "plan.in"\npartitions = 4\n[[topic]]\nname = "plan.out"\n'
    entry = f'[[link]]\nname = "plan"\nsource = "{source.address}"\ntopics = "plan.*"\nsync_interval = "100ms"\n'
    for mistake, message in (
        (entry.replace(source.address, "kafka1"), "HOST:PORT"),
        (entry + 'password = "x"', "source_config"),
        (entry + 'rate_limit = "fast"', "bytes a second"),
        (entry + entry, "defined twice"),
    ):
        file.write_text(mistake)
        check_contains(target.run("apply", file, code=2).text, message)
    file.write_text(topics + entry)
    check_contains(target.run("apply", file).text, "create link plan", "unless link plan finds it at the source")
    link = Link(target, "plan").catch_up()
    check_equal(link.states(), {"plan.in": "mirroring", "plan.other": "mirroring"}, "the mirrors")
    target.produce("plan.out", ["x"])
    link("promote", "--topics", "plan.other")
    check("plan." not in target.run("plan", file, "--prune").text, "the plan changes a link's topics")
    file.write_text(topics + entry + 'rate_limit = "5MB"\ngroups = []\n')
    check_contains(target.run("apply", file).text, "rate_limit: none -> 5000000", "groups: .* -> none")
    link.until(lambda status: status["settings"]["groups"] == [])
    file.write_text(topics + entry.replace('"plan"', '"next"'))
    check_contains(target.run("plan", file).text, "delete link plan  [needs --prune]", "fails while it has 1 mirror")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def a_link_outlives_its_coordinator(source, target):
    source.create_topic("steady", 3)
    link = Link(target, "steady").create(source, "steady", "--replicas", 3).catch_up()
    target.member(link.status()["coordinator"]).kill()
    for partition in range(3):
        source.produce("steady", ["x"], "-p", partition)
    link.catch_up()
    link("alter", "--keep-deleted")
    link("promote")
    check_equal(records(target, "steady"), records(source, "steady"), "the records")


if __name__ == "__main__":
    shared = {key: value for key, value in SETTINGS.items() if key != "admin_listener"}
    with (
        single_node("source") as one,
        cluster.Cluster(process.workdir("target"), settings={**shared, "group_initial_rebalance_delay_ms": 0}) as three,
    ):
        main(cases, one, three)
