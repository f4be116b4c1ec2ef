"""Runs the previous release's guides and tutorial, unedited, against the programs and the package of build/release.

previous_tests.py JOBS [REGEX]

previous_exceptions.toml lists the cases that must fail, each with its reason.
"""

import os
import re
import shutil
import subprocess
import sys
import tomllib
from xml.etree import ElementTree

import released
from commands import ROOT, run

EXCEPTIONS = tomllib.loads(released.EXCEPTIONS.read_text())
# The release's tests that follow pages of its user docs.
GUIDES = (
    "hosts/runbooks",
    "manual/commands",
    "manual/disasters",
    "manual/links",
    "manual/readme",
    "manual/samples",
    "manual/scripts",
    "manual/use_cases",
    "migration/guide",
    "package/tutorial",
    "schema_tools/manual",
    "security/procedures",
    "topology/try",
)
SOURCE = ROOT / "build/previous"
BUILD = SOURCE / "build/release"


def prepare():
    """Configures the release without building it, and puts today's programs and package into its build directory."""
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
    run("cmake", "--install", current, "--prefix", BUILD / "tests/system/package/prefix", deadline_s=300)


def differences(test):
    """Between the failed cases of one CTest result and those that are listed."""
    name, output = test.get("name"), test.findtext("system-out", "")
    failed = set(re.findall(r"^  FAILED: (\S+):", output, re.M))
    listed = set(EXCEPTIONS.get("failing", {}).get(name, {}))
    if test.get("status") == "fail" and not failed:
        return [f"{name} failed outside its cases"]
    return [
        f"{name}: {case} {'failed' if case in failed else 'is listed, but did not fail'}" for case in failed ^ listed
    ]


def main(jobs, pattern=""):
    prepare()
    names = [name for name in GUIDES if re.search(pattern, name)]
    results = BUILD / "results.xml"
    options = ["--output-on-failure", "--output-junit", results, "--test-output-truncation", "head"]
    options += ["--fixture-exclude-setup", "installed"]  # it would replace today's package
    subprocess.run(["ctest", "-j", jobs, "-R", f"^({'|'.join(names)})$", *options], cwd=BUILD, check=False)
    found = [differences(test) for test in ElementTree.parse(results).iter("testcase")]
    print("\nApart from the listed exceptions:", *(line for lines in found for line in lines), sep="\n")
    print(f"{found.count([])} passed, {len(names) - found.count([])} failed")
    return 0 if names and found.count([]) == len(names) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
