"""What postgres_sink writes for each kind of record, column and table."""

import json

import process
from report import Cases, check_contains, check_equal, expect, main
from sink_report import LOG, SALES, Report, sale

cases = Cases("sink-rows")
GRANT = "; GRANT ALL ON ALL TABLES IN SCHEMA public TO troupe"


@cases.case
def a_batch_has_the_effect_of_its_records_one_by_one(version=None):
    schema = """CREATE TABLE sales (id int PRIMARY KEY, product text NOT NULL, price numeric DEFAULT 7,
        twice numeric GENERATED ALWAYS AS (2 * price) STORED, "it's ""odd"" $1" text, unitPrice int)"""
    with Report(schema + GRANT, version=version) as report:
        report.apply()
        report.send(*((number, {"id": number, "product": "a", "price": 1}) for number in (1, 2, 3, 4)))
        report.catch_up()
        report.run("actor", "pause", "report")
        report.send(
            (1, {"price": 2}),  # the key names the row, and the other columns stay
            (2, None),
            (2, {"id": 2.0, "product": "new"}),  # so it gets the default price
            (3, {"id": "3", "product": "gone"}),
            ("03", None),  # another spelling of that key
            ({"id": 4}, None),
            (5, {"id": 5, "product": "first"}),
            (5, {"id": "05", "product": "'); DROP TABLE sales; --"}),
            (6, {"id": 6, "product": "b", "price": None, "twice": 1, 'it\'s "odd" $1': "\\", "unitPrice": 3}),
            (99, None),
        )
        report.run("actor", "resume", "report")
        report.expect_rows("1|a|2|4||", "2|new|7|14||", "5|'); DROP TABLE sales; --|7|14||", "6|b|||\\|3")
        report.check_letters()


@cases.case
def values_fit_the_common_types(version=None):
    values = {
        "int8": ("9007199254740993", "9007199254740993"),
        "int2": ("2.50e1", "25"),
        "positive": ("2.0", "2"),
        "numeric": ("0.12345678901234567890", "0.12345678901234567890"),
        "float8": ('"NaN"', "NaN"),
        "bool": ("true", "t"),
        "char(3)": ('"abc"', "abc"),
        "bit(3)": ('"101"', "101"),
        "text": ('{"a":[1]}', '{"a":[1]}'),
        "timestamptz": ("1769860800123.456", "2026-01-31 12:00:00.123456+00"),
        "timestamp": ("-1", "1969-12-31 23:59:59.999"),
        "timestamp(0) with time zone": ('"2026-01-31T13:00:00+01:00"', "2026-01-31 12:00:00+00"),
        "date": ("1769860800000", "2026-01-31"),
        "interval": ('"P1DT-2H"', "1 day -02:00:00"),
        "bytea": (r'"\\x6100"', r"\x6100"),
        "jsonb": ('{"a":1.50}', '{"a": 1.50}'),
        "json": ('"text"', '"text"'),
        "int[]": ("[[1,null],[3,4]]", "{{1,NULL},{3,4}}"),
        "mood": ('"glad"', "glad"),
    }
    columns = ", ".join(f"c{place} {kind}" for place, kind in enumerate(values))
    schema = f"""CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TYPE mood AS ENUM ('glad');
        ALTER ROLE troupe SET TimeZone = 'Asia/Tokyo'; CREATE TABLE sales (id int PRIMARY KEY, {columns})"""
    with Report(schema + GRANT, version=version) as report:
        report.apply()
        report.send((1, "{" + ",".join(f'"c{place}":{one[0]}' for place, one in enumerate(values.values())) + "}"))
        report.check_letters()
        wanted = "|".join(["1", *(shown for _, shown in values.values())])
        report.expect_rows(wanted, query="SET TimeZone = UTC; TABLE sales")


@cases.case
def columns_take_fields_keys_headers_and_positions(version=None):
    schema = """CREATE TABLE sales (product text, minute timestamptz, total numeric, op text, place bigint,
        PRIMARY KEY (minute, product)) PARTITION BY HASH (product);
        CREATE TABLE all_sales PARTITION OF sales FOR VALUES WITH (MODULUS 1, REMAINDER 0)"""
    columns = {"product": "key", "minute": "start", "total": "sum.price", "op": "header.a.op", "place": "record.offset"}
    with Report(schema + GRANT, version=version) as report:
        report.apply(columns=columns)
        windows = [json.dumps({"start": start, "sum": {"price": 2.5}, "count": 1}) for start in (0, 60_000)]
        report.nodes.produce("sales", windows, "--key", "tea", "--header", "a.op=insert")
        report.send(("tea", None))  # it names no minute
        query = "SELECT product, extract(epoch FROM minute)::int, total, op, place FROM sales ORDER BY 2"
        report.expect_rows("tea|0|2.5|insert|0", "tea|60|2.5|insert|1", query=query)
        check_contains(report.letters()[0]["troupe.error"], "primary key (minute, product)")
        report.apply()
        report.send((["1970-01-01T00:00:00Z", "tea"], None))
        report.expect_rows("tea|60|2.5|insert|1", query=query)


@cases.case
def a_deletion_does_not_cascade_to_a_row_that_has_moved_before(version=None):
    with Report("CREATE TABLE sales (id int PRIMARY KEY, parent int)" + GRANT, version=version) as report:
        report.apply()
        report.send((0, {"parent": None}), (1, {"parent": 0}), (2, {"parent": 1}), (3, {"parent": 2}))
        report.catch_up()
        report.sql("ALTER TABLE sales ADD FOREIGN KEY (parent) REFERENCES sales ON DELETE CASCADE")
        report.send((2, {"parent": 0}), (1, None), (4, {"parent": 3}))
        report.expect_rows("0|", "2|0", "3|2", "4|3")


@cases.case
def writes_and_deletions_that_alternate_share_their_statements():
    counter = """CREATE SEQUENCE statements; GRANT ALL ON statements TO troupe;
        CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('statements'); RETURN NULL; END$$;
        CREATE TRIGGER tally AFTER INSERT OR DELETE ON sales EXECUTE FUNCTION tally()"""
    with Report(SALES + counter) as report:
        report.apply()
        report.send(sale(1), (1, None), sale(2), (2, None), sale(3))
        report.expect_ids([3])
        check_equal(report.sql("SELECT last_value FROM statements"), "2", "the statements")


@cases.case
def keys_are_compared_as_their_index_does(version=None):
    schema = """CREATE SCHEMA "Ext"; GRANT USAGE ON SCHEMA "Ext" TO troupe;
        CREATE EXTENSION ltree SCHEMA "Ext"; CREATE EXTENSION citext SCHEMA "Ext"; CREATE TYPE mood AS ENUM ('glad');
        CREATE TABLE sales (a "Ext".ltree, b "Ext".citext, c varchar(9), d mood, e int, PRIMARY KEY (a, b, c, d) INCLUDE (e));
        CREATE TABLE lists (id int[] PRIMARY KEY)"""
    with Report(schema + GRANT, version=version) as report:
        report.apply()
        report.send((["a.b", "Tea", "c", "glad"], {"e": 1}), (["a.c", "Tea", "c", "glad"], {"e": 2}))
        report.catch_up()
        report.send((["a.b", "TEA", "c", "glad"], None), (["a.d", "Tea", "c", "glad"], {"e": 3}))
        report.expect_rows("2", "3", query="SELECT e FROM sales ORDER BY 1")
        report.apply(table="lists")
        report.send(([1], {"id": [1]}), ([2, 3], {"id": [2, 3]}), ([1], None))
        report.expect_rows("{2,3}", query="TABLE lists")
        report.check_letters()


@cases.case
def json_keeps_its_nulls_and_arrays(version=None):
    schema = "CREATE TABLE sales (id int PRIMARY KEY, needed jsonb NOT NULL, other jsonb, list jsonb[])"
    with Report(schema + GRANT, version=version) as report:
        report.apply()
        elements = [[1, 2], {"a": '"\\\n'}, "NULL", None]
        report.send((1, {"needed": None, "other": None, "list": elements}), (1, {"other": None}), (2, '{"other":1'))
        check_contains(report.letters()[0]["troupe.error"], "cannot be read as JSON: invalid JSON at line 1, column 11")
        report.expect_rows("null||[1:4]", query="SELECT needed, other, array_dims(list) FROM sales")
        check_equal(report.database.rows("SELECT list FROM sales"), [{"list": elements}], "the array")


@cases.case
def a_text_column_gets_a_key_that_looks_like_json_unchanged():
    with Report("CREATE TABLE sales (id text PRIMARY KEY)" + GRANT) as report:
        report.apply(columns={"id": "key"})
        report.send(*((key, {}) for key in (" 7", "7", "null", "true")), ("true", None), (None, {}))
        report.expect_rows("<null>", "<7>", "< 7>", query="SELECT '<' || id || '>' FROM sales ORDER BY id DESC")
        check_equal(len(report.letters()), 1, "the dead letters")


@cases.case
def keys_and_values_may_have_a_schema():
    schema = "CREATE TABLE sales (product text PRIMARY KEY, price int)" + GRANT
    value = {"type": "record", "name": "Sale", "fields": [{"name": "price", "type": "int"}]}
    with Report(schema, settings={"schema_registry_listener": f'"127.0.0.1:{process.free_port()}"'}) as report:
        report.apply()
        for subject, content in {"sales-key": {"type": "string"}, "sales-value": value}.items():
            (report.folder / "schema.avsc").write_text(json.dumps(content))
            report.run("schema", "register", subject, report.folder / "schema.avsc")
        lines = ['"tea";{"price":2}', '"milk";{"price":3}', '"tea";']
        encoded = ["--key-schema", "sales-key", "--schema", "sales-value"]
        report.nodes.produce("sales", lines, "-k", ";", "--empty-is-null", *encoded)
        report.check_letters()
        report.expect_rows("milk|3")


@cases.case
def append_keeps_the_order_and_skips_tombstones(version=None):
    schema = "CREATE TABLE sales (number int GENERATED ALWAYS AS IDENTITY, id int, price numeric DEFAULT 9)"
    with Report(schema + "; GRANT INSERT ON sales TO troupe", version=version) as report:
        report.apply(mode="append")
        report.send(sale(3), sale(3), (3, None), (None, {"id": 1}), sale(2), ("none", {"other": 1}))
        report.expect_rows("1|3|1", "2|3|1", "3|1|9", "4|2|1")
        report.check_letters("none")


@cases.case
def an_unknown_field_warns_until_its_column_is_added(version=None):
    with Report(version=version) as report:
        report.apply()
        report.send((1, {"id": 1, "colour": "red"}))
        report.await_status("warning", "not written: colour", 'ALTER TABLE "public"."sales" ADD COLUMN')
        report.sql("ALTER TABLE sales ADD colour text, ALTER id TYPE bigint")
        report.send((2**40, {"id": 2**40, "colour": "blue"}))
        report.expect_rows("1||", f"{2**40}||blue")
        expect(lambda: "colour" in report.status().text, False, "the warning")


@cases.case
def a_replayed_letter_is_written_although_its_offset_is_lower(version=None):
    with Report(LOG, version=version) as report:
        report.apply(mode="append")
        report.send(sale(1), sale(2), sale(3, -1), sale(4, -1))
        report.check_letters(3, 4)
        report.sql("ALTER TABLE sales DROP CONSTRAINT sales_price_check, ADD CHECK (id <> 4)")
        check_contains(report.run("actor", "replay", "report", code=1).err, "overwrites any later one", "--yes")
        check_contains(report.run("actor", "reset", "report", "--dry-run").err, "each row twice")
        report.run("actor", "replay", "report", "--yes")
        report.expect_ids([1, 2, 3])
        expect(lambda: len(report.letters()), 3, "the dead letters")
        report.sql("ALTER TABLE sales DROP CONSTRAINT sales_id_check")
        report.run("actor", "replay", "report", "--yes")
        report.expect_ids([1, 2, 3, 4])


@cases.case
def instances_start_together_and_more_partitions_need_no_rescale():
    with Report(SALES) as report:
        report.apply(partitions=4)
        report.send(*map(sale, range(50)))
        report.catch_up()
        (actor,) = report.nodes.command("actor", "describe", "report")
        check_equal(actor["restarts"], 0, f"the restarts, after {actor['last_error']}")
        report.apply(partitions=6)
        report.send(*map(sale, range(50, 100)))
        report.expect_ids(range(100))
        check_equal(report.sql("SELECT count(*) FROM troupe_positions"), "6", "the rows of the instances")


@cases.case
def a_renamed_sink_continues():
    with Report(LOG) as report:
        report.apply(mode="append")
        report.send(sale(1))
        report.catch_up()
        report.apply({"name": "bi", "renamed_from": "report"}, mode="append")
        report.send(sale(2))
        report.expect_ids([1, 2])
        report.expect_rows("bi", query="SELECT actor FROM troupe_positions")


if __name__ == "__main__":
    main(cases)
