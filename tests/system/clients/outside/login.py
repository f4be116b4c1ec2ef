"""login.py CLIENT LOGINS: see secure_clients.py."""

import json
import subprocess
import sys
import time


def librdkafka_settings(login):
    settings = {
        "bootstrap.servers": login["server"],
        "security.protocol": login["protocol"],
        "ssl.ca.location": login["ca"],
        "message.timeout.ms": 5000,
    }
    if login["protocol"] == "SSL":
        return {**settings, "ssl.certificate.location": login["identity"], "ssl.key.location": login["identity"]}
    return {
        **settings,
        "sasl.mechanism": login["mechanism"],
        "sasl.username": login["user"],
        "sasl.password": login["secret"],
    }


def kcat(login):
    settings = [f"-X{key}={value}" for key, value in librdkafka_settings(login).items()]
    done = subprocess.run(
        ["kcat", "-P", "-t", login["topic"], *settings],
        input=login["name"],
        capture_output=True,
        text=True,
        timeout=30,
        check=False,
    )
    if done.returncode:
        raise RuntimeError(done.stderr)


def confluent_kafka(login):
    from confluent_kafka import Producer

    errors = []
    settings = {**librdkafka_settings(login), "error_cb": errors.append, "enable.idempotence": True}
    if login["mechanism"] == "OAUTHBEARER":
        settings["oauth_cb"] = lambda _: (login["secret"], time.time() + 600)
    producer = Producer(settings)
    for _ in range(login["records"]):
        producer.produce(login["topic"], login["name"], on_delivery=lambda error, _: error and errors.append(error))
        while producer.flush(0.1) and not errors:
            pass
        if errors:
            raise RuntimeError(errors)
        time.sleep(0.1)


def kafka_python(login):
    from kafka import KafkaProducer
    from kafka.net.sasl.oauth import AbstractTokenProvider

    class Provider(AbstractTokenProvider):
        def token(self):
            return login["secret"]

    producer = KafkaProducer(
        bootstrap_servers=login["server"],
        security_protocol=login["protocol"],
        ssl_cafile=login["ca"],
        ssl_certfile=login["identity"] or None,
        sasl_mechanism=login["mechanism"] or None,
        sasl_plain_username=login["user"],
        sasl_plain_password=login["secret"],
        sasl_oauth_token_provider=Provider(),
        max_block_ms=5000,
        bootstrap_timeout_ms=5000,
    )
    producer.send(login["topic"], login["name"].encode()).get(10)
    producer.close()


for one in json.loads(sys.argv[2]):
    try:
        globals()[sys.argv[1]](one)
        print(one["name"], "ok")
    except Exception as failure:
        print(one["name"], repr(failure))
