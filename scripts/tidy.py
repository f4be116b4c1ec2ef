"""The clang-tidy part of `make lint`.

Most of its time goes to parsing headers, so units that define different names are checked together in a batch.
Each unit's result is cached by content.
"""

import functools
import hashlib
import json
import os
import re
import subprocess
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CLANG_TIDY = "clang-tidy-22"
IDLE_PRIORITY = ["chrt", "--idle", "0"]
FLAGS = [
    "-std=c++23",
    "-w",
    "-I.",
    "-Iinclude",
    "-isystem/usr/include/postgresql",
    "-DSPDLOG_COMPILED_LIB",
    "-DSPDLOG_FMT_EXTERNAL",
    '-DTROUPE_VERSION=""',
    '-DTROUPE_SOURCE_DIR=""',
    '-DTROUPE_BUILD_DIR=""',
]
WORK = Path("build/lint")
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "troupe-lint"
CONFIGURED = WORK / "configured"  # apart from build/release, so that other jobs can build meanwhile
GENERATED = WORK / "generated"
INCLUDE = re.compile(r'^#include ["<](.+?)[">].*$', re.M)
ENTRY_POINTS = ["main", "LLVMFuzzerTestOneInput"]
BATCH_UNITS = 5
BATCH_SOURCES = 64  # bounds the memory of one clang-tidy process


def output(*argv: str) -> list[str]:
    return subprocess.run(argv, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()


def included_by(text: str) -> set[str]:
    """The project's files that the text includes, directly or not."""
    found: set[str] = set()
    waiting = direct_includes(text)
    while waiting:
        found |= waiting
        waiting = {other for path in waiting for other in includes_of(path)} - found
    return found


def direct_includes(text: str) -> set[str]:
    paths = [prefix + name for name in INCLUDE.findall(text) for prefix in ("", "include/")]
    return {path for path in paths if Path(path).is_file()}


@functools.cache
def includes_of(path: str) -> set[str]:
    return direct_includes(Path(path).read_text())


def unit_of(path: str) -> str:
    """A program's entry point is renamed, so that several programs can be checked together."""
    suffix = re.sub(r"\W", "_", path)
    return (
        "".join(f"#define {name} {name}_{suffix}\n" for name in ENTRY_POINTS)
        + f'#include "{path}"\n'
        + "".join(f"#undef {name}\n" for name in ENTRY_POINTS)
    )


def translation_units(new: list[str]) -> list[str]:
    """The build's source groups without their exempt sources, then one unit for each new file that they miss."""
    units = []
    for entry in json.loads((CONFIGURED / "compile_commands.json").read_text()):
        if re.search(r"-\d+\.cpp$", entry["file"]):
            group = Path(entry["file"]).read_text()
            unit = INCLUDE.sub(lambda line: "" if line[1].endswith(".cpp") and line[1] not in new else line[0], group)
            if '.cpp"' in unit:
                units.append(unit)
    covered = included_by("\n".join(units))
    for path in sorted(new, key=lambda path: path.endswith(".hpp")):
        if path not in covered:
            units.append(unit_of(path))
            covered |= {path} | included_by(Path(path).read_text())
    return units


def generate_protobuf_classes() -> None:
    """Runs protoc as every troupe_protobuf() call of the build does, since the sources include its headers."""
    GENERATED.mkdir(exist_ok=True)
    for path in map(Path, output("git", "ls-files", "*CMakeLists.txt")):
        for files in re.findall(r"^troupe_protobuf\(\S+ (.+)\)$", path.read_text(), re.M):
            output("protoc", f"-I{path.parent}", f"--cpp_out={GENERATED}", *files.split())


def conflicts_among(paths: set[str]) -> dict[str, set[str]]:
    """For each file, the others that define one of its names in the same namespace."""
    defined = defaultdict(set)
    for tag in map(
        json.loads,
        output("ctags", "--output-format=json", "--kinds-C++=cfgstuvN", "--extras=-{anonymous}", "-f-", *paths),
    ):
        if tag.get("scopeKind", "namespace") == "namespace" and tag["name"] not in ENTRY_POINTS:
            scope = re.sub(r"(::)?__anon\w+", "", tag.get("scope", ""))
            if tag["kind"] != "function" or tag["path"].endswith(".cpp"):  # headers overload each other's functions
                defined[suite_of(tag["path"]), scope, tag["name"]].add(tag["path"])
    conflicts: dict[str, set[str]] = defaultdict(set)
    for files in defined.values():
        for path in files:
            conflicts[path] |= files
    return conflicts


@functools.cache
def suite_of(path: str) -> str:
    """The build puts each test suite into a namespace of its own."""
    return "".join(re.findall(r"^#define CAF_SUITE (\w+)", Path(path).read_text(), re.M))


def batches_of(units: list[str]) -> list[list[str]]:
    """Only units from the same part of the tree are joined, because they include the same headers."""
    conflicts = conflicts_among(included_by("".join(units))) if units else {}

    def fits(unit: str, batch: list[str]) -> bool:
        if len(batch) == BATCH_UNITS or part_of(unit) != part_of(batch[0]):
            return False
        ours, theirs = included_by(unit), included_by("".join(batch))
        return sum(path.endswith(".cpp") for path in ours | theirs) <= BATCH_SOURCES and not any(
            conflicts[path] & theirs - ours for path in ours - theirs
        )

    batches: list[list[str]] = []
    for unit in units:
        if batch := next((batch for batch in batches if fits(unit, batch)), None):
            batch.append(unit)
        else:
            batches.append([unit])
    return batches


def part_of(unit: str) -> str:
    return re.sub(r"^((?:tests/)?\w+).*", r"\1", INCLUDE.findall(unit)[-1])


def header_filter(unit: str, new: list[str]) -> str:
    return "--header-filter=(" + "|".join(sorted(included_by(unit).intersection(new))) + ")$"


def cache_entry(unit: str, new: list[str]) -> Path:
    contents = [Path(path).read_text() for path in [".clang-tidy", *sorted(included_by(unit))]]
    inputs = [CLANG_TIDY, *FLAGS, header_filter(unit, new), unit, *contents]
    return CACHE / hashlib.sha256("\0".join(inputs).encode()).hexdigest()


def tidy(batch: list[str], new: list[str]) -> bool:
    entries = [cache_entry(unit, new) for unit in batch]
    source = WORK / f"{entries[0].name[:16]}.cpp"
    source.write_text(text := "".join(batch))
    gcc = Path(output("c++", "-print-libgcc-file-name")[0]).parent  # the standard library that the build uses
    flags = [*FLAGS, f"-isystem{GENERATED}", f"-isystem{CONFIGURED}/generated", f"--gcc-install-dir={gcc}"]
    done = subprocess.run(
        [*IDLE_PRIORITY, CLANG_TIDY, "--quiet", header_filter(text, new), str(source), "--", *flags],
        capture_output=True,
        text=True,
    )
    source.unlink()
    if done.returncode == 0:
        for entry in entries:
            entry.touch()
        return True
    if len(batch) > 1 and (error := re.search(r".*\[clang-diagnostic-error\]", done.stdout)):
        print(f"lint: splitting a batch that does not compile as one unit: {error[0]}", flush=True)
        return tidy(batch[::2], new) & tidy(batch[1::2], new)
    print(done.stdout + done.stderr, flush=True)
    return False


def check_cpp(new: list[str]) -> bool:
    CACHE.mkdir(parents=True, exist_ok=True)
    generate_protobuf_classes()
    unchecked = [unit for unit in translation_units(new) if not cache_entry(unit, new).exists()]
    with ThreadPoolExecutor(int(os.environ.get("JOBS", "2"))) as pool:
        return all(list(pool.map(lambda batch: tidy(batch, new), batches_of(unchecked))))
