"""Real ext4, XFS, btrfs and overlayfs in loop devices: full, frozen, failed, copied and mounted again."""

import contextlib
import fcntl
import functools
import mmap
import os
import pathlib
import re
import struct
import time

import node
import process
import wire
from commands import run
from report import Cases, Skip, check, check_equal, expect

cases = Cases("file_systems")
CACHED = {"write.caching": "true", "flush.ms": "600000"}
SMALL = {"journal_file_bytes": "8MiB", "num_network_threads": 1, "num_io_threads": 1, "log_retention_ms": -1}
LOST_CACHE = "the page cache did not survive"
FS_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2


class Volume:
    """A thinly provisioned file system in a pool. `path` is where it is used; overlayfs lies on XFS."""

    def __init__(self, kind, sector_bytes=512):
        self.kind, self.folder, self.sector_bytes = kind, pathlib.Path(process.workdir(kind)), sector_bytes
        self.pool, self.device = self.folder / "pool", self.folder / "device"
        self.path = self.folder / "overlay" if kind == "overlay" else self.device
        self.image = self.pool / "image"

    def __enter__(self):
        if os.geteuid() != 0 or process.run(["losetup", "--find"]).returncode != 0:
            raise Skip("needs root and loop devices")
        for path in {self.pool, self.device, self.path}:
            path.mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=450m", "troupe-test", self.pool)
        run("truncate", "-s", "400M", self.image)
        xfs = ["mkfs.xfs", "-s", f"size={self.sector_bytes}", "-b", f"size={max(self.sector_bytes, 4096)}"]
        run(*{"ext4": ["mkfs.ext4", "-m0", "-b4096"], "btrfs": ["mkfs.btrfs"]}.get(self.kind, xfs), "-q", self.image)
        self.mount()
        return self

    def __exit__(self, *_):
        for path in (self.path, self.device, self.pool):
            process.run(["umount", "--lazy", str(path)])

    def mount(self):
        attached = run("losetup", "--find", "--show", "--sector-size", self.sector_bytes, self.image, code=None)
        if attached.returncode != 0:
            self.__exit__()
            raise Skip(f"the kernel has no loop devices with sectors of {self.sector_bytes} bytes")
        try:
            run("mount", attached.text.strip(), self.device)
        finally:
            run("losetup", "--detach", attached.text.strip())  # takes effect once it is unmounted
        if self.kind == "overlay":
            layers = {name: self.device / name for name in ("lowerdir", "upperdir", "workdir")}
            for path in layers.values():
                path.mkdir(exist_ok=True)
            run("mount", "-t", "overlay", "-o", ",".join(f"{k}={v}" for k, v in layers.items()), "test", self.path)

    def mount_again(self):
        for path in dict.fromkeys((self.path, self.device)):
            process.wait_until(lambda path=path: run("umount", path, code=None).returncode == 0, 30, "umount", 0.2)
        self.mount()

    def fail(self):
        """As when its device goes away."""
        check(os.path.ismount(self.device), "the volume is not mounted")
        folder = os.open(self.device, os.O_RDONLY)
        fcntl.ioctl(folder, FS_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        os.close(folder)

    @contextlib.contextmanager
    def frozen(self):
        check(os.path.ismount(self.device), "the volume is not mounted")
        run("fsfreeze", "--freeze", self.device)
        try:
            yield
        finally:
            run("fsfreeze", "--unfreeze", self.device)

    def node(self):
        return node.Node(self.folder / "node", data=self.path / "data", settings=SMALL)


@contextlib.contextmanager
def filled(path):
    for size in ("1M", "4k"):
        run("dd", "if=/dev/zero", f"of={path}/ballast", f"bs={size}", "count=500", "oflag=append", "conv=notrunc",
            code=None, deadline_s=120)  # fmt: skip
    yield
    (path / "ballast").unlink()


def write(broker, topic, rounds=1, partitions=1):
    """Returns how many records were acknowledged before the first failure."""
    batch, count = wire.batch([b"x" * 8000]), 0
    with contextlib.suppress(OSError, EOFError), broker.connect(3) as connection:
        while count < rounds * partitions and connection.produce(topic, count % partitions, batch)[0] == 0:
            count += 1
    return count


def check_restart(volume, broker, acknowledged):
    """After a stop, which may fail, and a new mount."""
    if broker.alive():
        broker.process.terminate()
    check(broker.process.wait(120) >= 0, f"the node has ended with signal {-broker.process.returncode}")
    volume.mount_again()
    count = len(broker.start().consume("events", "-f", r"%o\n").out.split())
    check(count >= acknowledged, f"{count} of {acknowledged} acknowledged records are left")


def a_frozen_volume_stalls_only_writes(volume, broker):
    broker.create_topic("events", 16, CACHED)
    check_equal(write(broker, "events", 1, 16), 16, "acknowledged records")
    with contextlib.ExitStack() as stack:
        producers = [stack.enter_context(broker.connect(60)) for _ in range(16)]
        with volume.frozen():
            for partition, one in enumerate(producers):
                one.send_produce("events", partition, wire.batch([b"late"]), timeout_ms=60_000)
            check_equal(len(broker.values("events")), 16, "the records that are readable meanwhile")
        check_equal({one.produced()[0] for one in producers}, {0}, "the errors of the writes that waited")
    check_restart(volume, broker, 32)


def a_frozen_log_file_stalls_nothing(volume, _):
    broker = node.Node(volume.folder / "other", settings=SMALL)
    broker.log = volume.path / "broker.log"
    with broker:
        broker.create_topic("old")
        with volume.frozen():
            broker.run("topic", "delete", "old")
            broker.create_topic("events")
            check_equal(write(broker, "events", 3), 3, "acknowledged records")
            before = len(broker.log_text())
        process.wait_until(lambda: "old" in broker.log_text()[before:], 10, "the lines that have waited")


def a_failed_volume_has_lost_its_cache(volume, broker):
    broker.create_topic("events", 1, CACHED)
    write(broker, "events", 3)
    broker.kill()
    check_equal(len(broker.start().values("events")), 3, "the records after a crash of the process")
    check(volume.kind == "overlay" or LOST_CACHE not in broker.log_text(), "the cache counts as lost")
    write(broker, "events", 3)
    broker.kill()
    volume.fail()
    volume.mount_again()
    check(LOST_CACHE in broker.start().log_text(), "the node trusts its spool")


def a_volume_fails_under_a_cached_write(volume, broker):
    broker.create_topic("clicks", 1, CACHED)
    broker.create_topic("events")
    write(broker, "clicks", 3)
    acknowledged = write(broker, "events", 3)
    volume.fail()
    check_equal(write(broker, "clicks"), 0, "records that a failed volume has taken")
    check_restart(volume, broker, acknowledged)


def a_copied_volume_fills_up(volume, broker):
    broker.create_topic("events", 1, CACHED)
    acknowledged = write(broker, "events", 600)
    run("cp", "-r", "--reflink=auto", broker.data / "spool", volume.path / "copy")
    with filled(volume.path):
        acknowledged += write(broker, "events", 600)
    check_restart(volume, broker, acknowledged)


def a_thin_pool_runs_out(volume, broker):
    broker.create_topic("events", 200)
    acknowledged = write(broker, "events", 15, 200)
    with filled(volume.pool):
        acknowledged += write(broker, "events", 15, 200)
        time.sleep(15)  # for the flusher and the kernel's writeback
    check_restart(volume, broker, acknowledged)


def a_bad_page_is_read_again(volume, broker):
    broker.create_topic("events")
    records = [f"record-{number:06}" + "x" * 1000 for number in range(2000)]
    broker.produce("events", records)
    broker.stop()
    volume.mount_again()
    segment = max(broker.data.glob("topics/*/0/*.log"), key=os.path.getsize)
    with volume.image.open("r+b") as file, mmap.mmap(file.fileno(), 0) as device:
        places = [found.start() for found in re.finditer(b"record-000500", device)]
        for letter in b"Rr":
            for at in places:
                device[at] = letter
            check(b"Record-000500" in segment.read_bytes(), "the page cache has the right byte")
    check(broker.start().values("events") == records, "records are missing")


@cases.case
def sectors_above_the_block_size_use_the_page_cache():
    with Volume("xfs", 8192) as volume, volume.node() as broker:
        broker.create_topic("events")
        check_restart(volume, broker, write(broker, "events", 10))
        check_equal(len(broker.values("events")), 10, "the records")


@cases.case
def the_reserve_lasts_on_btrfs():
    with Volume("btrfs") as volume:
        broker = node.Node(volume.folder / "node", data=volume.path / "data", settings={"journal_files": 2})
        with broker:
            broker.create_topic("events")
            reserve = broker.data / "reserve"
            expect(lambda: reserve.stat().st_size, 8 << 20, "the reserve")
            with filled(volume.path):
                for change in range(50):
                    broker.run("topic", "alter", "events", "-o", f"retention.ms={10**10 + change}", "--yes")
                check(reserve.stat().st_size > 4 << 20, f"{reserve.stat().st_size} bytes of the reserve are left")


@cases.case
def a_segment_that_may_not_be_removed_is_a_warning_until_it_can_be():
    with Volume("ext4") as volume:
        settings = {**SMALL, "admin_listener": f"127.0.0.1:{process.free_port()}"}
        with node.Node(volume.folder / "node", data=volume.path / "data", settings=settings) as broker:

            def is_warned():
                return "cannot remove" in broker.run("status", "--admin", broker.admin, code=None).text

            broker.create_topic("events", configs={"segment.bytes": str(1 << 20)})
            write(broker, "events", 400)
            broker.stop()
            oldest = min(broker.data.glob("topics/*/0/*.log"))
            run("chattr", "+i", oldest)
            broker.start().run("topic", "delete-records", "events", "--partition", 0, "--before", 390, "--yes")
            expect(is_warned, True, "the warning")
            check_equal(write(broker, "events", 10), 10, "acknowledged records")
            run("chattr", "-i", oldest)
            expect(lambda: (oldest.exists(), is_warned()), (False, False), "the segment and the warning")


def on_volume(case, kind):
    with Volume(kind) as volume, volume.node() as broker:
        case(volume, broker)


for file_system in ("ext4", "xfs", "overlay"):
    for one in (
        a_frozen_volume_stalls_only_writes,
        a_frozen_log_file_stalls_nothing,
        a_failed_volume_has_lost_its_cache,
        a_volume_fails_under_a_cached_write,
        a_copied_volume_fills_up,
        a_thin_pool_runs_out,
        a_bad_page_is_read_again,
    ):
        cases.add(f"{one.__name__}_on_{file_system}", functools.partial(on_volume, one, file_system))
