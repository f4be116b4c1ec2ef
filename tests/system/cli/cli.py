"""How the tests of Troupe's own commands run them, and judge how they end."""
import json
import pathlib
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import node  # noqa: E402
import process  # noqa: E402
from report import Cases, check_equal  # noqa: E402

cases = Cases("cli")


def troupe(broker, *args, code=0, input=None, env=None):
    """Standard output of a command that talks to the node; its exit code is judged."""
    return run(*args, "--server", broker.address, code=code, input=input, env=env)[0]


def run(*args, code=0, input=None, env=None):
    done = process.run([node.BINARY, *map(str, args)], 30, input, env=env)
    out, err = done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")
    if code is not None:
        check_equal(done.returncode, code, f"exit code of troupe {' '.join(map(repr, map(str, args)))[:300]}; it said {out}{err}")
    return out, err


def refused(broker, *args, code=1):
    return run(*args, "--server", broker.address, code=code)[1]


def rows(text):
    return [json.loads(line) for line in text.split("\n") if line]


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def options_of(broker, topic):
    described = json.loads(troupe(broker, "topic", "describe", topic, "--options", "--json"))
    return {o["name"]: o for o in described["options"]}

def exit_code_of(line):
    """The exit code of a line for bash, in which TROUPE is the program."""
    done = process.run(["bash", "-c", line.replace("TROUPE", node.BINARY) + "; echo exit $?"], 20)
    return int(done.stdout.decode().split("exit ")[-1])
