"""`make lint`: clang-tidy, ruff, mypy, shellcheck, go vet, tsc and eslint on the files that the first release did not
have.

Needs the git history.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

from tidy import CONFIGURED, WORK, check_cpp, output

FIRST_RELEASE = "b089012"
PYTHON_TOOLS = ["ruff==0.17.9", "mypy==2.5.0", "pytest==9.2.0"]  # pytest for the types of the wheel's plugin
WEB_TOOLS = Path("scripts/web_lint")
THIRD_PARTY = [
    "preact/dist/preact.mjs",
    "preact/hooks/dist/hooks.mjs",
    "@dagrejs/dagre/dist/dagre.min.js",
    "diff/dist/diff.min.js",
]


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
    WORK.mkdir(parents=True, exist_ok=True)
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
        **lint_console(),
        "clang-tidy": check_cpp(cpp),
    }
    print(
        f"lint: {len(cpp)} C++, {len(python)} Python and {len(shell)} shell files;",
        ", ".join(f"{tool} {'ok' if ok else 'FAILED'}" for tool, ok in results.items()),
    )
    return 0 if all(results.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
