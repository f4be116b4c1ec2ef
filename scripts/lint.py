"""`make lint`: clang-tidy, ruff, mypy, shellcheck, go vet, tsc and eslint on the files that the first release did not
have.

Needs the git history. clang-tidy's results are cached by content.
"""

import functools
import hashlib
import json
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FIRST_RELEASE = "b089012"
PYTHON_TOOLS = ["ruff==0.12.0", "mypy==1.16.1", "pytest==8.4.1"]  # pytest for the types of the wheel's plugin
CLANG_TIDY = "clang-tidy-22"
IDLE_PRIORITY = ["chrt", "--idle", "0"]
FLAGS = [
    "-std=c++20",
    "-w",
    "-I.",
    "-Iinclude",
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
WEB_TOOLS = Path("scripts/web_lint")
THIRD_PARTY = [
    "preact/dist/preact.umd.js",
    "preact/hooks/dist/hooks.umd.js",
    "@dagrejs/dagre/dist/dagre.min.js",
    "diff/dist/diff.min.js",
]
INCLUDE = re.compile(r'^#include ["<](.+?)[">].*$', re.M)


def output(*argv: str) -> list[str]:
    return subprocess.run(argv, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()


def new_files() -> list[str]:
    """Follows renames commit by commit, so a moved file stays exempt however much it changes later."""
    exempt = set(output("git", "ls-tree", "-r", "--name-only", FIRST_RELEASE))
    renames = ["-M", "--diff-filter=R", "--name-status"]
    committed = output("git", "log", "--reverse", "--format=", *renames, f"{FIRST_RELEASE}..HEAD")
    for line in filter(None, committed + output("git", "diff", *renames, "HEAD")):
        _, before, after = line.split("\t")
        if before in exempt:
            exempt.add(after)
    present = output("git", "ls-files", "--cached", "--others", "--exclude-standard")
    return sorted(path for path in present if path not in exempt and Path(path).is_file())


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
            units.append(f'#include "{path}"\n')
            covered |= {path} | included_by(Path(path).read_text())
    return units


def generate_protobuf_classes() -> None:
    """Runs protoc as every troupe_protobuf() call of the build does, since the sources include its headers."""
    GENERATED.mkdir(exist_ok=True)
    for path in map(Path, output("git", "ls-files", "*CMakeLists.txt")):
        for files in re.findall(r"^troupe_protobuf\(\S+ (.+)\)$", path.read_text(), re.M):
            output("protoc", f"-I{path.parent}", f"--cpp_out={GENERATED}", *files.split())


def tidy(unit: str, new: list[str]) -> bool:
    inputs = sorted(included_by(unit))
    checked = "--header-filter=(" + "|".join(path for path in inputs if path in new) + ")$"
    contents = [Path(path).read_text() for path in [".clang-tidy", *inputs]]
    key = hashlib.sha256("\0".join([CLANG_TIDY, *FLAGS, checked, unit, *contents]).encode()).hexdigest()
    if (CACHE / key).exists():
        return True
    source = WORK / f"{key[:16]}.cpp"
    source.write_text(unit)
    done = subprocess.run(
        [
            *IDLE_PRIORITY,
            CLANG_TIDY,
            "--quiet",
            checked,
            str(source),
            "--",
            *FLAGS,
            f"-isystem{GENERATED}",
            f"-isystem{CONFIGURED}/forwarding",
        ],
        capture_output=True,
        text=True,
    )
    source.unlink()
    if done.returncode != 0:
        print(done.stdout + done.stderr, flush=True)
        return False
    (CACHE / key).touch()
    return True


def python_tools() -> Path:
    """The directory with ruff and mypy, which are installed on first use."""
    venv = WORK / "venv"
    if not (venv / "bin/pip").exists():
        output(sys.executable, "-m", "venv", str(venv))
    output(str(venv / "bin/pip"), "install", "--disable-pip-version-check", *PYTHON_TOOLS)
    return venv / "bin"


def passes(command: list[str], files: list[str]) -> bool:
    return not files or subprocess.run([*command, *files]).returncode == 0


def lint_console() -> dict[str, bool]:
    """Checks the console's JavaScript, and that the libraries in third_party are the pinned releases."""
    output("npm", "ci", "--prefix", str(WEB_TOOLS), "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund")
    modules = WEB_TOOLS / "node_modules"
    return {
        "tsc": passes([str(modules / ".bin/tsc"), "--project"], [str(WEB_TOOLS)]),
        "eslint": passes(
            [str(modules / ".bin/eslint"), "--config", str(WEB_TOOLS / "eslint.config.js")], ["actors/admin/web"]
        ),
        "third_party": all(
            passes(["cmp"], [str(modules / path), f"third_party/{Path(path).name}"]) for path in THIRD_PARTY
        ),
    }


def main() -> int:
    os.chdir(Path(__file__).resolve().parents[1])
    if not passes(["git", "cat-file", "-e"], [FIRST_RELEASE]):
        sys.exit(f"lint: commit {FIRST_RELEASE} is missing: run `git fetch --unshallow`")
    for directory in (WORK, CACHE):
        directory.mkdir(parents=True, exist_ok=True)
    output("cmake", "--preset", "release", "-B", str(CONFIGURED), "--log-level=WARNING")
    new, tools = new_files(), python_tools()
    python = [path for path in new if path.endswith(".py") or re.match(rb"#!.*python", Path(path).read_bytes())]
    shell = [
        path
        for path in new
        if path not in python and (path.endswith(".sh") or re.match(rb"#!.*\b(ba)?sh\b", Path(path).read_bytes()))
    ]
    cpp = [path for path in new if path.endswith((".cpp", ".hpp"))]
    results = {
        "ruff": passes([str(tools / "ruff"), "check", "--quiet"], python),
        "ruff format": passes([str(tools / "ruff"), "format", "--check"], python),
        "mypy": passes(
            [str(tools / "mypy"), "--strict", f"--cache-dir={WORK}/mypy"],
            [path for path in python if not path.startswith("tests/")],
        ),
        "shellcheck": passes(["shellcheck", "--external-sources"], shell),
        "go vet": all(
            subprocess.run(["go", "vet", "./..."], cwd=Path(path).parent).returncode == 0
            for path in new
            if path.endswith("/go.mod")
        ),
        "released members": passes([sys.executable, "-B", "scripts/released_members.py"], [str(CONFIGURED)]),
        **lint_console(),
    }
    generate_protobuf_classes()
    with ThreadPoolExecutor(int(os.environ.get("JOBS", "2"))) as pool:
        results["clang-tidy"] = all(list(pool.map(lambda unit: tidy(unit, cpp), translation_units(cpp))))
    print(
        f"lint: {len(cpp)} C++, {len(python)} Python and {len(shell)} shell files;",
        ", ".join(f"{tool} {'ok' if ok else 'FAILED'}" for tool, ok in results.items()),
    )
    return 0 if all(results.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
