"""What postgres_source sends, and how it fits the rest of the product."""

import json
import time
import urllib.request

import console_api
import postgres
from report import Cases, check, check_contains, check_equal, expect, main
from source_shop import ORDERS, Shop

cases = Cases("source-records")

# The type of a column, a literal, and its JSON.
VALUES = [
    ("bigint", "9223372036854775807", "9223372036854775807"),
    ("numeric", "12.50", "12.50"),
    ("numeric", "NaN", '"NaN"'),
    ("float8", "0.30000000000000004", "0.30000000000000004"),
    ("real", "-Infinity", '"-Infinity"'),
    ("boolean", "yes", "true"),
    ("text", 'é\t"\\N\n', r'"é\t\"\\N\n"'),
    ("text", None, "null"),
    ("bytea", "a\\000", r'"\\x6100"'),
    ("uuid", "A0EEBC999C0B4EF8BB6D6BB9BD380A11", '"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"'),
    ("date", "2026-01-31", '"2026-01-31"'),
    ("timestamp", "2026-01-31 12:00", '"2026-01-31T12:00:00"'),
    ("timestamptz", "2026-01-31 14:00:00.123456+02", '"2026-01-31T12:00:00.123456+00:00"'),
    ("timestamptz", "infinity", '"infinity"'),
    ("interval", "1 day 2 hours", '"P1DT2H"'),
    ("json", '{"a":\n [1.50, "b c"]}', '{"a":[1.50,"b c"]}'),
    ("jsonb", '{"b": null, "a": true}', '{"a":true,"b":null}'),
    ("int[]", "{{1,NULL},{3,4}}", "[[1,null],[3,4]]"),
    ("text[]", '{"a,b","NULL",""}', '["a,b","NULL",""]'),
    ("timestamptz[]", '{"2026-01-31 12:00Z"}', '["2026-01-31T12:00:00+00:00"]'),
    ("box[]", "{(1,1),(0,0);(2,2),(1,1)}", '["(1,1),(0,0)","(2,2),(1,1)"]'),
    ("int2vector", "1 2", '"1 2"'),
    ("cents", "5", "5"),
    ("cents[]", "{5}", "[5]"),
    ("mood[]", "{glad}", '["glad"]'),
    ("int4range", "[1,3]", '"[1,4)"'),
]


@cases.case
def the_snapshot_and_the_stream_write_each_type_alike(version=None):
    columns = ", ".join(f"c{at} {kind}" for at, (kind, _, _) in enumerate(VALUES))
    literals = ", ".join("NULL" if text is None else f"$${text}$$" for _, text, _ in VALUES)
    generated = ", publish_generated_columns = stored" if version else ""
    schema = f"""CREATE DOMAIN cents AS int; CREATE TYPE mood AS ENUM ('glad');
        CREATE TABLE orders (id int PRIMARY KEY, {columns}, card text, twice int GENERATED ALWAYS AS (id * 2) STORED);
        ALTER TABLE orders REPLICA IDENTITY FULL; GRANT SELECT ON orders TO troupe;
        CREATE PUBLICATION troupe FOR TABLE orders WITH (publish_via_partition_root = true{generated});
        ALTER ROLE troupe SET DateStyle = 'German'; ALTER ROLE troupe SET TimeZone = 'Asia/Tokyo';
        ALTER ROLE troupe SET bytea_output = 'escape'; ALTER ROLE troupe SET extra_float_digits = -5;
        ALTER ROLE troupe SET IntervalStyle = 'sql_standard'; ALTER ROLE troupe SET statement_timeout = '5s';
        INSERT INTO orders VALUES (1, {literals}, 'secret')"""
    with Shop(schema, version=version, tls=True) as shop:
        shop.start(drop=["orders.card"])
        shop.sql(f"INSERT INTO orders VALUES (2, {literals}, 'secret'); UPDATE orders SET card = '' WHERE id = 2")
        shop.expect("snapshot 1", "insert 2", "update 2")
        fields = "".join(f',"c{at}":{written}' for at, (_, _, written) in enumerate(VALUES))
        for record in shop.records():
            check_equal(record["value"].split(',"c'), f'{{"id":{record["key"]}{fields}}}'.split(',"c'), "the fields")
            check(abs(record["timestamp"] / 1000 - time.time()) < 300, f"the timestamp of {record}")


@cases.case
def keys_deletes_toast_values_partitions_and_new_columns(version=None):
    schema = """CREATE SCHEMA "My Shop"; GRANT USAGE ON SCHEMA "My Shop" TO troupe; SET search_path = "My Shop";
        CREATE TABLE "it's" (line int, name text, note text, PRIMARY KEY (name, line)) PARTITION BY RANGE (line);
        CREATE TABLE low PARTITION OF "it's" FOR VALUES FROM (0) TO (10); CREATE TABLE high PARTITION OF "it's" DEFAULT;
        ALTER TABLE "it's" REPLICA IDENTITY FULL; ALTER TABLE low REPLICA IDENTITY FULL;
        ALTER TABLE high REPLICA IDENTITY FULL; GRANT SELECT ON "it's" TO troupe;
        CREATE PUBLICATION "Tr'oupe" FOR TABLES IN SCHEMA "My Shop" WITH (publish_via_partition_root = true);
        INSERT INTO "it's" SELECT 1, 'a', string_agg(md5(n::text), '') FROM generate_series(1, 1000) n"""
    with Shop(schema, version=version) as shop:
        shop.start({"orders": '"My Shop"."it\'s"'}, publication='"Tr\'oupe"')
        shop.sql("""SET search_path = "My Shop"; UPDATE "it's" SET line = 1; UPDATE "it's" SET line = 2;
            ALTER TABLE "it's" ADD paid boolean; UPDATE "it's" SET line = 20, paid = true; DELETE FROM "it's" """)
        one, two, twenty = '["a",1]', '["a",2]', '["a",20]'
        moves = f"delete {one}", f"insert {two}", f"delete {two}", f"insert {twenty}", f"delete {twenty}"
        shop.expect(f"snapshot {one}", f"update {one}", *moves)
        rows = [json.loads(record["value"]) for record in shop.records() if record["value"] is not None]
        check_equal([len(row["note"]) for row in rows], [32_000] * 4, "the lengths of the TOAST value")
        check_equal([row.get("paid") for row in rows], [None, None, None, True], "the new column")


@cases.case
def a_table_that_joins_is_the_only_one_to_be_copied():
    schema = ORDERS + "CREATE TABLE items (LIKE orders INCLUDING ALL); GRANT SELECT ON items TO troupe;"
    with Shop(schema + "ALTER PUBLICATION troupe ADD TABLE items; INSERT INTO orders VALUES (1)") as shop:
        shop.start()
        shop.pause()
        shop.sql("INSERT INTO items VALUES (7); INSERT INTO orders VALUES (2)")
        shop.apply({"orders": "orders", "items": "items"})
        shop.resume()
        shop.expect("snapshot 7", topic="items")
        shop.sql("DELETE FROM items")
        shop.expect("snapshot 7", "delete 7", topic="items")
        shop.expect("snapshot 1", "insert 2")


@cases.case
def a_copy_continues_after_its_last_key_by_the_collation_of_the_database(version=None):
    """A row that is too large interrupts the copy twice. In between, rows on both sides of it change."""
    schema = """CREATE SCHEMA extensions; CREATE EXTENSION citext SCHEMA extensions;
        GRANT USAGE ON SCHEMA extensions TO troupe;
        CREATE TABLE orders (id extensions.citext PRIMARY KEY, price int DEFAULT 0, note text);
        ALTER TABLE orders REPLICA IDENTITY FULL; GRANT SELECT ON orders TO troupe;
        CREATE PUBLICATION troupe FOR TABLE orders;
        INSERT INTO orders SELECT unnest('{a,B,c,D,e,F,g,H}'::text[]);
        UPDATE orders SET note = repeat('x', 2000000) WHERE id::text IN ('D', 'g')"""
    with Shop(schema, version=version) as shop:
        shop.apply()
        for blocker, copied, added in (("D", 3, "('Ab'), ('dd'), ('z')"), ("g", 7, "('Ac'), ('Ee'), ('Y')")):
            shop.await_stop("too large", "dead_letter_topic")
            expect(lambda: len(shop.records()), copied, "the rows before the large one")
            shop.pause()
            shop.sql(f"""UPDATE orders SET price = price + 1, note = NULL WHERE note IS NULL OR id::text = '{blocker}';
                INSERT INTO orders VALUES {added}""")
            shop.resume()
        shop.await_stream()
        shop.check_replica()


@cases.case
def windows_wait_for_the_source_and_an_aggregate_counts_its_rows():
    totals = """[[topic]]\nname = "totals"\n[[actor]]\nname = "sum"\ntype = "aggregate"\ninputs = ["orders"]
        outputs = ["totals"]\noptions = {sum = "price", window = "1d", where = "header.postgres.op!=update"}\n"""
    with Shop(ORDERS + "INSERT INTO orders VALUES (1, 2.50)") as shop:
        shop.start(rest=totals)
        shop.sql("INSERT INTO orders VALUES (2, 4); UPDATE orders SET price = 100")
        shop.run("actor", "close-windows", "sum", "--yes")
        check_equal(sum(json.loads(value)["sum"]["price"] for value in shop.nodes.values("totals")), 6.5, "the sum")


@cases.case
def it_runs_with_granted_acls_and_no_listing_has_the_password():
    settings = {"authorizer_enable": "true", "super_users": '"User:ANONYMOUS"'}
    with Shop(ORDERS + "INSERT INTO orders VALUES (1)", settings=settings) as shop:
        actor = {"principal": "User:app", "grant_acls": True}
        file = shop.write(actor=actor)
        listings = [shop.run("plan", file, code=None).text]
        check_contains(listings[0], "postgres_source", "User:app")
        shop.start(actor=actor)
        shop.expect("snapshot 1")
        member = shop.nodes.members[0]
        listings.append(member.tool("topology", "draw", file).text)
        check_contains(listings[-1], shop.database.url())
        listings.append(json.dumps(console_api.Console(member.admin_port)("topology")))
        check_contains(listings[-1], f'"endpoint": "{shop.database.url()} troupe"')

        def metrics():
            return urllib.request.urlopen(f"http://{member.admin}/metrics", timeout=30).read().decode()

        gauges = 'name="lag_bytes"', 'name="retained_wal_bytes"', 'name="tables_to_copy"} 0'
        expect(lambda: [gauge for gauge in gauges if gauge not in metrics()], [], "the missing gauges")
        listings += [shop.run("actor", "describe", "shop").text, shop.status().text, metrics(), member.log_text()]
        check("s3cret" in postgres.PASSWORD and "s3cret" not in "".join(listings), "a listing has the password")
        other_type = 'name = "shop", type = "file_source", outputs = ["orders"], options = {path = "a.log"}'
        file.write_text(f"actor = [{{{other_type}}}]\n")
        check_contains(shop.run("apply", file, code=1).text, "troupe actor delete shop", "drops its replication slot")
        file.write_text('[[topic]]\nname = "orders"\n')
        check_contains(shop.run("apply", file, "--prune", "--yes").text, "drops its replication slot")
        check_equal(shop.slots(), [], "the slots")


if __name__ == "__main__":
    main(cases)
