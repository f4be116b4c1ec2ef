"""postgres_sink loses and repeats nothing in a failure, with TLS and behind PgBouncer."""

import random
import re

from report import Cases, check, check_contains, check_equal, expect, main
from sink_report import LOG, SALES, Report, on_each_route, sale

cases = Cases("sink-failures")


def run_printed_commands(report, commands):
    for command in commands:
        confirms = ["--yes"] if "reset" in command else []
        report.run(*command.split(), *confirms)


@on_each_route(cases)
def an_outage_a_full_disk_and_a_missing_table_only_wait(route, version=None):
    full_disk = """CREATE FUNCTION full_disk() RETURNS trigger LANGUAGE plpgsql AS
            $$ BEGIN RAISE disk_full USING MESSAGE = 'No space left on device'; END $$;
        CREATE TRIGGER full_disk BEFORE INSERT ON sales EXECUTE FUNCTION full_disk()"""
    with Report(LOG, route, version=version) as report:
        report.apply({"restart": "never"}, mode="append")
        report.send(sale(0))
        report.expect_ids([0])
        report.database.crash()
        report.send(sale(1))
        report.await_status("actor report", "connect")
        report.database.start()
        report.expect_ids([0, 1])
        for number, (damage, shown, repair) in enumerate(
            [
                (full_disk, "No space left on device", "DROP TRIGGER full_disk ON sales"),
                ("ALTER TABLE sales RENAME TO gone", "CREATE TABLE", "ALTER TABLE gone RENAME TO sales"),
                ("REVOKE ALL ON sales FROM troupe", "GRANT INSERT", "GRANT ALL ON sales TO troupe"),
            ],
            start=2,
        ):
            report.sql(damage)
            report.send(sale(number))
            report.await_status("actor report", shown)
            report.sql(repair)
            report.expect_ids(range(number + 1))
        report.check_letters()
        report.await_health()


@on_each_route(cases)
def each_refused_row_is_one_dead_letter(route, version=None):
    schema = f"""{SALES} CREATE TABLE shops (id int PRIMARY KEY);
        ALTER TABLE sales ADD note text UNIQUE, ADD shop int REFERENCES shops DEFERRABLE INITIALLY DEFERRED;
        CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'vetoed'; END $$;
        CREATE TRIGGER veto BEFORE INSERT ON sales FOR EACH ROW WHEN (NEW.price = 13) EXECUTE FUNCTION veto()"""
    bad = {
        0: ({"price": -1}, "sales_price_check"),
        7: ({"price": "much"}, "22P02"),
        8: ({"id": 1.5}, "22P02"),
        300: ({"shop": 1}, "23503"),
        301: ({"price": 13}, "vetoed"),
        2000: ({"note": random.Random(1).randbytes(20_000).hex()}, "54000"),
        4999: ({"note": "a\0b"}, "22P05"),
        5000: ("not json", "not a JSON object"),
        5999: ("[1]", "not a JSON object"),
    }
    records = [sale(number) for number in range(6000)]
    for number, (value, _) in bad.items():
        records[number] = (number, value if isinstance(value, str) else records[number][1] | value)
    with Report(schema, route, version=version) as report:
        report.apply()
        report.send(*records)
        report.check_letters(*bad)
        for letter, (number, (_, error)) in zip(report.letters(), bad.items(), strict=True):
            check_contains(letter["troupe.error"], error)
            origin = [letter[f"troupe.origin.{part}"] for part in ("topic", "partition", "offset")]
            check_equal(origin, ["sales", "0", str(number)], "the origin")
        report.expect_ids(number for number in range(6000) if number not in bad)


@on_each_route(cases)
def without_a_dead_letter_topic_a_refused_row_stops_the_sink(route, version=None):
    with Report(LOG, route, version=version) as report:
        report.apply({"dead_letter_topic": None}, mode="append")
        report.send(sale(1), sale(2), sale(3, -4711), sale(4))
        shown = report.await_stop("sales-0 offset 2", "23514", "dead_letter_topic")
        check("4711" not in shown + report.nodes.members[0].log_text(), "the record is shown to every operator")
        check_contains(report.run("actor", "describe", "report").text, "sales_price_check", "-4711")
        report.expect_ids([1, 2])
        report.sql("ALTER TABLE sales DROP CONSTRAINT sales_price_check")
        report.expect_ids([1, 2, 3, 4])
        report.await_health()


@on_each_route(cases)
def a_node_dies_between_the_two_commits(route, version=None):
    with Report(LOG, route, version=version) as report:
        report.apply(mode="append")
        report.send(sale(1), sale(2, -1))
        report.check_letters(2)
        with report.gate("UPDATE OF positions ON troupe_positions") as await_commit:
            report.send(sale(3), sale(4, -1), sale(5))
            await_commit()
            report.nodes.members[0].kill()
        report.expect_ids([1, 3, 5])
        report.nodes.members[0].start()
        report.send(sale(6))
        report.check_letters(2, 4)
        report.expect_ids([1, 3, 5, 6])


@on_each_route(cases)
def a_restored_database_stops_the_sink_until_it_is_rewound(route, version=None):
    with Report(LOG, route, version=version) as report:
        report.apply(mode="append")
        report.send(sale(1), sale(2))
        report.catch_up()
        report.sql("CREATE TABLE old_sales AS TABLE sales; CREATE TABLE old_positions AS TABLE troupe_positions")
        report.send(sale(3), sale(4))
        report.catch_up()
        report.sql("""BEGIN; TRUNCATE sales, troupe_positions; INSERT INTO sales TABLE old_sales;
            INSERT INTO troupe_positions TABLE old_positions; COMMIT""")
        report.send(sale(5))
        shown = report.await_stop("was restored", "--topic sales --partition 0 --to 2")
        report.expect_ids([1, 2])
        run_printed_commands(report, re.findall(r"`troupe (.*?)`", shown)[:3])
        report.expect_ids([1, 2, 3, 4, 5])
        report.await_health()


@on_each_route(cases)
def input_that_goes_back_stops_the_sink_until_it_is_reset(route, version=None):
    with Report(LOG, route, version=version) as report:
        report.apply(mode="append")
        for number in (1, 2, 3):
            report.send(sale(number))
            report.catch_up()
        run_printed_commands(report, ["actor pause report", "group reset-offsets report --to 1", "actor resume report"])
        shown = report.await_stop("sales-0 up to offset 3", "earlier position")
        report.expect_ids([1, 2, 3])
        report.sql("DELETE FROM sales WHERE id > 1")
        run_printed_commands(report, re.findall(r"`troupe (.*?)`", shown))
        report.expect_ids([1, 2, 3])
        report.await_health()


@cases.case
def other_records_at_the_offsets_of_the_last_batch_are_not_skipped():
    with Report(LOG) as report:
        report.apply(mode="append")
        report.send(sale(1), sale(2))
        report.catch_up()
        report.run("actor", "pause", "report")
        expect(lambda: report.nodes.command("actor", "describe", "report")[0]["state"], "paused", "the state")
        report.run("topic", "delete", "sales", "--yes")
        report.apply(mode="append")
        report.send(sale(3))
        report.run("actor", "resume", "report")
        report.await_stop("earlier position", "troupe actor reset report")


@cases.case
def an_idle_sink_notices_that_its_row_is_gone():
    with Report() as report:
        report.apply()
        report.send(sale(1))
        report.catch_up()
        report.sql("DROP TABLE troupe_positions")
        report.await_stop("was restored or replaced", "another database or schema", "--to 0")


if __name__ == "__main__":
    main(cases)
