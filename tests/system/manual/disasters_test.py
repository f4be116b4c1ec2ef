"""The manual's steps after a disaster, as they are written. Only the paths of the Debian package are replaced."""

import json
import pathlib
import shutil
import sys

import cluster
import manual
import node
import process
from report import Cases, check, check_equal, main
from schema_registry import Registry, avro_record

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tiering"))
from backups import TIERED, StoreCluster, new_store  # noqa: E402

cases = Cases("disasters")
SMALL = {"journal_file_bytes": '"32MiB"'}


class Operator:
    def __init__(self, brokers):
        self.brokers = brokers
        self.terminal = manual.Terminal(
            brokers.folder,
            f'troupe() {{ {node.BINARY} "$@"; }}; sudo() {{ "${{@:3}}"; }}; export TROUPE_SERVER={brokers.address}',
        )

    def steps(self, page, heading, member=None):
        """`member` takes the place of the node in the examples."""
        found = manual.commands(f"docs/{page}.md", heading)
        for command in found:
            line = command.line.replace("n1", member.name).replace("n4", member.name) if member else command.line
            command.line = line.replace("/etc/troupe/troupe.toml", str(self.brokers.file)).replace(
                "/var/lib/troupe", f"{self.brokers.folder}/lib"
            )
        return found

    def run(self, line):
        return self.terminal.run(manual.Command(line))

    def values(self, topic):
        return self.run(f"troupe consume {topic} --from-beginning --until-end").split()

    def await_status(self, accept, what):
        def is_accepted():
            shown = json.loads(self.run("troupe cluster status --json || true") or "null")
            return (
                shown
                and shown.get("quorum")
                and accept(sorted(one["node"] for one in shown["quorum"]["voters"]), shown)
            )

        process.wait_until(is_accepted, 60, what, step_s=0.2)

    def await_health(self, voters):
        self.await_status(
            lambda found, shown: found == voters and shown["led"] and not shown["under_replicated"]["count"],
            f"the voters {voters} and replicas in sync",
        )

    def rejoin(self, member):
        check_equal(member.launch().process.wait(60), 1, f"exit code of the fenced node {member.name}")
        self.terminal.confirm(self.steps("self-healing", "Recovering a lost majority", member)[1])
        member.launch()

    def back_up(self):
        check_equal(self.brokers.stop(), 0, "exit code")
        for member in self.brokers.members:
            verify, pack, _, _ = self.steps("operating", "Backup and restore", member)
            self.terminal.run(verify)
            self.terminal.run(pack)

    def put_back(self):
        """Returns the node with the newest metadata, after recovering from it."""
        ends = {}
        for member in self.brokers.members:
            wipe(member)
            _, _, unpack, recover = self.steps("operating", "Backup and restore", member)
            self.terminal.run(unpack)
            shown = json.loads(self.run(f"{recover.line} --json || true"))
            ends[shown["last_term"], shown["last_index"]] = member, recover
        newest, recover = ends[max(ends)]
        self.terminal.confirm(recover)
        return newest


def packaged(nodes, **settings):
    folder = pathlib.Path(process.workdir("disaster"))
    return cluster.Cluster(
        folder,
        nodes,
        SMALL | settings,
        data=[folder / f"lib/n{number}" for number in range(1, nodes + 1)],
        peers=nodes > 1,
    )


def wipe(member):
    member.kill()
    shutil.rmtree(member.data)
    member.data.mkdir()


@cases.case
def restoring_from_the_object_store():
    store = new_store()
    with StoreCluster(store) as lost:
        for topic in ("orders", "refunds"):
            lost.produce_numbers(lost.add_topic(topic, TIERED), range(3))
        lost.await_backup("orders", "refunds")
    with StoreCluster(store) as brokers:
        operator = Operator(brokers)
        verify, dry_run, *restores, copy = operator.steps("restore", "Restoring from the object store")
        operator.terminal.run(verify)
        operator.terminal.run(dry_run)
        for command in restores:
            check("The restore is complete" in operator.terminal.confirm(command), "no success")
        check_equal(
            [operator.values(topic) for topic in ("orders", "refunds", "orders-old")],
            [["0", "1", "2"]] * 3,
            "the records",
        )
        operator.run("troupe topic delete orders-old")
        brokers.produce_numbers("orders", [3])
        brokers.await_backup("orders")
        operator.terminal.confirm(manual.Command(copy.line.replace("=ID", f"={brokers.cluster_id()}")))
        check_equal(operator.values("orders-old"), ["0", "1", "2", "3"], "the copy of a live topic")


@cases.case
def a_single_node_from_its_archive():
    registry = Registry(process.free_port())
    brokers = packaged(1, schema_registry_listener=f'"127.0.0.1:{registry.port}"')
    with brokers:
        operator = Operator(brokers)
        operator.run(f"echo saved | troupe produce {brokers.create_topic('orders', replicas=1)}")
        lost_id = 1
        for skipped in (1, 2):  # the first archive is older than _schemas
            operator.back_up()
            brokers.start()
            operator.run("echo lost | troupe produce orders")
            check_equal(
                registry.register(f"lost-{lost_id}", avro_record(f"f{lost_id}")),
                lost_id,
                "the id after a plain restart",
            )
            operator.put_back()
            brokers.start()
            check_equal(operator.values("orders"), ["saved"], "the records")
            next_id = registry.register(f"next-{lost_id}", avro_record(f"g{lost_id}"))
            # The start from copied files skips a second million, if the archive has the topic.
            check_equal((next_id - lost_id) // 1_000_000, skipped, "the millions of ids that are skipped")
            lost_id = next_id + 1
        operator.put_back()
        brokers.start()
        check_equal(registry.register("again", avro_record("h")) == next_id, False, "the same id from the same archive")


@cases.case
def a_cluster_through_every_failure():
    with packaged(4) as brokers:
        operator, (n1, n2, n3, n4) = Operator(brokers), brokers.members
        for topic, replicas in (("orders", [2, 3]), ("kept", [1, 2, 3])):
            check_equal(
                brokers.ask(lambda c, t=topic, r=replicas: c.reassign(brokers.create_topic(t, replicas=len(r)), 0, r)),
                0,
                "reassign",
            )
            process.wait_until(
                lambda t=topic, r=replicas: [sorted(part) for part in brokers.partitions(t)[0][1:]] == [r, r],
                30,
                "the move",
            )
            operator.run(f"echo a | troupe produce {topic}")

        wipe(n3)
        n3.start()
        operator.await_health([1, 2, 3])

        for member in brokers.members:
            process.pause(member.pid)  # so that none is fenced first
        for member in brokers.members:
            wipe(member) if member in (n2, n3) else member.kill()
        check(
            "orders/0" in operator.terminal.confirm(operator.steps("self-healing", "Recovering a lost majority")[0]),
            "the loss is not named",
        )
        n1.launch()
        operator.rejoin(n4)
        n2.launch()
        n3.launch()
        operator.await_status(lambda voters, _: voters == [1, 2, 3] and brokers.brokers() == 4, "the lost nodes")
        for step in operator.steps("operating", "No complete replica is left"):
            operator.terminal.run(step)
        operator.await_health([1, 2, 3])
        check_equal((operator.values("kept"), operator.values("orders")), (["a"], []), "the records after the recovery")

        n3.kill()
        brokers.members.remove(n3)
        process.wait_until(lambda: brokers.brokers() == 3, 30, "the fencing of node 3")
        for command in operator.steps("operating", "The node does not return"):
            operator.terminal.run(command)
        operator.await_health([1, 2, 4])

        operator.back_up()
        brokers.start()
        operator.run("echo b | troupe produce kept")
        for member in brokers.members:
            member.kill()
        newest = operator.put_back().launch()
        for member in brokers.members:
            if member is not newest:
                operator.rejoin(member)
        operator.await_health([1, 2, 4])
        check_equal(operator.values("kept"), ["a"], "the records of the archives")


if __name__ == "__main__":
    main(cases)
