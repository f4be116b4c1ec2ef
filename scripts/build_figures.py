#!/usr/bin/env python3
"""Builds a checkout from nothing, without ccache, and prints what that costs in CPU time and memory.

    scripts/build_figures.py [--tests] [SOURCE]

To compare two commits, run it for a checkout of each on the same machine. It builds in SOURCE/build/figures.
"""

import argparse
import os
import resource
import shutil
import statistics
import subprocess
import sys
from pathlib import Path

PRODUCT = ("actors", "cli", "config", "include", "runtime")
LARGEST_SHOWN = 10


def children_cpu_s() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def record_unit(log: str, command: list[str]) -> int:
    """The compiler launcher: appends the object's name, CPU seconds and peak MiB to the log."""
    code = subprocess.run(command, check=False).returncode
    peak_mib = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024
    with Path(log).open("a") as out:
        out.write(f"{command[command.index('-o') + 1]} {children_cpu_s():.2f} {peak_mib}\n")
    return code


def cpu_s_of(*command: str | Path) -> float:
    before = children_cpu_s()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return children_cpu_s() - before


def read_units(log: Path) -> dict[str, tuple[float, int]]:
    return {name: (float(cpu_s), int(mib)) for name, cpu_s, mib in map(str.split, log.read_text().splitlines())}


def header_costs(source: Path, build: Path, units: dict[str, tuple[float, int]]) -> dict[Path, float]:
    """For each header of the product, the CPU seconds of the units that include it."""
    costs: dict[Path, float] = {}
    cpu_s = 0.0
    for line in subprocess.check_output(["ninja", "-C", build, "-t", "deps"], text=True).splitlines():
        if not line.startswith(" "):
            cpu_s = units.get(line.split(":")[0], (0.0, 0))[0]
        elif cpu_s and line.endswith(".hpp"):
            path = Path(os.path.normpath(build / line.strip()))
            if any(path.is_relative_to(source / folder) for folder in PRODUCT):
                costs[path] = costs.get(path, 0.0) + cpu_s
    return costs


def print_product(source: Path, build: Path, units: dict[str, tuple[float, int]]) -> None:
    costs = header_costs(source, build, units)
    print(f"after a change to the median header: {statistics.median(costs.values()):.0f} s")
    print(f"most memory of a unit: {max(mib for _, mib in units.values())} MiB")
    for name, (cpu_s, mib) in sorted(units.items(), key=lambda one: -one[1][0])[:LARGEST_SHOWN]:
        print(f"  {cpu_s:5.0f} s {mib:5} MiB  {Path(name).name}")


def main() -> int:
    if sys.argv[1:2] == ["--unit"]:
        return record_unit(sys.argv[2], sys.argv[3:])
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source", nargs="?", type=Path, default=Path(__file__).parents[1])
    parser.add_argument("--tests", action="store_true", help="also compile and run the tests")
    parser.add_argument("--jobs", default=str(os.cpu_count()))
    arguments = parser.parse_args()
    source = arguments.source.resolve()
    build = source / "build/figures"
    log = build / "units.txt"
    shutil.rmtree(build, ignore_errors=True)
    launcher = ";".join([sys.executable, str(Path(__file__).resolve()), "--unit", str(log)])
    cpu_s_of(
        "cmake",
        "--preset",
        "release",
        "-S",
        source,
        "-B",
        build,
        "-DTROUPE_CCACHE=no",
        f"-DCMAKE_CXX_COMPILER_LAUNCHER={launcher}",
    )
    print(f"make build: {cpu_s_of('ninja', '-C', build, '-j', arguments.jobs, 'troupe'):.0f} s")
    print_product(source, build, read_units(log))
    if arguments.tests:
        print(f"compiling the rest and the tests: {cpu_s_of('ninja', '-C', build, '-j', arguments.jobs):.0f} s")
        print(f"most memory of any unit: {max(mib for _, mib in read_units(log).values())} MiB")
        print(f"running the tests: {cpu_s_of('ctest', '--test-dir', build, '-j', arguments.jobs):.0f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main())
