"""Python packages that tests install on first use, below build/clients or TROUPE_CLIENTS_CACHE."""

import os
import pathlib
import sys

import node
import process

CACHE = pathlib.Path(os.environ.get("TROUPE_CLIENTS_CACHE", node.ROOT / "build/clients"))


def environment(name, packages):
    """A virtual environment of its own for each version: its Python."""
    folder = CACHE / name
    if not (folder / "installed").exists():
        process.run([sys.executable, "-m", "venv", "--clear", folder], 120)
        done = process.download([folder / "bin/pip", "-q", "install", *packages], 300)
        if done.returncode:
            raise AssertionError(f"pip install {packages}: {done.stderr.decode()[-600:]}")
        (folder / "installed").touch()
    return folder / "bin/python"


def confluent_python():
    return environment("confluent", ["confluent-kafka"])
