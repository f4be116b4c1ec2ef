"""The raw results of `make compare`, which are saved after each round of runs."""

import dataclasses
import json
import pathlib
import statistics
from typing import Any

import rows
import verdict
from rows import Row
from variants import AGAINST_BASELINE, VARIANTS

HIGHER_IS_BETTER = ("mb_s", "warm_mb_s")

Entries = dict[str, dict[str, list[float]]]  # The runs of one row, by variant and figure.
Pair = tuple[str, str]  # Two variants: ours and theirs.


@dataclasses.dataclass
class Measured:
    """One row, or one round of it."""

    runs: Entries
    round_s: dict[str, float]  # What the last round took, by variant.
    peak_mb: dict[str, float] = dataclasses.field(default_factory=dict)  # By system, at the end of the first round.
    build: str = ""  # Identifies the programs of Troupe and the baseline.

    def count(self, variant: str) -> int:
        return max(map(len, self.runs.get(variant, {}).values()), default=0)

    def add(self, more: Measured) -> None:
        self.round_s |= more.round_s
        for variant, figures in more.runs.items():
            for key, values in figures.items():
                self.runs[variant][key] += values


@dataclasses.dataclass
class Results:
    setup: dict[str, Any]  # The machine, the versions and the lengths of the runs.
    rows: dict[str, Measured] = dataclasses.field(default_factory=dict)
    disk: list[dict[str, float]] = dataclasses.field(default_factory=list)
    start_s: dict[str, float] = dataclasses.field(default_factory=dict)  # What it took to prepare each section.

    @classmethod
    def load(cls, path: pathlib.Path) -> Results:
        try:
            saved = cls(**json.loads(path.read_text()))
            saved.rows = {name: Measured(**fields) for name, fields in saved.rows.items()}
        except (OSError, ValueError, TypeError) as error:
            raise ValueError(f"cannot read the results in {path}: {error}") from None
        return saved

    def save(self, path: pathlib.Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        unfinished = path.with_suffix(".part")
        unfinished.write_text(json.dumps(dataclasses.asdict(self), indent=1))
        unfinished.replace(path)

    def entries(self, row: Row) -> Entries:
        """Includes the variants that share the figures of another."""
        found = self.rows[row.name].runs if row.name in self.rows else {}
        if row is rows.MEMORY:  # Its section may have been measured in several processes.
            found = {variant: {"rss_mb": [self.peak_mb(row.section, VARIANTS[variant].system)]} for variant in found}
        return found | {variant: found[other] for variant, other in row.shares.items() if other in found}

    def peak_mb(self, section: str, system: str) -> float:
        names = [row.name for row in rows.ROWS if row.section == section and row.name in self.rows]
        return max(self.rows[name].peak_mb.get(system, 0) for name in names)

    def missing(self, wanted: list[Row]) -> list[Row]:
        return [row for row in wanted if not set(self.entries(row)) >= set(row.variants)]

    def has(self, row: Row, pair: Pair) -> bool:
        return set(self.entries(row)) >= set(pair)

    def interval(self, row: Row, key: str, pair: Pair) -> verdict.Interval:
        ours, theirs = (self.entries(row)[variant][key] for variant in pair)
        if row.runs:  # The row has too few runs for an interval, so its ratio is taken as it is.
            ratio = verdict.quotient(statistics.median(ours), statistics.median(theirs))
            return verdict.Interval(ratio, ratio)
        return verdict.interval(ours, theirs)

    def judge(self, row: Row, key: str, pair: Pair) -> verdict.Verdict:
        judge = verdict.judge_regression if pair == AGAINST_BASELINE else verdict.judge
        return judge(self.interval(row, key, pair), key in HIGHER_IS_BETTER)
