"""A hung mount, and timestamps that would keep uploaded records on the disk."""

import pathlib
import time

import node
import process
import wire
from report import Cases, check_contains, check_equal, main

cases = Cases("tiering")
TIERED = {"remote.storage.enable": "true", "retention.ms": "-1"}
HUNG_MOUNT = pathlib.Path(node.BINARY).parent / "tests/system/tiering/tiering-hung-mount.so"


def tiered_node():
    folder = pathlib.Path(process.workdir("edges"))
    settings = {
        "object_store": f"file://{folder}/mount",
        "object_store_timeout_ms": 1000,
        "remote_upload_interval_ms": 200,
        "log_retention_check_interval_ms": 200,
    }
    return node.Node(folder, settings=settings)


def await_tier(one, topic, **wanted):
    def matches():
        (status,) = one.run("tier", "status", topic, "--json", code=None).rows
        return wanted.items() <= status["topics"][0]["partitions"][0].items()

    process.wait_until(matches, 60, f"{wanted} in {topic}", step_s=0.2)


@cases.background
def a_node_starts_and_stops_while_its_mount_hangs():
    one = tiered_node()
    flag = one.folder / "hang"
    one.env = {"LD_PRELOAD": str(HUNG_MOUNT), "HUNG_MOUNT": str(one.folder / "mount"), "HUNG_WHILE": str(flag)}
    one.env["ASAN_OPTIONS"] = "verify_asan_link_order=0"
    flag.touch()
    with one:
        check_contains(one.log_text(), "check its mount")
        one.create_topic("orders", configs=TIERED)
        one.produce("orders", ["x"])
        check_equal(one.stop(), 0, "the exit status")
        one.start()
        flag.unlink()
        await_tier(one, "orders", tiered_end=1)


@cases.background
def a_timestamp_in_the_future_does_not_keep_a_segment():
    with tiered_node() as one:
        one.create_topic("orders", configs={**TIERED, "message.timestamp.after.max.ms": str(2**63 - 1)})
        for end, restarts in ((1, True), (2, False)):
            with one.connect_leader("orders") as leader:
                leader.produce("orders", 0, wire.batch([b"x"], first_time=int(time.time() + 86_400) * 1000))
            await_tier(one, "orders", tiered_end=end)
            if restarts:
                one.stop()
                with one.start().connect_leader("orders") as leader:
                    leader.set_config(2, "orders", "local.retention.ms", "100")
            await_tier(one, "orders", start=0, local_start=end)


@cases.background
def a_failed_read_leaves_the_status_after_the_outage():
    with tiered_node() as one:
        one.create_topic("orders", configs={**TIERED, "local.retention.ms": "200"})
        one.produce("orders", ["x"])
        await_tier(one, "orders", local_start=1)
        away = (one.folder / "mount").rename(one.folder / "away")

        def is_reported():
            return "cannot read" in one.run("status", code=None).err

        with one.connect() as connection:
            process.wait_until(lambda: connection.fetch("orders", 0, 0) and is_reported(), 30, "the problem", 0.2)
        away.rename(one.folder / "mount")
        process.wait_until(lambda: not is_reported(), 90, "the end of the problem", step_s=1)


if __name__ == "__main__":
    main(cases)
