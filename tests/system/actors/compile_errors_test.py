"""What the compiler says about mistakes in a handler."""

import pathlib
import sys

import report
from commands import BINARY, ROOT, run
from report import check_contains, check_equal

SOURCE = pathlib.Path(__file__).with_name("mistakes.cpp.in")
ERRORS = [
    "this type has no codec",
    "a handler needs a public",
    "an entity needs a default constructor",
    "does not take this message",
    "a task is a function",
]
WARNINGS = [
    "returns a type without a codec",
    "key_of() repartitions this actor",
    "time_of() is taken as milliseconds",
    "migrate() is never called",
    "key_of() is never called",
    "time_of() is never called",
]
cases = report.Cases("compile errors")


@cases.case
def each_mistake_gets_one_line_that_says_what_to_write():
    includes = [f"-I{folder}" for folder in (ROOT, ROOT / "include", pathlib.Path(BINARY).parent / "forwarding")]
    output = run("c++", "-std=c++20", "-fsyntax-only", *includes, "-x", "c++", SOURCE, code=1, deadline_s=120).err
    for kind, texts in {"error": ERRORS, "warning": WARNINGS}.items():
        lines = [line for line in output.splitlines() if f": {kind}: " in line]
        check_equal(len(lines), len(texts), f"the number of {kind}s in {output}")
        for text in texts:
            check_contains("\n".join(lines), text)


if __name__ == "__main__":
    sys.exit(cases.run())
