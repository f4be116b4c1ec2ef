"""Runs the previous release's system tests and guides, unedited, against the programs in build/release.

previous_tests.py JOBS [REGEX]

previous_exceptions.toml lists the tests that are not run and the cases that must fail, each with its reason.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from xml.etree import ElementTree

from commands import ROOT, run

EXCEPTIONS = tomllib.loads((ROOT / "tests/system/release/previous_exceptions.toml").read_text())
SOURCE = ROOT / "build/previous"
BUILD = SOURCE / "build/release"


def prepare():
    """Configures the release without building it, and links today's programs into its build directory."""
    shutil.rmtree(SOURCE, ignore_errors=True)
    run("git", "clone", "--shared", "--no-checkout", ROOT, SOURCE)
    run("git", "checkout", EXCEPTIONS["commit"], cwd=SOURCE, deadline_s=300)
    run("cmake", "--preset", "release", cwd=SOURCE, deadline_s=600)
    current = ROOT / "build/release"
    for pattern in "troupe", "examples/**/*", "tests/bench/*", "tests/system/*/*":
        for program in current.glob(pattern):
            link = BUILD / program.relative_to(current)
            if program.is_file() and os.access(program, os.X_OK) and link.parent.is_dir():
                link.symlink_to(program)


def system_tests():
    listing = json.loads(run("ctest", "--show-only=json-v1", cwd=BUILD).out)["tests"]
    return [one["name"] for one in listing if any("tests/system/" in word for word in one.get("command", []))]


def differences(test):
    """Between the failed cases of one CTest result and those that are listed."""
    name, output = test.get("name"), test.findtext("system-out", "")
    failed = set(re.findall(r"^  FAILED: (\S+):", output, re.M))
    listed = set(EXCEPTIONS["failing"].get(name, {}))
    if test.get("status") == "fail" and not failed:
        return [f"{name} failed outside its cases"]
    return [
        f"{name}: {case} {'failed' if case in failed else 'is listed, but did not fail'}" for case in failed ^ listed
    ]


def main(jobs, pattern=""):
    prepare()
    names = [name for name in system_tests() if name not in EXCEPTIONS["not_run"] and re.search(pattern, name)]
    results = BUILD / "results.xml"
    options = ["--output-on-failure", "--output-junit", results, "--test-output-truncation", "head"]
    subprocess.run(["ctest", "-j", jobs, "-R", f"^({'|'.join(names)})$", *options], cwd=BUILD, check=False)
    found = [differences(test) for test in ElementTree.parse(results).iter("testcase")]
    print("\nApart from the listed exceptions:", *(line for lines in found for line in lines), sep="\n")
    print(f"{found.count([])} passed, {len(names) - found.count([])} failed")
    return 0 if names and found.count([]) == len(names) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
