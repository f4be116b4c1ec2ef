"""The built-in actors aggregate and http on a real node, against a mock service."""

import collections
import decimal
import json
import pathlib
import random
import re
import statistics
import time

import node
import process
from mock_service import Service
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("built-in actors")


def new_node(**settings):
    folder = pathlib.Path(process.workdir("builtin"))
    small = {"offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1}
    return node.Node(
        folder, settings={"file_directories": folder, "group_initial_rebalance_delay_ms": 0, **small, **settings}
    )


def actor(name, kind, options, has_letters=True):
    letters = "dead_letter_topic = 'failed'\n" if has_letters else ""
    return (
        f"[[topic]]\nname = '{name}-out'\n[[actor]]\nname = '{name}'\ntype = '{kind}'\ninputs = ['in']\n"
        f"outputs = ['{name}-out']\n{letters}options = {{ {options} }}\n"
    )


def apply(site, actors, partitions=1):
    path = site.folder / "actors.toml"
    path.write_text(f"[[topic]]\nname = 'in'\npartitions = {partitions}\n[[topic]]\nname = 'failed'\n{actors}")
    site.run("apply", path, deadline_s=180)


def rows(site, topic):
    return site.consume(topic, "--json", "--isolation", "read_committed").rows


def values(site, topic):
    return [row["value"] for row in rows(site, topic)]


def await_error(site, name, text):
    process.wait_until(lambda: text in site.run("actor", "describe", name, code=None).text, 60, text, 0.3)


def figures(events):
    amounts = [decimal.Decimal(event["amount"]) for event in events]
    return {
        "count": len(events),
        "sum": {"amount": sum(amounts), "id": sum(event["id"] for event in events)},
        "max": {"amount": max(amounts)},
        "p50": {"items": statistics.median_low(event["items"] for event in events)},
        "distinct": {"shop": len({event["shop"] for event in events})},
    }


def grouped(items, key):
    groups = collections.defaultdict(list)
    for item in items:
        groups[key(item)].append(item)
    return groups


@cases.case
def an_input_that_is_added_during_a_rescale_is_counted():
    def deploy(inputs, partitions):
        topics = "".join(f"[[topic]]\nname = '{name}'\npartitions = {partitions}\n" for name in inputs)
        path = site.folder / "counter.toml"
        path.write_text(f"{topics}[[actor]]\nname = 'counter'\ntype = 'aggregate'\ninputs = {json.dumps(inputs)}\n")
        site.run("apply", path, deadline_s=180)

    def write(topic):
        site.produce(topic, [f"k{n}:{{}}" for n in range(20)], "-k", ":")

    def total():
        return sum(map(int, re.findall(r'"count":(\d+)', site.run("actor", "get", "counter", code=None).out)))

    with new_node() as site:
        deploy(["a"], 2)
        write("a")
        expect(total, 20, "the first records")
        site.run("actor", "pause", "counter")
        write("a")
        deploy(["a"], 5)
        deploy(["a", "b"], 5)
        write("b")
        site.run("actor", "resume", "counter")
        write("a")
        expect(total, 80, "all records")


@cases.case
def results_are_exact_through_kills_and_a_rescale():
    draw = random.Random(1)
    events = [
        {
            "id": 2**62 + n,
            "user": f"u{draw.randrange(20)}",
            "shop": f"s{draw.randrange(7)}",
            "at": n * 100,
            "items": n % 97,
            "amount": f"{draw.uniform(-50, 99):.2f}",
        }
        for n in range(600)
    ]

    def respond(request):
        time.sleep(0.03)
        return 503 if draw.random() < 0.1 else 200, {}, request.body

    with Service(respond) as service, new_node(allowed_urls=service.url) as site:
        shared = "where = 'id>0', sum = ['amount', 'id'], max = 'amount', distinct = 'shop', p50 = 'items'"
        actors = (
            actor("totals", "aggregate", f"{shared}, last = 'id'")
            + actor(
                "windows", "aggregate", f"{shared}, by = 'shop', time = 'at', window = '10s', grace = '20s', idle = 0"
            )
            + actor("poster", "http", f"where = 'id>0', url = '{service.url}'")
        )
        apply(site, actors, 2)
        for start in range(0, 600, 150):
            site.produce("in", [f"{e['user']}:{json.dumps(e)}" for e in events[start : start + 150]], "-k", ":")
            process.wait_until(
                lambda least=start + 20: len({r.body for r in service.requests}) > least, 120, "requests"
            )
            if start == 150:
                apply(site, actors, 5)
            elif start < 450:
                site.kill()
                site.start()
        site.produce("in", ['{"at": 1000000}'])

        def results(topic):
            return [(row["key"], json.loads(row["value"], parse_float=decimal.Decimal)) for row in rows(site, topic)]

        users = grouped(events, lambda event: event["user"])
        totals = {user: {**figures(own), "last": {"id": own[-1]["id"]}} for user, own in users.items()}
        expect(lambda: dict(results("totals-out")), totals, "the totals")
        windows = [
            (shop, {"start": start, "end": start + 10_000, **figures(own)})
            for (shop, start), own in sorted(grouped(events, lambda e: (e["shop"], e["at"] // 10_000 * 10_000)).items())
        ]
        expect(
            lambda: sorted(results("windows-out"), key=lambda row: (row[0], row[1]["start"])), windows, "the windows"
        )
        expect(
            lambda: grouped(map(json.loads, values(site, "poster-out")), lambda e: e["user"]), users, "the responses"
        )
        for user, requests in grouped(service.requests, lambda request: request.headers["Troupe-Key"]).items():
            ids = [json.loads(request.body)["id"] for request in requests]
            check_equal(ids, sorted(ids), f"the order of {user}")
        pairs = {(request.headers["Idempotency-Key"], request.body) for request in service.requests}
        check_equal((len(pairs), len(dict(pairs))), (600, 600), "one id for each record")
        check_equal(rows(site, "failed"), [], "dead letters")


@cases.case
def each_status_is_retried_or_fails_its_record():
    def respond(request):
        is_first = sum(earlier.body == request.body for earlier in service.requests) == 1
        if is_first and request.body == "slow":
            time.sleep(4)
        if is_first and request.body.isdigit():
            return int(request.body), {"Retry-After": 2, "Location": f"{service.url}/moved"}, "not now"
        return 200, {}, "x" * 800_001 if is_first and request.body == "large" else request.body

    with Service(respond) as service, new_node(allowed_urls=service.url) as site:
        (site.folder / "token").write_text("\ufeffsesame\r\n", encoding="utf-8")
        apply(site, actor("a", "http", f"url = '{service.url}/a', timeout = '3s', token_file = 'token'"))
        retried, refused = ["404", "408", "429", "500", "slow"], ["307", "400", "large"]
        site.produce("in", retried + refused)
        expect(lambda: sorted(values(site, "a-out")), retried, "the responses")
        expect(lambda: sorted(values(site, "failed")), refused, "the dead letters")
        check_contains(str(rows(site, "failed")), "400: not now", "redirects are not followed", "larger than 800000")
        first, second = (request.time for request in service.requests if request.body == "429")
        check(second - first > 1.9, "Retry-After was ignored")
        site.run("actor", "replay", "a")
        expect(lambda: sorted(values(site, "a-out")), sorted(retried + refused), "the responses after a replay")
        check_contains(site.refused("actor", "ask", "a", "k", "422"), "422: not now")
        check_equal(site.run("actor", "ask", "a", "two\r\nlines", "hello").out, "hello\n", "the reply")
        check_equal(service.requests[-1].headers["Troupe-Key"], "two%0D%0Alines", "the key")
        site.produce("in", ["request"], "--header", "reply-to=a-out")
        expect(lambda: values(site, "a-out").count("request"), 1, "the reply in a topic")
        sent = {(request.path, request.headers["Authorization"]) for request in service.requests}
        check_equal(sent, {("/a", "Bearer sesame")}, "paths and tokens")


@cases.case
def a_definition_reaches_only_what_the_node_allows():
    outside = pathlib.Path(process.workdir("outside")) / "token"
    outside.write_text("sesame")
    with Service(lambda _: (200, {}, "done")) as service, new_node() as site:
        apply(
            site,
            actor("a", "http", f"url = '{service.url}/open/a'")
            + actor("b", "http", f"url = '{service.url}/closed'")
            + actor("c", "http", f"url = '{service.url}/open/c', token_file = '{outside}'"),
        )
        site.produce("in", ["1"])
        await_error(site, "a", "allowed_urls")
        check_equal(service.requests, [], "requests without permission")
        site.stop()
        site.settings["allowed_urls"] = f"{service.url}/open"
        site.start()
        await_error(site, "b", "allowed_urls")
        await_error(site, "c", "file_directories")
        expect(lambda: values(site, "a-out"), ["done"], "the response")
        check_equal([service.url + one.path for one in service.requests], [f"{service.url}/open/a"], "the requests")
        check_equal(rows(site, "failed"), [], "dead letters")


@cases.case
def a_bad_record_waits_for_a_dead_letter_topic():
    with (
        Service(lambda request: (int(request.path[1:]), {}, "done")) as service,
        new_node(allowed_urls=service.url) as site,
    ):

        def actors(status, has_letters):
            return (
                actor("sum", "aggregate", "by = 'g', sum = 'n'", has_letters)
                + actor("refused", "http", f"url = '{service.url}/400'", has_letters)
                + actor("moved", "http", f"url = '{service.url}/{status}'")
            )

        apply(site, actors(503, False))
        site.produce("in", ['{"g":1}'], "--key", "k")
        for name, error in ("sum", "the field is missing"), ("refused", "status 400"), ("moved", "status 503"):
            await_error(site, name, error)
        apply(site, actors(200, True))
        expect(
            lambda: [(row["key"], row["value"]) for row in rows(site, "failed")], [("k", '{"g":1}')] * 2, "the letters"
        )
        expect(lambda: values(site, "moved-out"), ["done"], "the open call at its new URL")


if __name__ == "__main__":
    main(cases)
