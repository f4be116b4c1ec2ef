"""Aliases, guards and diagnoses of the command line."""

import shutil
import socket
import threading

from cli import cases, options_of
import cluster
import group_wire
import node
import process
import secure_node
from commands import troupe
from report import Skip, check, check_equal, main


@cases.case
def help_version_and_suggestions(_):
    check_equal(troupe("help", "topic", "create").text, troupe("topic", "create", "--help").text, "help of a command")
    check_equal(troupe("help").text, troupe("--help").text, "help")
    check_equal(troupe("version").text, troupe("--version").text, "version")
    for line, hint in {
        "topics list": "did you mean 'topic'",
        "topic craete x": "did you mean 'create'",
        "ask accounts ada": "did you mean 'actor ask'?",
        "describe orders": "'topic describe'",
        "help prodcue": "'produce'",
        "consume x --from-begining": "'--from-beginning'",
        "consume x -p -1": "'-1' is not a non-negative integer",
    }.items():
        said = troupe(*line.split(), code=2).err
        check(hint in said, f"{line}: {said}")


@cases.case
def the_server_comes_from_flags_or_properties(broker):
    file = broker.folder / "client.properties"
    file.write_text(f"\ufeffbootstrap.servers = PLAINTEXT://{broker.address}, {broker.address}\r\n")
    troupe("topic", "create", "found", "--command-config", file)
    check(
        "found" in troupe("topic", "list", "--config", file, env={"TROUPE_COMMAND_CONFIG": "/nonexistent"}).out,
        "--config",
    )
    file.write_text(f"bootstrap.servers=127.0.0.1:{process.free_port()}\n")
    check(
        "found"
        in troupe("topic", "list", "--bootstrap-server", broker.address, env={"TROUPE_COMMAND_CONFIG": str(file)}).out,
        "the flag wins",
    )


@cases.case
def properties_secure_kafka_and_http_requests(_):
    with secure_node.SecureNode() as secured:
        file = secured.folder / "client.properties"
        file.write_text(
            "".join(
                f"{name}={value}\n"
                for name, value in secure_node.client_properties("SASL_SSL", secured.authority).items()
            )
        )
        login = ("--command-config", file, "-b", f"127.0.0.1:{secured.ports['SASL_SSL']}")
        troupe("produce", "t", *login, input=b"secret\n")
        check_equal(troupe("consume", "t", "-o", 0, "-e", *login).out, "secret\n", "records")
        check(
            "version" in troupe("status", "--json", f"--admin=127.0.0.1:{secured.admin_port}", *login).json["admin"],
            "HTTPS",
        )
        file.write_text(file.read_text().replace(secure_node.PASSWORD, "wrong"))
        check("uthentication failed" in troupe("topic", "list", *login, code=1).err, "a wrong password")


@cases.case
def a_deleted_user_ends_running_commands(_):
    with secure_node.SecureNode() as secured:
        secured.create_topic("t")
        file = secured.folder / "client.properties"
        file.write_text(
            "".join(
                f"{name}={value}\n"
                for name, value in secure_node.client_properties("SASL_SSL", secured.authority).items()
            )
        )
        login = f"t --command-config {file} -b 127.0.0.1:{secured.ports['SASL_SSL']}"
        lines = {
            "produce": f"exec {node.BINARY} produce {login} < <(while echo a; do sleep 0.1; done)",
            "consume": f"exec {node.BINARY} consume {login}",
        }
        running = {
            secured.folder / name: process.launch(["bash", "-c", line], secured.folder / name)
            for name, line in lines.items()
        }
        process.wait_until(lambda: "a\n" in (secured.folder / "consume").read_text(), 20, "a record")
        secured.delete_user()
        for log, one in running.items():
            check_equal((one.wait(20), "uthentication failed" in log.read_text()), (1, True), log.name)


@cases.case
def wait_outlasts_the_start_of_a_node(broker):
    late = node.Node(broker.folder / "late", settings=broker.settings)
    waiting = process.launch(
        [node.BINARY, "topic", "create", "t", "--wait=30s", "-b", late.address], late.folder / "waiting.log"
    )
    check("Connection refused" in late.refused("topic", "list", "--wait=300ms"), "a wait that is too short")
    with late:
        check_equal(waiting.wait(30), 0, "exit code")


@cases.case
def deletions_can_be_rehearsed(broker):
    broker.run("produce", "kept", input=b"a\nb\nc\n")
    broker.run("group", "reset-offsets", "g", "-t", "kept", "--to", 1)
    broker.run("user", "create", "u", "--generate")
    broker.run("quota", "set", "--user=u", "producer_byte_rate=1M")
    for line in ("user delete u", "quota delete --user=u"):
        check("would" in broker.run(*line.split(), "--dry-run").out, line)
        broker.run(*line.split())
        broker.refused(*line.split(), "--dry-run")
    for line, words in {
        "topic delete kept": "would delete",
        "topic delete-records kept --before=-1": "would be 2",
        "group delete g": "would delete",
        "group delete-offsets g -t kept": "would delete",
        "topic delete __consumer_offsets --force": "would delete",
    }.items():
        check(words in broker.run(*line.split(), "--dry-run").out, line)
    check(
        "internal topic" in broker.refused("topic", "alter", "__consumer_offsets", "--partitions", 64),
        "more partitions",
    )
    for line in (
        "topic delete nothing",
        "group delete nothing",
        "group delete-offsets g -t nothing",
        "topic delete-records kept --before=9",
        "cluster unregister 9",
        "cluster remove-controller 1",
        "cluster remove-controller 9",
    ):
        broker.refused(*line.split(), "--dry-run")
    for line in ("delete kept __consumer_offsets", "delete-records __consumer_offsets --before=end"):
        check("--force" in broker.refused("topic", *line.split()), line)
    check_equal(broker.run("consume", "kept", "-o", 0, "-e").out, "a\nb\nc\n", "records")
    check_equal(
        broker.run("group", "list", "-l").out.splitlines()[1].split(),
        ["g", "Empty", "0", "2", "1", "classic"],
        "the group",
    )


@cases.case
def a_group_of_the_consumer_protocol_is_described(broker):
    with broker.connect() as connection:
        group_wire.heartbeat(connection, "modern", "m", 0, **group_wire.joining(broker.create_topic("shared", 2)))
    (group,) = broker.command("group", "describe", "modern")
    check_equal([(p["partition"], p["member"]) for p in group["partitions"]], [(0, "m"), (1, "m")], "the assignment")
    check("has 1 member" in broker.refused("group", "reset-offsets", "modern", "--to=end"), "a reset with a member")


@cases.case
def zsh_completes(broker):
    if not shutil.which("zsh"):
        raise Skip("no zsh")
    broker.create_topic("completed")
    script = r"""zmodload zsh/zpty
        zpty shell zsh -f
        zpty -w shell "path=(${1:h} \$path); autoload compinit; compinit -uD; source <(troupe completion zsh); echo ready\$?"
        zpty -r shell seen '*ready0*'
        zpty -w shell $'troupe topic al\tcompl\t-o retention.m\t1h --yes'
        zpty -r shell seen '*altered*'"""
    process.run(["zsh", "-fc", script, "zsh", node.BINARY], env={"TROUPE_SERVER": broker.address, "TERM": "vt100"})
    check_equal(
        options_of(broker, "completed")["retention.ms"]["value"], "3600000", "the effect of the completed command"
    )


@cases.case
def broker_configs_are_altered(broker):
    broker.create_topic("inheriting")
    broker.run("cluster", "config", "alter", "--config", "log_retention_ms=2h", "--yes")
    broker.run("cluster", "config", "alter", "--config", "log.retention.ms=3h", "--dry-run")
    check_equal(options_of(broker, "inheriting")["retention.ms"]["value"], "7200000", "the topic's retention")
    sources = {c["name"]: c["source"] for c in broker.command("cluster", "config", "describe", "--broker", 1)}
    check_equal(sources["log.retention.ms"], "cluster", "the source")
    check("no.such" in broker.refused("cluster", "config", "alter", "-c", "no.such=1"), "an unknown config")
    broker.run("cluster", "config", "alter", "--reset", "log.retention.ms", "--yes")
    check_equal(broker.command("cluster", "config", "describe"), [], "overrides")


@cases.case
def status_reads_only_whole_http_responses(broker):
    def admin_part(response):
        def serve():
            with listener, listener.accept()[0] as connection:
                connection.recv(4096)
                connection.sendall(response)

        listener = socket.create_server(("127.0.0.1", 0))
        address = f"127.0.0.1:{listener.getsockname()[1]}"
        threading.Thread(target=serve, daemon=True).start()
        return broker.run("status", "--json", "--admin", address, code=None).json.get("admin")

    body = b'\r\n\r\n{"live":true}'
    for head in (b"HTTP/1.1 200 OK\r\nContent-Length: 13", b"HTTP/1.0 503 Service Unavailable"):
        check(admin_part(head + body)["live"], head)
    for bad in (
        b"",
        b"HTTP/1.1 200 OK\r\n",
        b"HTTP/1.1 abc" + body,
        b"SSH-2.0-OpenSSH" + body,
        b"HTTP/1.1 200 OK\r\ncontent-LENGTH:  99" + body,
    ):
        check_equal(admin_part(bad), None, bad)


@cases.case
def a_missing_broker_is_named_and_worked_around(broker):
    with cluster.Cluster(broker.folder / "three", settings={"auto_leader_rebalance_enable": "false"}) as nodes:
        check(
            "warning: with 2 replicas" in nodes.run("topic", "create", "two", "-r", 2, "-p", 3, code=0).err,
            "two replicas",
        )
        check_equal(
            nodes.run("topic", "create", "lax", "-r", 2, "-c", "min.insync.replicas=1", code=0).err, "", "warnings"
        )
        placed = {number: replicas for number, (_, replicas, _) in nodes.ask(lambda c: c.replicas("two")).items()}
        blocked = next(number for number in placed if placed[number][0] == 3)
        spared = next(number for number in placed if 3 not in placed[number])
        nodes.member(3).stop()
        process.wait_until(lambda: nodes.brokers() == 2, 20, "two brokers")
        said = nodes.refused("status", "--admin=none")
        check(
            f"node 3 at {nodes.member(3).address} is offline" in said
            and "2 partitions are below min.insync.replicas" in said,
            said,
        )
        check(
            ["two", "3", "2", "2", "0"]
            in [row.split()[:5] for row in nodes.run("topic", "list", "-l").out.splitlines()],
            "the detailed list",
        )
        said = troupe(
            "produce", "two", "-p", blocked, "--delivery-timeout=2s", "-b", nodes.address, input=b"x\n", code=1
        ).err
        check("min.insync.replicas" in said, said)
        check(
            "PREFERRED_LEADER_NOT_AVAILABLE" in nodes.refused("cluster", "elect-leaders", "two"),
            "an election without the broker",
        )

        check_equal(nodes.ask(lambda c: c.reassign("two", spared, [1, 3])), 0, "a move that cannot finish")
        check("would cancel" in nodes.run("cluster", "reassign", "--cancel", "--dry-run").out, "a dry run")
        check_equal(
            nodes.run("cluster", "reassign", "--cancel", "--json").rows,
            [{"topic": "two", "partition": spared, "ok": True}],
            "cancelled",
        )
        check("no reassignment" in nodes.run("cluster", "reassign", "--cancel").out, "nothing left")

        nodes.member(3).start()
        process.wait_until(
            lambda: "elected" in nodes.run("cluster", "elect-leaders", "two", "-p", blocked, code=None).out,
            30,
            "an election",
            0.2,
        )
        process.wait_until(lambda: nodes.leaders("two")[blocked] == 3, 10, "the preferred leader")


if __name__ == "__main__":
    with node.Node(process.workdir("cli-operator"), settings={"admin_listener": "off"}) as started:
        main(cases, started)
