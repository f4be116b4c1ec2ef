"""`troupe link` from one node to a cluster of three."""
import contextlib
import json
import threading

import cluster
import console_api
import process
import transaction_wire
from linked import SETTINGS, Link, produce, records, run, says, single_node, values
from report import Cases, check, check_equal, main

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
    says(link("create", "--source", nobody, code=1), nobody)
    says(link("create", "--source", "localhost", code=1), "HOST:PORT")
    says(link("create", "--source", target.address, code=1), "is this cluster")
    says(link("create", "--source", source.address, "--source-config", "a.properties", code=1), "link_config_directory")
    says(link("create", "--source", source.address, "--replicas", 4, code=1), "3 are registered")
    says(link("create", "--source", source.address, "--topics", "*.eu", code=2), "write .* for any characters")
    says(link("create", "--source", source.address, "--dry-run"), "would create")
    check_equal(run(target, "link", "list"), "", "the links")
    for action in ("status", "pause", "resume", "promote", "failover", "repair", "failback", "delete"):
        says(link(action, code=1), "there is no cluster link wrong")
    says(link("create", "--source", source.address, "--topics", "orders*"), "no topic at the source matches")
    says(link("create", "--source", source.address, code=1), "exists already")
    says(link("alter", "--replicas", 4, code=1), "3 are registered")
    says(link("promote", code=1), "the link has no topics")
    link("delete")


@cases.case
def topics_and_groups_move_one_at_a_time(source, target):
    for topic in ("shop.a", "shop.b", "shop.tmp"):
        source.create_topic(topic, 3)
        produce(source, topic, 1, 2, 3)
    for group in ("billing", ESCAPING_GROUP):
        console_api.commit(source, group, "shop.a", 2)
    link = Link(target, "shop").create(source, r"shop\..{1,3},other", "--exclude-topics", ".*tmp", "--exclude-groups", "private").catch_up()
    check_equal(link.states(), {"shop.a": "mirroring", "shop.b": "mirroring"}, "the mirrors")
    check_equal(records(target, "shop.a"), records(source, "shop.a"), "the records")
    says(run(target, "topic", "describe", "shop.a"), "read-only mirror of cluster link shop")
    says(produce(target, "shop.a", "x", code=1), "read-only mirror")
    says(run(target, "topic", "delete-records", "shop.a", "--before", 1, code=1), "read-only mirror")
    says(link("status", "--wait", "--group", "billing"), r"night\x1b[2Jshift")
    check_equal(run(target, "consume", "shop.a", "--group", "billing", "--until-end"), "3\n", "what the group reads next")
    console_api.commit(source, "billing", "shop.b", 1)
    says(link("status", "--wait", "--group", "billing", code=1), "has run here, and is 1 offset(s) behind", "troupe group delete")
    run(target, "group", "delete", "billing")
    link("status", "--wait", "--group", "billing")
    check_equal(run(target, "consume", "shop.b", "--group", "billing", "--until-end"), "2\n3\n", "what it reads after going back")
    link.until(lambda status: {group["name"]: group["state"] for group in status["groups"]} == {"billing": "moved", ESCAPING_GROUP: "synced"})
    says(link("status", "--wait", "--group", "biling", code=1), "has no offsets")
    says(link("status", "--wait", "--group", "private", code=1), "is not selected")
    says(link("promote", "--topics", "shop", code=1), "no topic whose whole name matches 'shop'")

    check_equal(link.json("promote", "--topics", "shop.a")["topics"], ["shop.a"], "the promoted topics")
    check_equal(link.states(), {"shop.a": "promoted", "shop.b": "mirroring"}, "the states")
    produce(target, "shop.a", "new")
    check("mirror" not in json.loads(run(target, "topic", "describe", "shop.a", "--json")), "a promoted topic is no mirror")
    produce(source, "shop.a", "late", "later")
    link.until(lambda status: status["left_behind"] == 2)
    says(link("status", code=1), "2 offset(s) that were not copied")

    says(link("delete", code=1), "still has 1 mirror")
    says(link("delete", "--delete-mirrors", code=1), "0 to 2", "nothing was changed")
    link("delete", "--delete-mirrors", "--yes")
    process.wait_until(lambda: "shop.b" not in run(target, "topic", "list"), 30, "the mirror's deletion")
    check_equal(values(target, "shop.a"), ["1", "2", "3", "new"], "the promoted topic")


@cases.case
def promote_says_what_it_waits_for(source, target):
    source.create_topic("busy")
    link = Link(target, "busy").create(source, "busy").catch_up()
    with writing(source, "busy"):
        link.catch_up()
        says(link("promote", "--dry-run", code=1), "busy/0: producers are still writing", "nothing was promoted")
    producer = transaction_wire.Producer(source, "busy").run(None)
    says(link("promote", "--give-up", "2s", code=1), "a transaction is open")
    check_equal(producer.end(True), 0, "the commit")
    link("pause")
    says(link("promote", code=1), "troupe link resume busy")
    link("resume")
    says(link("promote"), "promoted link 'busy'")
    check_equal(records(target, "busy"), records(source, "busy"), "the records")
    link("promote")
    link("delete")


@cases.case
def pauses_and_a_rate_limit_hold_copying_back(source, target):
    for topic in ("slow.a", "slow.b"):
        source.create_topic(topic)
    link = Link(target, "slow").create(source, "slow.*").catch_up()
    says(link("pause", "--topics", "slow.a"), "paused 1 topic of link 'slow'")
    link.catch_up()
    for topic in ("slow.a", "slow.b"):
        produce(source, topic, "x")
    link.catch_up("--topics", "slow.b")
    says(link("status", "--wait", code=1), "slow.a is paused")
    check_equal((values(target, "slow.a"), values(target, "slow.b")), ([], ["x"]), "the mirrors")
    link("alter", "--rate-limit", "1kB/s")
    for _ in range(30):
        console_api.produce(source, "slow.a", ["x" * 100_000])
    link("resume")
    says(link("status", "--wait", "--give-up", "1s", code=1), "gave up after 1s", "Rate limit  1.0 kB/s")
    says(link("promote", "--dry-run", code=1), "the mirror lags by")
    link("alter", "--rate-limit", "0")
    check_equal(link.catch_up().status()["settings"]["topics"], ["slow.*"], "a setting that was not given")
    check_equal(len(values(target, "slow.a")), 31, "records")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def a_topology_declares_a_link_and_leaves_its_topics_alone(source, target):
    source.create_topic("plan.in", 2, {"retention.ms": "86400000"})
    source.create_topic("plan.other")
    produce(source, "plan.in", "x")
    file = target.folder / "linked.toml"
    topics = '[[topic]]\nname = "plan.in"\npartitions = 4\n[[topic]]\nname = "plan.out"\n'
    entry = f'[[link]]\nname = "plan"\nsource = "{source.address}"\ntopics = "plan.*"\nsync_interval = "100ms"\n'
    for mistake, message in ((entry.replace(source.address, "kafka1"), "HOST:PORT"), (entry + 'password = "x"', "source_config"),
                             (entry + 'rate_limit = "fast"', "bytes a second"), (entry + entry, "defined twice")):
        file.write_text(mistake)
        says(run(target, "apply", file, code=2), message)
    file.write_text(topics + entry)
    says(run(target, "apply", file), "create link plan", "unless link plan finds it at the source")
    link = Link(target, "plan").catch_up()
    check_equal(link.states(), {"plan.in": "mirroring", "plan.other": "mirroring"}, "the mirrors")
    produce(target, "plan.out", "x")
    link("promote", "--topics", "plan.other")
    check("plan." not in run(target, "plan", file, "--prune"), "the plan changes a link's topics")
    file.write_text(topics + entry + 'rate_limit = "5MB"\ngroups = []\n')
    says(run(target, "apply", file), "rate_limit: none -> 5000000", "groups: .* -> none")
    link.until(lambda status: status["settings"]["groups"] == [])
    file.write_text(topics + entry.replace('"plan"', '"next"'))
    says(run(target, "plan", file), "delete link plan  [needs --prune]", "fails while it has 1 mirror")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def a_link_outlives_its_coordinator(source, target):
    source.create_topic("steady", 3)
    link = Link(target, "steady").create(source, "steady", "--replicas", 3).catch_up()
    target.member(link.status()["coordinator"]).kill()
    for partition in range(3):
        produce(source, "steady", "x", partition=partition)
    link.catch_up()
    link("alter", "--keep-deleted")
    link("promote")
    check_equal(records(target, "steady"), records(source, "steady"), "the records")


if __name__ == "__main__":
    shared = {key: value for key, value in SETTINGS.items() if key != "admin_listener"}
    with single_node("source") as one, cluster.Cluster(process.workdir("target"), settings={**shared, "group_initial_rebalance_delay_ms": 0}) as three:
        main(cases, one, three)
