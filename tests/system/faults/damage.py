"""Damaged files: reported with file and offset, never served, repaired from a replica, and nothing else dropped."""
import json
import os
import pathlib
import random
import re
import shutil

import load
import admin_http
import cluster
import node
import process
from monitored import values
from report import Cases, check, check_equal

cases = Cases("damage")
PARTITIONS = 4
SETTINGS = {"log_segment_bytes": "1MiB", "journal_file_bytes": "32MiB", "journal_files": 3}


class Specimen:
    """A data directory with several segments in each partition, and every batch that it holds."""

    def __init__(self, name, killed):
        self.folder = pathlib.Path(process.workdir(name))
        self.broker = node.Node(self.folder, data=self.folder / "data", settings=SETTINGS)
        try:
            self.broker.start()
            self.broker.create_topic(load.TOPIC, PARTITIONS)
            writers = load.Writers(self.broker, self.folder / "journals", partitions=PARTITIONS, rate=6000)
            writers.wait_for(25_000)
            writers.end()
            if not killed:  # all that it has is in the segments
                self.broker.stop()
                self.broker.start()
            with self.broker.connect() as c:
                self.batches = {p: c.fetch_all(load.TOPIC, p) for p in range(PARTITIONS)}
            if killed:
                self.broker.kill()
            else:
                check_equal(self.broker.stop(), 0, "exit code")
        except BaseException:
            self.broker.kill()
            raise
        shutil.copytree(self.broker.data, self.folder / "intact")

    def restore(self):
        self.broker.kill()
        shutil.rmtree(self.broker.data)
        shutil.copytree(self.folder / "intact", self.broker.data)

    def files(self, pattern):
        found = sorted(p for p in self.broker.data.rglob("*") if p.is_file() and re.search(pattern, str(p.relative_to(self.broker.data))))
        check(found, f"no file matches {pattern} among {[str(p.relative_to(self.broker.data)) for p in self.broker.data.rglob('*')]}")
        return found

    def any_in_a_segment(self, dice):
        """A batch (partition, batch, file, position) that has left the journal."""
        while True:
            partition = dice.randrange(PARTITIONS)
            batch = dice.choice(self.batches[partition])
            holders = [(p, at) for p in self.files(r"^topics/.*\.log$") if (at := position_of(p, batch.raw)) is not None]
            check(len(holders) < 2, f"batch {partition}:{batch.base_offset} is in {len(holders)} segment files")
            if holders:
                return partition, batch, *holders[0]

    def verify_reports(self, path, position, slack):
        """`troupe log verify` must name the file and a position near the flipped bit."""
        done = self.broker.tool("log", "verify", self.broker.data, deadline_s=60)
        said = (done.stdout + done.stderr).decode(errors="replace")
        check(done.returncode != 0, f"log verify finds nothing wrong with {path.name} flipped at {position}: {said[-600:]}")
        named = [line for line in said.splitlines() if path.name in line]
        check(named, f"log verify does not name {path}: {said[-1000:]}")
        near = [n for line in named for n in map(int, re.findall(r"\b\d+\b", line.replace(str(path), "")))
                if position - slack <= n <= position + slack]
        check(near, f"log verify names no position near {position} of {path.name}: {named[:3]}")
        return named[0].strip()

    def served(self):
        """Reads everything as a client would. Returns the batches that are refused; any wrong byte is an AssertionError."""
        refused = []
        with self.broker.connect() as c:
            for partition, wanted in self.batches.items():
                by_offset = {b.base_offset: b for b in wanted}
                offset, end = wanted[0].base_offset, wanted[-1].next_offset
                while offset < end:
                    error, _, got = c.fetch(load.TOPIC, partition, offset)
                    for b in got:
                        check(b.base_offset in by_offset and b.raw == by_offset[b.base_offset].raw,
                              f"{partition}:{b.base_offset}: other bytes than were written")
                    if got:
                        offset = got[-1].next_offset
                        continue
                    check(error, f"{partition}:{offset}: neither data nor an error")
                    at = next(b for b in wanted if b.base_offset <= offset < b.next_offset)
                    refused.append((partition, at, error))
                    offset = at.next_offset
        return refused


def position_of(path, raw):
    """Where a batch lies in a file: its bytes behind base offset, length and epoch do not change on the way."""
    found = path.read_bytes().find(raw[16:])
    return None if found < 0 else found - 16


def flip(path, position, bit=3):
    with open(path, "r+b") as file:
        file.seek(position)
        byte = file.read(1)[0]
        file.seek(position)
        file.write(bytes([byte ^ (1 << bit)]))


@cases.case
def a_bit_in_a_segment():
    """In the header, the middle and the end of batches of every age."""
    dice = random.Random(3)
    specimen = Specimen("segment", killed=False)
    told = []
    for _ in range(8):
        partition, batch, path, start = specimen.any_in_a_segment(dice)
        position = start + dice.choice((9, 17, 30, 61, len(batch.raw) // 2, len(batch.raw) - 1))
        flip(path, position, dice.randrange(8))
        told.append(specimen.verify_reports(path, position, len(batch.raw)))
        specimen.broker.start()
        refused = specimen.served()
        check_equal([(p, b.base_offset) for p, b, _ in refused], [(partition, batch.base_offset)], "batches that are refused")
        check(path.name in specimen.broker.log_text(), f"the node's log does not name {path.name}")
        specimen.restore()
    return told[0]


@cases.case
def a_bit_in_an_index():
    """An index is worth nothing in itself: it is made again, and every record is served."""
    specimen = Specimen("index", killed=False)
    dice = random.Random(4)
    told = ""
    entry_bytes = 32
    paths = [p for p in specimen.files(r"index$") if p.stat().st_size > entry_bytes][:4]
    check(paths, "no index has two entries")
    for path in paths:
        last_entry = path.stat().st_size - entry_bytes
        for position in (dice.randrange(last_entry), last_entry + dice.randrange(entry_bytes)):
            flip(path, position)
            if position < last_entry:  # a bad last entry counts as an interrupted write (docs/design/formats.md)
                told = specimen.verify_reports(path, position, path.stat().st_size)
            specimen.broker.start()
            check_equal(specimen.served(), [], "batches that are refused")
            specimen.restore()
    return told


@cases.case
def a_bit_in_the_journal():
    """After kill -9 the journal holds what no segment has: a flipped bit is rot, told apart from a torn end."""
    specimen = Specimen("journal", killed=True)
    dice = random.Random(5)
    told = ""
    for _ in range(6):
        partition = dice.randrange(PARTITIONS)
        batch = dice.choice(specimen.batches[partition][-20:-5])
        holders = [(p, at) for p in specimen.files(r"journal") if (at := position_of(p, batch.raw)) is not None]
        if not holders:
            continue
        path, start = holders[-1]
        flip(path, start + len(batch.raw) // 2)
        told = specimen.verify_reports(path, start + len(batch.raw) // 2, 8 << 20)
        specimen.broker.launch()
        ended = wait_for_end_or_answer(specimen.broker)
        check(path.name in specimen.broker.log_text(), f"the node's log does not name {path.name}: {specimen.broker.log_text()[-800:]}")
        if not ended:
            lost = [(p, b.base_offset) for p, b, _ in specimen.served()]
            in_segments = any(position_of(p, batch.raw) is not None for p in specimen.files(r"^topics/.*\.log$"))
            check(set(lost) <= {(partition, batch.base_offset)} or not in_segments and lost, f"refused: {lost}")
        specimen.restore()
    check(told, "no batch was found in the journal")
    return told


def wait_for_end_or_answer(broker):
    """True if the node ended by itself, and then with an error; False if it serves."""
    def state():
        if broker.process.poll() is not None:
            return "ended"
        return "answers" if broker.answers() else None
    if process.wait_until(state, 20, "the node to start or to refuse") == "answers":
        return False
    check(broker.process.returncode > 0, f"it ended with {broker.process.returncode}")
    return True


@cases.case
def a_bit_in_the_checkpoint():
    """What only makes a start quicker may be wrong: it is told, and every record is served."""
    specimen = Specimen("checkpoint", killed=False)
    told = ""
    for path in specimen.files(r"checkpoint"):
        if not path.stat().st_size:
            continue
        flip(path, path.stat().st_size // 2)
        told = specimen.verify_reports(path, path.stat().st_size // 2, path.stat().st_size)
        specimen.broker.launch()
        if not wait_for_end_or_answer(specimen.broker):
            check_equal(specimen.served(), [], "batches that are refused")
        if path.name == "checkpoint":  # the older one is looked at only if that is missing
            check("checkpoint" in specimen.broker.log_text(), "the node's log does not name it")
        specimen.restore()
    return told


@cases.case
def a_bit_in_the_metadata():
    """The cluster's own log: a node that cannot trust it does not start, and says where."""
    specimen = Specimen("metadata", killed=False)
    told = ""
    for path in specimen.files(r"(metadata|raft|cluster)[^/]*/"):
        if path.stat().st_size < 64:
            continue
        written = [at for at, byte in enumerate(path.read_bytes()) if byte]  # the rest is padding
        position = written[len(written) // 2]
        flip(path, position)
        told = specimen.verify_reports(path, position, path.stat().st_size)
        specimen.broker.launch()
        if not wait_for_end_or_answer(specimen.broker):
            check_equal(specimen.served(), [], "batches that are refused")
        check(path.name in specimen.broker.log_text(), f"the node's log does not name {path.name}")
        specimen.restore()
    return told


@cases.case
def a_file_that_is_cut_off():
    """Half a segment is gone: nothing wrong is served of it, and all that other files hold is."""
    specimen = Specimen("cut", killed=False)
    path = max(specimen.files(r"^topics/.*\.log$"), key=lambda p: p.stat().st_size)
    content = path.read_bytes()
    with open(path, "r+b") as file:
        file.truncate(len(content) // 2)
    done = specimen.broker.tool("log", "verify", specimen.broker.data)
    said = (done.stdout + done.stderr).decode(errors="replace")
    check(done.returncode != 0 and path.name in said, f"log verify: exit {done.returncode}: {said[-600:]}")
    specimen.broker.launch()
    if wait_for_end_or_answer(specimen.broker):
        return "refused to start"
    in_file = {(p, b.base_offset): at - 16 + len(b.raw) for p, found in specimen.batches.items() for b in found
               if (at := content.find(b.raw[16:])) >= 0}
    gone = {place for place, end in in_file.items() if end > len(content) // 2}
    refused = {(p, b.base_offset) for p, b, _ in specimen.served()}
    check(path.name in specimen.broker.log_text(), f"the node's log does not name {path.name}")
    specimen.restore()
    check_equal(refused - set(in_file), set(), "batches refused that other files hold")
    check(gone <= refused, "a batch was served that is not there")
    return f"{len(refused)} batches of that file are refused, {len(gone)} of them are gone"


class ScannedCluster(cluster.Cluster):
    """Three nodes with three segments of one partition, which no consumer reads."""

    def __init__(self, name, replicas=3, interval="1s"):
        super().__init__(process.workdir(name), settings={
            "log_scan_interval_ms": f'"{interval}"', "journal_file_bytes": '"32MiB"', "log_retention_check_interval_ms": 200}, admin=True)
        self.replicas, self.values, self.bad_sector = replicas, [], self.folder / "bad-sector"
        for member in self.members:
            member.env = {"LD_PRELOAD": str(load.PROGRAMS / "faults-bad-sector.so"), "BAD_SECTOR": str(self.bad_sector)}

    def __enter__(self):
        self.start()
        self.create_topic("cold", 1, self.replicas, {"segment.bytes": "1048576"})
        self.produce(28)
        check_equal(self.stop(), 0, "exit code")  # what is left in the journal is flushed right after the start
        self.start()
        process.wait_until(lambda: self.led_by_somebody("cold", 1), 60, "a leader")
        self.leader = self.member(self.leaders("cold")[0])
        self.follower = next(member for member in self.members if member is not self.leader)
        process.wait_until(lambda: sum(self.values[-1] in path.read_bytes() for member in self.members for path in segments_of(member))
                           == self.replicas, 60, "the last record in segments", step_s=0.1)
        return self

    def produce(self, count):
        added = [b"%06d" % (len(self.values) + i) * 16_000 for i in range(count)]
        self.members[0].command("produce", "cold", "--batch-size", "100000", input=b"\n".join(added) + b"\n")
        self.values += added

    def check_records(self):
        done = self.members[0].tool("consume", "cold", "--from", "beginning", "--until-end", "--server", self.address, deadline_s=60)
        check(done.stdout.split() == self.values, f"{len(done.stdout.split())} of {len(self.values)} records: {done.stderr[-500:]}")

    def status(self):
        return self.follower.tool("status", "--server", self.address, "--admin", self.follower.admin)


def segments_of(member):
    return sorted(member.data.rglob("topics/*/0/*.log"))


def contents(paths):
    """Without the padding of a last segment."""
    return {path: path.read_bytes().rstrip(b"\0") for path in paths}


def await_metric(member, name, wanted):
    process.wait_until(lambda: values([member], name) == [wanted], 60, f"{name} of {member.name} to be {wanted}", step_s=0.1)


def cached_pages(path):
    return int(process.run(["fincore", "--noheadings", "--output", "PAGES", path]).stdout)


@cases.case
def the_scan_repairs_what_no_consumer_reads():
    """Each kind of damage, under a running leader and a running follower."""
    with ScannedCluster("scan") as made:
        for member in (made.leader, made.follower):
            first, middle, last = segments_of(member)
            intact = contents((first, middle, last))
            harms = (lambda path=first: flip(path, 500_000), first.unlink, middle.unlink, last.unlink,
                     lambda path=middle: os.truncate(path, 1000), lambda path=middle: made.bad_sector.write_text(f"{4096 * 70} {path}"),
                     lambda path=first: shutil.rmtree(path.parent))
            for count, harm in zip((1, 2, 3, 4, 5, 6, 9), harms, strict=True):
                harm()
                await_metric(member, "troupe_corruption_repaired_total", count)
                check(contents(intact) == intact, f"the files after repair {count}")
            await_metric(member, "troupe_corruption_found_total", 9)
            index = first.with_suffix(".index")
            process.wait_until(lambda member=member: len(list(member.data.rglob("*.index"))) == 3, 60, "three indexes")
            rebuilt = index.read_bytes()
            flip(index, 40)
            process.wait_until(lambda index=index, rebuilt=rebuilt: index.read_bytes() == rebuilt, 60, "the index")
        made.produce(3)
        made.check_records()
        check_equal(made.status().returncode, 0, "exit code of troupe status")


@cases.case
def the_scan_restores_segments_that_are_missing_at_the_start():
    """Long before the next pass is due. The scan leaves the page cache alone."""
    with ScannedCluster("start", interval="7d") as made:
        await_metric(made.follower, "troupe_scan_progress_ratio", 1)
        check_equal(made.follower.stop(), 0, "exit code")
        first, middle, last = segments_of(made.follower)
        intact = contents((first, last))
        for path in intact:
            path.unlink()
        made.follower.start()
        await_metric(made.follower, "troupe_corruption_repaired_total", 2)
        check(contents(intact) == intact, "the restored files")
        check_equal(made.follower.stop(), 0, "exit code")
        (made.follower.data / "scan").write_text("damaged")
        with middle.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        before = cached_pages(middle)
        made.follower.start()
        await_metric(made.follower, "troupe_scan_progress_ratio", 1)
        check(values([made.follower], "troupe_scan_read_bytes_total")[0] > 2_500_000, "the new pass has read everything")
        check_equal(cached_pages(middle), before, "pages of a segment in the page cache")


@cases.case
def the_scan_covers_every_data_directory():
    nodes = cluster.Cluster(process.workdir("directories"), nodes=2, settings={"log_scan_interval_ms": '"1s"', "log_segment_bytes": '"1MiB"'})
    member, second = nodes.members[0], nodes.folder / "second"
    member.lines, member.admin = [f'extra_data_directories = "{second}"'], f"127.0.0.1:{nodes.fresh_port()}"
    nodes.write()
    with nodes:
        nodes.create_topic("cold", 2, replicas=2)
        for partition in (0, 1):
            member.command("produce", "cold", "--partition", partition, "--batch-size", "100000", input=(b"x" * 96_000 + b"\n") * 24)
        for count, directory in enumerate((member.data, second), 1):
            process.wait_until(lambda directory=directory: len(list(directory.glob("topics/*/*/*.log"))) > 1, 60, f"segments in {directory}")
            path = min(directory.glob("topics/*/*/*.log"))
            intact = contents([path])
            flip(path, 500_000)
            await_metric(member, "troupe_corruption_repaired_total", count)
            check(contents([path]) == intact, f"{path} after the repair")


@cases.case
def the_scan_names_what_it_cannot_repair():
    with ScannedCluster("single", replicas=1) as made:
        path = segments_of(made.leader)[1]
        flip(path, 500_000)
        damaged = path.read_bytes()
        await_metric(made.leader, "troupe_corrupt_replicas", 1)
        process.wait_until(lambda: f"node {made.leader.node_id}: cold/0 is corrupt".encode() in made.status().stderr, 60, "troupe status")
        status = made.status()
        check(status.returncode == 1 and path.name.encode() in status.stderr, status.stderr.decode())
        health = json.loads(admin_http.get(made.leader.admin_port, "/health")[2])
        check_equal((health["status"], health["corrupt_replicas"], health["ready"]), ("degraded", 1, True), "/health")
        check("there is no other replica" in made.leader.log_text(), "the log says why")
        check(path.read_bytes() == damaged, "the damaged file was changed")
        flip(path, 500_000)  # as from a backup
        await_metric(made.leader, "troupe_corrupt_replicas", 0)
        made.check_records()
        return status.stderr.decode()
