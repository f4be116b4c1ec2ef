#!/usr/bin/env python3
"""Stands where the suite looks for Kafka's shell tool, and has `troupe topic` do what its tests ask of it.

  kafka-topics.sh --bootstrap-server HOST:PORT,... --create|--alter|--delete --topic T [--partitions N] [--replication-factor N] [--config K=V]...
"""
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "support"))
import node  # noqa: E402

ACTIONS = {"--create", "--alter", "--delete"}


def main(given):
    action = next((word for word in given if word in ACTIONS), None)
    if not action:
        return f"none of {', '.join(sorted(ACTIONS))}: {' '.join(given)}"
    given.remove(action)
    pairs = list(zip(given[::2], given[1::2]))
    asked = [node.BINARY, "topic", action[2:], dict(pairs)["--topic"]]
    for option, value in pairs:
        if option == "--bootstrap-server":
            asked += [x for server in value.split(",") for x in ("--server", server)]
        elif option != "--topic":
            asked += [option, value]
    return subprocess.run(asked, timeout=20).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
