"""A seeded model of both ends: rows of all common types change while nodes are killed and frozen, and PostgreSQL restarts.

                          +-> postgres_sink, upsert -> target      must equal the source
    source -> the topic --+-> postgres_sink, append -> history     must have each record once
                          +-> file_sink             -> files       likewise, and no file may ever change

A trigger notes every change of the source, and the topic must have those of each key once and in order.
A seed decides the changes and the faults, but not how they interleave with the nodes.
"""

import argparse
import collections
import concurrent.futures
import decimal
import functools
import gzip
import json
import pathlib
import random
import shutil
import signal
import sys
import time
import traceback

import cluster
import postgres
import process
import sandbox
from report import Cases, Skip, check, check_equal, expect

TEXTS = [
    "",
    " ",
    "plain",
    "it's",
    'a "b" \\ c',
    "tab\tline\nend\r",
    "ä€😀",
    "NULL",
    "\\N",
    "{1,2}",
    "17",
    "null",
    "\x01",
]
SAMPLES = {
    "smallint": ["0", "-32768", "32767"],
    "integer": ["7", "-2147483648", "2147483647"],
    "bigint": ["9007199254740993", "-9223372036854775808", "9223372036854775807"],
    "numeric": ["12.50", "-0.000000000000000000001", "123456789012345678901234567890.123456789", "NaN", "Infinity"],
    "numeric(10,2)": ["0", "99999999.99", "-1.5"],
    "real": ["0.1", "-3.4028235e38", "1e-45", "NaN", "-Infinity"],
    "double precision": ["0.1", "1.7976931348623157e308", "5e-324", "1e22", "Infinity"],
    "boolean": ["true", "false"],
    "text": TEXTS,
    "varchar(20)": TEXTS,
    "char(5)": ["", "ab", "abcde"],
    "bytea": ["", "\\x00ff5c22", "text"],
    "uuid": ["00000000-0000-0000-0000-000000000000", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
    "date": ["2026-01-31", "0001-01-01", "0044-03-15 BC", "12345-01-01", "infinity"],
    "time": ["00:00", "23:59:59.999999", "24:00"],
    "timetz": ["12:00+05:30", "00:00:00.5-08"],
    "timestamp": ["2026-01-31 12:00:00.123456", "1969-12-31 23:59:59", "0044-03-15 12:00 BC", "-infinity"],
    "timestamptz": ["2026-03-29 02:30:00.5+01", "1883-01-01 00:00-04:56", "0044-03-15 12:00+00 BC", "infinity"],
    "interval": ["0", "1 year 2 mons -3 days 04:05:06.789", "-1000000 hours"],
    "jsonb": ['{"a":{"b":[1,2.50,null]},"ä":"\\u00e9\\n"}', "[]", '"text"', "12.0", "true"],
    "json": ['{"z":1,"a":[{}]}', "[1.0]"],
    "inet": ["192.0.2.1", "2001:db8::/32"],
    "int4range": ["empty", "[1,5)", "(,3)"],
    "bit varying": ["", "0101"],
    "mood": ["calm", "it's fine"],
    "integer[]": ["{}", "{1,NULL,3}", "{{1,2},{3,4}}"],
    "text[]": ["{}", '{"",NULL,"NULL","a,b","c\\"d\\\\","{e}"," f"}'],
    "numeric[]": ["{1.50,NaN}"],
    "timestamptz[]": ['{"2026-01-31 12:00+00",infinity}'],
    "jsonb[]": ['{"{\\"a\\": 1}"}'],
}
COLUMNS = [f"c{number}" for number in range(len(SAMPLES))]
SAMPLE_ROWS = 61
# The columns of a primary key, each with its type and how it follows from the row's number.
KEYS = [
    {"id": ("bigint", "{n}")},
    {"id": ('text COLLATE "und-x-icu"', "(ARRAY['a', 'B', 'ä', '0', '', '\"'])[1 + {n} % 6] || {n}")},
    {"id": ("uuid", "md5({n}::text)::uuid")},
    {"region": ("text", "(ARRAY['north', '7', ''])[1 + {n} % 3]"), "id": ("integer", "{n}")},
]
NODE_SETTINGS = {
    "broker_session_timeout_ms": 2000,
    "replica_lag_time_max_ms": 2000,
    "offsets_topic_num_partitions": 1,
    "transaction_state_log_num_partitions": 1,
    "group_initial_rebalance_delay_ms": 0,
    "journal_file_bytes": 4 << 20,
}
parse = functools.partial(json.loads, parse_float=decimal.Decimal)


def literal(text):
    return "NULL" if text is None else f"$sample${text}$sample$"


class Rows:
    """The source table and its changes. The row with the number n has a key of its own, and `version` never repeats."""

    def __init__(self, database, draw):
        self.database, self.draw, self.key = database, draw, draw.choice(KEYS)
        self.count = draw.choice([300, 1000, 4000])
        key = ", ".join(f"{name} {kind}" for name, (kind, _) in self.key.items())
        columns = ", ".join(f"{name} {kind}" for name, kind in zip(COLUMNS, SAMPLES, strict=True))
        samples = ", ".join(
            f"({number}, {', '.join(literal(draw.choice([*texts, None])) for texts in SAMPLES.values())})"
            for number in range(SAMPLE_ROWS)
        )
        database.sql(f"""
            CREATE TYPE mood AS ENUM ('calm', 'it''s fine');
            CREATE TABLE samples (sample int PRIMARY KEY, {columns});
            INSERT INTO samples VALUES {samples};
            CREATE TABLE source ({key}, n int, version bigserial, large text, {columns}, PRIMARY KEY ({", ".join(self.key)}));
            CREATE TABLE target (LIKE source INCLUDING INDEXES);
            CREATE TABLE history (part int, "offset" bigint);
            CREATE TABLE journal (id bigserial, n int, version bigint);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              IF TG_OP = 'DELETE' OR OLD.n <> NEW.n THEN INSERT INTO journal (n) VALUES (OLD.n); END IF;
              IF TG_OP <> 'DELETE' THEN INSERT INTO journal (n, version) VALUES (NEW.n, NEW.version); END IF;
              RETURN NULL; END $$;
            CREATE TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON source FOR EACH ROW EXECUTE FUNCTION note();
            ALTER TABLE source REPLICA IDENTITY FULL;
            CREATE PUBLICATION troupe FOR TABLE source;
            GRANT SELECT ON source TO troupe;
            GRANT ALL ON target, history TO troupe;
            {self.insert(0, self.count)}""")

    def key_of(self, number):
        return ", ".join(expression.format(n=number) for _, expression in self.key.values())

    def insert(self, first, count):
        """One row in a hundred has a value that TOAST moves out of the row."""
        return f"""INSERT INTO source ({", ".join(self.key)}, n, large, {", ".join(COLUMNS)})
            SELECT {self.key_of("n")}, n,
              (SELECT string_agg(md5((n + i)::text), '') FROM generate_series(1, 200) i WHERE n % 100 = 0), {", ".join(COLUMNS)}
            FROM generate_series({first}, {first + count - 1}) n JOIN samples ON sample = (n + {self.draw.randrange(99)}) % {SAMPLE_ROWS}
            ON CONFLICT DO NOTHING;"""

    def statement(self):
        draw = self.draw
        first, count = draw.randrange(self.count), draw.choices([1, 5, 40, 1000], [10, 10, 10, 0.4])[0]
        chosen = f"n BETWEEN {first} AND {first + count - 1}"
        changed = ", ".join(draw.sample(COLUMNS, draw.randint(1, 8)))
        sample = f"SELECT {changed} FROM samples WHERE sample = (n + {draw.randrange(99)}) % {SAMPLE_ROWS}"
        moved = f"(n + {draw.randrange(count, count + self.count)})"
        return draw.choice(
            [
                self.insert(first, count),
                f"UPDATE source SET version = DEFAULT, ({changed}) = ({sample}) WHERE {chosen};",
                f"UPDATE source SET version = DEFAULT WHERE {chosen};",
                f"DELETE FROM source WHERE {chosen};",
                f"UPDATE source old SET version = DEFAULT, ({', '.join(self.key)}, n) = ({self.key_of(moved)}, {moved}) "
                f"WHERE {chosen} AND {moved.replace('n', 'old.n')} NOT IN (SELECT n FROM source);",
            ]
        )

    def change(self):
        transactions = (
            f"BEGIN; {' '.join(self.statement() for _ in range(self.draw.randint(1, 4)))} {ending};"
            for ending in self.draw.choices(["COMMIT", "ROLLBACK"], [9, 1], k=2)
        )
        self.database.sql("\n".join(transactions))

    def changes_by_row(self):
        changes = collections.defaultdict(list)
        for row in self.database.rows("SELECT n, version FROM journal ORDER BY id"):
            changes[row["n"]].append(row["version"])
        return changes


class Run:
    def __init__(self, seed, folder, database):
        self.draw, self.database, self.lake = random.Random(seed), database, folder / "lake"
        self.rows = Rows(database, self.draw)
        settings = database.node_options()
        settings["file_directories"].append(str(folder))
        self.nodes = cluster.Cluster(folder, settings=NODE_SETTINGS | {k: json.dumps(v) for k, v in settings.items()})
        self.files, self.faults = {}, collections.Counter()

    def declare(self):
        def actor(name, kind, options):
            topics = "outputs" if kind == "postgres_source" else "inputs"
            lines = (f"options.{key} = {json.dumps(value)}\n" for key, value in options.items())
            return (
                f"[[actor]]\nname = '{name}'\ntype = '{kind}'\n{topics} = ['changes']\nrestart_backoff_max_ms = 500\n"
                + "".join(lines)
            )

        access = self.database.actor_options()
        history = {"table": "public.history", "columns.part": "record.partition", "columns.offset": "record.offset"}
        file = self.nodes.folder / "actors.toml"
        file.write_text(
            "[[topic]]\nname = 'changes'\npartitions = 2\n"
            + actor("source", "postgres_source", access | {"publication": "troupe", "tables.changes": "public.source"})
            + actor("target", "postgres_sink", access | {"table": "public.target", "mode": "upsert"})
            + actor("history", "postgres_sink", access | history | {"mode": "append"})
            + actor("lake", "file_sink", {"directory": str(self.lake), "roll": "500ms"})
        )
        self.nodes.run("apply", file, deadline_s=120)

    def work(self, seconds):
        for _ in range(round(seconds / 0.25)):
            self.rows.change()
            time.sleep(0.2)
        self.read_files()

    def read_files(self):
        for path in self.lake.glob("**/*.jsonl.gz"):
            content = path.read_bytes()
            check(self.files.setdefault(path, content) == content, f"{path} has changed")

    def kill(self, victim):
        victim.kill()
        self.work(self.draw.uniform(0.2, 1.5))
        victim.launch()

    def freeze(self, victim):
        """Mostly for longer than the session timeout, so that the node wakes as a zombie."""
        process.pause(victim.pid)
        self.work(self.draw.uniform(1.5, 4))
        victim.process.send_signal(signal.SIGCONT)

    def crash_database(self, _):
        self.database.crash()
        self.database.start()

    def restart_database(self, _):
        self.database.stop()
        self.database.start()

    def disturb(self, rounds):
        faults = [self.kill, self.freeze, self.draw.choice([self.crash_database, self.restart_database])]
        faults += self.draw.choices(faults, [3, 1, 1], k=rounds - len(faults))
        self.draw.shuffle(faults)
        for fault in faults:
            self.work(self.draw.uniform(0, 1.5))
            fault(self.draw.choice(self.nodes.members))
            self.faults[fault.__name__] += 1
        self.work(0.5)

    def differences(self):
        source, target = (f"SELECT one::text FROM {table} one" for table in ("source", "target"))
        return self.database.sql(f"({source} EXCEPT {target} LIMIT 1) UNION ALL ({target} EXCEPT {source} LIMIT 1)")

    def await_end(self):
        """The last change reaches each partition of the topic, after all others."""
        self.database.sql(self.rows.insert(10**6, 50))
        expect(lambda: self.database.sql("SELECT count(*) FROM target WHERE n >= 1e6"), "50", "the last rows")
        difference = self.differences()
        check(not difference, f"a row of the source and one of the target: {difference}")

    def check_topic(self, records):
        changes, by_key = self.rows.changes_by_row(), collections.defaultdict(list)
        for record in records:
            if record["key"] not in by_key:
                operation = {one["key"]: one["value"] for one in record["headers"]}["postgres.op"]
                check(operation in ("snapshot", "insert"), f"the key {record['key']} begins with an {operation}")
            by_key[record["key"]].append(record["value"] and parse(record["value"]))
        for key, values in by_key.items():
            wanted = changes.pop(values[0]["n"])
            check_equal([value and value["version"] for value in values], wanted[-len(values) :], f"changes of {key}")
        check_equal([n for n, versions in changes.items() if versions[-1]], [], "rows without a record")

    def lines(self):
        self.read_files()
        return [line for content in self.files.values() for line in gzip.decompress(content).splitlines()]

    def verify(self):
        self.await_end()
        records = self.nodes.consume("changes", "--json", "--isolation", "read_committed", deadline_s=120).rows
        self.check_topic(records)

        wanted = sorted((one["partition"], one["offset"]) for one in records if one["value"] is not None)
        expect(lambda: int(self.database.sql("SELECT count(*) FROM history")) >= len(wanted), True, "the history")
        found = sorted((row["part"], row["offset"]) for row in self.database.rows("SELECT * FROM history"))
        check_equal(found, wanted, "the history")

        expect(lambda: len(self.lines()) >= len(records), True, "all lines")
        found = {(line["partition"], line["offset"]): line["value"] for line in map(parse, self.lines())}
        check_equal(len(self.lines()), len(records), "lines")
        for one in records:
            check_equal(found[one["partition"], one["offset"]], one["value"] and parse(one["value"]), "a line")
        return f"{len(records)} records, {len(self.files)} files, {dict(self.faults)}"


def run_seed(seed, options):
    """Odd seeds have the newer PostgreSQL, and every fourth has TLS."""
    folder = pathlib.Path(process.workdir(f"model-{seed}"))
    version = postgres.NEWER if seed % 2 else None
    with postgres.Server(folder, version, tls=seed % 4 == 0, settings={"shared_buffers": "32MB"}) as database:
        run = Run(seed, folder, database)
        with run.nodes:
            try:
                run.declare()
                run.disturb(options.faults)
                summary = run.verify()
            except AssertionError:
                print(f"seed {seed}: {run.nodes.run('status', code=None).text}", file=sys.stderr)
                raise
    shutil.rmtree(folder)
    return summary


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("seeds", nargs="?", default="1-50", help="such as 7 or 1-50")
    parser.add_argument("--jobs", type=int, default=3, help="seeds side by side")
    parser.add_argument("--faults", type=int, default=4, help="for each seed; at least 3")
    options = parser.parse_args()
    first, _, last = options.seeds.partition("-")
    sandbox.enter()
    cases = Cases("model")

    def report(seed):
        began = time.monotonic()
        try:
            result, note = "ok", run_seed(seed, options)
        except Skip as skip:
            result, note = "SKIPPED", skip
        except Exception as error:
            traceback.print_exc()
            result, note = "FAILED", error
        cases.row(f"seed_{seed}", result, time.monotonic() - began, note)

    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        pool.map(report, range(int(first), int(last or first) + 1))
    sys.exit(cases.finish())


if __name__ == "__main__":
    main()
