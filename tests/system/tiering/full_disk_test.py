"""A tiered topic that is larger than its broker's disk."""

import pathlib

import process
import small_disks
import tiered
from report import Cases, check, check_contains, main

cases = Cases("tiering")
STEP = 10_000  # records, 10 MB
DISK_RECORDS = 120_000  # the size of the disk, half of which holds the journal
KEPT_RECORDS = 30_000  # eviction goes on until fewer are left on the disk
UNLIMITED = {"local.retention.bytes": -2, "segment.bytes": 8 << 20}


@cases.case
def uploaded_data_leaves_first_and_an_outage_leaves_no_gap(folder):
    with (
        small_disks.small_disk(folder / "disk") as disk,
        tiered.TieredCluster(folder / "one", 1, data=[disk / "data"]) as broker,
    ):
        topic = broker.create_tiered_topic("history", configs=UNLIMITED)
        plain = broker.create_topic("plain", replicas=1)
        broker.produce_numbers(plain)
        for first in range(0, DISK_RECORDS, STEP):
            broker.produce_numbers(topic, range(first, first + STEP))
        check(broker.offset(topic, tiered.EARLIEST_LOCAL) > 0, "the disk never filled")
        # A fast producer leaves the disk full, and then it would accept nothing during the outage.
        broker.await_offload(topic, DISK_RECORDS - KEPT_RECORDS)

        with broker.store_unavailable():
            uploaded = broker.offset(topic, tiered.LATEST)
            lines = tiered.lines_of(range(uploaded, uploaded + DISK_RECORDS))
            check_contains(
                broker.refused("produce", topic, "--delivery-timeout", "5s", input=lines), "the disk is full"
            )
            check(broker.offset(topic, tiered.LATEST) > uploaded + KEPT_RECORDS, "too few records were accepted")
            check(broker.offset(topic, tiered.EARLIEST_LOCAL) <= uploaded, "records were removed before their upload")
        broker.await_offload(topic, uploaded)
        later = range(2 * DISK_RECORDS, 2 * DISK_RECORDS + 10)
        broker.produce_numbers(topic, later)
        accepted = broker.offset(topic, tiered.LATEST) - len(later)  # includes records whose delivery timed out
        tiered.check_records(broker.consume_with_kcat(topic), [*range(accepted), *later])
        tiered.check_records(broker.consume_with_kcat(plain), tiered.ALL)


if __name__ == "__main__":
    small_disks.enter_mount_namespace()
    main(cases, pathlib.Path(process.workdir("tiering-disk")))
