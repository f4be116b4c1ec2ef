"""The simulated cloud volume of `make compare`: slow_disk.cpp with the same delay for every way to sync."""

import time

import disk
import loads
import variants
import wire
from report import check, check_equal

SYNC_MS = 1
# The library cannot slow the kernel's writeback, so a limit on bandwidth or operations would only hold for Troupe.
UNLIMITED = 1_000_000


def environment() -> dict[str, str]:
    return loads.slow_disk_environment(f"{UNLIMITED} {SYNC_MS * 1000} {UNLIMITED} 1")


def check_delay(broker: variants.Configured) -> None:
    """Fails if the broker acknowledges a synced record too early, as it would after a call that the library misses."""
    topic = broker.create_topic("delay-check")
    batch = wire.batch([b"x"], first_time=int(time.time() * 1000))
    with broker.connect(60) as connection:
        fastest_ms = 1000 * min(
            disk.timed(lambda: check_equal(connection.produce(topic, 0, batch)[0], 0, "error of a produce"))
            for _ in range(200)
        )
    print(f"  {broker.variant.title}: the fastest write to the cloud volume takes {fastest_ms:.2f} ms", flush=True)
    check(fastest_ms >= SYNC_MS, f"{broker.variant.title}: slow_disk.cpp does not delay this broker's syncs")
