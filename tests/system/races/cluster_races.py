"""Three nodes with many threads under the thread sanitizer, through failovers. Any report fails the run.

The load is that of the upgrade test: producers, a group, transactions, a placed actor and a queue. Consumers and queue
workers also wait at a quiet topic, and the metrics are scraped.
"""

import os
import pathlib

import admin_http
import cluster
import node
import process
import sandbox
from feature_workload import FeatureWorkload
from report import check, check_equal
from workload import GroupMember

SETTINGS = {
    "num_io_threads": 8,
    "num_network_threads": 4,
    "peer_connections": 3,
    "offsets_topic_num_partitions": 3,
    "transaction_state_log_num_partitions": 3,
    "group_initial_rebalance_delay_ms": 0,
}


def start_waiting_readers(brokers):
    brokers.create_topic("quiet", 6)
    native = [node.BINARY, "consume", "quiet", "--server", brokers.address]
    kinds = (
        ["kcat", "-C", "-E", "-b", brokers.address, "-t", "quiet"],
        native,
        [*native, "--queue", "--group", "idle"],
    )
    return [process.launch(argv, brokers.folder / "readers.log") for argv in kinds * 2]


def exercise(brokers):
    workload, readers = FeatureWorkload(brokers), start_waiting_readers(brokers)
    for crashes in (True, False, True):
        workload.administer()
        for member in brokers.members:
            member.command("produce", "quiet", lines=["wake up"])
            for route in ("/metrics?detail=partitions", "/v1/connections", "/v2/cluster", "/v2/actor?name=counter"):
                check_equal(admin_http.get(member.admin_port, route)[0], 200, f"the status of {route}")
        victim = brokers.member(brokers.controller())
        if crashes:
            victim.kill()
        else:
            check_equal(victim.stop(), 0, "exit code")
        workload.advance()
        victim.start()
        brokers.await_settled()
        workload.advance()
        print(f"ok: failover of {victim.name}", flush=True)
    print(workload.finish())
    for reader in readers:
        reader.terminate()
        reader.wait(60)
    check_equal(brokers.stop(), 0, "exit code of the nodes")


def main():
    brokers = cluster.Cluster(process.workdir("races"), settings=SETTINGS, admin=True)
    # The processes go on after a report, so that one run shows them all.
    os.environ["TSAN_OPTIONS"] = f"log_path={brokers.folder}/report exitcode=0 second_deadlock_stack=1"
    # librdkafka retries a commit only twice, and an instrumented coordinator takes longer to load its groups.
    GroupMember.more_settings = {"retry_backoff_ms": 3000, "retry_backoff_max_ms": 6000}
    for member in brokers.members:
        member.start_deadline_s = member.stop_deadline_s = 120
    try:
        with brokers:
            check(b"__tsan_init" in pathlib.Path(node.BINARY).read_bytes(), "the program lacks the thread sanitizer")
            exercise(brokers)
    finally:
        reports = [file.read_text() for file in brokers.folder.glob("report.*")]
        print(*reports, sep="\n")
    check(not reports, f"the thread sanitizer has reports from {len(reports)} processes")
    print("races: passed")


if __name__ == "__main__":
    sandbox.enter()
    main()
