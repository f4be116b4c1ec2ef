"""Topics with write.caching under load, with real processes. See run.sh."""

import pathlib
import random

import cluster
import load
import process
from failover import PARTITIONS, SEED, kill_and_start, whole
from report import Cases, check

cases = Cases("failover")
# So long that only the spool keeps the records of a killed node.
CACHING = {"write_caching": "true", "log_flush_interval_ms": 60_000}


@cases.case
def cached_topics_lose_nothing(cycles):
    """CYCLES times kill -9 of any number of nodes, and then a clean stop of all."""
    dice = random.Random(SEED)
    folder = pathlib.Path(process.workdir("caching"))
    with cluster.Cluster(folder / "cluster", settings=CACHING) as made:
        made.create_topic(load.TOPIC, PARTITIONS)
        writers = load.Writers(made, folder / "journals", partitions=PARTITIONS, rate=500, timeout_ms=120_000)
        for _ in range(cycles["failover"]):
            writers.wait_for(500, 60)
            whole(made, [load.TOPIC])
            victims = dice.sample(made.members, dice.randint(1, len(made.members)))
            kill_and_start(victims, lambda: writers.wait_for(1, 60), dice.choice([0, 0.5]) if len(victims) == 1 else 0)
            for victim in victims:
                process.wait_until(victim.answers, 20, "the killed node to answer")
                check("the last stop was unclean" not in victim.log_text(), "the node has lost its cache")
        writers.wait_for(500, 60)
        writers.end()
        check(made.stop() == 0, "the nodes did not stop in order")
        left = [m.name for m in made.members if (m.data / "cached-topics").exists()]
        check(not left, f"a clean stop left cached-topics on {left}")
        made.start()
        whole(made, [load.TOPIC])
        return f"{cycles['failover']} rounds; {writers.verify()} (seed {SEED})"
