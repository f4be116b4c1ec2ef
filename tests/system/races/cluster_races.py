"""Three nodes with the threads of a 16-core machine, under a sanitizer, through failovers. Any report fails the run.

The load is that of the upgrade test: producers, a group, transactions, an actor with a disk store and a standby, a queue,
tiering, a link and schemas. loads.py adds to it. Consumers and queue workers also wait at a quiet topic, and the metrics
are scraped.
"""

import os
import pathlib
import signal

import admin_http
import cluster
import load
import loads
import mock_service
import node
import process
import released
import sandbox
import web_client
from report import check, check_equal
from service_workload import ServiceWorkload
from workload import GroupMember

SETTINGS = web_client.SETTINGS | {
    "cache_bytes": '"4MiB"',  # so that consumers read from the disk
    "log_retention_check_interval_ms": 2000,
    "remote_deletion_delay_ms": 5000,
}
SUPPRESSIONS = pathlib.Path(__file__).resolve().with_name("suppressions.txt")
MANY_CPUS = load.PROGRAMS.with_name("races") / "races-many-cpus.so"


def make_cluster(service, files):
    allowed = {"allowed_urls": f'"{service.url}"', "file_directories": f'["{files}"]'}
    brokers = cluster.Cluster(process.workdir("races"), settings=SETTINGS | allowed, admin=True)
    for member in brokers.members:
        member.web = web_client.Web(brokers.fresh_port())
        member.lines.append(f'http_listener = "127.0.0.1:{member.web.port}"')
        member.env["LD_PRELOAD"] = str(MANY_CPUS)
        member.start_deadline_s = member.stop_deadline_s = 120
    released.add_third_options(brokers)
    return brokers


def start_waiting_readers(brokers):
    brokers.create_topic("quiet", 6)
    native = [node.BINARY, "consume", "quiet", "--server", brokers.address]
    kinds = (
        ["kcat", "-C", "-E", "-b", brokers.address, "-t", "quiet"],
        native,
        [*native, "--queue", "--group", "idle"],
    )
    return [process.launch(argv, brokers.folder / "readers.log") for argv in kinds * 2]


def crash(victim, advance):
    victim.kill()
    advance()
    victim.start()


def stop(victim, advance):
    check_equal(victim.stop(), 0, "exit code")
    advance()
    victim.start()


def hang(victim, advance):
    process.pause(victim.pid)
    others = [member for member in victim.cluster.members if member is not victim]
    process.wait_until(
        lambda: len(victim.cluster.ask(lambda c: c.metadata([])[0], of=others) or ()) == 2, 120, "the fencing", 0.5
    )
    victim.process.send_signal(signal.SIGCONT)


def exercise(brokers, workloads):
    readers = start_waiting_readers(brokers)

    def advance():
        for workload in workloads:
            workload.advance()

    for fault in (crash, stop, hang, crash):
        for workload in workloads:
            workload.administer()
        for member in brokers.members:
            member.command("produce", "quiet", lines=["wake up"])
            for route in ("/metrics?detail=partitions", "/v1/connections", "/v2/cluster", "/v2/actor?name=counter"):
                check_equal(admin_http.get(member.admin_port, route)[0], 200, f"the status of {route}")
        victim = brokers.member(brokers.controller())
        fault(victim, advance)
        brokers.await_settled()
        advance()
        print(f"ok: {fault.__name__} of {victim.name}", flush=True)
    for workload in workloads:
        print(workload.finish(), flush=True)
    for reader in readers:
        reader.terminate()
        reader.wait(60)
    check_equal(brokers.stop(), 0, "exit code of the nodes")


def main():
    service = mock_service.Service(lambda _: (200, {}, ""))
    files = pathlib.Path(process.workdir("files"))
    brokers = make_cluster(service, files)
    # The thread sanitizer lets the processes go on after a report, so that one run shows them all.
    log_path = f"log_path={brokers.folder}/report"
    os.environ["TSAN_OPTIONS"] = f"{log_path} exitcode=0 second_deadlock_stack=1 suppressions={SUPPRESSIONS}"
    os.environ["ASAN_OPTIONS"] = os.environ["UBSAN_OPTIONS"] = log_path
    # librdkafka retries a commit only twice, and an instrumented coordinator takes longer to load its groups.
    GroupMember.more_settings = {"retry_backoff_ms": 3000, "retry_backoff_max_ms": 6000}
    program = pathlib.Path(node.BINARY).read_bytes()
    check(b"__tsan_init" in program or b"__asan_init" in program, "the program has no sanitizer")
    try:
        with service, brokers:
            threads = process.cpu_ns_by_thread(brokers.members[0].pid)
            check("worker-14" in threads, f"the node does not have the threads for 16 CPUs: {sorted(threads)}")
            workloads = [ServiceWorkload(brokers), loads.RestoreLoad(brokers), loads.BacklogLoad(brokers, service)]
            workloads.append(loads.FileLoad(brokers, files))
            with loads.HttpLoad(brokers) as requests:
                exercise(brokers, [*workloads, requests, loads.JobLoad(brokers), loads.StorageLoad(brokers)])
    finally:
        reports = [file.read_text() for file in brokers.folder.glob("report.*")]
        print(*reports, sep="\n")
    check(not reports, f"the sanitizer has reports from {len(reports)} processes")
    print("races: passed")


if __name__ == "__main__":
    sandbox.enter()
    main()
