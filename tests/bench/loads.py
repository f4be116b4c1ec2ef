"""The loads of `make compare`. Each takes a broker, the name for a new topic and the options, and returns its figures."""
import contextlib
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import time

import node
import process
import wire
from report import check, check_equal

PROGRAMS = pathlib.Path(os.environ.get("TROUPE_COMPARE_PROGRAMS", node.ROOT / "build/release/tests/bench"))
SMALL_BATCHES = {"enable.idempotence": "true", "batch.size": 16384, "queue.buffering.max.kbytes": 32768}


def load(broker, mode, topic, partitions, deadline_s=180, program="compare-load", properties=None, **given):
    """One run of the load program; its figures. The broker must live on."""
    args = [str(PROGRAMS / program), mode, "--broker", broker.address, "--topic", topic, "--partitions", str(partitions),
            "--pid", str(broker.pid)]
    for key, value in given.items():
        args += [f"--{key.replace('_', '-')}"] + ([] if value is True else [str(value)])
    lines = "\n".join(f"{key}={value}" for key, value in (properties or {}).items())
    done = process.run(args, deadline_s, env={"RDKAFKA_PROPERTIES": lines} if lines else None)
    if not broker.alive():
        raise AssertionError(f"the broker ended with {broker.process.returncode}: {broker.log_text()[-800:]}")
    if done.returncode:
        raise AssertionError(f"{mode} failed: {done.stdout.decode()[-500:]} {done.stderr.decode()[-500:]}")
    return json.loads(done.stdout)


def brokers_cpu_seconds(broker):
    return sum(process.cpu_seconds(member.pid) for member in getattr(broker, "members", [broker]))


def throughput(megabytes, seconds, cpu_seconds):
    return {"mb_s": megabytes / seconds, "broker_cpu_s_per_gb": cpu_seconds / megabytes * 1000}


def flood(partitions, **given):
    def once(broker, topic, options):
        broker.create_topic(topic, partitions)
        before = brokers_cpu_seconds(broker)
        found = load(broker, "produce", topic, partitions, seconds=options.seconds, **given)
        return found | throughput(found["mb_s"] * found["seconds"], found["seconds"], brokers_cpu_seconds(broker) - before)
    return once


def paced(rate, partitions=1, **given):
    return flood(partitions, rate=rate, linger_ms=0, **given)


def java_defaults(broker, topic, options):
    """kafka-producer-perf-test. The rate leaves out the first half, in which the client's JVM warms up."""
    node.Kafka.fetch()
    broker.create_topic(topic, 12)
    payloads = broker.folder / "payloads.txt"
    payloads.write_text("".join(os.urandom(512).hex() + "\n" for _ in range(100)))
    records = 150_000 * options.seconds
    before = brokers_cpu_seconds(broker)
    done = process.run(["java", "-Xmx512m", "-cp", f"{node.Kafka.home}/libs/*", "org.apache.kafka.tools.ProducerPerformance",
                        "--bootstrap-server", broker.address, "--topic", topic, "--payload-file", payloads, "--throughput", -1,
                        "--num-records", records, "--warmup-records", records // 2], 600)
    steady = re.search(rb"steady state records sent, ([\d.]+) records/sec", done.stdout)
    check(steady and f"{records} records sent".encode() in done.stdout, f"the Java producer: {(done.stdout + done.stderr)[-800:]}")
    return throughput(records * 1024 / 1e6, records / float(steady[1]), brokers_cpu_seconds(broker) - before)


def many_connections(broker, topic, options, count=1000, partitions=12):
    """Each connection keeps one request with a 16 KiB batch in flight."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    broker.create_topic(topic, partitions)
    batch = wire.batch([os.urandom(1024) for _ in range(16)], first_time=int(time.time() * 1000))
    with contextlib.ExitStack() as stack:
        connections = []
        for number in range(count):
            connections.append(stack.enter_context(broker.connect(60)))
            check_equal(connections[-1].produce(topic, number % partitions, batch)[0], 0, "error of a first produce")
        began, before, sent = time.monotonic(), brokers_cpu_seconds(broker), 0
        sending = True
        while sending:
            sending = time.monotonic() < began + options.seconds
            for number, connection in enumerate(connections):
                if sent:
                    check_equal(connection.produced()[0], 0, "error of a produce")
                if sending:
                    connection.send_produce(topic, number % partitions, batch, timeout_ms=60_000)
            sent += count * sending
        return throughput(sent * 16 * 1024 / 1e6, time.monotonic() - began, brokers_cpu_seconds(broker) - before)


def after_burst(broker, topic, options):
    flood(12, properties=SMALL_BATCHES)(broker, topic, options)
    return load(broker, "produce", topic, 1, seconds=options.seconds, rate=1000, linger_ms=0, settle_ms=100)


def end_to_end(broker, topic, options):
    broker.create_topic(topic, 1)
    return load(broker, "end-to-end", topic, 1, program="compare-group-load", seconds=options.seconds)


def fill(broker, topic, partitions, megabytes):
    """Returns the number of records."""
    broker.create_topic(topic, partitions)
    return load(broker, "produce", topic, partitions, 600, messages=megabytes * 1000, size=1000, seconds=500)["messages"]


def fetch_cached(broker, topic, options):
    return load(broker, "consume", topic, 1, messages=fill(broker, topic, 1, options.fetch_mb), passes=3)


def fan_out(broker, topic, options):
    return load(broker, "fan-out", topic, 12, program="compare-group-load", messages=fill(broker, topic, 12, options.fetch_mb // 2))


def replay(broker, topic, options):
    return load(broker, "consume", topic, 12, messages=fill(broker, topic, 12, 2500))


def peak_memory(broker, topic, options):
    return {"rss_mb": process.rss_bytes(broker.pid, "VmHWM") / 1e6}


def bytes_written(broker, topic, options):
    """Everything that the process writes from its start to its clean stop, per byte of payload."""
    start_empty(broker, topic, options)
    records = flood(12, properties=SMALL_BATCHES)(broker, topic, options)["messages"]
    broker.process.send_signal(signal.SIGTERM)
    process.wait_until(lambda: os.waitid(os.P_PID, broker.pid, os.WEXITED | os.WNOWAIT | os.WNOHANG), 120, "a clean stop")
    written = re.search(r"^write_bytes: (\d+)", pathlib.Path(f"/proc/{broker.pid}/io").read_text(), re.M)
    return {"times": int(written[1]) / (records * 1024)}


def fetch_cold_while_producing(broker, topic, options):
    """p99 of a steady producer alone, then with a consumer beside it that reads what is only on disk."""
    old, hot = topic + "-old", topic + "-hot"
    broker.create_topic(hot, 1)
    count = fill(broker, old, 1, options.fetch_mb)
    broker.stop()
    os.sync()
    pathlib.Path("/proc/sys/vm/drop_caches").write_text("3")
    broker.start()
    load(broker, "produce", hot, 1, seconds=2, rate=10000, linger_ms=0)
    alone = load(broker, "produce", hot, 1, seconds=options.seconds, rate=10000, linger_ms=0)
    reader = process.launch([str(PROGRAMS / "compare-load"), "consume", "--broker", broker.address, "--topic", old, "--partitions",
                             "1", "--messages", str(count), "--passes", "1000", "--deadline-s", str(options.seconds + 1)],
                            broker.folder / "reader.log")
    beside = load(broker, "produce", hot, 1, seconds=options.seconds, rate=10000, linger_ms=0)
    reader.wait(60)
    read = json.loads((broker.folder / "reader.log").read_text().splitlines()[-1])
    return {"alone_p99_ms": alone["p99_ms"], "p99_ms": beside["p99_ms"], "times": beside["p99_ms"] / alone["p99_ms"],
            "read_mb_s": read["mb_s"]}


def start_empty(broker, topic, options):
    broker.kill()
    shutil.rmtree(broker.data, ignore_errors=True)
    broker.argv()  # Kafka formats its folder here: not counted
    return {"start_ms": node.started_in_ms(broker), "rss_mb": process.rss_bytes(broker.pid) / 1e6}


def restart_after_kill(broker, topic, options):
    """Restart of a broker that was killed with 9,000 partitions in use, until each of them answers."""
    partitions = 9000
    broker.create_topic(topic, partitions)
    load(broker, "produce", topic, partitions, seconds=options.seconds)
    broker.kill()
    broker.start_deadline_s = 300
    began = time.monotonic()
    broker.start()
    with broker.connect(120) as c:
        for p in range(partitions):
            process.wait_until(lambda p=p: c.list_offset(topic, p, -1)[0] == 0, 300, f"partition {p}")
    return {"restart_ms": (time.monotonic() - began) * 1000}


def idle(broker, topic, options):
    broker.kill()
    shutil.rmtree(broker.data, ignore_errors=True)
    broker.start()
    time.sleep(5)
    before = process.cpu_seconds(broker.pid)
    time.sleep(20)
    return {"rss_mb": process.rss_bytes(broker.pid) / 1e6, "cpu_percent": (process.cpu_seconds(broker.pid) - before) / 20 * 100}


def start_three(broker, topic, options):
    """From nothing until each node knows all, and what the largest then takes."""
    broker.kill()
    for member in broker.members:
        shutil.rmtree(member.data, ignore_errors=True)
        member.argv()  # Kafka formats its folder here: not counted
    return {"start_ms": node.started_in_ms(broker), "rss_mb": broker.largest_rss_mb()}


def native(mode, **given):
    """A run of the native clients with a node in their own process; the broker beside them only waits."""
    def once(broker, topic, options):
        args = [str(PROGRAMS / "compare-native-load"), mode, "--folder", str(broker.folder)]
        for key, value in {"seconds": options.seconds, **given}.items():
            args += [f"--{key}", str(value)]
        done = process.run(args, 180)
        if done.returncode:
            raise AssertionError(f"native {mode} failed: {done.stderr.decode()[-500:]}")
        return json.loads(done.stdout)
    return once
