"""Replication through a relay that caps each TCP connection, as clouds do, with several values of peer_connections."""

import argparse
import pathlib
import shutil
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cluster
import clusters
import loads
import process


def multiple_of_cap(connections: int, options: argparse.Namespace) -> float:
    folder = pathlib.Path(process.workdir("capped"))
    brokers = clusters.Several(folder, cluster.Cluster(folder, settings={"peer_connections": connections}).members)
    relay = clusters.delay_replication(brokers, 0, options.cap)
    try:
        brokers.start()
        runs = [loads.lean(96, connections=96)(brokers, f"run-{run}", options) for run in range(options.runs)]
    finally:
        relay.kill()
        brokers.kill()
        shutil.rmtree(folder)
    # Each node sends its third of the load to each of its peers.
    return statistics.median(run["mb_s"] for run in runs) / clusters.NODES / options.cap


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cap", type=int, default=3, help="MB/s; low enough that the machine is not the limit")
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    for connections in (1, 4, 8):
        print(f"peer_connections = {connections}: {multiple_of_cap(connections, options):.1f} times the cap")


if __name__ == "__main__":
    main()
