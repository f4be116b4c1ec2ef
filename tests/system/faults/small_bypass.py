"""A load whose small batches bypass the journal, so that each segment gets both direct and buffered writes."""

import concurrent.futures
import random
import threading
import time
import urllib.request

import load
import process
import wire
from report import check

PARTITIONS = 64
# Without a cache, the fetches read the ends of the segments through the page cache.
SETTINGS = {"cache_bytes": "64KiB", "log_segment_bytes": "1MiB", "journal_file_bytes": "32MiB"}
CHECKSUM_AT = 17


def bypassed_bytes(broker):
    with urllib.request.urlopen(f"http://127.0.0.1:{broker.admin_port}/metrics", timeout=10) as page:
        lines = page.read().decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith("troupe_journal_bypassed_bytes_total"))


class SmallBatches:
    """One producer for each partition, with one batch in flight. Meanwhile, it reads its previous batch."""

    def __init__(self, broker, orders, dice):
        self.broker, self.orders, self.dice = broker, orders, dice
        self.batches = [wire.batch([dice.randbytes(dice.randrange(13_000, 40_000))]) for _ in range(16)]
        self.acknowledged = [{} for _ in range(PARTITIONS)]
        self.is_dying = threading.Event()

    def check_stored(self, partition, offset, found):
        expected = self.acknowledged[partition][offset]
        check(
            found is not None and found.raw[CHECKSUM_AT:] == expected[CHECKSUM_AT:],
            f"offset {offset} of partition {partition} is not what was acknowledged",
        )

    def produce(self, partition, seed):
        dice, previous = random.Random(seed), None
        try:
            with self.broker.connect() as writer, self.broker.connect() as reader:
                while True:
                    batch = dice.choice(self.batches)
                    writer.send_produce(load.TOPIC, partition, batch)
                    if previous is not None:
                        _, _, found = reader.fetch(load.TOPIC, partition, previous, max_bytes=1)
                        if found or not self.is_dying.is_set():
                            self.check_stored(partition, previous, found[0] if found else None)
                    error, previous = writer.produced()
                    if error:
                        check(self.is_dying.is_set(), f"partition {partition}: error {error}")
                        return
                    check(previous not in self.acknowledged[partition], f"offset {previous} was acknowledged twice")
                    self.acknowledged[partition][previous] = batch
        except OSError, ValueError:
            if not self.is_dying.is_set():
                raise

    def run_until(self, die):
        """Slows the journal down until the node tries the bypass, and calls `die` soon after that."""
        self.is_dying.clear()
        self.orders.withdraw()
        with self.broker.connect() as connection:
            for partition in range(PARTITIONS):
                connection.await_leadership(load.TOPIC, partition)
                error, _ = connection.produce(load.TOPIC, partition, wire.batch([b"a fast write"]))
                check(error == 0, f"partition {partition}: error {error}")
        self.orders.give("slow-journal")
        with concurrent.futures.ThreadPoolExecutor(PARTITIONS) as pool:
            producers = [pool.submit(self.produce, one, self.dice.random()) for one in range(PARTITIONS)]
            try:
                process.wait_until(
                    lambda: bypassed_bytes(self.broker) > 2_000_000, 30, "writes that bypass the journal"
                )
                time.sleep(self.dice.uniform(0, 0.3))
            finally:
                self.is_dying.set()
                die()
            for producer in producers:
                producer.result()
        self.orders.withdraw()

    def verify(self):
        with self.broker.connect() as connection:
            for partition, acknowledged in enumerate(self.acknowledged):
                connection.await_leadership(load.TOPIC, partition)
                stored = {one.base_offset: one for one in connection.fetch_all(load.TOPIC, partition)}
                for offset in acknowledged:
                    self.check_stored(partition, offset, stored.get(offset))
        return f"{sum(map(len, self.acknowledged))} batches"
