"""What the compiler says about mistakes in a project outside the checkout: compile_errors.py [CMAKE_OPTION...]. The
options say where Troupe is installed. CMake treats its headers as system headers, whose warnings are hidden."""

import pathlib
import re
import shutil
import sys
import tempfile

import report
from commands import run
from report import check, check_contains, check_equal

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(mistakes LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
find_package(troupe REQUIRED)
add_executable(mistakes main.cpp)
target_compile_options(mistakes PRIVATE -Wall -Wextra)
target_link_libraries(mistakes PRIVATE troupe::troupe)
"""
HANDLER_ERRORS = [
    "this type has no codec",
    "a handler needs a public",
    "an entity needs a default constructor",
    "does not take this message",
    "a task is a function",
    "returns a type without a codec",
    *2 * ["key_of() is never called: declare"],
    *2 * ["time_of() is never called: declare"],
    *2 * ["migrate() is never called: declare"],
    "expired() is never called: declare",
    "closed() is never called: declare",
]
CAF_ERRORS = [
    *3 * ["write `CAF_ALLOW_UNSAFE_MESSAGE_TYPE(T)` after T"],
    "must name the types of its parameters",
    *2 * ["needs `caf::behavior f(caf::event_based_actor*, ARGUMENTS...)`"],
    "For a CAF actor, write `add(name, troupe::actor_handler(f))`",
]
LINES_PER_ERROR_MAX = 20
CMAKE_OPTIONS = sys.argv[1:]
cases = report.Cases("compile errors")


def check_errors(source, expected):
    """Returns the compiler's output."""
    with tempfile.TemporaryDirectory() as folder:
        shutil.copy(pathlib.Path(__file__).with_name("mistakes") / source, f"{folder}/main.cpp")
        pathlib.Path(folder, "CMakeLists.txt").write_text(PROJECT)
        run("cmake", "-S", folder, "-B", f"{folder}/build", "-G", "Ninja", *CMAKE_OPTIONS, deadline_s=120)
        output = run("cmake", "--build", f"{folder}/build", code=1, deadline_s=180).out
    errors = [line for line in output.splitlines() if ": error: " in line]
    check_equal(len(errors), len(expected), f"the number of errors in {output}")
    for text in expected:
        check_equal(sum(text in line for line in errors), expected.count(text), f"errors with '{text}' in {output}")
    check_equal(output.count(": warning: "), 0, f"the number of warnings in {output}")
    check(output.count("\n") <= LINES_PER_ERROR_MAX * len(expected), f"the errors are too long: {output}")
    return output


@cases.case
def each_mistake_in_a_handler_gets_one_error_that_says_what_to_write():
    check_errors("handlers.cpp.in", HANDLER_ERRORS)


@cases.case
def each_mistake_in_a_caf_actor_gets_one_error_that_names_its_cause():
    output = check_errors("caf_actors.cpp.in", CAF_ERRORS)
    for name in ("tick", "total"):
        check(re.search(rf"message_element<{name}>", output), f"the type {name} is not named in {output}")
    check_contains(output, "has_auto_parameters")


if __name__ == "__main__":
    del sys.argv[1:]  # they are not names of cases
    sys.exit(cases.run())
