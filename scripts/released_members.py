"""Fails if a public class, member or function of a header that a release installed is no longer declared, or if an
internal header that no release had becomes installed.

It compares names, and the number of a function's parameters, as ctags finds them. Needs the git history. The
argument is a configured build folder, by default build/release.
"""

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

RELEASES = {"0.3.0": "e3acb34", "0.4.0": "10ef482", "0.5.0": "f9fb7d1", "0.6.0": "b6afb64", "0.7.0": "a0b36b7c"}
FOLDERS = ["actors", "config", "include", "runtime"]
CTAGS = ["ctags", "--output-format=json", "--language-force=C++", "--kinds-C++=+p-d-n", "--fields=+aiS", "-f-", "-L-"]


class Declaration(NamedTuple):
    scope: str
    name: str
    parameters: int
    is_public: bool
    borrows: list[str]  # the bases of a class, or the target of an alias
    path: str


def last_name(qualified: str) -> str:
    return qualified.split("<")[0].split(":")[-1].strip()


def parameter_count(signature: str) -> int:
    depth = commas = 0
    for character in signature:
        depth += (character in "(<{") - (character in ")>}")
        commas += character == "," and depth == 1
    return 0 if signature.startswith("()") or not signature else commas + 1


def declarations(root: Path, headers: list[str]) -> list[Declaration]:
    listed = subprocess.run(CTAGS, cwd=root, input="\n".join(headers), text=True, check=True, stdout=subprocess.PIPE)
    found = []
    for tag in map(json.loads, listed.stdout.splitlines()):
        borrowed = tag.get("typeref", "") if tag["kind"] == "typedef" else tag.get("inherits") or ""
        found.append(
            Declaration(
                tag.get("scope", ""),
                tag["name"],
                parameter_count(tag.get("signature", "")),
                tag.get("access") != "private",
                [last_name(one) for one in borrowed.split(",") if one],
                tag["path"],
            )
        )
    return found


def missing(released: list[Declaration], current: list[Declaration]) -> list[Declaration]:
    hidden = tuple(f"{one.scope}::{one.name}::" for one in released if not one.is_public)
    parameters: dict[tuple[str, str], int] = {}
    borrows: dict[str, set[str]] = {}
    for one in current:
        if one.is_public:
            key = (last_name(one.scope), one.name)
            parameters[key] = max(parameters.get(key, 0), one.parameters)
            borrows.setdefault(one.name, set()).update(one.borrows)

    def is_kept(one: Declaration) -> bool:
        owner = last_name(one.scope)
        if one.name.startswith("~") or (one.name == owner and one.parameters == 0):  # they may be implicit
            return True
        return any(
            parameters.get((scope, scope if one.name == owner else one.name), -1) >= one.parameters
            for scope in {owner, *borrows.get(owner, ())}
        )

    return [
        one
        for one in released
        if one.is_public
        and "__anon" not in one.scope + one.name
        and not f"{one.scope}::".startswith(hidden)
        and not is_kept(one)
    ]


def recorded_headers(root: Path, release: str) -> set[str]:
    """What the release installs below include/troupe."""
    listing = (root / "tests/system/release/data" / release / "package.txt").read_text()
    return set(re.findall(r"^file include/troupe/(.+)$", listing, re.M))


def released_declarations(root: Path, release: str) -> list[Declaration]:
    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.check_output(["git", "archive", RELEASES[release], *FOLDERS], cwd=root)
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        paths = [top + header for header in sorted(recorded_headers(root, release)) for top in ("", "include/troupe/")]
        return declarations(Path(folder), [path for path in paths if Path(folder, path).is_file()])


def newly_installed(root: Path, build: str) -> list[str]:
    """Internal headers, except those that replace a moved one."""
    with tempfile.TemporaryDirectory() as folder:
        places = [f"-Dsource={root}", f"-Dforwarding={root / build}/forwarding", f"-Ddestination={folder}"]
        subprocess.check_output(["cmake", *places, "-P", "cmake/install_headers.cmake"], cwd=root)
        installed = {str(path.relative_to(folder)) for path in Path(folder).glob("*/**/*.hpp")}
    moved = set((root / "cmake/moved_headers.txt").read_text().split())
    return sorted(installed - recorded_headers(root, max(RELEASES)) - moved)


def main() -> int:
    root = Path(__file__).resolve().parents[1]
    headers = [str(path.relative_to(root)) for top in FOLDERS for path in (root / top).rglob("*.hpp")]
    current = declarations(root, headers)
    releases = [released_declarations(root, release) for release in RELEASES]
    gone = [one for released in releases for one in missing(released, current)]
    for one in gone:
        print(f"{one.path}: {one.scope}::{one.name} was released, and is gone or has fewer parameters")
    added = newly_installed(root, sys.argv[1] if sys.argv[1:] else "build/release")
    for header in added:
        print(f"{header}: this internal header would be installed; include it only from files that are not")
    return 1 if gone or added or not all(releases) else 0


if __name__ == "__main__":
    sys.exit(main())
