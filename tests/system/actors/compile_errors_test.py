"""What the compiler says about mistakes in a handler."""

import pathlib
import sys

import report
from commands import ROOT, run
from report import check_equal

SOURCE = pathlib.Path(__file__).with_name("mistakes.cpp.in")
ERRORS = [
    "this type has no codec",
    "a handler needs a public",
    "an entity needs a default constructor",
    "does not take this message",
    "a task is a function",
    "returns a type without a codec",
    "or rename key_of()",
    "or rename key_of()",
    "or rename time_of()",
    "or rename time_of()",
    "or rename migrate()",
]
cases = report.Cases("compile errors")


@cases.case
def each_mistake_gets_one_line_that_says_what_to_write():
    includes = [f"-I{folder}" for folder in (ROOT, ROOT / "include")]
    output = run("c++", "-std=c++20", "-fsyntax-only", *includes, "-x", "c++", SOURCE, code=1, deadline_s=120).err
    errors = [line for line in output.splitlines() if ": error: " in line]
    check_equal(len(errors), len(ERRORS), f"the number of errors in {output}")
    for text in ERRORS:
        check_equal(sum(text in line for line in errors), ERRORS.count(text), f"errors with '{text}' in {output}")
    check_equal(output.count(": warning: "), 0, f"the number of warnings in {output}")


if __name__ == "__main__":
    sys.exit(cases.run())
