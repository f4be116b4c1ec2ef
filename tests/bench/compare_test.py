"""The verdicts, the schedule and the tables of `make compare`, without a broker."""

import contextlib
import io
import itertools
import os
import pathlib
import random
import shutil
import statistics

import baseline
import compare
import node
import process
import rows
import table
import verdict
from report import Cases, check, check_contains, check_equal, main
from results import Measured, Results
from schedule import Schedule
from variants import VARIANTS
from verdict import Verdict

cases = Cases("compare")
ROWS = {row.name: row for row in rows.ROWS}
SETUP = {"machine": "a machine", "kafka": "4", "librdkafka": "2", **compare.STANDARD}
TIGHT, WIDE = (0.99, 1, 1.01), (0.5, 1, 2)
START_S, TURN_S = 60, 10


def judged(ours, theirs, higher_is_better=True):
    return verdict.judge(verdict.interval(ours, theirs), higher_is_better)


def around(median, factors=TIGHT):
    return [median * factor for factor in factors]


def measured(row, **runs):
    """Every figure of a variant gets the same runs."""
    entries = {name.replace("_", "-"): {key: list(values) for key in row.shown} for name, values in runs.items()}
    peaks = {VARIANTS[name].system: figures[row.shown[0]][0] for name, figures in entries.items()}
    return Measured(entries, dict.fromkeys(entries, TURN_S), peaks)


class VirtualTestbed:
    """All variants are even, but those in `noisy`, by row, never get a narrow interval."""

    def __init__(self, noisy=None, failing=(), failing_section=None):
        self.noisy, self.failing, self.failing_section = noisy or {}, failing, failing_section
        self.section, self.time, self.rounds, self.starts = None, 0, [], []

    def prepare(self, row):
        if row.section != self.section:
            self.section = None
            self.starts.append(row.section)
            self.time += START_S
            check(row.section != self.failing_section, "no start")
            self.section = row.section

    def measure(self, row, variants, round_number):
        check(row.name not in self.failing, "no run")
        variants = variants or [name for name in VARIANTS if row.runs_on(name)]
        self.time += TURN_S * len(variants)
        self.rounds.append((row.name, round_number, set(variants)))
        noisy = self.noisy.get(row.name, ())
        return measured(row, **{name: around(100, WIDE if name in noisy else TIGHT) for name in variants})


def scheduled(testbed, budget_s, selected=rows.ROWS, results=None):
    """Returns the schedule, and the number of rows at each save."""
    results, saves = results or Results(SETUP), []
    schedule = Schedule(testbed, results, lambda: saves.append(len(results.rows)), 15, budget_s, lambda: testbed.time)
    with contextlib.redirect_stderr(io.StringIO()):
        schedule.first_rounds(selected)
        schedule.more_rounds(selected)
    return schedule, saves


def first_rounds_s():
    testbed = VirtualTestbed()
    scheduled(testbed, 0)
    return testbed.time


def complete_results():
    return scheduled(VirtualTestbed(), 0)[0].results


def table_cells(text):
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in text.splitlines() if line.startswith("|")][2:]


@cases.case
def the_interval_trims_as_many_ratios_as_all_orders_of_the_runs_allow():
    for ours, theirs in itertools.product(range(1, 7), repeat=2):
        orders = itertools.combinations(range(ours + theirs), ours)
        wins = [sum(places) - sum(range(ours)) for places in orders]
        rare = [most for most in wins if 20 * sum(one <= most for one in wins) <= len(wins)]
        check_equal(verdict.trimmed_ratios(ours, theirs), max(rare, default=None), f"{ours} and {theirs} runs")


@cases.case
def each_verdict_has_its_zone():
    check_equal(verdict.interval([2, 4, 8], [1, 2, 4]), (0.5, 8), "three runs span their ranges")
    check_equal(judged(around(108), around(100)), Verdict.BETTER, "a higher rate")
    check_equal(judged(around(108), around(100), higher_is_better=False), Verdict.WORSE, "a higher latency")
    check_equal(judged(around(100), around(108)), Verdict.WORSE, "a lower rate")
    check_equal(judged(around(104), around(100)), Verdict.EVEN, "a small difference")
    check_equal(judged([420, 528, 700], [680, 869, 1080]), Verdict.UNDECIDED, "wide ranges that overlap")
    check_equal(judged([1, 1], [9, 9]), Verdict.UNDECIDED, "two runs")
    check_equal(judged([0, 0, 0], [0, 0, 0]), Verdict.EVEN, "figures of zero")


@cases.case
def even_never_stands_for_distant_medians():
    noise, evens = random.Random(1), 0
    for _ in range(500):
        count, factor, sigma = noise.randint(3, 15), noise.uniform(0.6, 1.6), noise.uniform(0, 0.3)
        ours, theirs = ([scale * noise.lognormvariate(0, sigma) for _ in range(count)] for scale in (factor, 1))
        if judged(ours, theirs) is Verdict.EVEN:
            evens += 1
            check(1 / 1.15 <= statistics.median(ours) / statistics.median(theirs) <= 1.15, f"{ours} and {theirs}")
    check(evens > 10, f"only {evens} were even")


@cases.case
def more_runs_decide_every_ratio_despite_outliers():
    noise = random.Random(2)
    for factor in (0.67, 0.87, 0.95, 1, 1.05, 1.1, 1.15, 1.33):
        ours, theirs = ([scale * noise.lognormvariate(0, 0.1) for _ in range(60)] for scale in (factor, 1))
        ours[:2] = 0.01, 100
        check_equal(judged(ours[:3], theirs[:3]), Verdict.UNDECIDED, f"three runs at {factor}")
        check(judged(ours, theirs) is not Verdict.UNDECIDED, f"{factor} stays undecided")


@cases.case
def every_row_gets_its_first_round_without_any_budget():
    testbed = VirtualTestbed({"lean": ["kafka"]})
    schedule, saves = scheduled(testbed, 0)
    check_equal(sorted((name, number) for name, number, _ in testbed.rounds), [(n, 0) for n in sorted(ROWS)], "rounds")
    check_equal(len(testbed.starts), len({row.section for row in rows.ROWS}), "starts")
    check(set(saves) >= set(range(1, len(ROWS) + 1)), f"not saved after each row: {saves}")
    check_equal(schedule.results.missing(rows.ROWS), [], "missing rows")


@cases.case
def only_the_variants_of_undecided_ratios_run_again_up_to_the_limit():
    testbed = VirtualTestbed({"lean": ["kafka-synced"], "cloud-wide": ["baseline"], "replay": ["kafka"]})
    scheduled(testbed, 10**6)
    wanted = {
        "lean": {"troupe", "kafka-synced"},
        "cloud-wide": {"troupe", "baseline"},
        "replay": {"troupe", "troupe-cached", "kafka"},
    }
    extra = sorted(testbed.rounds[len(ROWS) :], key=lambda one: one[:2])
    check_equal(extra, [(name, n, wanted[name]) for name in sorted(wanted) for n in range(1, 5)], "extra rounds")


@cases.case
def extra_rounds_use_the_budget_and_end_within_it():
    first_s = first_rounds_s()
    for spare_s in range(0, 1000, 90):  # With 1,080, every row would reach the limit of runs.
        testbed = VirtualTestbed({name: ["kafka-synced"] for name in ROWS})
        scheduled(testbed, first_s + spare_s)
        unused_s = first_s + spare_s - testbed.time
        check(0 <= unused_s < START_S + 2 * TURN_S, f"{unused_s} of {spare_s} spare seconds were left")
    sections = {ROWS[name].section for name, number, _ in testbed.rounds if number}
    check(sections >= {"one-node", "one-volume", "three-nodes"}, f"only {sections} got extra rounds")


@cases.case
def a_failure_loses_no_other_row_and_no_saved_figure():
    schedule, _ = scheduled(VirtualTestbed(failing=["lean"], failing_section="three-nodes"), 10**6)
    failed = ["lean", "zones-0-latency", "zones-0-produce"]
    check_equal(sorted(row.name for row in schedule.failed), failed, "failed rows")
    check_equal([row.name for row in schedule.results.missing(rows.ROWS)], failed, "missing rows")
    scheduled(VirtualTestbed(), 0, rows.select(["lean", "three-nodes"]), schedule.results)
    scheduled(VirtualTestbed(failing=["lean"]), 0, rows.select(["lean"]), schedule.results)
    check_equal(schedule.results.missing(rows.ROWS), [], "missing rows after measuring them alone")


@cases.case
def saved_results_are_extended_or_set_aside():
    path = pathlib.Path(process.workdir("results")) / "results.json"
    saved = complete_results()
    for row in saved.rows.values():
        row.runs.pop("baseline", None)

    def extended(*flags, setup=SETUP, build=""):
        saved.save(path)
        return compare.results_to_extend(compare.arguments([f"--results={path}", *flags]), setup, build)

    check_equal(extended("--rows=lean"), saved, "a run of one row")
    check_equal(extended("--resume"), saved, "a resumed run")
    check_equal(extended("--rows=lean", setup=SETUP | {"seconds": 1}).rows, {}, "a run with other settings")
    check_equal(extended().rows, {}, "a whole run")
    check_equal(Results.load(next(path.parent.glob("results-*.json"))), saved, "the results that were set aside")
    for flags, build, cause in (([], "new", "another build"), (["--variants=troupe"], "", "leaves out kafka")):
        try:
            extended("--resume", *flags, build=build)
        except ValueError as error:
            check_contains(str(error), cause)
        else:
            check(False, f"resumed despite: {cause}")


@cases.case
def only_a_complete_standard_run_of_one_build_is_published():
    results, standard = complete_results(), compare.arguments([])
    check_equal(compare.obstacle_to_publishing(results, standard), None, "obstacle")
    for flag in ("--seconds=1", "--variants=troupe"):
        check_contains(compare.obstacle_to_publishing(results, compare.arguments([flag])), "other settings")
        check(compare.arguments([flag]).results != standard.results, f"{flag} would replace the manual's results")
    results.rows["lean"].build = "new"
    check_contains(compare.obstacle_to_publishing(results, standard), "different builds")
    del results.rows["lean"]
    check_contains(compare.obstacle_to_publishing(results, standard), "ROWS=lean")


@cases.case
def a_ratio_shows_its_value_and_its_verdict():
    row = ROWS["lean"]
    runs = {
        "kafka": around(100),
        "troupe": around(200),
        "troupe_cached": around(102),
        "kafka_synced": around(150, WIDE),
    }
    results = Results(SETUP, {row.name: measured(row, **runs)})
    defaults = table_cells(table.defaults_table([row], results))[0]
    check_equal(defaults[2:], ["100 ±1%", "200 ±1%", "2.00", "better"], "the defaults")
    others = table_cells(table.guarantees_table([row], results))[0]
    check_equal(others[2:], ["1.02, even", "1.33, undecided"], "equal guarantees")


@cases.case
def the_ratios_of_the_readme_follow_from_the_figures_beside_them():
    results, noise = complete_results(), random.Random(3)
    for row in rows.ROWS:
        scales = {name: noise.choice([0.8149, 1.054, 57.64, 1668.4]) for name in results.rows[row.name].runs}
        results.rows[row.name] = measured(row, **{name: around(scale) for name, scale in scales.items()})
    lines = table_cells(table.glance(rows.ROWS, results))
    check_equal(len(lines), len(table.HEADLINES), "lines")
    for _, unit, kafka, troupe, ratio, word in lines:
        value = float(troupe.replace(",", "")) / float(kafka.replace(",", ""))
        check(ratio in (f"{value:.2f}", f"{value:.2g}"), f"{troupe} / {kafka} is not {ratio}")
        check_equal("higher is better" in unit, unit.startswith("MB/s"), f"the direction of {unit}")
        is_better = (value > 1) == ("higher is better" in unit)
        check_equal(word, "even" if value == 1 else "better" if is_better else "worse", f"{ratio} for {unit}")


@cases.case
def peak_memory_covers_rows_that_another_process_served():
    results = complete_results()
    results.rows["lean"].peak_mb["troupe"] = 500
    results.rows["cloud-wide"].peak_mb["troupe"] = 900
    check_equal(results.entries(rows.MEMORY)["troupe-cached"], {"rss_mb": [500]}, "the peak")


@cases.case
def the_baseline_report_names_each_row():
    results = complete_results()
    results.rows["latency-1k"] = measured(ROWS["latency-1k"], troupe=around(120), baseline=around(100))
    results.rows["latency-20k"] = measured(ROWS["latency-20k"], troupe=[50, 80, 105], baseline=around(100))
    results.rows["lean"].runs["troupe"]["mb_s"] = around(80)
    results.rows["replay"].runs["troupe"]["mb_s"] = around(100, WIDE)
    report = baseline.report(rows.select(["latency-1k", "latency-20k", "lean", "replay", "fan-out", "memory"]), results)
    wanted = [
        "SLOWER: latency-1k, lean",
        "undecided: replay",
        "not slower: latency-20k, fan-out",
        "not compared: memory",
    ]
    check_equal(report.splitlines()[-4:], wanted, "the summary")
    check_equal(baseline.report([rows.MEMORY], results), "", "the report without a baseline")


@cases.case
def the_pages_leave_out_the_baseline_and_name_missing_rows():
    root, results = pathlib.Path(process.workdir("pages")), complete_results()
    (root / "docs").mkdir()
    for page in ("README.md", "docs/performance.md"):
        shutil.copy(node.ROOT / page, root / page)
    del results.rows["lean"]
    table.write_tables(root, rows.ROWS, results)
    page = (root / "docs/performance.md").read_text()
    check_contains(page, "Machine: a machine.", f"Not measured: {ROWS['lean'].title}.", ROWS["cloud-producers"].title)
    check("baseline" not in page.split(table.BEGIN)[1].split(table.END)[0].lower(), "the page shows the baseline")
    check_contains((root / "README.md").read_text(), table.glance(rows.ROWS, results), "## Source layout")


if __name__ == "__main__":
    for variable in ("ROWS", "SYSTEMS", "VARIANTS", "RUNS", "RUN_SECONDS", "RESULTS", "RESUME"):
        os.environ.pop(variable, None)
    main(cases)
