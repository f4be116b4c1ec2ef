"""`troupe cluster refill` replaces one replica, and never the last good copy."""

import cluster
import process
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("refill")


def segments_with(member, text):
    return [file for file in member.data.glob("topics/*/*/*.log") if text.encode() in file.read_bytes()]


def damage(member, text):
    (file,) = segments_with(member, text)
    file.write_bytes(file.read_bytes().replace(text.encode(), text.upper().encode()))


@cases.case
def a_replica_is_replaced_only_from_an_intact_copy():
    with cluster.Cluster(process.workdir("refill"), settings={"log_scan_interval_ms": 0}) as made:

        def refill(topic, node_id, *flags, code=0):
            return made.run("cluster", "refill", topic, "-p", 0, "--node", node_id, *flags, code=code, deadline_s=120)

        policies = {"plain": "delete", "table": "compact", "hopeless": "delete"}
        for topic, policy in policies.items():
            made.create_topic(topic, configs={"cleanup.policy": policy})
            for number in range(3):
                made.produce(topic, [f"{number}:{topic}-{number}"], "-k", ":")
        expect(lambda: all(segments_with(m, f"{t}-2") for m in made.members for t in policies), True, "the segments")
        made.stop()
        for member in made.members:
            damage(member, "hopeless-1")
        made.start().await_settled()

        for topic, leads in ("plain", True), ("table", False):
            leader, replicas, _ = made.partitions(topic)[0]
            victim = made.member(next(one for one in replicas if (one == leader) == leads))
            damage(victim, f"{topic}-1")
            check_contains(refill(topic, victim.node_id, "--dry-run").out, "would refill")
            check_equal(len(segments_with(victim, f"{topic}-1".upper())), 1, "damaged segments after a dry run")
            refill(topic, victim.node_id)
            check_contains(victim.log_text(), f"{topic}-0, offsets 0 to 2: the replica is being refilled")
            expect(lambda victim=victim: list(victim.data.glob("set-aside/*")), [], "the old log")
            made.await_settled()
            check_equal(made.partitions(topic)[0][1], replicas, "the replicas")
            made.run("cluster", "elect-leaders", topic)
            check_equal(made.values(topic), [f"{topic}-{number}" for number in range(3)], "the records")

        check_contains(refill("hopeless", 1, "--timeout", "8s", code=1).err, "the replica is kept")
        check_equal(len(segments_with(made.member(1), "hopeless-2")), 1, "segments that were kept")
        check_contains(refill("plain", 9, code=1).err, "has no replica")
        single = made.create_topic("single", replicas=1)
        check_contains(refill(single, made.leaders(single)[0], code=1).err, "no other replica")
        for text in "plain-1", "table-1":
            expect(lambda text=text: [len(segments_with(m, text)) for m in made.members], [1, 1, 1], "intact copies")
        made.members.pop().stop()
        made.await_membership()
        check_contains(refill("plain", 1, code=1).err, "broker 3 is not in sync")


if __name__ == "__main__":
    main(cases)
