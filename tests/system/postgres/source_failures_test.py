"""What postgres_source does when its slot, its tables or its server change, and when it is paused or deleted."""

import json
import shutil

import commands
import postgres
from report import Cases, check, check_contains, check_equal, expect, main
from source_shop import ORDERS, Shop

cases = Cases("source-failures")
ONE_ORDER = ORDERS + "INSERT INTO orders VALUES (1);"
OTHER_WAL = "CREATE TABLE IF NOT EXISTS other (n int); INSERT INTO other VALUES (1); SELECT pg_switch_wal();"


@cases.case
def idle_tables_hold_no_wal_and_the_source_waits_through_a_shutdown():
    with Shop(ONE_ORDER) as shop:
        shop.start()
        end = shop.sql(OTHER_WAL)
        expect(lambda: shop.sql(f"SELECT confirmed_flush_lsn >= '{end}' FROM pg_replication_slots"), "t", "the slot")
        shop.sql(OTHER_WAL)
        shop.database.stop(deadline_s=30)
        check("cannot continue" not in shop.await_status("cannot connect to", "refused"), "an outage is no stop")
        shop.retry()  # an instance that has never reported its progress is awaited too
        check_contains(shop.nodes.refused("actor", "wait", "--give-up", "3s"), "shop")
        shop.database.start()
        shop.sql("INSERT INTO orders VALUES (2)")
        shop.expect("snapshot 1", "insert 2")
        expect(lambda: "cannot connect" in shop.status().text, False, "whether the status shows the outage")


@cases.case
def a_slot_that_cannot_continue_stops_it_until_a_reset():
    with Shop(ONE_ORDER) as shop:
        shop.start()
        (slot,) = shop.slots()
        invalidate = f"ALTER SYSTEM SET max_slot_wal_keep_size = 0; SELECT pg_reload_conf(); {OTHER_WAL * 3} CHECKPOINT"
        del shop.database.settings["max_slot_wal_keep_size"]  # ALTER SYSTEM cannot override the command line
        shop.database.stop()
        shop.database.start()
        for copies, (damage, cause) in enumerate(
            (
                (f"SELECT pg_drop_replication_slot('{slot}')", "is missing"),
                (f"{OTHER_WAL} SELECT pg_replication_slot_advance('{slot}', pg_current_wal_lsn())", "beyond the"),
                (f"{invalidate}; ALTER SYSTEM RESET ALL; SELECT pg_reload_conf()", "was invalidated"),
            ),
            2,
        ):
            shop.pause()
            shop.sql(damage)
            shop.resume()
            shop.await_stop(slot, cause, "reset the actor")
            shop.run("actor", "reset", "shop", "--yes")
            shop.expect(*["snapshot 1"] * copies)
            shop.await_stream()
            check_equal(shop.slots(), [slot], "the slots")


@cases.case
def a_truncation_stops_it_after_the_earlier_changes_unless_it_is_skipped():
    with Shop() as shop:
        shop.start()
        shop.sql("BEGIN; INSERT INTO orders VALUES (1); TRUNCATE orders; INSERT INTO orders VALUES (2); COMMIT")
        shop.await_stop("was truncated", 'options.truncate = "skip"')
        shop.expect("insert 1")
        shop.apply(truncate="skip")
        shop.expect("insert 1", "insert 2")


@cases.case
def a_row_that_is_too_large_or_lacks_a_value_stops_it_or_is_a_dead_letter():
    with Shop(ONE_ORDER + "ALTER TABLE orders ADD note text, REPLICA IDENTITY FULL") as shop:
        shop.start()
        shop.sql("UPDATE orders SET id = 2, note = repeat('x', 2000000); INSERT INTO orders VALUES (3)")
        shop.await_stop("too large", "set dead_letter_topic")
        shop.expect("snapshot 1", "delete 1")
        shop.sql("""ALTER TABLE orders REPLICA IDENTITY DEFAULT; UPDATE orders SET price = 1 WHERE id = 2;
            ALTER TABLE orders REPLICA IDENTITY FULL; INSERT INTO orders VALUES (4, 0, repeat('x', 70000000));
            INSERT INTO orders VALUES (5)""")
        shop.apply(actor={"dead_letter_topic": "refused"})
        shop.expect("snapshot 1", "delete 1", "insert 3", "insert 5")
        shop.expect("insert 2", "update 2", "insert 4", topic="refused")
        large, partial, huge = shop.records("refused")
        check_contains(large["troupe.error"] + huge["troupe.error"], "max.message.bytes", "32 MiB", "only the start")
        check_contains(partial["troupe.error"], 'TOAST value of column "note"')
        check_equal(json.loads(partial["value"]), {"id": 2, "price": 1}, "the letter")


@cases.case
def a_table_that_is_not_the_copied_one_stops_it():
    """The first change is noticed by the periodic check, and each of the others at a start."""
    with Shop(ONE_ORDER) as shop:
        shop.start()
        shop.sql("ALTER PUBLICATION troupe SET (publish = 'insert')")
        shop.await_stop("changes that its publication left out")
        shop.sql("ALTER PUBLICATION troupe SET (publish = 'insert, update, delete, truncate')")
        shop.retry()
        expect(lambda: "lacks an operation" in shop.status().text, False, "whether the publication is a problem")
        shop.await_stop("changes that its publication left out")
        for change, cause in (
            ("ALTER PUBLICATION troupe DROP TABLE orders; ALTER PUBLICATION troupe ADD TABLE orders", "its entry"),
            ("ALTER TABLE orders RENAME id TO number", "another primary key"),
            (f"DROP TABLE orders; DROP PUBLICATION troupe; {ONE_ORDER}", "is not the table that was copied"),
        ):
            shop.run("actor", "reset", "shop", "--yes")
            shop.await_stream()
            shop.sql(change)
            shop.retry()
            shop.await_stop(cause, "reset the actor")


@cases.case
def a_dropped_column_is_not_sent_under_a_new_name():
    with Shop(ONE_ORDER) as shop:
        shop.start(drop=["orders.price"])
        shop.sql("ALTER TABLE orders RENAME price TO cost; UPDATE orders SET cost = 5")
        shop.await_stop('has no column "price"')
        shop.apply(drop=["orders.cost"])
        shop.expect("snapshot 1", "update 1")
        check_equal({record["value"] for record in shop.records()}, {'{"id":1}'}, "the values")


@cases.case
def a_table_that_is_rewritten_after_the_snapshot_is_copied_from_another():
    with Shop(ONE_ORDER) as shop:
        shop.start()
        shop.sql("""CREATE TABLE items (LIKE orders INCLUDING ALL); CREATE TABLE parts (LIKE orders INCLUDING ALL);
            INSERT INTO parts VALUES (7); GRANT SELECT ON items, parts TO troupe;
            ALTER PUBLICATION troupe ADD TABLE items, parts""")
        shop.sql("ALTER TABLE items ADD note text, REPLICA IDENTITY FULL")
        shop.sql("INSERT INTO items SELECT n, 0, repeat('x', 1000) FROM generate_series(1, 100000) n")
        shop.apply({"items": "items", "orders": "orders", "parts": "parts"})
        copies = "SELECT count(*) FROM pg_stat_progress_copy"
        expect(lambda: shop.sql(copies), "1", "the copy of items")
        with shop.frozen():
            shop.sql("ALTER TABLE parts ALTER price TYPE bigint")
        shop.expect("snapshot 7", topic="parts")
        check_contains(shop.nodes.members[0].log_text(), "was rewritten after the snapshot")


def fail_over(shop, changes_after_backup):
    """Replaces the server by a copy of its files with the slot, which continues on a new timeline."""
    database, backup = shop.database, shop.database.home / "backup"
    shop.pause()
    database.stop()
    commands.run("cp", "-a", database.data, backup)
    database.start()
    if changes_after_backup:
        shop.resume()
        shop.sql(changes_after_backup)
        shop.catch_up()
        shop.pause()
    database.stop()
    shutil.rmtree(database.data)
    backup.rename(database.data)
    (database.data / "standby.signal").touch()
    database.start()
    shop.resume()
    shop.await_status("is a standby")
    shop.sql(f"SELECT pg_promote(); {OTHER_WAL}")
    shop.retry()


@cases.case
def after_a_failover_it_continues_only_if_the_server_has_all_that_it_has_read(version=None):
    with Shop(ONE_ORDER, version=version) as shop:
        shop.start()
        fail_over(shop, "")
        shop.sql("INSERT INTO orders VALUES (2)")
        shop.expect("snapshot 1", "insert 2")
        fail_over(shop, "INSERT INTO orders VALUES (3)")
        shop.await_stop("has lost changes in a failover")
        with postgres.Server(shop.folder) as other:
            other.sql(ONE_ORDER)
            shop.allow(other.url())
            shop.apply(url=other.url())
            shop.await_stop("has the system id")
            check_contains(shop.nodes.refused("actor", "delete", "shop", "--yes"), "is on another server")


@cases.case
def a_pause_holds_wal_a_rename_moves_the_slot_and_a_deletion_drops_it(version=None):
    with Shop(ONE_ORDER, version=version) as shop:
        shop.start()
        check_contains(shop.run("actor", "pause", "shop").text, "holds WAL")
        shop.await_status("holds WAL while it is paused")
        shop.sql("INSERT INTO orders VALUES (2)")
        shop.resume()
        shop.run("actor", "rename", "shop", "store")
        expect(lambda: [slot[:13] for slot in shop.slots()], ["troupe_store_"], "the slots")
        shop.sql("INSERT INTO orders VALUES (3)")
        shop.expect("snapshot 1", "insert 2", "insert 3")
        if version:
            check_equal(shop.sql("SELECT failover FROM pg_replication_slots"), "t", "whether standbys get the slot")
        shop.database.stop()
        check_contains(shop.nodes.refused("actor", "delete", "store", "--yes"), "cannot connect", "--force")
        shop.database.start()
        check_contains(shop.run("actor", "delete", "store", "--yes").text, "drops its replication slot")
        check_equal(shop.slots(), [], "the slots")
        shop.start(actor={"name": "third"})
        shop.database.stop()
        shop.run("actor", "delete", "third", "--yes", "--force")
        check_equal(shop.nodes.command("actor", "list"), [], "the actors")


if __name__ == "__main__":
    main(cases)
