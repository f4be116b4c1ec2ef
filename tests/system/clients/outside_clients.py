"""Clients from PyPI, npm, Maven and the Go module proxy, each against fresh nodes: what `make clients` runs. See run.sh.

  outside_clients.py [--sample | part of a case's name ...]
"""
import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cluster  # noqa: E402
import deaths  # noqa: E402
import groups_test  # noqa: E402
import kcat_test  # noqa: E402
import node  # noqa: E402
import packages  # noqa: E402
import process  # noqa: E402
import quickstart  # noqa: E402
import reading  # noqa: E402
import released  # noqa: E402
import sandbox  # noqa: E402
import schemas  # noqa: E402
import secure_clients  # noqa: E402
import transactions  # noqa: E402
import typed_records  # noqa: E402
import web_clients  # noqa: E402
import wire  # noqa: E402
from libraries import HERE, LIBRARIES, fetch_kafka  # noqa: E402
from report import Cases, check, check_equal  # noqa: E402

SAMPLE = ("confluent_kafka_one_down", "kafka_go_single", "kcat_compacted", "kafka_go_compacted", "kafkajs_compacted",
          "kafka_python_2_0_2_compacted", "transactions_confluent_kafka", "schemas_confluent_kafka", "typed_records_confluent_kafka",
          "quickstart_python", "web_eventsource_3", "web_polyfill")
cases = Cases("clients")


def judged(argv, deadline_s=240):
    """Runs a client's script against a node of its own; every line of its must be an ok."""
    with node.broker(process.workdir("outside")) as broker:
        said = judged_at(broker.address, argv, deadline_s)
        check(broker.alive(), f"the broker ended: {broker.log_text()[-1000:]}")
        return said


def judged_in_cluster(argv, deadline_s=240):
    """The same against three nodes; its topics have a replica on each."""
    with cluster.Cluster(process.workdir("outside-cluster")) as brokers:
        pids = ",".join(str(m.pid) for m in brokers.members)
        said = judged_at(brokers.address, argv, deadline_s, REPLICAS="3", PIDS=pids)
        check(len(brokers.alive()) == 3, "a node has ended")
        return f"{said} by three nodes"


def judged_with_one_down(argv, deadline_s=240):
    """The same with one of the three nodes down before any client has connected."""
    with cluster.Degraded(process.workdir("outside-one-down")) as brokers:
        said = judged_at(brokers.address, argv, deadline_s, REPLICAS="3")
        check(len(brokers.alive()) == 2, "a second node has ended")
        return said


def judged_at(address, argv, deadline_s, **env):
    done = process.run([*map(str, argv), address], deadline_s, env=env)
    said = done.stdout.decode()
    good = [line for line in said.splitlines() if line.startswith("ok ")]
    bad = [line for line in said.splitlines() if line.startswith("FAILED ")]
    for line in bad:
        print(f"  {line}")
    if done.returncode:
        print(done.stderr.decode(errors="replace")[-3000:], file=sys.stderr)
    check(not bad and good and done.returncode == 0, f"exit {done.returncode}, {len(good)} ok, failed: {bad}")
    return f"{said.splitlines()[0]}: {len(good)} ok"


def add_cases(name, library):
    if name != "kcat":  # kcat_test.py and groups_test.py are its checks
        cases.add(f"{name}_single", lambda _: judged(library("check")))
        cases.add(f"{name}_cluster", lambda _: judged_in_cluster(library("check")))
        cases.add(f"{name}_one_down", lambda _: judged_with_one_down(library("check")))
    for source in (reading.compacted, reading.compacted_by_release, reading.large_record):
        cases.add(f"{name}_{source.__name__}", lambda stack, source=source: reading.judged(library("read"), *source(stack)))


for entry in LIBRARIES.items():
    add_cases(*entry)
quickstart.add_cases(cases)
schemas.add_cases(cases)
secure_clients.add_cases(cases)
transactions.add_cases(cases)
typed_records.add_cases(cases)
web_clients.add_cases(cases)


@cases.case
def kcat_one_down(*_):
    """Without the cases that count three live replicas or stop a second node."""
    left_out = (kcat_test.listing, kcat_test.a_compacted_topic_has_the_latest_record_of_each_key)
    chosen = [groups_test.a_group_goes_on_where_it_was, groups_test.members_share_partitions_as_they_come_and_go,
              *(case for case in kcat_test.cases.cases if case not in left_out)]
    with cluster.Degraded(process.workdir("kcat-one-down")) as brokers:
        for case in chosen:
            case(brokers)
    return f"{len(chosen)} ok"


@cases.case
def confluent_kafka_racks(*_):
    """Consumers that say their rack read from the replica there."""
    made = cluster.Cluster(process.workdir("racks"))
    for member in made.members:
        member.lines = [f'rack = "r{member.node_id}"']
    made.write()
    with made:
        made.create_topic("racks", 1, 3)
        done = process.run([packages.confluent_python(), HERE / "rack_client.py", made.address], 120)
        said = done.stdout.decode()
        print(said, done.stderr.decode()[-3000:] if done.returncode else "")
        check(done.returncode == 0 and said.count("\nok ") == 4, f"exit {done.returncode}: {said[-500:]}")
        return said.splitlines()[0]


@cases.case
def leaders_die_under_each_client(*_):
    """None meets an error, and whatever was acknowledged is there, in order."""
    idempotent = {"kcat": False, "confluent_kafka": True, "kafka_python": True, "kafkajs": True, "aiokafka": True, "sarama": False,
                  "kafka_go": False}
    return deaths.survived({name: {"argv": LIBRARIES[name]("write"), "is_idempotent": flag} for name, flag in idempotent.items()})


def judged_with_quick_groups(argv):
    settings = {"group_consumer_heartbeat_interval_ms": 200, "group_share_heartbeat_interval_ms": 200, "group_initial_rebalance_delay_ms": 0}
    with cluster.Cluster(process.workdir("consumer-protocol"), settings=settings) as brokers:
        pids = ",".join(str(m.pid) for m in brokers.members)
        return judged_at(brokers.address, argv, 300, PIDS=pids, TROUPE=str(node.BINARY))


@cases.case
def confluent_kafka_consumer_protocol(*_):
    return judged_with_quick_groups([packages.confluent_python(), HERE / "confluent_groups.py"])


@cases.case
def confluent_kafka_share_groups(*_):
    return judged_with_quick_groups([packages.confluent_python(), HERE / "confluent_queues.py"])


@cases.case
def java_consumer_protocol(*_):
    return judged_with_quick_groups([*LIBRARIES["java"]("check")[:-1], HERE / "JavaGroups.java"])


@cases.case
def java_share_groups(*_):
    return judged_with_quick_groups([*LIBRARIES["java"]("check")[:-1], HERE / "JavaQueues.java"])


@cases.case
def java_tools(*_):
    fetch_kafka()
    return judged([sys.executable, HERE / "java_tools.py", node.Kafka.home / "libs"], 600)


@cases.case
def java_tools_one_down(*_):
    fetch_kafka()
    return judged_with_one_down([sys.executable, HERE / "java_one_down.py", node.Kafka.home / "libs"], 600)


@cases.case
def java_features(*_):
    """kafka-features finalizes the upgrade of a cluster that the release has written."""
    fetch_kafka()
    with released.restore("cluster-stopped") as brokers:
        return judged_at(brokers.address, [sys.executable, HERE / "java_features.py", node.Kafka.home / "libs"], 600)


@cases.case
def java_quorum(*_):
    """Controllers removed and added back by Kafka's own tool, under load."""
    fetch_kafka()
    return judged_in_cluster([sys.executable, HERE / "java_quorum.py", node.Kafka.home / "libs"])


@cases.case
def java_moves(*_):
    """Replicas and leaders moved by Kafka's own tools."""
    fetch_kafka()
    return judged_in_cluster([sys.executable, HERE / "java_moves.py", node.Kafka.home / "libs"])


def write(made, topic, *values):
    with made.connect_leader(topic) as c:
        for value in values:  # who leads may hear of it a moment later than others
            process.wait_until(lambda: c.produce(topic, 0, wire.batch([value]))[0] == 0, 20, "a write")


@cases.case
def java_unclean_election(*_):
    """Two replicas: one stops, misses records, and comes back when the other one is gone. It leads only once Kafka's tool says so."""
    fetch_kafka()
    with cluster.Cluster(process.workdir("unclean"), nodes=2, controllers=3) as made:
        topic = made.create_topic("torn", 1, 2, {"min.insync.replicas": 1})
        write(made, topic, b"both", b"both")
        leader = made.member(made.leaders(topic)[0])
        follower = next(m for m in made.members if m is not leader)
        check_equal(follower.stop(), 0, "exit code of the follower")
        write(made, topic, b"lost")
        leader.kill()
        follower.start()
        process.wait_until(lambda: made.leaders(topic) == {0: -1}, 20, "nobody to lead")
        done = process.run([sys.executable, HERE / "java_tool.py", node.Kafka.home / "libs", follower.address, "leader-election",
                            "--election-type", "unclean", "--topic", topic, "--partition", 0], 120)
        said = done.stdout.decode()
        # It would say "already elected" of a partition that had a leader.
        check("Successfully completed leader election (UNCLEAN)" in said, f"exit {done.returncode}: {said} {done.stderr.decode()[-1500:]}")
        process.wait_until(lambda: made.leaders(topic) == {0: follower.node_id}, 20, "the follower to lead")
        leader.start()
        made.await_settled(topic)
        write(made, topic, b"next")
        with made.connect_leader(topic) as c:
            check_equal([batch.raw[-5:-1] for batch in c.fetch_all(topic, 0)], [b"both", b"both", b"next"], "what is there in the end")


if __name__ == "__main__":
    sandbox.enter()
    words = sys.argv[1:]
    if words == ["--sample"]:
        by_name = {case.__name__: case for case in cases.cases}
        cases.cases, words = [by_name[name] for name in SAMPLE], []
    with contextlib.ExitStack() as shared_brokers:
        sys.exit(cases.run(shared_brokers, only=words))
