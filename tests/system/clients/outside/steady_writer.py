"""Writes "CLIENT 0", "CLIENT 1", ... until SIGTERM, and prints the number of each record that was acknowledged. Exit code 1: there
was an error. steady_writer.py kcat|confluent_kafka|kafka_python|aiokafka BROKERS TOPIC"""
import asyncio
import os
import signal
import subprocess
import sys
import threading

CLIENT, BROKERS, TOPIC = sys.argv[1:]
# librdkafka doubles its wait for a broker with each connection that was lost: some seconds after a few deaths.
PATIENCE = {"reconnect.backoff.max.ms": "1000"}
errors = []


def numbers():
    """Some 200 a second."""
    number = 0
    while not signal.sigtimedwait({signal.SIGTERM}, 0.005):
        yield number
        number += 1


def report(number, error=None):
    if error:
        errors.append(f"{number}: {error!r}")
    else:
        os.write(1, b"%d\n" % number)  # in one piece: reports come on several threads


def kcat():
    """It says of each record in turn that it was written. Without -E it would end where all nodes have died once."""
    options = [x for key, value in {**PATIENCE, "acks": "all", "max.in.flight": "1"}.items() for x in ("-X", f"{key}={value}")]
    running = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "--", "kcat", "-P", "-E", "-vv", "-b", BROKERS, "-t", TOPIC, "-p", "0",
                                *options], stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def listen():
        written = 0
        for line in running.stderr:
            if "Message delivered" in line:
                report(written)
                written += 1
            elif "Delivery failed" in line or "FATAL" in line:
                errors.append(line)
    listener = threading.Thread(target=listen)
    listener.start()
    for number in numbers():
        running.stdin.write(f"{CLIENT} {number} {'.' * 1024}\n")  # it reads 1 KiB for each line that it sends
        running.stdin.flush()
    running.stdin.close()
    listener.join()
    if running.wait():
        errors.append(f"exit code {running.returncode}")


def confluent():
    from confluent_kafka import Producer
    producer = Producer({**PATIENCE, "bootstrap.servers": BROKERS, "enable.idempotence": True})
    for number in numbers():
        producer.produce(TOPIC, f"{CLIENT} {number}", partition=0, on_delivery=lambda error, _, number=number: report(number, error))
        producer.poll(0)
    if producer.flush(60):
        errors.append("not all were answered within a minute")


def kafka_python():
    from kafka import KafkaProducer
    producer = KafkaProducer(bootstrap_servers=BROKERS, acks="all", enable_idempotence=True)
    for number in numbers():
        sent = producer.send(TOPIC, f"{CLIENT} {number}".encode(), partition=0)
        sent.add_callback(lambda _, number=number: report(number))
        sent.add_errback(lambda error, number=number: report(number, error))
    producer.flush(60)


async def aiokafka():
    from aiokafka import AIOKafkaProducer
    async with AIOKafkaProducer(bootstrap_servers=BROKERS, enable_idempotence=True) as producer:
        for number in numbers():
            await producer.send_and_wait(TOPIC, f"{CLIENT} {number}".encode(), partition=0)
            report(number)


signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})  # before there are threads: numbers() awaits it
{"kcat": kcat, "confluent_kafka": confluent, "kafka_python": kafka_python, "aiokafka": lambda: asyncio.run(aiokafka())}[CLIENT]()
print("\n".join(errors[:20]), file=sys.stderr)
sys.exit(1 if errors else 0)
