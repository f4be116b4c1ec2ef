"""What the tests of Troupe's own commands share."""
import pathlib
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import node  # noqa: E402
import process  # noqa: E402
from report import Cases  # noqa: E402

cases = Cases("cli")


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def options_of(broker, topic):
    described = broker.run("topic", "describe", topic, "--options", "--json").json
    return {o["name"]: o for o in described["options"]}


def exit_code_of(line):
    """The exit code of a line for bash, in which TROUPE is the program."""
    done = process.run(["bash", "-c", line.replace("TROUPE", node.BINARY) + "; echo exit $?"], 20)
    return int(done.stdout.decode().split("exit ")[-1])
