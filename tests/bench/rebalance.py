"""A producer's p99 latency while auto_balance fills a new broker, as a ratio to its usual value in the same run.

  rebalance.py [--megabytes 800] [--rate 1000] [--runs 3]

Three nodes hold an old topic and the producer's. A fourth joins and gets a quarter of the replicas of both at the
default throttle.
The usual value is the mean of the p99 before and after. Needs TROUPE_BIN and TROUPE_COMPARE_PROGRAMS unless
build/release exists.
"""

import argparse
import concurrent.futures
import pathlib
import shutil
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cluster
import clusters
import disk
import loads
import process

TOPICS = OLD, LIVE = "old", "live"
PARTITIONS = 12
THROTTLE_MB_S = 33.5  # the default of balance_bytes_per_second
TARGET_RATIO = 2


def once(options):
    """The ratio of one run."""
    seconds = max(3, round(0.75 * options.megabytes / THROTTLE_MB_S))
    with cluster.Cluster(process.workdir("rebalance"), settings={"auto_balance": "true"}) as made:
        founders = clusters.Several(made.folder, list(made.members))

        def p99_ms():
            return loads.load(
                founders, "produce", LIVE, PARTITIONS, seconds=seconds, rate=options.rate, linger_ms=0, settle_ms=500
            )["p99_ms"]

        def seconds_until_balanced():
            began = time.monotonic()
            process.wait_until(
                lambda: made.is_balanced(*TOPICS), 60 + 10 * seconds, "an even share on the new node", step_s=0.5
            )
            return time.monotonic() - began

        made.create_topic(LIVE, PARTITIONS)
        loads.fill(founders, OLD, PARTITIONS, options.megabytes)
        disk.wait_until_quiet(made.folder, quiet_s=1)
        before = p99_ms()
        made.join()
        process.wait_until(
            lambda: any(len(replicas) > 3 for _, replicas, _ in made.partitions(*TOPICS)), 120, "the first move"
        )
        with concurrent.futures.ThreadPoolExecutor() as pool:
            moving = pool.submit(seconds_until_balanced)
            during = p99_ms()
            moved_s = moving.result()
        after = p99_ms()
    shutil.rmtree(made.folder)
    ratio = during / statistics.mean((before, after))
    print(
        f"p99 {before:.2f} ms before, {during:.2f} ms in the first {seconds} s of a rebalance of {moved_s:.0f} s, {after:.2f} ms after: "
        f"ratio {ratio:.2f}",
        flush=True,
    )
    return ratio


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=800, help="in the old topic")
    parser.add_argument("--rate", type=int, default=1000, help="records of 1 KiB a second, with acks=all")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    ratio = statistics.median(once(options) for _ in range(options.runs))
    print(f"median ratio {ratio:.2f}, target {TARGET_RATIO}: {'met' if ratio <= TARGET_RATIO else 'MISSED'}")


if __name__ == "__main__":
    main()
