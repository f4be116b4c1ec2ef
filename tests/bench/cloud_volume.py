"""The simulated cloud volume of `make compare`: XFS on a loop device, whose limits volume.cpp enforces."""

import contextlib
import os
import pathlib
import time
from collections.abc import Iterator

import disk
import loads
import process
import variants
import wire
from commands import run
from report import check, check_equal

MB_S, IOPS, LATENCY_MS = 125, 3000, 1
SIZE_MIB = 6144
# The kernel would otherwise let a broker run gigabytes ahead of the volume, which takes minutes to even out.
DIRTY_MAX_BYTES = 1 << 30


@contextlib.contextmanager
def mounted() -> Iterator[pathlib.Path]:
    check(os.geteuid() == 0, "the cloud volume needs root, for FUSE and a loop device")
    folder = pathlib.Path(process.workdir("volume"))
    image, log, top = folder / "image", folder / "log", folder / "mounted"
    image.touch()
    top.mkdir()
    limits = ["--mib", SIZE_MIB, "--mb-s", MB_S, "--iops", IOPS, "--latency-us", LATENCY_MS * 1000]
    with contextlib.ExitStack() as stack:
        # A device does not wait for a core.
        server = process.launch(
            ["nice", "-n", "-20", loads.PROGRAMS / "compare-volume", "serve", "--file", image, *limits], log
        )
        stack.callback(server.kill)
        process.wait_until(lambda: log.read_text(), 120, "the volume")
        check_equal(log.read_text(), "mounted\n", "the volume's output")
        stack.callback(run, "umount", "--lazy", image)
        device = pathlib.Path(run("losetup", "--find", "--show", "--direct-io=on", image).text.strip())
        stack.callback(run, "losetup", "--detach", device)
        settings = {"queue/write_cache": "write through", "queue/max_sectors_kb": 256}
        for name, value in (settings | {"bdi/max_bytes": DIRTY_MAX_BYTES, "bdi/strict_limit": 1}).items():
            setting = pathlib.Path("/sys/block", device.name, name)
            check(setting.exists(), f"the cloud volume needs {setting}, which Linux has since 6.2")
            restored = setting.with_name("max_ratio") if name == "bdi/max_bytes" else setting
            stack.callback(restored.write_text, restored.read_text())
            setting.write_text(str(value))
        run("mkfs.xfs", "-q", "-K", device)
        run("mount", "-o", "noatime", device, top)
        stack.callback(run, "umount", top, deadline_s=120)
        yield top


def check_delay(broker: variants.Configured) -> None:
    """Fails if the broker acknowledges a synced record too early, as it would if its data were not on the volume."""
    topic = broker.create_topic("delay-check")
    batch = wire.batch([b"x"], first_time=int(time.time() * 1000))
    with broker.connect(60) as connection:
        fastest_ms = 1000 * min(
            disk.timed(lambda: check_equal(connection.produce(topic, 0, batch)[0], 0, "error of a produce"))
            for _ in range(200)
        )
    print(f"  {broker.variant.title}: the fastest write to the cloud volume takes {fastest_ms:.2f} ms", flush=True)
    check(fastest_ms >= LATENCY_MS, f"{broker.variant.title}: the cloud volume does not delay this broker's syncs")
