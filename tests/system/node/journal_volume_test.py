"""A node whose journal is on a volume of its own: moves, kills, and volumes that are not the right one."""

import os
import pathlib
import re
import shutil

import admin_http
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
def a_wrong_volume_is_named_and_giving_it_up_is_explicit():
    with VolumeNode() as broker:
        broker.restart(broker.volume)
        broker.create_topic("events")
        broker.write(10)
        broker.stop()
        snapshot, current = shutil.copytree(broker.volume, broker.folder / "snapshot"), broker.folder / "current"
        broker.start().write(10)
        broker.stop()
        broker.volume.rename(current)
        check_contains(broker.refusal(), f"the journal volume {broker.volume} is missing")
        for command in ("doctor",), ("recover", "--dry-run"):
            check_contains(troupe(*command, "--data", broker.data, code=None).text, f"{broker.volume} is missing")
        broker.volume.mkdir()
        check_contains(broker.refusal(), "is empty")
        snapshot.replace(broker.volume)
        said = broker.refusal()
        check_contains(said, "is stale")
        anchor = pathlib.Path(re.search(r"delete (\S+\.journal)", said)[1])
        broker.volume.rename(snapshot)
        current.rename(broker.volume)
        check_equal(broker.start().read(), broker.written, "the records on the right volume")
        broker.kill()
        anchor.unlink()
        check_contains(troupe("log", "verify", broker.data, code=1).text, "the journal is gone")
        check_contains(
            broker.start().log_text(),
            "is gone, with the records that were not in segments yet",
            "no data directory uses the journal",
        )


@cases.case
def a_data_directory_that_was_restored_alone_is_named():
    with VolumeNode() as broker:
        broker.restart(broker.volume)
        broker.create_topic("events")
        broker.stop()
        backup = shutil.copytree(broker.data, broker.folder / "backup")
        broker.start().write(10)
        broker.stop()
        shutil.rmtree(broker.data)
        backup.rename(broker.data)
        check_contains(broker.refusal(), "is newer than the data directory", "Restore the data directory that matches")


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
            broker.run("produce", "events", "--timeout", "1s", lines=["x"], code=None)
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
