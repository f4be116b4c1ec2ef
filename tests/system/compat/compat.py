"""Runs every test of librdkafka's suite that uses a broker, except those in excluded.tsv, and updates tests/compatibility.md.

TROUPE_PEER=kafka runs them against Apache Kafka instead, without the TLS and SASL tests. Logs are in build/compat.
"""
import argparse
import collections
import concurrent.futures
import itertools
import json
import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
import node
import sandbox
import suite_build
import suite_process
import suite_setups

PAGE = node.ROOT / "tests/compatibility.md"
EXCLUDED = [line.split("\t") for line in pathlib.Path(__file__).with_name("excluded.tsv").read_text().splitlines() if not line.startswith("#")]
# In 2.0.2, an early subtest of 0081 fails on Kafka too and would hide these.
OLD_ADMIN_SUBTESTS = ("ConsumerGroupOffsets", "CreatePartitions", "DeleteGroups", "DeleteRecords", "DescribeConfigs:", "DescribeConsumerGroups",
                      "ListConsumerGroups")
CLUSTERS_MAX = 2  # at a time
Run = collections.namedtuple("Run", "version protocol nodes")


def tests_of(run, source):
    excluded = tuple(prefix for prefix, version, protocol, _ in EXCLUDED if version in ("*", run.version) and protocol in ("*", run.protocol))
    names = [name for name in suite_build.broker_tests(source) if not name.startswith(excluded) and suite_setups.can_run(name, run.nodes)]
    if run.version == "2.0.2":
        names.remove("0081_admin")
        names += [f"0081_admin {part}" for part in OLD_ADMIN_SUBTESTS]
    # Share consumers have a protocol of their own, so one run covers them.
    return [name for name in names if run.protocol == "classic" or "_share_" not in name]


def run_job(job):
    results = suite_process.run(job)
    for name, result in results.items():
        print(f"  {job.out.name} {name:40} {result.state:8} {result.seconds:6.1f} s  {result.note}", flush=True)
    return results


def run_tests(run, source, out, names, parallel):
    """On fresh clusters, each of which stops after its last test. The later tests take longest, so they start first."""
    processes = collections.defaultdict(lambda: collections.defaultdict(list))
    for name in sorted(names, reverse=True):
        processes[suite_setups.setup_of(name)][name[:4], name.partition(" ")[2]].append(name)

    def run_setup(name):
        with suite_setups.started(name, run.nodes) as setup, concurrent.futures.ThreadPoolExecutor(parallel) as tests:
            jobs = [suite_process.Job(source, out, setup, run.protocol, group) for group in processes[name].values()]
            return collections.ChainMap(*tests.map(run_job, jobs))
    with concurrent.futures.ThreadPoolExecutor(min(parallel, CLUSTERS_MAX)) as setups:
        return dict(collections.ChainMap(*setups.map(run_setup, processes)))


def outcomes_of(run, source, out, names, options):
    """Several tests have tight time limits, so one that fails beside others is run again alone."""
    first = run_tests(run, source, out, names, options.jobs)
    outcomes = {name: "passed" if result.state == "PASS" else "failed" for name, result in first.items()}
    failed = [name for name in names if outcomes[name] == "failed" and not options.no_retry]
    again = run_tests(run, source, out / "again", failed, 1)
    return outcomes | {name: "retried" for name, result in again.items() if result.state == "PASS"}


def write_tables(run, outcomes):
    """Replaces the row of this run and keeps those of the others."""
    def listed(wanted):
        return ", ".join(sorted({name[:4] for name, outcome in outcomes.items() if outcome == wanted})) or "none"
    before, old, after = re.fullmatch(r"(?s)(.*`make compat` -->\n)(.*)(<!-- end of suite.*)", PAGE.read_text()).groups()
    key = f"| {run.version} | {run.protocol} | {run.nodes} |"
    rows = [row for row in re.findall(r"(?m)^\| \d\.\d.*", old) if not row.startswith(key)]
    rows.append(f"{key} {sum(outcome != 'failed' for outcome in outcomes.values())} of {len(outcomes)} | {listed('retried')} | {listed('failed')} |")
    lines = ["| librdkafka | Group protocol | Nodes | Passed | Of these, on a retry | Failed |", "|---|---|---|---|---|---|", *sorted(rows), "",
             "| Not run | librdkafka | Group protocol | Reason |", "|---|---|---|---|"]
    for rest, entries in itertools.groupby(EXCLUDED, lambda entry: entry[1:]):
        lines.append(f"| {', '.join(f'`{entry[0]}*`' for entry in entries)} | {' | '.join(rest).replace('*', 'any')} |")
    PAGE.write_text(before + "\n".join(lines) + "\n" + after)


def measure(run, options):
    """The outcomes of the chosen tests. They add to the stored ones; the table changes once every test has one."""
    source = suite_build.built(run.version)
    suite_build.compile_java_producer(source)
    out = suite_build.CACHE / f"{node.PEER}-{run.version}-{run.protocol}-{run.nodes}"
    names = tests_of(run, source)
    outcomes = outcomes_of(run, source, out, [name for name in names if name.startswith(tuple(options.tests))], options)
    stored = pathlib.Path(f"{out}.json")
    known = (json.loads(stored.read_text()) if stored.exists() else {}) | outcomes
    stored.write_text(json.dumps(known, indent=1))
    if node.PEER == "troupe" and known.keys() >= set(names):
        write_tables(run, {name: known[name] for name in names})
    return outcomes


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name, default in (("versions", "2.0.2,2.15.0"), ("protocols", "classic,consumer"), ("nodes", "1,3"), ("tests", "")):
        parser.add_argument(f"--{name}", default=os.environ.get(name.upper()) or default, type=lambda text: text.split(","),
                            help=f"separated by commas; default: {default or 'all'}")
    parser.add_argument("--jobs", type=int, default=8, help="tests at a time on a cluster; they mostly sleep")
    parser.add_argument("--no-retry", action="store_true", help="do not run failed tests again")
    options = parser.parse_args()
    passed, failed = 0, []
    for run in itertools.starmap(Run, itertools.product(options.versions, options.protocols, map(int, options.nodes))):
        if (run.version, run.protocol) != ("2.0.2", "consumer"):
            outcomes = measure(run, options)
            passed += sum(outcome != "failed" for outcome in outcomes.values())
            failed += [f"  FAILED: {name} in {run}" for name, outcome in outcomes.items() if outcome == "failed"]
    print(*failed, f"{passed} passed, {len(failed)} failed", sep="\n")
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sandbox.enter()
    sys.exit(main())
