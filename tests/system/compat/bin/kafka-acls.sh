#!/usr/bin/env python3
"""Stands in for Kafka's tool: translates the options that librdkafka's tests use to `troupe acl`."""

import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "support"))
import node

WORDS = {
    "--add": [],
    "--remove": [],
    "--force": [],
    "--allow-principal": ["--principal"],
    "--deny-principal": ["--deny", "--principal"],
    "--allow-host": ["--host"],
    "--deny-host": ["--host"],
    "--bootstrap-server": ["--server"],
}

options = [translated for word in sys.argv[1:] for translated in WORDS.get(word, [word])]
sys.exit(
    subprocess.run(
        [node.BINARY, "acl", "add" if "--add" in sys.argv else "remove", *options], timeout=20, check=False
    ).returncode
)
