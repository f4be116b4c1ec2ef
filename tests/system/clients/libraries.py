"""The client libraries. Each is a function that installs it on first use and returns the command line of one of its
programs:

"check"   takes BROKERS and prints a line for each check
"read"    takes the arguments of outside/reader.py that follow the client's name
"write"   takes the arguments of outside/steady_writer.py that follow the client's name
"transact" takes BROKERS and runs the steps of transactions.py
"""

import functools
import pathlib
import shutil
import sys

import node
import process
from packages import CACHE, confluent_python, environment
from report import Skip, check

HERE = pathlib.Path(__file__).resolve().parent / "outside"


def python_program(interpreter, name, checks, role):
    if role == "check":
        return [interpreter, HERE / checks]
    return [
        interpreter,
        HERE / {"read": "reader.py", "write": "steady_writer.py", "transact": "transactor.py"}[role],
        name,
    ]


def kcat(role):
    return python_program(sys.executable, "kcat", None, role)


def confluent_kafka(role):
    return python_program(confluent_python(), "confluent_kafka", "confluent_client.py", role)


def kafka_python(requirement, role):
    name = requirement.replace("==", "-")
    interpreter = environment(name, [requirement, "lz4", "zstandard", "python-snappy", "six"])
    # The copy of six inside kafka-python 2.0.2 cannot be imported since Python 3.12.
    packages = next((CACHE / name).glob("lib/python*/site-packages"))
    (packages / "six_moves.pth").write_text('import six, sys; sys.modules["kafka.vendor.six.moves"] = six.moves\n')
    return python_program(interpreter, "kafka_python", "kafka_python_client.py", role)


def aiokafka(role):
    return python_program(
        environment("aiokafka", ["aiokafka[snappy,lz4,zstd]==0.15.0"]), "aiokafka", "aiokafka_client.py", role
    )


def npm_program(name, packages, *arguments):
    folder = CACHE / name
    if not (folder / "installed").exists():
        folder.mkdir(parents=True, exist_ok=True)
        done = process.download(["npm", "install", "--silent", "--no-audit", "--prefix", folder, *packages], 300)
        check(done.returncode == 0, f"npm install: {done.stderr.decode()[-600:]}")
        (folder / "installed").touch()
    return ["env", f"NODE_PATH={folder / 'node_modules'}", "node", *arguments]


def kafkajs(role):
    programs = {
        "check": [HERE / "kafkajs_client.js"],
        "read": [HERE / "reader.js"],
        "write": [HERE / "steady_writer.js", "kafkajs"],
        "transact": [HERE / "transactor.js"],
    }
    return npm_program("js", ["kafkajs@2.2.4", "kafkajs-snappy@1.1.0", "zstd-codec@0.1.5"], *programs[role])


@functools.cache
def go_binary(package):
    binary = CACHE / "go" / package
    done = process.download(["go", "build", "-buildvcs=false", "-o", binary, f"./{package}"], 900, cwd=HERE / "go")
    check(done.returncode == 0, f"go build {package}: {done.stderr.decode()[-1500:]}")
    return binary


def go_program(name, role):
    return [go_binary(name.replace("_", "")), role, *([name] if role == "write" else [])]


def fetch_kafka():
    if not (shutil.which("javac") and shutil.which("mvn")):
        raise Skip("needs a JDK and Maven: apt-get install openjdk-17-jdk-headless maven")
    node.Kafka.fetch()


def java(role):
    fetch_kafka()
    source = {
        "check": "JavaClient.java",
        "read": "JavaReader.java",
        "transact": "Transactor.java",
        "count": "StreamsCount.java",
    }[role]
    return ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{node.Kafka.home}/libs/*", HERE / source]


LIBRARIES = {
    "kcat": kcat,
    "confluent_kafka": confluent_kafka,
    "kafka_python_2_0_2": functools.partial(kafka_python, "kafka-python==2.0.2"),
    "kafka_python": functools.partial(kafka_python, "kafka-python"),
    "aiokafka": aiokafka,
    "kafkajs": kafkajs,
    "sarama": functools.partial(go_program, "sarama"),
    "kafka_go": functools.partial(go_program, "kafka_go"),
    "java": java,
}
