"""The metrics of lag, rebalances, ISR changes, the quorum and placed actors, on real nodes."""

import re

import group_wire
import node
import process
import share_wire
from monitored import DEPLOY, SETTINGS, MonitoredCluster, await_sum, scrape, values
from report import Cases, check, check_equal, main

cases = Cases("metrics")


@cases.case
def one_node_reports_the_lag_over_all_leaders(brokers):
    await_sum(brokers.members, 9 + 8 + 7, "troupe_group_lag", group="billing", topic="orders")
    await_sum(brokers.members, 9, "troupe_group_max_lag", group="billing")
    await_sum(brokers.members, 6, "troupe_group_committed_offset", group="billing")
    await_sum(brokers.members, 1, "troupe_group_info", group="billing", state="Empty")


@cases.case
def every_metric_in_the_alerts_dashboard_and_manual_exists(brokers):
    await_sum(brokers.members, 1, "troupe_balancer_state")  # from the controller's first round on
    text = "".join(map(scrape, brokers.members))
    served = {*re.findall(r"^\w+", text, re.M), *re.findall(r"^# TYPE (\w+)", text, re.M)}
    for file in (
        DEPLOY / "monitoring/alerts.yaml",
        DEPLOY / "monitoring/grafana.json",
        node.ROOT / "docs/monitoring.md",
    ):
        named = set(re.findall(r"\b(?:troupe|process)_\w*[a-z]\b", file.read_text()))
        check(len(named) > 15, f"{file} names only {named}")
        check_equal(named - served, set(), f"unknown metrics in {file.name}")


@cases.case
def placed_actors_report_their_state(brokers):
    await_sum(brokers.members, 3, "troupe_placed_actor_instances", actor="copier", state="running")

    def is_counted():
        brokers.members[0].command("produce", "orders", input=b"x\n")
        return sum(values(brokers.members, "troupe_placed_actor_handled_total", actor="copier")) > 0

    process.wait_until(is_counted, 60, "handled records", step_s=0.2)
    brokers.members[0].command("actor", "pause", "copier")
    await_sum(brokers.members, 3, "troupe_placed_actor_paused", actor="copier")
    await_sum(brokers.members, 0, "troupe_placed_actor_instances", actor="copier", state="running")


@cases.case
def a_failover_shows_in_the_quorum_and_isr_metrics(brokers):
    await_sum(brokers.members, 1, "troupe_quorum_is_leader")
    check_equal(values(brokers.members, "troupe_quorum_voters"), [3, 3, 3], "voters")
    victim = brokers.member(brokers.controller())
    others = [member for member in brokers.members if member is not victim]

    def grows(name, amount):
        before = sum(values(others, name))
        return lambda: process.wait_until(
            lambda: sum(values(others, name)) >= before + amount, 60, f"{name} + {amount}", step_s=0.1
        )

    expected = [
        grows("troupe_isr_shrinks_total", 3),
        grows("troupe_leader_changes_total", 1),
        grows("troupe_quorum_elections_total", 2),
    ]
    rejoined = grows("troupe_isr_expands_total", 3)
    victim.kill()
    for wait in expected:
        wait()
    for name in ("troupe_quorum_member_lag", "troupe_quorum_member_silence_seconds"):
        process.wait_until(
            lambda name=name: any(values(others, name, member=victim.node_id, role="voter")), 60, name, step_s=0.1
        )
    await_sum(others, 6, "troupe_group_committed_offset", group="billing")
    victim.start()
    rejoined()


@cases.case
def all_group_types_are_measured_within_the_label_limit(_):
    admin = f"127.0.0.1:{process.free_port()}"
    settings = {**SETTINGS, "admin_listener": admin, "metrics_groups_max": 3}
    with node.Node(process.workdir("groups"), settings=settings) as broker, broker.connect(120) as connection:
        broker.create_topic("jobs")
        broker.command("produce", "jobs", input=b"x\n" * 10)
        for group in ("classic", "modern"):
            broker.commit(group, "jobs", 4)
            await_sum([broker], 0, "troupe_group_rebalances_total", group=group)
        for member in ("a", "b"):
            group_wire.heartbeat(connection, "modern", member, 0, **group_wire.joining("jobs"))
        await_sum([broker], 2, "troupe_group_rebalances_total", group="modern")
        check_equal(
            process.run(["kcat", "-b", broker.address, "-G", "classic", "-e", "jobs"], 60).stdout, b"x\n" * 6, "records"
        )
        await_sum([broker], 1, "troupe_group_rebalances_total", group="classic")
        share_wire.configure(connection, "jobs", {"share.auto.offset.reset": "earliest"})
        worker = share_wire.Member(broker, "jobs")
        worker.take()
        check_equal(worker.acknowledge((0, 2, [1])), 0, "accepting three records")
        await_sum([broker], 7, "troupe_group_lag", group="jobs")
        for number in range(120):
            check_equal(connection.commit_offset(f"extra-{number}", "jobs", 0, 8), 0, "a commit")
        await_sum([broker], 240, "troupe_group_lag", group="_other")
        check_equal(len(values([broker], "troupe_group_lag")), 4, "series")


if __name__ == "__main__":
    with MonitoredCluster() as running:
        main(cases, running)
