"""What a file_source costs while none of its files grows. The target for 1,000 files is under 2 % of a core."""

import argparse
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import node
import process

TOPOLOGY = """
[[topic]]
name = "lines"
[[actor]]
name = "reader"
type = "file_source"
outputs = ["lines"]
options.path = "*.log"
"""


def measure(files, rotations, seconds):
    """The whole node's share of a core."""
    logs = pathlib.Path(process.workdir("bench-logs"))
    for number in range(files):
        for suffix in [*(f".{age}" for age in range(rotations, 0, -1)), ""]:
            (logs / f"service{number}.log{suffix}").write_text(f"line {number}{suffix}\n")
    with node.Node(process.workdir("bench-files"), settings={"file_directories": logs}) as one:
        (one.folder / "files.toml").write_text(TOPOLOGY)
        one.run("apply", one.folder / "files.toml")
        one.run("consume", "lines", "--from-beginning", "--count", files, deadline_s=120)
        time.sleep(5)
        before = process.cpu_seconds(one.pid)
        time.sleep(seconds)
        return (process.cpu_seconds(one.pid) - before) / seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--files", nargs="+", type=int, default=[1, 1000])
    parser.add_argument("--rotations", type=int, default=0, help="rotated files beside each log")
    parser.add_argument("--seconds", type=int, default=60)
    options = parser.parse_args()
    print("| Idle files | The node's CPU, % of a core |\n|---|---|")
    for files in options.files:
        print(f"| {files:,} | {100 * measure(files, options.rotations, options.seconds):.2f} |", flush=True)


if __name__ == "__main__":
    main()
