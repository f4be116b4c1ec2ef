"""troupe quota traffic, and the console's route with the same figures."""

import concurrent.futures

import admin_http
import console_api
import process
import secure_node
import wire
from report import Cases, check, check_contains, check_equal, main

cases = Cases("traffic")


def while_repeating(work, measure):
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        measured = pool.submit(measure)
        while not measured.done():
            work()
        return measured.result()


@cases.case
def all_brokers_and_closed_connections_count():
    nodes, port = console_api.three_nodes()
    with nodes:
        nodes.create_topic("orders")
        batch = wire.batch([bytes(20_000)])

        def produce_and_disconnect():
            with nodes.connect_leader("orders") as connection:
                connection.produce("orders", 0, batch, acks=1)

        def measure():
            return nodes.command("quota", "traffic", "--interval=1s")

        for source in (measure, lambda: console_api.Console(port)("traffic")["clients"]):
            busiest = while_repeating(produce_and_disconnect, source)[0]
            check_equal((busiest["user"], busiest["client_id"]), ("ANONYMOUS", "outside"), "the busiest client")
            check(busiest["rates"]["bytes_in"] > busiest["rates"]["bytes_out"] > 0, busiest)
        check_equal([row for row in measure() if row["client_id"] == "outside"], [], "a client that has left")
        with nodes.members[1].connect() as second, nodes.members[2].connect() as third:
            second.api_versions()
            third.api_versions()
            [idle] = (row for row in measure() if row["client_id"] == "outside")
        check_equal((idle["connections"], *idle["rates"].values()), (2, 0, 0, 0), "an idle client")
        check_contains(nodes.refused("quota", "traffic", "--interval=5ms", code=2), "at least 1s")


@cases.case
def a_client_is_listed_once_it_has_logged_in():
    broker = secure_node.SecureNode(admin_listener=f"127.0.0.1:{process.free_port()}")
    with broker, broker.connect_to("SASL_SSL") as connection:

        def users():
            rows = broker.command("quota", "traffic", "--interval=1s")
            return [row["user"] for row in rows if row["client_id"] == "outside"]

        connection.api_versions()
        check_equal(users(), [], "users before the login")
        secure_node.log_in(connection)
        check_equal(users(), [secure_node.USER], "users after the login")
        page = admin_http.get(broker.admin_port, "/v1/connections")[2]
        check_contains(page.decode(), f'"user":"{secure_node.USER}"')


if __name__ == "__main__":
    main(cases)
