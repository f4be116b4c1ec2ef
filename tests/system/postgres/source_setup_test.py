"""Each mistake in the setup of a postgres_source gets an error with its remedy, and the remedy works."""

import re

import commands
import postgres
import sandbox
import tls_files
from report import Cases, Skip, check, check_contains, check_equal, main
from source_shop import ORDERS, Shop

cases = Cases("source-setup")


def follow_advice(shop, cause, sql=None):
    """Runs the SQL that the status prints first, or `sql`."""
    line = shop.await_status(cause)
    advice = re.search(r"run: ((?:ALTER|CREATE|GRANT) [^;]*(?:; ALTER [^;]*)*)", line[line.index(cause) :])
    shop.sql(sql or advice[1])
    shop.retry()


@cases.case
def config_check_refuses_wrong_options():
    shop = Shop()  # nothing is started
    for wrong, words in (
        ({"url": "postgresql://troupe:s3cret@127.0.0.1/shop"}, "must not contain a password"),
        ({"url": "postgresql://troupe@127.0.0.1/shop?password=s3cret"}, "must not have parameters"),
        ({"url": "postgresql://troupe@127.0.0.1,127.0.0.2/shop"}, "only one host"),
        ({"publication": None}, "options.publication is required"),
        ({"tables": {"orders": "a.b.c"}}, "SCHEMA.TABLE"),
        ({"tables": {"orders": "orders", "again": "public.ORDERS"}}, "already has a topic"),
        ({"actor": {"outputs": ["other"]}}, "not in outputs"),
        ({"drop": ["order.card"]}, "TOPIC.COLUMN"),
        ({"truncate": "delete"}, '"stop" or "skip"'),
        ({"actor": {"guarantee": "at-least-once"}}, "always exactly-once"),
    ):
        refused = commands.troupe("config", "check", shop.write(**wrong), code=None)
        check(refused.returncode != 0 and "s3cret" not in refused.text, refused.text)
        check_contains(refused.text, words)
    file = shop.write(rest='[[node]]\nname = "n1"\nallowed_urls = ["postgresql://other@127.0.0.1/shop"]\n')
    check_contains(commands.troupe("config", "check", file).text, "add its URL to the node's allowed_urls")


@cases.case
def the_printed_sql_makes_a_database_ready(version=None):
    schema = """CREATE SCHEMA sales; ALTER ROLE troupe NOREPLICATION; REVOKE CONNECT ON DATABASE shop FROM PUBLIC"""
    with Shop(schema, version=version) as shop:
        shop.apply({"orders": "sales.orders"})
        follow_advice(shop, "permission denied for database")
        follow_advice(shop, 'ALTER ROLE "troupe" REPLICATION', "ALTER ROLE troupe REPLICATION")
        follow_advice(
            shop,
            'table "sales"."orders" does not exist',
            """CREATE TABLE sales.orders (id int, note text, twice int GENERATED ALWAYS AS (id * 2) STORED)
                PARTITION BY HASH (id);
            CREATE TABLE sales.part PARTITION OF sales.orders FOR VALUES WITH (MODULUS 1, REMAINDER 0);
            ALTER TABLE sales.orders ENABLE ROW LEVEL SECURITY; INSERT INTO sales.orders VALUES (1)""",
        )
        follow_advice(shop, "has no primary key", "ALTER TABLE sales.orders ADD PRIMARY KEY (id) DEFERRABLE")
        key = "ALTER TABLE sales.orders DROP CONSTRAINT orders_pkey, ADD PRIMARY KEY (id)"
        follow_advice(shop, "deferrable", key)
        for cause in ("cannot be reached", "cannot be read", "row-level security", 'publication "troupe" does not'):
            follow_advice(shop, cause)
        for cause in (*(["has a generated column"] if version else []), "TOAST can move"):
            follow_advice(shop, cause)
        shop.expect("snapshot 1")
        shop.sql("UPDATE sales.orders SET note = 'works'")
        shop.expect("snapshot 1", "update 1")


@cases.case
def the_printed_sql_repairs_a_publication():
    with Shop(ORDERS + "INSERT INTO orders VALUES (1); CREATE PUBLICATION other WITH (publish = 'insert')") as shop:
        shop.apply(publication="other", drop=["orders.prize"])
        shop.await_stop('has no column "prize"; correct options.drop')
        shop.apply(publication="other")
        follow_advice(shop, "lacks an operation")
        follow_advice(shop, "is not in the publication", "ALTER PUBLICATION other ADD TABLE orders WHERE (id > 1)")
        follow_advice(shop, "has a row filter")
        shop.expect("snapshot 1")


@cases.case
def it_waits_for_the_settings_of_the_server_and_for_open_transactions():
    with Shop() as shop:

        def restart_with(**settings):
            shop.database.stop()
            shop.database.settings.update(settings)
            shop.database.start()

        restart_with(wal_level="replica")
        shop.apply()
        shop.await_status("ALTER SYSTEM SET wal_level = logical")
        restart_with(wal_level="logical", max_replication_slots=1)
        shop.retry()
        shop.await_status("raise max_replication_slots")
        shop.pause()
        restart_with(max_replication_slots=2, max_slot_wal_keep_size=-1)
        commit = shop.open_transaction("INSERT INTO orders VALUES (1)")
        shop.resume()
        shop.await_status("waits until the open transactions end")
        commit()
        shop.expect("snapshot 1")
        shop.await_status("can fill the database's disk", "ALTER SYSTEM SET max_slot_wal_keep_size")


@cases.case
def the_password_and_the_authority_come_only_from_their_files():
    env = {"PGPASSWORD": postgres.PASSWORD, "PGSSLMODE": "disable", "PGOPTIONS": "-c no_such_setting=1"}
    with Shop(ORDERS + "INSERT INTO orders VALUES (1)", tls=True, env=env) as shop:
        secrets = shop.database.secrets
        shop.apply(password_file=None)
        shop.await_status("set the option password_file")
        shop.apply(password_file="../cluster.toml")
        shop.await_status("file_directories")
        (secrets / "other.pem").write_text(tls_files.Authority().file.read_text())
        shop.apply(ca_file="other.pem")
        shop.await_status("certificate verify failed", "ca_file")
        shop.apply(url=shop.database.url("postgres"))
        shop.await_status("not in this node's allowed_urls")
        (secrets / "shop.password").write_text("an old one")
        shop.apply()
        check("an old one" not in shop.await_status("password authentication failed", "ALTER ROLE"), "the password")
        (secrets / "shop.password").write_bytes(f"\ufeff{postgres.PASSWORD}\r\n".encode())
        shop.expect("snapshot 1")


@cases.case
def the_environment_cannot_redirect_a_connection():
    with Shop(env={"PGHOSTADDR": "127.0.0.1"}) as shop:
        shop.apply()
        shop.await_status("PGHOSTADDR is set")
        check_equal(shop.slots(), [], "the slots")


@cases.case
def a_host_that_is_not_known_as_loopback_needs_tls():
    """The resolver takes 127.1 for 127.0.0.1, and Troupe takes it for a name."""
    if not sandbox.has_own_network():
        raise Skip("it needs a network of its own")
    with Shop() as shop:
        url = shop.database.url().replace("127.0.0.1", "127.1")
        shop.allow(url)
        shop.apply(url=url)
        shop.await_status("only a server on loopback may do without TLS")


@cases.case
def a_pooler_stops_it():
    with Shop() as shop, postgres.Pooler(shop.database) as pooler:
        shop.allow(pooler.url())
        shop.apply(url=pooler.url())
        shop.await_stop("is a connection pooler")


if __name__ == "__main__":
    main(cases)
