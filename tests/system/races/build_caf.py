"""Builds CAF's libraries with the thread sanitizer, once, in build/tsan-caf.

The sanitizer cannot see the atomic operations inside Debian's build, and would take every message for a race.
"""

import node
import packages
from commands import run

FOLDER = node.ROOT / "build/tsan-caf"
COMPILE = ["clang++-22", "-std=c++14", "-O1", "-g1", "-w", "-fsanitize=thread", "-fPIC", "-shared"]


def build(name):
    # The macros of ripemd_160.cpp would break the files after it.
    sources = sorted((FOLDER / name / "src").rglob("*.cpp"), key=lambda one: (one.stem == "ripemd_160", one))
    alone = [one for one in sources if one.stem == "native_socket"]  # it repeats a local name of another file
    unit = FOLDER / f"{name}.cpp"
    unit.write_text("".join(f'#include "{one}"\n' for one in sources if one not in alone))
    run(*COMPILE, unit, *alone, "-o", FOLDER / f"{name}.so", deadline_s=1800)


if __name__ == "__main__":
    missing = [name for name in ("libcaf_core", "libcaf_io") if not (FOLDER / f"{name}.so").exists()]
    if missing:
        print("building CAF with the thread sanitizer, once", flush=True)
        run("tar", "-xf", packages.debian_source("actor-framework", FOLDER), "-C", FOLDER, "--strip-components=1")
    for library in missing:
        build(library)
