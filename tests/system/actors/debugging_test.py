"""The tools for a program's own actors: `try`, stack traces, and the program's version."""

import json
import os
import pathlib
import re
import resource
import signal
import sys

import node
import process
import report
from application import Application
from commands import run
from report import check, check_contains, check_equal

UNRULY = pathlib.Path(node.BINARY).parent / "tests/system/actors/unruly"
TOPOLOGY = """
[[topic]]
name = "in"
[[topic]]
name = "out"
[[actor]]
name = "tried"
type = "{}"
inputs = ["in"]
outputs = ["out"]
"""
cases = report.Cases("debugging")
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def try_sample(topology, lines, *flags, code=0):
    folder = pathlib.Path(process.workdir("try"))
    (folder / "t.toml").write_text(topology)
    (folder / "sample").write_text("".join(f"{line}\n" for line in lines))
    return run(UNRULY, "try", folder / "t.toml", folder / "sample", "-k", ":", *flags, code=code)


def rows_of(done, kind, name):
    rows = [json.loads(line) for line in done.out.splitlines()]
    return [(row["key"], row["value"]) for row in rows if row.get(kind) == name]


@cases.case
def try_runs_a_struct_and_shows_its_stores():
    done = try_sample(TOPOLOGY.format("unruly"), ["x:a", "x:throw", "x:b"], "--json", code=1)
    check_equal(rows_of(done, "topic", "out"), [("x", "1"), ("x", "2")], "the outputs")
    check_equal(rows_of(done, "state", "tried/counts"), [("x", "2")], "the store")
    check_equal(rows_of(done, "actor", "tried"), [("x", "throw")], "the failures")


@cases.case
def try_runs_a_caf_actor():
    done = try_sample(TOPOLOGY.format("fragile_actor"), ["x:a", "y:b"], "--json")
    check_equal(rows_of(done, "topic", "out"), [("x", "a"), ("y", "b")], "the outputs")


@cases.case
def try_says_why_it_skips_an_actor():
    more = '[[actor]]\nname = "source"\ntype = "unruly"\n[[actor]]\nname = "other"\ntype = "absent"\ninputs = ["in"]\n'
    done = try_sample(TOPOLOGY.format("unruly") + more, ["x:a"])
    check_contains(done.err, "skipping actor source, because it has no inputs")
    check_contains(done.err, "skipping actor other, because this program lacks the type absent")


@cases.case
def a_crash_in_try_names_the_line_and_the_calls():
    for kind in ("fragile", "fragile_actor"):
        done = try_sample(TOPOLOGY.format(kind), ["x:a", "x:boom"], code=-signal.SIGABRT)
        check(re.search(r"actor tried crashed the process with signal 6 at \S*sample:2", done.err), done.err)
        check(re.search(r"#\d+ crash_on_request\(troupe::message const&\)", done.err), done.err)


@cases.case
def a_broken_stack_does_not_hide_the_record():
    for value, calls in ("overflow", "#40 recurse(int)"), ("jump", "stack trace of the thread that got signal 11"):
        done = try_sample(TOPOLOGY.format("fragile"), [f"x:{value}"], code=-signal.SIGSEGV)
        check(re.search(r"crashed the process with signal 11 at \S*sample:1", done.err), done.err)
        check_contains(done.err, calls)


@cases.case
def a_crash_on_a_node_names_the_record_and_the_calls():
    for kind in ("fragile", "fragile_actor"):
        with Application(process.workdir(kind), UNRULY, 1, peers=False) as app:
            app.apply(TOPOLOGY.format(kind))
            app.await_actor("tried", "the start")
            app.produce("in", [("x", "a"), ("x", "boom")])
            process.wait_until(lambda app=app: not app.alive(), 60, "a crash", 0.1)
            log = app.members[0].log_text()
            check(re.search(r"signal 6 at in-\d+ offset 1\n.*#\d+ crash_on_request\(", log, re.S), log[-4000:])


@cases.case
def status_shows_each_release_during_a_rollout():
    check_equal(len(run(UNRULY, "version").out.splitlines()), 1, "the lines of a program without a version")
    os.environ["UNRULY_VERSION"] = "1.4"
    try:
        check_equal(run(UNRULY, "version").out.splitlines()[1], "program 1.4", "the program's version")
        check_equal(json.loads(run(UNRULY, "version", "--json").out)["program_version"], "1.4", "the same as JSON")
        with Application(process.workdir("rollout"), UNRULY) as app:

            def await_versions(expected):
                def versions():
                    status = app.run("status", "--json", code=None).rows
                    return [one.get("version") for one in status[0].get("programs", [])] if status else []

                process.wait_until(lambda: versions() == expected, 60, f"the versions {expected}", 0.2)

            await_versions(["1.4", "1.4", "1.4"])
            os.environ["UNRULY_VERSION"] = "1.5"
            app.members[2].stop()
            app.members[2].start()
            await_versions(["1.4", "1.4", "1.5"])
            text = app.run("status", code=None).out
            check(re.search(r"program +1\.4 on \S+, \S+\nprogram +1\.5 on \S+\n", text), text)
    finally:
        del os.environ["UNRULY_VERSION"]


if __name__ == "__main__":
    sys.exit(cases.run())
