"""Fails if a header that a release installed no longer provides one of its public declarations, or if an internal header
that no release had becomes installed.

A declaration must keep its qualified name, take at least as many parameters, and be in the same header or one that
this includes. Declarations are those that ctags finds. Needs the git history. The argument is a configured build
folder, by default build/release.
"""

import collections
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

RELEASES = {
    "0.1.0": "b089012",
    "0.2.0": "ae242ff",
    "0.3.0": "e3acb34",
    "0.4.0": "10ef482",
    "0.5.0": "f9fb7d1",
    "0.6.0": "b6afb64",
    "0.7.0": "a0b36b7c",
    "0.8.0": "4a592923",
}
# This release and the one before it removed members of internal headers, which later programs cannot rely on.
LAST_WITH_REMOVALS = "0.3.0"
CTAGS = ["ctags", "--output-format=json", "--language-force=C++", "--kinds-C++=+pxN-n", "--fields=+aiS", "-f-", "-L-"]


class Declaration(NamedTuple):
    scope: str
    name: str
    parameters: int | None  # None for a using-declaration, which brings in all overloads
    is_public: bool
    borrows: tuple[str, ...]  # the bases of a class, or the target of an alias or a using-declaration
    header: str

    @property
    def qualified(self) -> str:
        return f"{self.scope}::{self.name}"


def parameter_count(signature: str) -> int:
    depth = commas = 0
    for character in signature:
        depth += (character in "(<{") - (character in ")>}")
        commas += character == "," and depth == 1
    return 0 if signature.startswith("()") or not signature else commas + 1


def declaration_of(tag: dict[str, str]) -> Declaration:
    scope, is_public = tag.get("scope", ""), tag.get("access") != "private"
    if tag["kind"] == "name":
        return Declaration(scope, tag["name"].split("::")[-1], None, is_public, (tag["name"],), tag["path"])
    borrowed = tag.get("typeref", "").partition(":")[2] if tag["kind"] == "typedef" else tag.get("inherits") or ""
    borrows = tuple(one.split("<")[0].strip() for one in borrowed.split(",") if one)
    return Declaration(scope, tag["name"], parameter_count(tag.get("signature", "")), is_public, borrows, tag["path"])


class Package:
    """The headers that are installed below include/troupe."""

    def __init__(self, folder: Path, headers: set[str]) -> None:
        self.headers = headers
        self.includes = {
            header: set(re.findall(r'^#include ["<](?:troupe/)?(.+\.hpp)', (folder / header).read_text(), re.M))
            for header in headers
        }
        tags = subprocess.check_output(CTAGS, cwd=folder, input="\n".join(sorted(headers)), text=True)
        self.declarations = [declaration_of(json.loads(line)) for line in tags.splitlines()]
        self.public: dict[str, list[Declaration]] = collections.defaultdict(list)
        for one in self.declarations:
            if one.is_public:
                self.public[one.qualified].append(one)

    def promised(self) -> list[Declaration]:
        hidden = tuple(f"{one.qualified}::" for one in self.declarations if not one.is_public)
        return [
            one
            for one in self.declarations
            if one.is_public and "__anon" not in one.qualified and not f"{one.scope}::".startswith(hidden)
        ]

    def reaches(self, header: str, other: str) -> bool:
        seen, waiting = {header}, [header]
        while waiting and other not in seen:
            found = self.includes.get(waiting.pop(), set()) - seen
            seen |= found
            waiting += found
        return other in seen

    def look_up(self, name: str, user: Declaration) -> list[str]:
        """The qualified name that `user` refers to: the innermost one, if there is any."""
        parts = user.scope.split("::")
        candidates = ("::".join([*parts[:depth], name]) for depth in range(len(parts), -1, -1))
        return [one for one in candidates if one in self.public and one != user.qualified][:1]

    def homes(self, scope: str) -> set[str]:
        """The scopes that may declare the members of `scope`: itself, its bases, and what it is an alias of."""
        outer, _, name = scope.rpartition("::")
        found = {f"{home}::{name}" for home in self.homes(outer)} if outer else {scope}
        waiting = list(found)
        while waiting:
            for one in self.public.get(waiting.pop(), []):
                targets = {target for borrowed in one.borrows for target in self.look_up(borrowed, one)} - found
                found |= targets
                waiting += targets
        return found

    def provides(self, released: Declaration) -> bool:
        is_constructor = released.scope.endswith(f"::{released.name}")
        if released.name.startswith("~") or (is_constructor and released.parameters == 0):  # they may be implicit
            return True
        return any(
            (one.parameters is None or one.parameters >= (released.parameters or 0))
            and self.reaches(released.header, one.header)
            for home in self.homes(released.scope)
            for one in self.public.get(f"{home}::{home.split('::')[-1] if is_constructor else released.name}", [])
        )


def released_package(root: Path, release: str) -> Package:
    """Has every header of the release's recorded listing, or fails."""
    listing = (root / "tests/system/release/data" / release / "package.txt").read_text()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        archive = subprocess.check_output(["git", "archive", RELEASES[release], "*.hpp", "cmake"], cwd=root)
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        for public in folder.glob("include/troupe/*.hpp"):
            public.rename(folder / public.name)
        for moves in folder.glob("cmake/moved_headers.txt"):
            for old, *replacements in map(str.split, re.findall(r"^[^#\n].*", moves.read_text(), re.M)):
                (folder / old).parent.mkdir(parents=True, exist_ok=True)
                (folder / old).write_text("".join(f'#include "{one}"\n' for one in replacements))
        return Package(folder, set(re.findall(r"^file include/troupe/(.+)$", listing, re.M)))


def current_package(root: Path, build: str) -> Package:
    with tempfile.TemporaryDirectory() as folder:
        places = [f"-Dsource={root}", f"-Dforwarding={root / build}/forwarding", f"-Ddestination={folder}"]
        subprocess.check_output(["cmake", *places, "-P", "cmake/install_headers.cmake"], cwd=root)
        return Package(Path(folder), {str(path.relative_to(folder)) for path in Path(folder).rglob("*.hpp")})


def main() -> int:
    root = Path(__file__).resolve().parents[1]
    current = current_package(root, sys.argv[1] if sys.argv[1:] else "build/release")
    releases = {release: released_package(root, release) for release in RELEASES}
    promised = {
        one: release
        for release, package in releases.items()
        for one in package.promised()
        if release >= LAST_WITH_REMOVALS or releases[LAST_WITH_REMOVALS].provides(one)
    }
    gone = [one for one in promised if not current.provides(one)]
    for one in gone:
        print(f"{one.header}: {one.qualified} of {promised[one]} is gone from this header, or has fewer parameters")
    moved = set((root / "cmake/moved_headers.txt").read_text().split())
    added = sorted(header for header in current.headers - releases[max(RELEASES)].headers - moved if "/" in header)
    for header in added:
        print(f"{header}: this internal header would be installed; include it only from files that are not")
    return 1 if gone or added or not all(package.declarations for package in releases.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
