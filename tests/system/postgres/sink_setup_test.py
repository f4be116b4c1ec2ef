"""What an operator sees of postgres_sink: checks, plans, listings, and errors with the SQL that fixes them."""

import json
import re

import admin_http
import commands
import console_api
import postgres
from report import Cases, check, check_contains, check_equal, expect, main
from sink_report import SALES, Report, sale

cases = Cases("sink-setup")


def run_printed_sql(report, *parts):
    """The statements at the end of the stop that has these parts."""
    report.sql(re.split(r"run: ", report.await_stop(*parts))[-1])


@cases.case
def a_wrong_option_fails_the_check():
    report = Report()
    for actor, options, message in [
        ({}, {"table": None}, "options.table is required"),
        ({}, {"table": "a.b.c"}, "TABLE or SCHEMA.TABLE"),
        ({}, {"mode": "merge"}, "upsert or append"),
        ({}, {"columns": ["id"]}, "must be a table"),
        ({}, {"columns": {"id": "items[0]"}}, "options.columns.id is invalid"),
        ({}, {"url": "postgresql://troupe:sesame@127.0.0.1/shop"}, "password_file"),
        ({"guarantee": "at-least-once"}, {}, "always exactly-once"),
        ({"mode": "queue"}, {}, "cannot be a queue"),
        ({"outputs": ["refused"]}, {}, "takes no outputs"),
    ]:
        check_contains(commands.troupe("config", "check", report.write(actor, **options), code=None).text, message)


@cases.case
def plans_listings_and_the_console_show_the_table_and_no_password():
    with Report() as report:
        file = report.write()
        plan = report.run("plan", file, code=None).text
        check_contains(plan, "type: postgres_sink", "options.table: sales")
        graph = commands.troupe("topology", "draw", file).text
        check_contains(graph, "postgres_sink to postgresql://", "/shop sales")
        report.apply()
        report.send(sale(1), sale(2, -1))
        report.check_letters(2)
        check_equal(report.run("plan", file, code=None).returncode, 0, "the plan of an applied file")
        port = int(report.nodes.members[0].admin.split(":")[1])
        (shown,) = console_api.Console(port)("topology")["actors"]
        check_contains(shown["endpoint"], "/shop sales")
        letters = 'troupe_placed_actor_dead_letters_total{actor="report"} 1'
        expect(lambda: letters in admin_http.get(port, "/metrics")[2].decode(), True, "the metric")
        everything = [plan, graph, json.dumps(shown), report.run("actor", "describe", "report").text]
        check("s3cret" not in "".join([*everything, report.nodes.members[0].log_text()]), "the password is shown")


@cases.case
def the_printed_statements_fix_each_missing_privilege(version=None):
    schema = "CREATE SCHEMA bi; CREATE UNLOGGED TABLE bi.sales (id int PRIMARY KEY, price int, number serial)"
    with Report(schema, version=version) as report:
        report.apply(table="bi.sales")
        report.send(sale(1), sale(2), (2, None))
        run_printed_sql(report, "GRANT USAGE ON SCHEMA")
        run_printed_sql(report, "is unlogged")
        report.await_stop('GRANT SELECT, INSERT, UPDATE, DELETE ON "bi"."sales" TO "troupe"')
        report.sql("GRANT SELECT, INSERT, UPDATE ON bi.sales TO troupe")
        run_printed_sql(report, "may not create table")
        run_printed_sql(report, "permission denied for table sales")
        run_printed_sql(report, "permission denied for sequence")
        report.expect_rows("1", query="SELECT id FROM bi.sales")
        report.await_health()
        report.check_letters()


@cases.case
def an_unsuitable_table_stops_the_sink_with_its_remedy(version=None):
    with Report("SELECT", version=version) as report:
        report.apply(columns={"id": "id", "price": "price"})
        report.send(sale(1))
        for change, parts in [
            ("SELECT", ["does not exist", 'CREATE TABLE "sales" ("id" TYPE, "price" TYPE, PRIMARY KEY (...))']),
            ("CREATE VIEW sales AS SELECT 1 id", ["is not a table"]),
            ("DROP VIEW sales; CREATE TABLE sales (id int); GRANT ALL ON sales TO troupe", ["ADD PRIMARY KEY"]),
            ("ALTER TABLE sales ADD PRIMARY KEY (id) DEFERRABLE", ["is deferrable"]),
            ("ALTER TABLE sales DROP CONSTRAINT sales_pkey, ADD PRIMARY KEY (id)", ['ADD COLUMN "price" TYPE']),
            ("ALTER TABLE sales ADD price int, ENABLE ROW LEVEL SECURITY", ["row-level security", "BYPASSRLS"]),
        ]:
            report.sql(change)
            report.await_stop(*parts)
        report.sql("ALTER ROLE troupe BYPASSRLS")
        report.expect_rows("1|1")
        report.check_letters()


@cases.case
def a_wrong_password_waits_for_the_right_one():
    with Report(SALES) as report:
        password = report.database.secrets / "shop.password"
        password.write_text("wrong-sesame")
        report.apply()
        report.send(sale(1))
        check("sesame" not in report.await_status("ALTER ROLE", "password_file"), "the password is shown")
        password.write_text(postgres.PASSWORD + "\r\n")
        report.expect_ids([1])


if __name__ == "__main__":
    main(cases)
