"""A file_sink that rolls files, on real nodes: its commands, a directory, and buckets of MinIO."""

import contextlib
import gzip
import json
import pathlib
import signal
import time
import urllib.request

import cluster
import node
import object_stores
import process
import sandbox
from commands import troupe
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("file sinks")
SMALL = {
    "offsets_topic_num_partitions": 1,
    "transaction_state_log_num_partitions": 1,
    "group_initial_rebalance_delay_ms": 0,
}


def new_node(**settings):
    folder = pathlib.Path(process.workdir("lake"))
    return node.Node(folder, settings={"file_directories": folder, **SMALL, **settings})


def topology(folder, options, more="", partitions=1):
    file = folder / "lake.toml"
    file.write_text(
        f"topic = [{{name = 'in', partitions = {partitions}}}, {{name = 'failed'}}]\n"
        f"[[actor]]\nname = 'lake'\ntype = 'file_sink'\ninputs = ['in']\nrestart_backoff_max_ms = 500\n"
        f"options = {{{options}}}\n{more}"
    )
    return file


def lines_of(contents):
    return [json.loads(line) for content in contents for line in gzip.decompress(content).splitlines()]


def in_directory(site):
    return lines_of(path.read_bytes() for path in site.folder.glob("lake/**/*.jsonl.gz"))


def values(lines):
    return sorted(line["value"] for line in lines)


def await_status(site, text, code):
    def is_shown():
        status = site.run("status", code=None)
        return text in status.text and status.returncode == code

    process.wait_until(is_shown, 90, f"{text!r} in the status", step_s=0.3)


def await_handled(site):
    site.run("actor", "wait", "lake", deadline_s=90)


@contextlib.contextmanager
def bucket():
    """Yields the proxy before it, the options of a node without an object store, and a reader of the lines."""
    with object_stores.Minio(process.workdir("minio")) as server, object_stores.Proxy(server.port) as proxy:
        options = server.node_options(proxy=proxy) | {"allowed_urls": "s3://troupe/lake"}
        del options["object_store"]

        def read():
            keys = (key for key in server.objects.list("lake/orders/utc_date=") if key.endswith(".jsonl.gz"))
            return lines_of(map(server.objects.get, keys))

        yield proxy, options, read


@cases.case
def config_check_names_what_is_wrong():
    folder = pathlib.Path(process.workdir("lake"))
    for options, more, code, text in (
        ("url = 's3://lake/orders'", "[[node]]", 0, "add its URL to the node's allowed_urls"),
        ("directory = 'lake'", "[[node]]", 0, "file_directories"),
        ("directory = 'lake'", "guarantee = 'at-least-once'", 1, "exactly-once"),
        ("directory = 'lake'", "mode = 'queue'", 1, "cannot be a queue"),
        ("directory = 'lake', roll = 5", "", 1, "with a unit"),
        ("directory = 'lake', folder = 'day'", "", 1, "did you mean 'folders'"),
        ("directory = 'lake'", "[[node]]\nallowed_urls = 's3://lake'\nobject_store_region = 'a b'", 1, "us-east-1"),
    ):
        check_contains(troupe("config", "check", topology(folder, options, more), code=code).text, text)
    file = topology(folder, "url = 's3://key:s3cret@lake/orders'")
    check("s3cret" not in troupe("config", "check", file, code=1).text, "an error shows the secret")


@cases.case
def a_reset_stops_until_the_former_files_are_gone():
    with new_node() as site:
        site.run("apply", topology(site.folder, "directory = 'lake', roll = '200ms'"), deadline_s=90)
        site.produce("in", range(3))
        expect(lambda: values(in_directory(site)), [0, 1, 2], "the first run")
        site.run("actor", "reset", "lake", "--yes", deadline_s=90)
        await_status(site, "before this actor was reset", 1)
        check_equal(values(in_directory(site)), [0, 1, 2], "the lines while it is stopped")
        for path in list(site.folder.glob("lake/**/*.jsonl.gz")):
            path.unlink()
        expect(lambda: values(in_directory(site)), [0, 1, 2], "the second run")


@cases.case
def held_lines_are_shown_and_survive_a_restart_and_a_deletion():
    with new_node(admin_listener=f"127.0.0.1:{process.free_port()}") as site:

        def admin(path):
            with urllib.request.urlopen(f"http://{site.admin}/{path}", timeout=30) as response:
                return response.read().decode()

        file = topology(site.folder, "directory = 'lake', columns = {value = 'n'}", "dead_letter_topic = 'failed'")
        site.run("apply", file, deadline_s=90)
        check_equal(site.command("actor", "describe", "lake")[0]["configs"]["commit.interval.ms"], "1000", "default")
        site.produce("in", ['{"n":1}', "no JSON", '{"n":2}'])
        await_handled(site)
        check_equal((site.values("failed"), in_directory(site)), (["no JSON"], []), "before the roll")
        expect(lambda: 'name="open_bytes"' in admin("metrics"), True, "the metric")
        check_contains(site.run("actor", "describe", "lake").out, "open_bytes")
        check_equal(json.loads(admin("v2/topology"))["actors"][0]["endpoint"], "lake", "the console's topology")
        check_contains(site.run("plan", topology(site.folder, "path = 'log'")).text, "abandons the lines")
        site.kill()
        site.start()
        check_contains(site.run("actor", "delete", "lake", "--yes", deadline_s=90).out, "the lines that it holds")
        check_equal(values(in_directory(site)), [1, 2], "after the deletion")


@cases.case
def a_deletion_finds_the_node_that_has_the_directory():
    nodes = cluster.Cluster(process.workdir("lake"), settings=SMALL)
    for member in nodes.members:
        member.lines = [f"file_directories = ['{member.folder}']"]
    nodes.write()
    with nodes:
        nodes.run("apply", topology(nodes.folder, "directory = 'lake'", partitions=3), deadline_s=90)
        nodes.produce("in", (f"{n}|{n}" for n in range(30)), "-k", "|")
        expect(lambda: len(nodes.command("actor", "list")[0]["nodes"]), 1, "the nodes that run it")
        await_handled(nodes)
        nodes.run("actor", "delete", "lake", "--yes", deadline_s=90)
        check_equal(sorted(values(in_directory(one)) for one in nodes.members), [[], [], list(range(30))], "the lines")


@cases.case
def an_outage_of_the_bucket_only_delays_the_files_and_a_deletion():
    with bucket() as (proxy, options, read), new_node(**options, object_store_timeout_ms=1000) as site:
        proxy.fail()
        site.run("apply", topology(site.folder, "url = 's3://troupe/lake/orders', roll = '200ms'"), deadline_s=90)
        site.produce("in", range(3))
        process.wait_until(lambda: "s3://troupe/lake" in site.run("status", code=None).text, 60, "the cause", 0.3)
        proxy.heal()
        expect(lambda: values(read()), [0, 1, 2], "the lines")

        proxy.hang_responses()  # so the puts take effect, and are repeated
        site.produce("in", range(3, 6))
        await_status(site, "cannot write its files to s3://troupe/lake/orders", 0)
        site.produce("in", range(6, 9))
        await_handled(site)
        check_contains(site.refused("actor", "delete", "lake", "--yes", deadline_s=90), "s3://troupe/lake/orders")
        proxy.heal()
        site.produce("in", [9])  # only an instance that has started again writes this
        expect(lambda: values(read()), list(range(10)), "the lines after the outage")

        proxy.fail()
        site.produce("in", [10])
        await_handled(site)
        check_contains(site.run("actor", "delete", "lake", "--yes", "--force", deadline_s=90).out, "DISCARDS DATA")
        check_equal(site.command("actor", "list"), [], "the actors")


@cases.case
def a_bucket_has_each_record_once_after_kills_and_zombies():
    with bucket() as (proxy, options, read):
        settings = SMALL | {"broker_session_timeout_ms": 2000} | {key: json.dumps(one) for key, one in options.items()}
        with cluster.Cluster(process.workdir("lake"), settings=settings) as nodes:
            file = topology(nodes.folder, "url = 's3://troupe/lake/orders', roll = '200ms'", partitions=3)
            nodes.run("apply", file, deadline_s=90)
            proxy.latency_s = 0.3
            for number, victim in enumerate(nodes.members):
                nodes.await_settled("in")
                nodes.produce("in", (f"{n}|{n}" for n in range(100 * number, 100 * number + 100)), "-k", "|")
                await_handled(nodes)
                proxy.hang()  # its puts arrive after those of its successor have begun
                time.sleep(1.5)
                if number == 1:
                    process.pause(victim.pid)
                    time.sleep(4)
                    victim.process.send_signal(signal.SIGCONT)
                else:
                    victim.kill()
                    victim.start()
                proxy.heal()
                expect(lambda: values(read()), list(range(100 * number + 100)), "the lines")


if __name__ == "__main__":
    sandbox.enter()
    main(cases)
