"""Fails if a public class, member or function of a header that 0.3.0 installed is no longer declared.

It compares names, and the number of a function's parameters, as ctags finds them. Needs the git history.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

RELEASE = "e3acb34"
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


def main() -> int:
    root = Path(__file__).resolve().parents[1]
    with tempfile.TemporaryDirectory() as folder:
        old = Path(folder)
        archive = subprocess.run(["git", "archive", RELEASE, *FOLDERS], cwd=root, check=True, stdout=subprocess.PIPE)
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        installed = (root / "cmake/released_headers.txt").read_text().splitlines()
        installed += [str(path.relative_to(old)) for path in old.glob("include/**/*.hpp")]
        released = declarations(old, [path for path in installed if (old / path).is_file()])
    headers = [str(path.relative_to(root)) for top in FOLDERS for path in (root / top).rglob("*.hpp")]
    gone = missing(released, declarations(root, headers))
    for one in gone:
        print(f"{one.path}: {one.scope}::{one.name} was released, and is gone or has fewer parameters")
    return 1 if gone or not released else 0


if __name__ == "__main__":
    sys.exit(main())
