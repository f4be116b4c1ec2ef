"""A frozen postgres_sink neither blocks its successor nor writes twice, and a backlog is cheap for the database."""

import contextlib
import os
import pathlib

import process
from report import Cases, check, check_benchmark, check_equal, expect, main
from sink_report import LOG, Report, on_each_route, sale

cases = Cases("sink-crashes")
SESSIONS = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'troupe'"


@on_each_route(cases)
def a_zombie_is_fenced(route):
    with Report(LOG, route, nodes=3) as report, contextlib.ExitStack() as freeze:
        report.apply(mode="append")
        report.send(sale(1))
        report.catch_up()
        zombie = report.host()
        with report.gate("INSERT ON sales") as await_insert:
            report.send(sale(2), sale(3, -1))
            await_insert()
            freeze.enter_context(report.frozen(zombie))
        report.expect_ids([1, 2])
        freeze.close()
        report.nodes.await_settled()
        report.send(sale(4))
        report.check_letters(3)
        report.expect_ids([1, 2, 4])


@on_each_route(cases)
def a_timeout_frees_the_locks_of_a_frozen_sink(route):
    with Report(LOG, route) as report, contextlib.ExitStack() as freeze:
        report.apply(mode="append")
        report.send(sale(1))
        report.catch_up()
        with report.gate("INSERT ON sales") as await_insert:
            report.send(sale(2))
            await_insert()
            freeze.enter_context(report.frozen())
        report.sql("ALTER TABLE sales ADD note text", deadline_s=40)
        report.expect_ids([1])
        freeze.close()
        report.catch_up()
        report.expect_ids([1, 2])


def cpu_of_ended_sessions(report):
    expect(lambda: report.sql(SESSIONS), "0", "the sessions")
    fields = pathlib.Path(f"/proc/{report.database.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


@cases.case
def a_backlog_costs_less_than_single_upserts_and_bounded_memory():
    """The other side is the best that a client can do with single rows: prepared, pipelined, 1,000 to a transaction."""
    rows = 500_000
    schema = """CREATE TABLE sales (id int PRIMARY KEY, product text, price numeric(10, 2), at timestamptz);
        CREATE TABLE single (LIKE sales INCLUDING ALL); GRANT ALL ON sales TO troupe; ALTER SYSTEM SET autovacuum = off;
        SELECT pg_reload_conf()"""
    upsert = """\\set id :id + 1
        INSERT INTO single VALUES (:id, :product, :price, :at) ON CONFLICT (id)
        DO UPDATE SET product = excluded.product, price = excluded.price, at = excluded.at;\n"""
    row = {"product": "green tea", "price": 12.25, "at": "2026-01-31T12:00:00Z"}
    with Report(schema) as report:
        report.apply()
        report.run("actor", "pause", "report")
        report.send(*((number, {"id": number, **row}) for number in range(rows)))
        node = report.nodes.members[0].pid
        began, memory, node_cpu = cpu_of_ended_sessions(report), process.rss_bytes(node), process.cpu_seconds(node)
        report.run("actor", "resume", "report")
        report.catch_up()
        report.run("actor", "pause", "report")
        grown_mib, node_cpu = (process.rss_bytes(node, "VmHWM") - memory) >> 20, process.cpu_seconds(node) - node_cpu
        sink_cpu = cpu_of_ended_sessions(report) - began
        script = report.database.home / "single.sql"
        script.write_text(f"\\startpipeline\nBEGIN;\n{upsert * 1000}COMMIT;\n\\endpipeline\n")
        values = [f"-D{name}={value}" for name, value in {"id": 0, **row}.items()]
        began = cpu_of_ended_sessions(report)
        report.database.run(
            "pgbench", "-n", "-Mprepared", f"-t{rows // 1000}", f"-f{script}", *values, report.database.url("postgres")
        )
        single_cpu = cpu_of_ended_sessions(report) - began
        check_equal(report.table("SELECT count(*) FROM sales; SELECT count(*) FROM single"), [str(rows)] * 2, "rows")
        check(grown_mib < 150, f"the node has grown by {grown_mib} MiB")
        figures = (
            f"PostgreSQL {sink_cpu:.1f} CPU seconds against {single_cpu:.1f}; the node {node_cpu:.1f}, {grown_mib} MiB"
        )
        check_benchmark(sink_cpu <= 0.7 * single_cpu, figures)
        return figures


if __name__ == "__main__":
    main(cases)
