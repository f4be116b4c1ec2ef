"""The loads of `make compare` that run at a fixed rate, with a consumer group and with retention at work."""

import argparse
import json
import pathlib
import time

import loads
import node
import process
from report import check

CLIENT_WARM_UP_S = 5
RETENTION = {"retention.ms": "45000", "segment.ms": "20000"}


def java(rate: int, partitions: int, backlog_share: float = 0, tls: bool = False) -> loads.Load:
    """The consumer pauses for `backlog_share` of the run, but never until its records expire."""

    def once(broker: node.Broker, topic: str, options: argparse.Namespace) -> loads.Figures:
        node.Kafka.fetch()
        # Rolling thousands of nearly empty segments would be all that the run measures.
        broker.create_topic(topic, partitions, RETENTION if partitions <= 100 else {})
        log = broker.folder / f"java-{topic}.out"
        pause_s = min(int(options.steady_seconds * backlog_share), 30)
        jvm = ["java", "-Xms512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{node.Kafka.home}/libs/*"]
        arguments = [f"127.0.0.1:{broker.tls_port}" if tls else broker.address, topic, rate, CLIENT_WARM_UP_S]
        arguments += [options.steady_seconds, pause_s, *([broker.ca_file] if tls else [])]
        client = process.launch([*jvm, pathlib.Path(__file__).with_name("SteadyLoad.java"), *arguments], log)
        try:
            process.wait_until(lambda: "measuring" in log.read_text() or client.poll(), 300, "the warm-up", 0.05)
            began, cpu_before = time.monotonic(), loads.brokers_cpu_seconds(broker)
            check(client.wait(options.steady_seconds + 180) == 0, log.read_text()[-800:])
        finally:
            client.kill()
            client.wait()
        cpu_percent = 100 * (loads.brokers_cpu_seconds(broker) - cpu_before) / (time.monotonic() - began)
        return json.loads(log.read_text().splitlines()[-1]) | {"cpu_percent": cpu_percent}

    return once


def librdkafka(rate: int, partitions: int) -> loads.Load:
    """The records go to one partition, and the consumer waits on all."""

    def once(broker: node.Broker, topic: str, options: argparse.Namespace) -> loads.Figures:
        broker.create_topic(topic, partitions)
        seconds = options.steady_seconds
        found = loads.load(
            broker, "end-to-end", topic, partitions, seconds + 180, "compare-group-load", seconds=seconds, rate=rate
        )
        return found | {"cpu_percent": 100 * found["broker_cpu_s"] / seconds}

    return once


def warm_up(broker: node.Broker) -> None:
    """Loads the broker until its CPU use in two successive periods differs by less than a tenth."""
    before = float("inf")
    for period in range(30):
        topic = broker.create_topic(f"warm-up-{period}", 12)
        began = loads.brokers_cpu_seconds(broker)
        loads.load(broker, "end-to-end", topic, 12, program="compare-group-load", seconds=5, rate=1000)
        used = loads.brokers_cpu_seconds(broker) - began
        if abs(used - before) < used / 10:
            return
        before = used
    raise AssertionError("the broker's CPU use does not settle")
