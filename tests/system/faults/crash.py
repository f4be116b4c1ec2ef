"""Death under load, at random moments: kill -9, and power cuts on a file system that loses what was not synced."""
import functools
import os
import pathlib
import random
import time

import load
import node
import process
import small_bypass
from failing_disk import Orders
from powercut import LoopDisk
from report import Cases, Skip, check

cases = Cases("crash")
SEED = int(os.environ.get("SEED") or random.randrange(1 << 32))
# Small files and frequent rolls: every cycle meets segment rolls and recycled journal files.
SETTINGS = {} if node.PEER == "kafka" else {"log_segment_bytes": "1MiB"}


def progress(cycle, cycles, writers, began, told):
    """A line at most every ten seconds."""
    now = time.monotonic()
    if now - told[0] > 10:
        told[0] = now
        print(f"  cycle {cycle}/{cycles}, {writers.acknowledged()} records acknowledged, {now - began:.0f} s", flush=True)


def cycles_under_load(broker, folder, cycles, die, dice):
    """Lets the broker die again and again. Half of the deaths come soon after the start, some in the middle of it."""
    writers = load.Writers(broker, folder)
    writers.wait_for(100)
    began, told, productive, slowest = time.monotonic(), [time.monotonic()], 0, 0.0
    for cycle in range(cycles):
        before = writers.acknowledged()
        time.sleep(dice.choice((dice.uniform(0, 0.1), dice.uniform(0.1, 0.6))))
        die()
        while dice.random() < 0.2:  # again, while it comes up
            broker.launch()
            time.sleep(dice.uniform(0, 0.1))
            die()
        slowest = max(slowest, node.started_in_ms(broker))
        if dice.random() < 0.9:
            writers.wait_for(1)
        productive += writers.acknowledged() > before
        writers.check_alive()
        progress(cycle, cycles, writers, began, told)
    writers.wait_for(100)
    check(productive > cycles * 0.8, f"records were acknowledged in only {productive} of {cycles} cycles")
    return writers, f"{cycles} cycles, slowest start {slowest:.0f} ms"


def cut_power(broker, *disks):
    """The disks lose their power in this order, and are mounted again once the broker has died."""
    for disk in disks:
        disk.cut()
    broker.kill()
    for disk in disks:
        disk.remount()


def stop_and_verify_logs(broker):
    broker.stop()
    if node.PEER != "kafka":
        done = broker.tool("log", "verify", broker.data, deadline_s=120)
        check(done.returncode == 0, f"troupe log verify: exit {done.returncode}: {done.stdout[-1500:]} {done.stderr[-500:]}")


def judged(broker, writers, note):
    """What the writers know against what the broker has: as it runs, and after a clean stop."""
    writers.end()
    first = writers.verify()
    stop_and_verify_logs(broker)
    broker.start()
    check(writers.verify() == first, "another result after a clean stop")
    return f"{note}; {first} (seed {SEED})"


@cases.case
def kill_minus_nine(cycles):
    """CYCLES (200) times kill -9."""
    folder = pathlib.Path(process.workdir("kill"))
    with node.broker(folder / "node", settings=SETTINGS) as broker:
        broker.create_topic(load.TOPIC, 8)
        writers, note = cycles_under_load(broker, folder / "journals", cycles["kill"], broker.kill, random.Random(SEED))
        return judged(broker, writers, note)


@cases.case
def power_cuts(cycles):
    """CUTS (50) times: the file system shuts down without writing anything more, and is mounted again."""
    folder = pathlib.Path(process.workdir("cut"))
    with LoopDisk(folder, 2048) as disk:
        disk.self_test()
        broker = node.broker(folder / "node", data=disk.mountpoint / "data", settings=SETTINGS)
        die = functools.partial(cut_power, broker, disk)
        try:
            broker.start()
            broker.create_topic(load.TOPIC, 8)
            os.sync()
            writers, note = cycles_under_load(broker, folder / "journals", cycles["cut"], die, random.Random(SEED + 1))
            return judged(broker, writers, note)
        finally:
            broker.kill()


@cases.case
def power_cuts_with_a_journal_volume(cycles):
    """CUTS (50) times: one of two file systems loses its power first. Every third start moves the journal, and may die in that."""
    if node.PEER == "kafka":
        raise Skip("Kafka has no journal")
    folder, dice = pathlib.Path(process.workdir("two")), random.Random(SEED + 2)
    with LoopDisk(folder / "data", 2048) as data, LoopDisk(folder / "journal", 512) as journal:
        volume = journal.mountpoint / "troupe"
        broker = node.Node(folder / "node", data=data.mountpoint / "data",
                           settings=SETTINGS | {"journal_file_bytes": "16MiB", "journal_directory": volume})

        def die():
            cut_power(broker, *dice.sample([data, journal], 2))
            if dice.random() < 1 / 3:
                broker.settings["journal_directory"] = "" if broker.settings["journal_directory"] else volume
        try:
            broker.start()
            broker.create_topic(load.TOPIC, 8)
            os.sync()
            writers, note = cycles_under_load(broker, folder / "journals", cycles["cut"], die, dice)
            return judged(broker, writers, note)
        finally:
            broker.kill()


def cuts_during_direct_writes(cycles, file_system):
    """A fifth of CUTS (50) times, while small batches bypass the journal."""
    if node.PEER == "kafka":
        raise Skip("Kafka has no journal")
    folder, cuts = pathlib.Path(process.workdir("direct")), max(cycles["cut"] // 5, 1)
    with LoopDisk(folder, 1024 + 100 * cuts, file_system) as disk:
        disk.self_test()
        orders, data = Orders(folder), disk.mountpoint / "data"
        settings = small_bypass.SETTINGS | {"admin_listener": f"127.0.0.1:{process.free_port()}"}
        broker = node.Node(folder / "node", data=data, settings=settings, env=orders.env | {"SHIM_FOLDER": str(data)})
        die = functools.partial(cut_power, broker, disk)
        try:
            broker.start()
            broker.create_topic(load.TOPIC, small_bypass.PARTITIONS)
            batches = small_bypass.SmallBatches(broker, orders, random.Random(SEED + 3))
            for _ in range(cuts):
                batches.run_until(die)
                broker.start()
            note = batches.verify()
            stop_and_verify_logs(broker)
            return f"{cuts} cuts; {note} (seed {SEED})"
        finally:
            broker.kill()


@cases.case
def power_cuts_during_direct_writes_on_ext4(cycles):
    return cuts_during_direct_writes(cycles, "ext4")


@cases.case
def power_cuts_during_direct_writes_on_xfs(cycles):
    return cuts_during_direct_writes(cycles, "xfs")
