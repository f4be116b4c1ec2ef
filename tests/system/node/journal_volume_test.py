"""A node whose journal is on a volume of its own: moves, kills, and volumes that are not the right one."""

import os
import pathlib
import re
import shutil
import signal

import admin_http
import cluster
import node
import process
from commands import troupe
from report import Cases, Skip, check, check_contains, check_equal, expect, main

cases = Cases("a journal volume")


class VolumeNode(node.Node):
    def __init__(self, **settings):
        folder = pathlib.Path(process.workdir("journal-volume"))
        self.volume, self.written = folder / "volume", []
        super().__init__(folder, settings={"journal_file_bytes": "8MiB", "admin_listener": "off", **settings})

    def restart(self, volume):
        self.kill()
        self.settings["journal_directory"] = volume
        self.start()

    def write(self, count):
        lines = [str(len(self.written) + number) for number in range(count)]
        self.run("produce", "events", lines=lines)
        self.written += lines

    def read(self):
        return sorted(self.run("consume", "events", "--from", "beginning", "--until-end").out.split(), key=int)

    def refusal(self):
        self.kill()
        return troupe(*self.argv()[1:], code=1).err


@cases.case
def the_journal_moves_with_the_option_and_keeps_every_record():
    broker = VolumeNode()
    broker.settings["extra_data_directories"] = broker.folder / "second"
    with broker:
        broker.create_topic("events", 4)
        for volume in (broker.volume, broker.folder / "other", "", broker.volume):
            broker.write(100)
            broker.restart(volume)
            check_equal(broker.read(), broker.written, f"the records with the journal in '{volume}'")
            places = {path.parent for path in broker.folder.rglob("mark")}
            check_equal(len(places), 2, "one journal for each data directory")
            check(all((place.parent == volume) == bool(volume) for place in places), f"the journals are in {places}")
        check_equal(broker.stop(), 0, "the exit code")
        check_contains(troupe("log", "verify", broker.data).out, "No corruption found")
        check("is gone" not in broker.log_text(), broker.log_text())


@cases.case
def after_an_orderly_stop_any_empty_volume_will_do():
    with VolumeNode() as broker:
        broker.restart(broker.volume)
        check_contains(broker.log_text(), "is on the same file system as")
        broker.create_topic("events")
        broker.write(10)
        check_equal(broker.stop(), 0, "the exit code")
        check_equal(list(broker.volume.iterdir()), [], "what is left on the volume")
        broker.volume.rmdir()
        check_equal(broker.start().read(), broker.written, "the records")


@cases.case
def after_a_crash_a_missing_volume_is_named_and_giving_it_up_is_explicit():
    with VolumeNode() as broker:
        broker.restart(broker.volume)
        broker.create_topic("events")
        broker.write(10)
        broker.kill()
        current = broker.volume.rename(broker.folder / "current")
        check_contains(broker.refusal(), f"the journal volume {broker.volume} is missing")
        for command in ("doctor",), ("recover", "--dry-run"):
            check_contains(troupe(*command, "--data", broker.data, code=None).text, f"{broker.volume} is missing")
        broker.volume.mkdir()
        said = broker.refusal()
        check_contains(said, "is empty")
        current.replace(broker.volume)
        check_equal(broker.start().read(), broker.written, "the records on the right volume")
        broker.kill()
        shutil.rmtree(broker.volume)
        pathlib.Path(re.search(r"delete (\S+\.journal)", said)[1]).unlink()
        check_contains(troupe("log", "verify", broker.data, code=1).text, "the journal is gone")
        check_contains(broker.start().log_text(), "is gone, with the records that were not in segments yet")


@cases.case
def snapshots_in_either_order_start_with_their_records():
    for first in "data", "volume":
        with VolumeNode() as broker:
            broker.restart(broker.volume)
            broker.create_topic("events")
            broker.write(10)
            broker.kill()
            restored = getattr(broker, first)
            snapshot = shutil.copytree(restored, broker.folder / "snapshot")
            broker.start().write(10)
            broker.stop()
            broker.start().kill()
            shutil.rmtree(restored)
            snapshot.rename(restored)
            check_equal(broker.start().read()[:10], broker.written[:10], f"the records with an older {first}")
            check_contains(broker.log_text(), "its data directory", "no data directory uses the journal")


@cases.case
def a_replica_fetches_what_an_older_data_volume_and_a_newer_journal_both_lack():
    settings = {"journal_file_bytes": 2 << 20, "journal_files": 3}
    nodes = cluster.Cluster(process.workdir("journal-gap"), 2, settings, controllers=1)
    restored, other = nodes.members
    restored.lines.append(f'journal_directory = "{nodes.folder / "volume"}"')
    nodes.write()
    lines = [f"{number:01000}" for number in range(12_020)]
    with nodes:
        nodes.create_topic("events", 1, 2, {"min.insync.replicas": 1})
        nodes.produce("events", lines[:10])
        restored.kill()
        snapshot = shutil.copytree(restored.data, nodes.folder / "snapshot")
        restored.start()
        nodes.await_settled("events")
        for first in range(10, len(lines), 100):  # small enough for the journal
            nodes.produce("events", lines[first : first + 100])
        restored.kill()
        shutil.rmtree(restored.data)
        snapshot.rename(restored.data)
        check_contains(restored.start().log_text(), "is newer than its data directory: files")
        nodes.await_settled("events")
        check_contains(restored.log_text(), "the journal has lost the records before them")
        other.stop()
        check(restored.consume("events").out.split() == lines, "the records of the restored replica")


@cases.case
def a_cluster_returns_from_snapshots_that_were_taken_in_turn():
    settings = {"journal_file_bytes": 2 << 20, "journal_files": 3, "offsets_topic_num_partitions": 1}
    nodes = cluster.Cluster(process.workdir("in-turn"), 3, settings)
    volumes = {member: nodes.folder / f"volume-{member.name}" for member in nodes.members}
    for member, volume in volumes.items():
        member.lines.append(f'journal_directory = "{volume}"')
    nodes.write()
    lines = [f"{number:01000}" for number in range(4_010)]

    def take_snapshot(member, volume):
        os.kill(member.pid, signal.SIGSTOP)
        shutil.copytree(volume, volume.with_suffix(".snapshot"))
        os.kill(member.pid, signal.SIGCONT)

    with nodes:
        nodes.produce(nodes.create_topic("events"), lines[:10])
        nodes.run("group", "reset-offsets", "readers", "--topic", "events", "--to", 1)
        for member, volume in volumes.items():
            take_snapshot(member, volume)
        for first in range(10, len(lines), 100):  # small enough for the journal
            nodes.produce("events", lines[first : first + 100])
        for member in nodes.members:
            take_snapshot(member, member.data)
        for member in nodes.members:
            member.kill()
        for volume in (*volumes.values(), *(member.data for member in nodes.members)):
            shutil.rmtree(volume)
            volume.with_suffix(".snapshot").rename(volume)

        first, *others = nodes.members
        troupe("recover", nodes.file, "--name", first.name, "--yes")
        first.start()
        for member in others:
            troupe(*member.argv()[1:], code=1)  # it learns of the recovery
            troupe("recover", nodes.file, "--name", member.name, "--rejoin", "--yes")
            member.start()
        nodes.await_membership()
        topics = nodes.run("topic", "list", "--internal").out.split()
        nodes.run("cluster", "elect-leaders", "--unclean", *topics)
        nodes.await_settled()
        check(nodes.consume("events").out.split()[:10] == lines[:10], "the records from before the first snapshot")


@cases.case
def a_copy_at_the_same_path_leaves_the_journal_to_its_original():
    with VolumeNode() as broker:
        broker.restart(broker.volume)
        broker.create_topic("events")
        broker.write(10)
        broker.kill()
        original = broker.data.rename(broker.folder / "original")
        shutil.copytree(original, broker.data)
        check_equal(broker.start().read(), broker.written, "the records of the copy")
        broker.stop()
        shutil.rmtree(broker.data)
        original.rename(broker.data)
        check_equal(broker.start().read(), broker.written, "the records of the original")


@cases.case
def a_full_volume_is_named():
    if os.geteuid() != 0:
        raise Skip("mounting needs root")
    port = process.free_port()
    admin = f"127.0.0.1:{port}"
    broker = VolumeNode(journal_file_bytes="2MiB", admin_listener=admin)
    broker.volume.mkdir()
    broker.settings["journal_directory"] = broker.volume
    argv, script = broker.argv, 'mount -t tmpfs -o size=16m test "$0" && exec "$@"'
    broker.argv = lambda: ["unshare", "--mount", "sh", "-c", script, broker.volume, *argv()]
    with broker:
        broker.create_topic("events")
        broker.write(10)
        check("journal volume" not in broker.run("status", "--admin", admin).text, "a warning on an ordinary day")
        process.run(["dd", "if=/dev/zero", f"of=/proc/{broker.pid}/root{broker.volume}/foreign", "bs=4k"])
        warning = f"the journal volume {broker.volume} has no room"
        expect(lambda: warning in broker.run("status", "--admin", admin, code=None).text, True, "the warning")
        check_contains(admin_http.get(port, "/metrics")[2].decode(), "\ntroupe_journal_volume_available_bytes 0\n")


@cases.case
def a_node_ends_when_its_volume_vanishes():
    with VolumeNode() as broker:
        broker.restart(broker.volume)
        broker.create_topic("events")
        broker.volume.rename(broker.folder / "unmounted")

        def has_ended():
            broker.run("produce", "events", "--timeout", "1s", "--delivery-timeout", "1s", lines=["x"], code=None)
            return not broker.alive()

        process.wait_until(has_ended, 60, "the node's end", step_s=0.1)
        check_contains(broker.log_text(), "fatal error writing the journal")


@cases.case
def mistakes_in_the_option_are_named():
    broker = VolumeNode()
    for value, message in (("wal", "no absolute path"), (broker.data / "wal", "lies inside the data directory")):
        broker.settings["journal_directory"] = value
        check_contains(troupe(*broker.argv()[1:], code=2).err, message)


if __name__ == "__main__":
    main(cases)
