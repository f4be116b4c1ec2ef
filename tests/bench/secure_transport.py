"""Throughput and broker CPU over SASL_SSL beside Apache Kafka, and how closely byte-rate quotas hold.

  secure_transport.py [--quick] [--systems troupe,kafka]

Both brokers get the same certificate and librdkafka load, with TLS 1.3 and SASL/PLAIN. Troupe syncs before it
acknowledges; Kafka does not. Needs TROUPE_BIN and TROUPE_COMPARE_PROGRAMS unless build/release exists.
"""

import argparse
import os
import pathlib
import shutil
import statistics
import sys
import time
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import clusters
import loads
import node
import process
import secure_node
import wire

QUOTA_BYTES = 2_000_000


def kafka_like(troupe):
    """With Troupe's certificate, user and SASL_SSL port."""
    kafka = node.Kafka(process.workdir("kafka"))
    clusters.add_kafka_listener(kafka, "SASL_SSL", troupe.ports["SASL_SSL"], troupe.certificate)
    kafka.settings["sasl.enabled.mechanisms"] = "PLAIN"
    login = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{secure_node.USER}="{secure_node.PASSWORD}";'
    kafka.properties = {**kafka.properties(), "listener.name.sasl_ssl.plain.sasl.jaas.config": login}.copy
    return kafka


def throughput(broker, port, records, runs):
    """{mode: (MB/s, CPU seconds per GB)}: medians, after one run for warming up."""
    secure = types.SimpleNamespace(
        address=f"127.0.0.1:{port}",
        pid=broker.pid,
        alive=broker.alive,
        process=broker.process,
        log_text=broker.log_text,
    )
    results = {"produce": [], "consume": []}
    for run in range(runs + 1):
        topic = broker.create_topic(f"load-{run}")
        for mode, figures in results.items():
            figures.append(loads.load(secure, mode, topic, 1, messages=records, size=1000))
        with broker.connect() as connection:
            connection.delete_topic(topic)
    return {
        mode: [statistics.median(one[key] for one in figures[1:]) for key in ("mb_s", "broker_cpu_s_per_gb")]
        for mode, figures in results.items()
    }


def steady_rate(transfer, seconds):
    """Bytes per second of a client that ignores its throttle time, once its initial burst is used up."""
    for duration in (3, seconds):
        began, total = time.monotonic(), 0
        while time.monotonic() - began < duration:
            total += transfer()
    return total / (time.monotonic() - began)


def print_quota_accuracy(troupe, seconds):
    topic, batch = troupe.create_topic("limited"), wire.batch([bytes(100_000)])
    with troupe.connect_to("SASL_SSL") as client:
        secure_node.log_in(client)
        for key, transfer in [
            ("producer_byte_rate", lambda: 0 if client.produce(topic, 0, batch)[0] else len(batch)),
            ("consumer_byte_rate", lambda: sum(len(one.raw) for one in client.fetch(topic, 0, 0)[2])),
        ]:
            secure_node.set_quota(troupe, "user", secure_node.USER, key, QUOTA_BYTES)
            print(f"troupe {key}: {steady_rate(transfer, seconds) / QUOTA_BYTES:.1%} of the quota", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--systems", default="troupe,kafka")
    parser.add_argument("--megabytes", type=int, help="per run")
    options = parser.parse_args()
    troupe, results = secure_node.SecureNode(), {}
    properties = secure_node.client_properties("SASL_SSL", troupe.authority, "PLAIN")
    os.environ["RDKAFKA_PROPERTIES"] = "\n".join(f"{key}={value}" for key, value in properties.items())
    records = (options.megabytes or (500 if options.quick else 2000)) * 1000
    for system in options.systems.split(","):
        with {"troupe": troupe, "kafka": kafka_like(troupe)}[system] as broker:
            results[system] = throughput(broker, troupe.ports["SASL_SSL"], records, 3 if options.quick else 5)
            for mode, (rate, cpu) in results[system].items():
                print(f"{system} {mode}: {rate:.0f} MB/s, {cpu:.2f} CPU s/GB", flush=True)
            if broker is troupe:
                print_quota_accuracy(troupe, 3 if options.quick else 20)
        shutil.rmtree(broker.data)
    for mode in results["troupe"] if len(results) == 2 else ():
        rate, cpu = (
            ours / theirs for ours, theirs in zip(results["troupe"][mode], results["kafka"][mode], strict=True)
        )
        print(f"{mode}: {rate:.2f} times Kafka's throughput at {cpu:.2f} times its CPU")


if __name__ == "__main__":
    main()
