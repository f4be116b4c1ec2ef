"""postgres_source repeats and loses nothing when nodes die or freeze, and reads a huge transaction in bounded memory."""

import contextlib
import time

import process
from report import Cases, check, check_benchmark, check_equal, main
from source_shop import ORDERS, Shop

cases = Cases("source-crashes")
ROWS = 150_000
# Each transaction raises some prices by one, moves a key, deletes a row and inserts one.
LOAD = f"""DO $$ DECLARE n int := {2 * ROWS}; at int; BEGIN LOOP
    n := n + 2; at := random() * {ROWS};
    UPDATE orders SET price = price + 1 WHERE id BETWEEN at AND at + 20;
    UPDATE orders SET id = -n WHERE id = at + 1; DELETE FROM orders WHERE id = at + 2;
    INSERT INTO orders VALUES (n, 0); COMMIT; PERFORM pg_sleep(0.02);
END LOOP; END $$;\n"""


@contextlib.contextmanager
def load(shop):
    session = shop.database.session()
    session.stdin.write(LOAD.encode())
    session.stdin.close()
    yield
    shop.sql("SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE query LIKE 'DO $$ DECLARE%'")
    session.wait(30)


def await_copy(shop, rows):
    query = f"SELECT count(*) FROM pg_stat_progress_copy WHERE tuples_processed > {rows}"
    process.wait_until(lambda: shop.sql(query) == "1", 120, "the copy")


@cases.case
def nodes_die_and_freeze_during_the_copy_and_the_stream():
    schema = f"""{ORDERS} ALTER TABLE orders ADD note char(200) DEFAULT '';
        INSERT INTO orders SELECT generate_series(1, {ROWS}), 0"""
    with Shop(schema, nodes=3) as shop:
        with load(shop):
            shop.apply()
            victim = shop.host()
            await_copy(shop, ROWS // 3)
            victim.kill()
            shop.await_stream()
            victim.start()
            shop.nodes.await_settled()
            shop.await_stream()
            holder = "SELECT active_pid FROM pg_replication_slots"
            victim, zombie = shop.host(), shop.sql(holder)
            with shop.frozen(victim):
                process.wait_until(lambda: shop.sql(holder) not in ("", zombie), 50, "the successor", step_s=0.1)
            shop.nodes.await_settled()
            shop.await_stream()
        victim = shop.host()
        shop.sql("UPDATE orders SET price = price + 1")
        time.sleep(0.5)  # so that the kill is likely to fall inside that transaction
        victim.kill()
        shop.database.crash()
        shop.database.start()
        shop.check_replica()


@cases.case
def a_transaction_of_a_million_rows_flows_in_bounded_memory():
    rows = 1_000_000
    schema = ORDERS + "ALTER TABLE orders ADD product varchar(20), ADD at timestamptz DEFAULT now()"
    with Shop(schema, settings={"cache_bytes": 8 << 20}) as shop:
        shop.start()
        pid = shop.nodes.members[0].pid
        memory, cpu_s = process.rss_bytes(pid, "VmHWM"), process.cpu_seconds(pid)
        shop.sql(
            f"INSERT INTO orders SELECT n, n % 10000 / 100.0, 'product ' || n % 97 FROM generate_series(1, {rows}) n"
        )
        shop.catch_up()
        grown_mib, cpu_s = (process.rss_bytes(pid, "VmHWM") - memory) >> 20, process.cpu_seconds(pid) - cpu_s
        keys = shop.nodes.consume("orders", "--format", "%k\\n").out.split()
        check_equal((len(keys), len(set(keys))), (rows, rows), "the records and their keys")
        check(grown_mib < 100, f"the node has grown by {grown_mib} MiB; the records alone take 150")
        check_benchmark(cpu_s <= 8, f"the node has used {cpu_s:.1f} CPU seconds")
        return f"{cpu_s:.1f} CPU seconds, {grown_mib} MiB"


if __name__ == "__main__":
    main(cases)
