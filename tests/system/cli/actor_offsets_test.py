"""An actor with state runs only on offsets that match that state, or that an operator has chosen"""

import threading
from concurrent.futures import ThreadPoolExecutor

from fault_proxy import Proxy
from linked import Link, single_node
from report import Cases, check, check_contains, check_equal, main

cases = Cases("actor-offsets")
TOPOLOGY = """
topic = [{name = "orders", partitions = 2}]
actor = [{name = "totals", type = "aggregate", inputs = ["orders"], options = {sum = "cents"}}]
"""
TWICE = "the same input twice"


def started():
    return single_node("actor-offsets", group_initial_rebalance_delay_ms=0)


def apply(broker):
    (broker.folder / "app.toml").write_text(TOPOLOGY)
    broker.run("apply", broker.folder / "app.toml", "--yes")


def order(broker):
    """Returns the number of orders that the actor has counted."""
    broker.produce("orders", ['ada:{"cents":5}'], "-k", ":")
    broker.run("actor", "wait", deadline_s=90)
    return broker.run("actor", "get", "totals", "ada").json["count"]


def pause_after_one_order(broker):
    apply(broker)
    check_equal(order(broker), 1, "the first count")
    broker.run("actor", "pause", "totals")


@cases.case
def an_actor_without_its_group_waits_until_its_offsets_are_chosen():
    with started() as broker:
        pause_after_one_order(broker)
        broker.run("group", "delete", "totals", "--yes")
        broker.run("actor", "resume", "totals")
        advice = broker.refused("actor", "wait", deadline_s=90)
        check_contains(advice, TWICE)
        command = advice.split("`troupe group ")[1].split("`")[0]
        broker.run("actor", "pause", "totals")
        broker.run("group", *command.replace("WHERE", "end").split(), "--yes")
        broker.run("actor", "resume", "totals")
        check_equal(order(broker), 2, "the count")


@cases.case
def the_offsets_that_belong_to_state_are_not_deleted_alone():
    with started() as broker:
        pause_after_one_order(broker)
        check_contains(broker.refused("group", "delete-offsets", "totals", "--topic", "orders"), "troupe actor reset")
        broker.run("actor", "resume", "totals")
        check_equal(order(broker), 2, "the count")


@cases.case
def a_reset_of_the_offsets_asks_and_then_repeats_each_input_once():
    with started() as broker:
        pause_after_one_order(broker)
        rewind = ["group", "reset-offsets", "totals", "--to", "beginning"]
        check_contains(broker.refused(*rewind), "a second time", "troupe actor reset totals", "--yes")
        broker.run(*rewind, "--yes")
        broker.run("actor", "resume", "totals")
        check_equal(order(broker), 3, "the count")


@cases.case
def the_late_commit_of_an_overtaken_reset_counts_nothing_twice():
    delete_topics, offset_commit = 20, 8
    apis, is_held, may_go_on = set(), threading.Event(), threading.Event()

    def hold_commit_after_deletion(request):
        apis.add(api := int.from_bytes(request[4:6]))
        if api == offset_commit and delete_topics in apis and not is_held.is_set():
            is_held.set()
            may_go_on.wait(60)
        return False

    broker = started()
    with Proxy(broker.port) as proxy, ThreadPoolExecutor() as pool:
        argv = broker.argv()
        argv[argv.index(broker.address)] += f",advertised=127.0.0.1:{proxy.port}"
        broker.argv = lambda: argv
        with broker:
            apply(broker)
            check_equal(order(broker), 1, "the first count")
            proxy.drops = hold_commit_after_deletion
            stalled = pool.submit(broker.refused, "actor", "reset", "totals", "--yes", deadline_s=90)
            check(is_held.wait(60), "the first reset does not commit")
            broker.run("actor", "reset", "totals", "--yes")
            check_equal(order(broker), 2, "the count after the second reset")
            broker.run("actor", "pause", "totals")
            may_go_on.set()
            check_contains(stalled.result(), "another reset has finished")
            broker.run("actor", "resume", "totals")
            check_contains(broker.refused("actor", "wait", deadline_s=90), "troupe actor reset")
            broker.run("actor", "reset", "totals", "--yes")
            check_equal(order(broker), 3, "the count after the third reset")


@cases.case
def state_that_a_link_has_copied_without_its_offsets_counts_nothing_twice():
    with started() as source, started() as target:
        apply(source)
        order(source)
        link = Link(target, "standby").create(source, "orders,totals-.*", "--exclude-groups", "totals").catch_up()
        link("failover", "--yes")
        apply(target)
        check_contains(target.refused("actor", "wait", deadline_s=90), TWICE)
        target.run("actor", "reset", "totals", "--yes")
        check_equal(order(target), 2, "the count after a reset")


@cases.case
def nor_does_state_whose_copied_offsets_are_from_before_its_first_record():
    with started() as source, started() as target:
        apply(source)
        source.run("actor", "wait", deadline_s=90)
        link = Link(target, "standby").create(source, "orders,totals-.*").catch_up()
        link("alter", "--exclude-groups", "totals")
        link.catch_up()
        order(source)
        link.catch_up()("failover", "--yes")
        apply(target)
        check_contains(target.refused("actor", "wait", deadline_s=90), "troupe actor reset")


if __name__ == "__main__":
    main(cases)
