"""`make tiering`: clusters with real S3 servers on loopback. Arguments select cases by name; --sample is MinIO with TLS
alone."""

import concurrent.futures
import contextlib
import functools
import json
import pathlib
import shutil
import sys

import node
import object_stores
import process
import sandbox
import tiered
from report import Cases, Skip, check, check_contains, check_equal
from scenarios import SCENARIOS
from tiered import ALL, RECORDS, check_records
from web_shop import Shop

SERVERS = {**object_stores.SERVERS, "minio": functools.partial(object_stores.Minio, tls=True)}
JAVA_TOOL = node.ROOT / "tests/system/clients/outside/java_tool.py"


def mistakes_are_named_at_startup(brokers, server):
    def refused(changes, *parts, env=None):
        one = node.Node(
            process.workdir("refused"), settings={**server.node_options(), "admin_listener": "off", **changes}
        )
        done = process.run(one.argv(), env=env)
        said = (done.stdout + done.stderr).decode()
        check(
            done.returncode and all(part in said for part in parts),
            f"expected {parts}; exit {done.returncode}: {said[-600:]}",
        )
        check(server.secret[:-4] not in said, "the secret key is in the output")

    def with_wrong(text):
        file = brokers.folder / "wrong-credentials"
        file.write_text(server.credentials_file.read_text().replace(text, text[:-4] + "zzzz"))
        return {"object_store_credentials_file": file}

    refused({"object_store": "s3://absent/cluster"}, "bucket", "object_store")
    refused(with_wrong(server.key), "unknown access key id")
    refused(with_wrong(server.secret), "wrong secret access key")
    if not isinstance(server, object_stores.SeaweedFs):  # which accepts any region
        refused({"object_store_region": "eu-west-3"}, "wrong region", server.region)
    if server.ca_file:
        refused({"object_store_ca_file": ""}, "not trusted", "object_store_ca_file")
    library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    # Garage refuses only requests that are over a day old. A clock ahead keeps the server's new certificate valid.
    offset = "+1h" if server.ca_file else "-2d"
    refused({}, "clock skew", env={"LD_PRELOAD": str(library), "FAKETIME": offset, "FAKETIME_DONT_FAKE_MONOTONIC": "1"})


def a_profile_supplies_the_server_and_a_role_for_encrypted_writes(brokers, server):
    keys = json.dumps({"Version": 1, "AccessKeyId": server.key, "SecretAccessKey": server.secret})
    config = brokers.folder / "aws-config"
    config.write_text(
        f"[profile broker]\nregion = {server.region}\nca_bundle = {server.ca_file}\nsource_profile = base\n"
        f"role_arn = arn:aws:iam::123456789012:role/troupe\n[profile base]\ncredential_process = echo '{keys}'\n"
    )
    env = {f"AWS_ENDPOINT_URL_{service}": server.endpoint for service in ("S3", "STS")}
    env |= {"AWS_CONFIG_FILE": str(config), "AWS_PROFILE": "broker"}

    def encrypting(kind, key):
        settings = {"object_store": f"s3://{server.bucket}/{kind}", "object_store_credentials": "profile"}
        settings |= {"object_store_encryption": kind, "object_store_kms_key": key}
        return node.Node(process.workdir("profile"), settings=settings, env=env)

    for kind, key in (("sse_s3", ""), ("sse_kms", "troupe")):
        with encrypting(kind, key) as one:
            check("does not work" not in one.log_text(), one.log_text())
            process.wait_until(functools.partial(server.objects.list, kind), 30, "a write", step_s=0.1)
    done = process.run(encrypting("sse_kms", "absent").argv(), env=env)
    check_contains((done.stdout + done.stderr).decode(), "the KMS key cannot be used")


def a_hung_put_is_given_up_and_leaves_no_orphan(brokers, _):
    topic = brokers.offload(brokers.create_tiered_topic("hung"))
    topic_id = brokers.topic_id(topic)
    for round_number, hang in enumerate((brokers.link.hang_responses, brokers.link.hang), 1):
        hang()
        try:
            brokers.produce_numbers(topic, range(round_number * RECORDS, (round_number + 1) * RECORDS))
            process.wait_until(
                lambda: brokers.metric("troupe_tier_failing_partitions", topic=topic), 30, "the timeout", step_s=0.1
            )
        finally:
            brokers.link.heal()
        brokers.await_offload(topic, round_number * RECORDS)
    check_records(brokers.consume_with_kcat(topic), range(3 * RECORDS))
    size_bytes = brokers.metric("troupe_tier_remote_bytes", topic=topic)

    def has_only_footers_more():
        sizes = brokers.objects_of(topic_id, ".data").values()
        return sum(sizes) - size_bytes < 200 * len(sizes)

    process.wait_until(has_only_footers_more, 120, "the removal of the orphans", step_s=0.3)


def a_restore_copies_through_an_outage_and_a_kill(shared, server):
    numbers = range(10 * RECORDS)  # about 500 objects, so there is a page
    settings = {"object_store_timeout_ms": 2000, "remote_object_bytes": "64KiB"}
    with tiered.TieredCluster(process.workdir("copy"), settings=settings, server=server, proxy=shared.link) as brokers:
        source_id = brokers.topic_id(brokers.offload(brokers.create_tiered_topic("source"), numbers))
        cluster = brokers.command("cluster", "status")[0]["cluster"]
        restore = ["restore", "--config", brokers.file, f"--cluster={cluster}", "--topic", "source", "--as", "copy"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(brokers.run, *restore, "--yes", deadline_s=180)
            process.wait_until(lambda: brokers.metric("troupe_tier_copied_bytes_total"), 60, "the copy", step_s=0.02)
            with brokers.store_unavailable():
                check(brokers.command("tier", "status", "copy", code=None)[0]["topics"][0]["borrowing"], "it is over")
                leader = brokers.member(brokers.leaders("copy")[0])
                leader.kill()
                leader.start()
                brokers.await_settled()
                brokers.command("topic", "delete", "source")
                check_contains(brokers.run("status", code=None).text, "topic 'copy' is still copying")
            check_contains(running.result().out, "The restore is complete")
        process.wait_until(lambda: not brokers.objects_of(source_id), 120, "the purge of the source", step_s=0.5)
        check_records(brokers.consume_with_kcat("copy"), numbers)


def the_web_shop_comes_back_whole_with_its_unchanged_file(_, server):
    options = {**server.node_options("shop"), "remote_upload_interval_ms": 300}
    env = {f"TROUPE_{name.upper()}": str(value) for name, value in options.items()}
    topics = ("new-orders", "unpriced-orders", "priced-orders", "progress", "refused-orders")

    def order(name, item):
        return shop.web.ok(f"/actors/orders/{name}", json.dumps({"item": item, "count": 2}), {"Idempotency-Key": name})

    def await_status(name, status):
        process.wait_until(
            lambda: shop.web.get(f"/actors/orders/{name}").json.get("status") == status, 90, status, step_s=0.1
        )

    def contents():
        records = {topic: shop.consume(topic, "--json", "--isolation", "read_committed").rows for topic in topics}
        return records, {name: shop.web.get(f"/actors/orders/{name}").json for name in ("first", "coffee", "waiting")}

    def is_uploaded():
        return not any(one["pending_bytes"] for one in shop.command("tier", "status")[0]["topics"])

    with Shop(env) as shop:
        shop.run("apply", shop.file, deadline_s=90)
        with shop.service(shop.folder / "pricing.py", shop.pages.port):
            order("first", "tea")
            order("coffee", "coffee")
            await_status("first", "shipped")
            shop.run("actor", "wait", deadline_s=90)
        order("waiting", "cake")
        await_status("waiting", "placed")
        expected = contents()
        check(all(expected[0].values()), f"a topic has no records: {expected[0]}")
        process.wait_until(is_uploaded, 30, "the uploads", step_s=0.1)
        snapshots = set(server.objects.list("shop/"))
        process.wait_until(
            lambda: sum(key.endswith(".snapshot") for key in set(server.objects.list("shop/")) - snapshots) > 1,
            30,
            "the heads, which take less time than two snapshots",
            step_s=0.1,
        )
        shop.kill()
        shutil.rmtree(shop.data)
        shop.start()
        restored = shop.run("restore", "--config", shop.file, "--yes", env=env, deadline_s=180)
        check_contains(restored.out, "The restore is complete")
        # Only the node differs from the file, by its port and its store.
        check_contains(shop.run("plan", shop.file).text, "restart node n1", "Changes: 1\n")
        await_status("waiting", "placed")
        check_equal(contents(), expected, "the records and the orders")
        with shop.service(shop.folder / "pricing.py", shop.pages.port):
            await_status("waiting", "shipped")
        steps = [(one["key"], json.loads(one["value"])["status"]) for one in contents()[0]["progress"]]
        check_equal([step for name, step in steps if name == "waiting"], ["placed", "priced", "shipped"], "its steps")
        check_equal(len(steps), 7, "the steps of all orders")


def kafkas_tools_show_the_tiered_offsets(brokers, _):
    if not (shutil.which("java") and shutil.which("mvn")):
        raise Skip("needs Java and Maven")
    node.Kafka.fetch()

    def tool(*arguments):
        done = process.run([sys.executable, JAVA_TOOL, node.Kafka.home / "libs", brokers.address, *arguments], 120)
        check_equal(done.returncode, 0, f"{arguments}: {done.stderr.decode()[-800:]}")
        return done.stdout.decode().strip()

    topic = brokers.create_topic("tools", configs={"segment.bytes": 1 << 20})
    tool(
        "configs",
        "--alter",
        "--topic",
        topic,
        "--add-config",
        "remote.storage.enable=true,local.retention.bytes=1048576",
    )
    brokers.offload(topic)
    check("remote.storage.enable=true" in tool("configs", "--describe", "--topic", topic), "the topic's config")
    check(
        "remote.log.storage.system.enable=true" in tool("configs", "--describe", "--broker", 1, "--all"),
        "the broker's config",
    )
    for time, offset in {
        "earliest": 0,
        "earliest-local": brokers.offset(topic, tiered.EARLIEST_LOCAL),
        "latest-tiered": RECORDS - 1,
        "earliest-pending-upload": RECORDS,
    }.items():
        check_equal(tool("get-offsets", "--topic", topic, "--time", time), f"{topic}:0:{offset}", time)
    check_records(
        tool("console-consumer", "--topic", topic, "--from-beginning", "--max-messages", RECORDS).encode() + b"\n", ALL
    )


def run_with(name, is_sample, only):
    cases = Cases(f"tiering/{name}")
    for scenario in SCENARIOS:
        cases.add(scenario.__name__, lambda brokers, _, scenario=scenario: scenario(brokers))
    cases.case(mistakes_are_named_at_startup)
    cases.case(a_hung_put_is_given_up_and_leaves_no_orphan)
    cases.case(a_restore_copies_through_an_outage_and_a_kill)
    if name == "minio":
        cases.case(a_profile_supplies_the_server_and_a_role_for_encrypted_writes)
        cases.case(the_web_shop_comes_back_whole_with_its_unchanged_file)
    if name == "minio" and not is_sample:
        cases.case(kafkas_tools_show_the_tiered_offsets)
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(SERVERS[name](process.workdir("server")))
        proxy = stack.enter_context(object_stores.Proxy(server.port))
        brokers = tiered.TieredCluster(
            process.workdir("tiering"), settings={"object_store_timeout_ms": 2000}, server=server, proxy=proxy
        )
        return cases.run(stack.enter_context(brokers), server, only=only)


def main():
    words = set(sys.argv[1:])
    is_sample = "--sample" in words
    names = ["minio"] if is_sample else [name for name in SERVERS if name in words] or SERVERS
    try:
        return max(run_with(name, is_sample, words - {"--sample", *SERVERS}) for name in names)
    except Skip as missing:
        print(f"SKIPPED  tiering: {missing}")
        return 0


if __name__ == "__main__":
    sandbox.enter()
    sys.exit(main())
