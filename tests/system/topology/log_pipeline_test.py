"""Runs examples/log_pipeline on this machine's licence texts, kills nodes, rotates the log and compares the output.

Part of `make demo`. TROUPE_BIN names the program (default build/release/troupe). Exits with 0 only if the output is
exact.
"""

import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import signal
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/support"))
import process  # noqa: E402
from commands import BINARY, troupe  # noqa: E402

PIPELINE = str(ROOT / "examples/log_pipeline/pipeline.toml")
PATTERN = "(?i)warranty|copyright"
VICTIMS = ["reader", "filter", "archiver", "counter"]


def node_running(actor: str) -> str | None:
    status = json.loads(troupe("actor", "describe", actor, "--json", code=None).out or "{}")
    return str(status["nodes"][0]) if status.get("state") == "running" else None


def is_in_sync() -> bool:
    status = json.loads(troupe("cluster", "status", "--json", code=None).out or "{}")
    return (
        sum(not broker["fenced"] for broker in status.get("brokers", [])) == 3
        and not status["under_replicated"]["count"]
    )


def write_log(path: pathlib.Path, lines: list[bytes]) -> None:
    with path.open("ab", buffering=0) as log:
        for start in range(0, len(lines), 10):
            log.write(b"".join(lines[start : start + 10]))
            time.sleep(0.01)


def stream_and_kill(work: pathlib.Path, lines: list[bytes], actor: str) -> None:
    process.wait_until(is_in_sync, 60, "all replicas to be in sync", 0.2)
    node = process.wait_until(lambda: node_running(actor), 60, f"actor {actor} to run", 0.2)
    pid = int(re.findall(rf"{node}: started, process (\d+)", (work / "up.log").read_text())[-1])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writing = pool.submit(write_log, work / "app.log", lines)
        time.sleep(0.5)
        os.kill(pid, signal.SIGKILL)
        writing.result()
    (work / "app.log").rename(work / f"app.log-{time.time_ns()}")
    print(f"wrote {len(lines)} lines, killed {node} (-9) with actor {actor} on it, and rotated the log", flush=True)


def count_of(kind: str) -> int:
    return int(json.loads(troupe("actor", "get", "counter", kind, code=None).out or "{}").get("count", 0))


def wrong_counts(lines: list[bytes]) -> int:
    matches = (re.search(PATTERN.encode(), line) for line in lines)
    expected = collections.Counter(match[0].decode() for match in matches if match)
    with contextlib.suppress(process.DeadlineExceeded):
        process.wait_until(lambda: all(count_of(kind) >= expected[kind] for kind in expected), 60, "the counts", 0.5)
    found = {kind: count_of(kind) for kind in sorted(expected)}
    for kind, count in found.items():
        print(
            f"lines of kind {kind}: counted {count} of {expected[kind]}, {'ok' if count == expected[kind] else 'WRONG'}"
        )
    return sum(count != expected[kind] for kind, count in found.items())


def main() -> int:
    work = pathlib.Path(process.workdir("pipeline"))
    port = process.free_ports(6)
    os.environ.update(
        LOG_DIR=str(work),
        PATTERN=PATTERN,
        KAFKA_PORT=str(port),
        PEER_PORT=str(port + 3),
        TROUPE_SERVER=",".join(f"127.0.0.1:{port + i}" for i in range(3)),
    )
    texts = sorted(pathlib.Path("/usr/share/common-licenses").iterdir())
    lines = [line + b"\n" for path in texts for line in path.read_bytes().splitlines()]
    print(f"\n== A log pipeline from a topology file\n{troupe('topology', 'draw', PIPELINE).out}")
    up = process.launch([BINARY, "up", PIPELINE, "--data", work / "data"], work / "up.log")
    share = len(lines) // len(VICTIMS) + 1
    for number, actor in enumerate(VICTIMS):
        stream_and_kill(work, lines[number * share :][:share], actor)
    expected = {
        work / "archive.log": b"".join(lines),
        work / "alerts.log": b"".join(line for line in lines if re.search(PATTERN.encode(), line)),
    }
    try:
        process.wait_until(
            lambda: all(path.exists() and path.stat().st_size >= len(text) for path, text in expected.items()),
            60,
            "the output",
            0.1,
        )
        process.wait_until(is_in_sync, 60, "all replicas to be in sync", 0.2)
    finally:
        print(f"\n{troupe('actor', 'list', code=None).out}")
    failures = wrong_counts(lines)
    up.terminate()
    failures += int(up.wait(90) != 0)
    for path, text in expected.items():
        found = path.read_bytes()
        failures += found != text
        print(
            f"{path.name}: {len(found.splitlines())} of {len(text.splitlines())} lines, "
            + ("identical to the expected text" if found == text else "WRONG")
        )
    print(f"troupe up exited with {up.returncode}")
    return min(failures, 1)


if __name__ == "__main__":
    sys.exit(main())
