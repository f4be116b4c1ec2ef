"""Packages that tests fetch on first use. Those for Python go below build/clients or TROUPE_CLIENTS_CACHE."""

import os
import pathlib
import re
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


def debian_source(package, folder):
    """The upstream archive of a Debian source package. It uses lists of its own, and leaves the system's unchanged."""
    (folder / "lists/partial").mkdir(parents=True, exist_ok=True)
    text = ""
    for path in (pathlib.Path("/etc/apt/sources.list"), *pathlib.Path("/etc/apt/sources.list.d").glob("*")):
        if path.suffix == ".sources" and "debian" in path.name:
            (folder / "debian.sources").write_text(
                re.sub(r"^Types:.*$", "Types: deb-src", path.read_text(), flags=re.M)
            )
        elif path.suffix == ".list" and path.exists():
            text += "".join(
                re.sub(r"^deb ", "deb-src ", line) + "\n" for line in path.read_text().splitlines() if "debian" in line
            )
    (folder / "sources.list").write_text(text)
    options = [
        f"-oDir::Etc::SourceList={folder}/sources.list",
        f"-oDir::State::Lists={folder}/lists",
        f"-oDir::Etc::SourceParts={folder}",
        "-oAPT::Sandbox::User=root",
    ]
    for command in (["update"], ["source", "--tar-only", package]):
        done = process.download(["apt-get", *options, "-qq", *command], 300, cwd=folder)
        if done.returncode:
            raise AssertionError(f"apt-get {command}: {done.stderr.decode()[-600:]}")
    return next(folder.glob("*.orig.tar.*"))
