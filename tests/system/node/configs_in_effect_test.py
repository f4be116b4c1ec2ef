"""DescribeConfigs reports what a broker does, also for the options whose default is automatic."""

import cluster
import process
import share_wire
import wire
from report import Cases, check, check_equal, main

cases = Cases("configs_in_effect")
FACTORS = [f"{prefix}.replication.factor" for prefix in ("default", "offsets.topic", "transaction.state.log")]
MIN_ISR = "min.insync.replicas"


def described(broker):
    with broker.connect() as connection:
        return share_wire.described_configs(connection, wire.BROKER_RESOURCE, str(broker.node_id))


def check_replicas(nodes, count):
    """Compares every broker's configs with a topic that gets the defaults."""
    topic = f"on-{count}"
    nodes.run("topic", "create", topic)
    nodes.await_settled(topic)
    for broker in nodes.members:
        process.wait_until(
            lambda broker=broker: {described(broker)[key] for key in FACTORS} == {str(count)}, 60, f"{count} replicas"
        )
        with broker.connect() as connection:
            check_equal(len(connection.replicas(topic)[0][1]), count, "the replicas of a new topic")
            of_topic = share_wire.described_configs(connection, wire.TOPIC_RESOURCE, topic)
        check_equal(of_topic[MIN_ISR], str(count // 2 + 1), f"the topic's {MIN_ISR}")
        check_equal(described(broker)[MIN_ISR], "1", f"the broker's {MIN_ISR}, which a topic of one replica gets too")


@cases.case
def replication_factors_follow_the_cluster():
    with cluster.Cluster(process.workdir("configs_growing"), 1, {"offsets_topic_num_partitions": 1}) as nodes:
        check_replicas(nodes, 1)
        nodes.commit("group", "on-1", 0)
        process.wait_until(nodes.join().answers, 60, "the second broker")
        nodes.await_membership()
        check_replicas(nodes, 2)


@cases.case
def sizes_are_resolved_and_explicit_values_stay():
    settings = {"memory_bytes": 512 << 20, "offsets_topic_replication_factor": 3, "num_network_threads": 3}
    with cluster.Cluster(process.workdir("configs_single"), 1, settings, peers=False) as nodes:
        configs = described(nodes.members[0])
        check_equal([configs[key] for key in FACTORS], ["1", "3", "1"], "the replication factors")
        check_equal(configs["log.cleaner.dedupe.buffer.size"], str(32 << 20), "a sixteenth of the budget")
        check_equal(configs["num.network.threads"], "3", "an explicit number of threads")
        check(all(int(configs[key]) > 0 for key in ("num.io.threads", "cache.bytes")), configs)
        check("restart" not in nodes.run("plan", nodes.file).out, "an unchanged file needs a restart")
        nodes.run("cluster", "config", "alter", "-cnum.network.threads=2")
        process.wait_until(lambda: described(nodes.members[0])["num.network.threads"] == "2", 30, "the dynamic value")


if __name__ == "__main__":
    main(cases)
