"""Plans take account of what the running nodes know and the file does not."""

import cluster
import process
from commands import troupe
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("cordons")


@cases.case
def a_cordoned_broker_keeps_its_replicas_and_gets_no_new_ones():
    made = cluster.Cluster(process.workdir("cordons"))
    with made:

        def replicas(topic):
            return {tuple(sorted(on)) for _, on, _ in made.partitions(topic)}

        made.create_topic("everywhere")
        made.create_topic("orders", partitions=6, replicas=1)
        made.run("cluster", "reassign", "orders", "--without", 3)
        made.run("cluster", "config", "alter", "--broker", 3, "--config", "cordoned.log.dirs=*")
        expect(lambda: "cordoned" in made.run("status", code=None).text, True, "the cordon")
        check_equal([one for one in troupe("plan", made.file, "--json").rows if one["kind"] != "topic"], [], "moves")
        check_contains(made.refused("cluster", "reassign", "orders", "-r", 3), "only 2 eligible brokers")
        made.run("cluster", "reassign", "orders", "-r", 2)
        made.run("cluster", "reassign")
        expect(lambda: (replicas("orders"), replicas("everywhere")), ({(1, 2)}, {(1, 2, 3)}), "the replicas")

        made.settings["num_partitions"] = 7
        made.write()
        check_contains(troupe("plan", made.file).err, "from --set")


if __name__ == "__main__":
    main(cases)
