"""Named cases, with a line for each and a verdict that a machine can read."""
import os
import sys
import threading
import time
import traceback

import process


class Skip(Exception):
    """The machine lacks what the case needs; says what."""


class Cases:
    def __init__(self, title):
        self.title, self.cases, self.rows = title, [], []
        self.in_background = set()

    def case(self, function):
        """Decorator: registers a case named after the function, described by its docstring."""
        self.cases.append(function)
        return function

    def background(self, function):
        """Decorator: a case that runs beside the others. It must have nodes of its own, and mostly wait for a timer."""
        self.in_background.add(function)
        return self.case(function)

    def add(self, name, function):
        """Registers a generated case."""
        function.__name__ = name
        self.case(function)

    def run(self, *args, only=()):
        chosen = [c for c in self.cases if not only or any(word in c.__name__ for word in only)]
        threads = [threading.Thread(target=self._run, args=(c, args), daemon=True) for c in chosen if c in self.in_background]
        for thread in threads:
            thread.start()
        for case in chosen:
            if case not in self.in_background:
                self._run(case, args)
        for thread in threads:
            thread.join()
        check(len(self.rows) >= len(chosen), "a background case ended without a result")
        return self.finish()

    def _run(self, case, args):
        began = time.monotonic()
        try:
            note = case(*args) or ""
            result = "ok"
        except Skip as skip:
            result, note = "SKIPPED", str(skip)
        except Exception as error:  # every failure becomes a row; the trace goes to stderr
            traceback.print_exc()
            result, note = "FAILED", f"{type(error).__name__}: {error}"
        self.row(case.__name__, result, time.monotonic() - began, note)

    def row(self, name, result, seconds, note=""):
        note = " ".join(str(note).split())
        self.rows.append((name, result, seconds, note))
        print(f"{result:8} {self.title}/{name}  {seconds:.1f} s  {note[:300]}\n", end="", flush=True)

    def finish(self):
        """Prints the summary; 0 if all passed, 1 if any failed or none ran."""
        count = lambda what: sum(r[1] == what for r in self.rows)
        for name, result, _, note in self.rows:
            if result != "ok":
                print(f"  {result}: {name}: {note}")
        print(f"{count('ok')} passed, {count('FAILED')} failed, {count('SKIPPED')} skipped", flush=True)
        return 0 if count("ok") and not count("FAILED") else 1


def check(condition, message):
    if not condition:
        raise AssertionError(message)


def check_benchmark(condition, message):
    """An upper bound on wall time holds only on an idle machine, so only `make timing` applies it."""
    check(condition or "TROUPE_TEST_TIMING" not in os.environ, message)


def check_equal(got, want, what):
    if got != want:
        raise AssertionError(f"{what}: got {str(got)[:600]!r}, want {str(want)[:600]!r}")


def expect(read, wanted, what, deadline_s=90):
    """Waits until read() returns `wanted`. A failure shows what it returned instead."""
    try:
        process.wait_until(lambda: read() == wanted, deadline_s, what, step_s=0.1)
    except process.DeadlineExceeded:
        check_equal(read(), wanted, what)


def check_contains(text, *parts):
    for part in parts:
        check(part in text, f"no {part!r} in: {text[-2500:]}")


def main(cases, *args):
    sys.exit(cases.run(*args, only=sys.argv[1:]))
