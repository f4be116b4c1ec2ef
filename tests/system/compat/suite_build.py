"""Builds librdkafka's test suite once, in build/compat: 2.0.2 from Debian's source package, 2.15.0 from an npm
package."""

import os
import re

import node
import packages
import process
import sandbox

CACHE = node.ROOT / "build/compat"
NPM = {"2.15.0": "@confluentinc/kafka-javascript@1.10.0"}


def must(argv, deadline_s, cwd=None, log=None):
    done = process.run(argv, deadline_s, cwd=cwd)
    if log:
        log.write_bytes(done.stdout + done.stderr)
    if done.returncode:
        raise SystemExit(
            f"compat: {' '.join(map(str, argv))}: {(done.stdout + done.stderr)[-1500:].decode(errors='replace')}"
        )
    return done.stdout.decode()


def debian_source(folder):
    return packages.debian_source("librdkafka=2.0.2-1", folder), 1


def npm_source(folder, version):
    sandbox.outside(must, ["npm", "pack", "--silent", NPM[version]], 300, cwd=folder)
    return next(folder.glob("*.tgz")), 3


def built(version):
    """The folder of the built suite."""
    folder = CACHE / version
    source = folder / "source"
    if (folder / "built").exists():
        return source
    print(f"building librdkafka {version} and its tests, once", flush=True)
    folder.mkdir(parents=True, exist_ok=True)
    archive, strip = debian_source(folder) if version == "2.0.2" else npm_source(folder, version)
    source.mkdir(exist_ok=True)
    inside = [] if strip == 1 else ["package/deps/librdkafka"]
    must(["tar", "-xf", archive, "-C", source, f"--strip-components={strip}", *inside], 120)
    jobs = f"-j{os.cpu_count()}"
    must(["bash", "./configure", "--disable-gssapi"], 300, cwd=source, log=folder / "step-1.log")
    must(["make", jobs, "libs"], 900, cwd=source, log=folder / "step-2.log")
    must(["make", jobs, "-C", "tests", "build"], 900, cwd=source, log=folder / "step-3.log")
    (folder / "built").touch()
    return source


def compile_java_producer(source):
    """Test 0098 writes its transactions with Kafka's Java client too."""
    node.Kafka.fetch()
    program = source / "tests/java/TransactionProducerCli.java"
    if not program.with_suffix(".class").exists():
        must(["javac", "-proc:none", "-cp", f"{node.Kafka.home}/libs/*", program], 300)


def broker_tests(source):
    """The names in the suite's own list, without the tests that it marks as local, manual or broken."""
    entries = re.findall(r"\b_TEST\((\d{4}_\w+),([^,)]*)", (source / "tests/test.c").read_text())
    return [name for name, flags in entries if not re.search(r"TEST_F_(LOCAL|MANUAL|KNOWN_ISSUE)\b", flags)]
