"""`troupe restore` between real clusters that share a directory as their object store."""

import shutil
import struct

import manual
import node
import process
import report
import secure_node
import share_wire
import transaction_wire
import wire
from backups import COMPACTED, DATA_BYTE, PROGRAM, TIERED, StoreCluster, copy_of, date_snapshots, flip_byte, new_store
from commands import troupe
from report import check, check_contains, check_equal

OFFSET_FOR_LEADER_EPOCH, ADD_OFFSETS_TO_TXN, TXN_OFFSET_COMMIT = 23, 25, 28
OFFSETS = "__consumer_offsets"
LEVELS = ("read_uncommitted", "read_committed")
SECURED = {"authorizer_enable": "true", "super_users": '"User:ANONYMOUS;User:native"', "remote_backup_users": "true"}
ACTOR = '[[actor]]\nname = "counter"\ntype = "count_orders"\ninputs = ["orders"]\noutputs = ["order-counts"]\n'
cases = report.Cases("restore")


def start_counter(brokers, partitions):
    brokers.add_topic("orders", TIERED, partitions)
    brokers.add_topic("order-counts", {"remote.log.copy.disable": "true"}, partitions)
    (brokers.folder / "actor.toml").write_text(ACTOR)
    brokers.members[0].run("apply", brokers.folder / "actor.toml")


def await_count(brokers, total):
    """Waits until the counter has handled all its inputs, and checks that it has counted each once."""

    def is_idle():
        status = brokers.json("actor", "describe", "counter")
        return status["state"] == "running" and status["lag"] == 0

    process.wait_until(is_idle, 40, "the counter", step_s=0.1)
    counts = [
        int(line.split()[-1]) for line in brokers.run("actor", "get", "counter", "--store", "totals").out.splitlines()
    ]
    check_equal(sum(counts), total, "the counter's total")


def from_coordinator(brokers, request):
    """The result of the broker whose (error, result) has no error."""
    return process.wait_until(
        lambda: [found for error, found in (brokers.ask(request, of=[m]) for m in brokers.alive()) if not error],
        20,
        "a coordinator",
    )[0]


def committed(brokers, group, topic):
    return from_coordinator(brokers, lambda connection: connection.committed_offset(group, topic, 0))


def commit_in_transaction(writer, group, offset, commits):
    identity = struct.pack(">qh", *writer.identity)
    body = (
        writer.name
        + wire.string(group)
        + identity
        + struct.pack(">i", 1)
        + wire.string(writer.topic)
        + struct.pack(">iiqh", 1, 0, offset, 0)
    )
    check_equal(writer.ask(ADD_OFFSETS_TO_TXN, 0, identity + wire.string(group)), 0, "AddOffsetsToTxn")

    def commit(connection):
        reader = connection.call(TXN_OFFSET_COMMIT, 0, body)
        *_, error = reader.take(8), reader.string(), reader.take(8), reader.number("h")
        return error, None

    from_coordinator(writer.broker, commit)
    check_equal(writer.end(commits), 0, "EndTxn")


def epoch_end(brokers, topic, epoch):
    with brokers.connect_leader(topic) as connection:
        reader = connection.call(
            OFFSET_FOR_LEADER_EPOCH,
            2,
            struct.pack(">i", 1) + wire.string(topic) + struct.pack(">iiii", 1, 0, -1, epoch),
        )
    _, _, _, _, error, _, found, end = (
        reader.number("i"),
        reader.number("i"),
        reader.string(),
        *map(reader.number, "ihiiq"),
    )
    check_equal(error, 0, "OffsetForLeaderEpoch")
    return found, end


def fill(source):
    """Returns the records that a restore must have, by topic and isolation level."""
    start_counter(source, 3)
    source.produce_numbers("orders", range(300))
    source.run("topic", "alter", "orders", "-o", "leader.replication.throttled.replicas=*")
    for name, configs in (("payments", TIERED), ("prices", COMPACTED)):
        writer = transaction_wire.Producer(source, source.add_topic(name, configs)).run(True, False, True)
        source.produce_numbers(name, range(50))
        source.run("cluster", "reassign", name, "--without", source.leaders(name)[0], "-r", 2)
        process.wait_until(lambda name=name: len(source.partitions(name)[0][1]) == 2, 30, "the new leader", step_s=0.1)
        source.produce_numbers(name, range(50, 60))
        writer.run(False, True)
        for offset, commits in ((5, False), (7, True), (9, False)):
            commit_in_transaction(writer, "etl", offset, commits)
    source.run("group", "reset-offsets", "deleted", "--topic", "payments", "--to", 3)
    source.run("group", "delete", "deleted")
    source.run("topic", "delete-records", "payments", "--before", 1)
    source.run("consume", "payments", "-g", "billing", "--from-beginning", "-c", 20)
    source.run("group", "reset-offsets", "ahead", "--topic", "order-counts", "--to", "end")
    source.run("consume", "payments", "--queue", "-g", "workers", "--from-beginning", "-c", 5)
    source.run("group", "config", "workers", "--config", "share.record.lock.duration.ms=20000")
    source.run("cluster", "config", "alter", "--config", "log.retention.ms=36h", "--yes")
    (source.folder / "password").write_text(secure_node.PASSWORD)
    source.run("user", "create", secure_node.USER, "--password-file", source.folder / "password")
    source.run("acl", "add", "--user", secure_node.USER, "--consumer", "--topic", "payments", "--group", "billing")
    source.run("quota", "set", "--user", secure_node.USER, "consumer_byte_rate=50MiB")
    await_count(source, 300)
    source.await_backup("orders", "payments", "prices", "counter-changelog", OFFSETS)
    expected = {
        (topic, level): source.records(topic, level) for topic in ("orders", "payments", "prices") for level in LEVELS
    }
    for name in ("payments", "prices"):
        transaction_wire.Producer(source, name).run(None)
    return expected


def settings_of(brokers):
    return [
        brokers.run(*command, "--json").out
        for command in (("acl", "list"), ("user", "list"), ("quota", "list"), ("group", "config", "workers"))
    ]


def share_start(brokers):
    return from_coordinator(brokers, lambda connection: share_wire.offsets(connection, "workers"))[0][0]


def check_login(brokers):
    """With the password that was set on the source."""
    port = brokers.fresh_port()
    member = brokers.members[0]
    member.stop()
    argv = [*member.argv(), "--listen", member.address, "--listen", f"SASL_PLAINTEXT://127.0.0.1:{port}"]
    member.argv = lambda: argv
    member.start()
    properties = brokers.folder / "client.properties"
    properties.write_text(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
        f"sasl.username={secure_node.USER}\nsasl.password={secure_node.PASSWORD}\n"
    )
    check_equal(
        troupe(
            "topic", "list", "--server", f"127.0.0.1:{port}", "--wait", "10s", "--command-config", properties
        ).out.split(),
        ["payments"],
        "the topics that the restored user sees",
    )


@cases.case
def a_lost_cluster_and_then_its_successor():
    store = new_store()
    with StoreCluster(store, 3, PROGRAM, **SECURED) as source:
        expected, settings, position, started = (
            fill(source),
            settings_of(source),
            committed(source, "billing", "payments"),
            share_start(source),
        )
        with source.connect_leader("payments") as connection:
            batches = connection.fetch_all("payments", 0, 1)[:-1]
    check(len({batch.leader_epoch for batch in batches}) > 1, "the source had only one epoch")
    with StoreCluster(store, 3, PROGRAM, **SECURED) as target:
        text = target.run("restore", "--from", target.url, "--yes").out
        check_contains(
            text,
            "come back empty: order-counts",
            "The restore is complete",
            "group offsets",
            "tiered records are copied",
            "troupe tier own",
        )
        for (topic, level), records in expected.items():
            check_equal(target.records(topic, level), records, f"{topic} with {level}")
        check_equal(
            [len(isr) for _, _, isr in target.partitions("orders", "counter-changelog")],
            [3] * 6,
            "the in-sync replicas",
        )
        check_equal(
            (settings_of(target), share_start(target)),
            (settings, started),
            "security, group configs and the share group",
        )
        check_equal(target.configs("orders")["leader.replication.throttled.replicas"], "", "the throttle")
        check_equal(target.configs("order-counts")["retention.ms"], str(36 * 3600_000), "the cluster's default")
        check_equal(
            (committed(target, "billing", "payments"), committed(target, "ahead", "order-counts")),
            (position, 0),
            "the offsets",
        )
        check_equal(
            [committed(target, group, "payments") for group in ("etl", "deleted")],
            [7, -1],
            "transactions and tombstones",
        )
        for epoch, end in {batch.leader_epoch: batch.next_offset for batch in batches}.items():
            check(
                epoch_end(target, "payments", epoch) == (epoch, end) or epoch == batches[-1].leader_epoch,
                f"the end of epoch {epoch}",
            )
        check(
            epoch_end(target, "payments", batches[-1].leader_epoch)[1] >= batches[-1].next_offset,
            "the last epoch is truncated",
        )
        resumed = target.kcat("-G", "billing", "-e", "-q", "-X", "auto.offset.reset=error", "-f", r"%o\n", "payments")
        check_equal(
            list(map(int, resumed.stdout.split())),
            [one[1] for one in expected["payments", "read_committed"] if one[1] >= position],
            "kcat",
        )
        for name in ("payments", "prices"):
            transaction_wire.Producer(target, name).run(True)
            target.produce_numbers(name, range(3))
            check_equal(
                len(target.records(name, "read_committed")),
                len(expected[name, "read_committed"]) + 4,
                f"{name} after new writes",
            )
        target.produce_numbers("orders", range(50))
        await_count(target, 350)
        check_equal(set(target.restore()["added"].values()), {0}, "what a second run adds")
        target.await_backup("orders", "payments", "prices", "counter-changelog", OFFSETS)
        second, expected = target.cluster_id(), {key: target.records(*key) for key in expected}
    with StoreCluster(store, 1, PROGRAM, **SECURED) as third:
        check_contains(third.run("restore", "--from", third.url, "--yes", code=2).text, f"{second} (snapshot of 2")
        check_contains(third.run("restore", "--from", f"{third.url}/{second}/", "--yes").out, "fewer replicas")
        for (topic, level), records in expected.items():
            check_equal(third.records(topic, level), records, f"{topic} with {level} after the second restore")
        await_count(third, 350)
        check_login(third)


@cases.case
def an_actor_whose_offsets_and_changelog_were_uploaded_apart():
    store = new_store()
    with StoreCluster(store, 1, PROGRAM) as source:
        start_counter(source, 1)
        for total in (20, 40):
            source.produce_numbers("orders", range(20))
            await_count(source, total)
            source.await_backup("orders", "counter-changelog", OFFSETS)
            folders = [source.folder_of(topic).parent.relative_to(store) for topic in ("counter-changelog", OFFSETS)]
            source.stop()
            if total == 20:
                earlier = copy_of(store)
                source.start()
    for folder in folders:
        mixed = copy_of(store)
        shutil.rmtree(mixed / folder)
        shutil.copytree(earlier / folder, mixed / folder)
        with StoreCluster(mixed, 1, PROGRAM) as target:
            check_equal(target.restore()["actors"], [{"actor": "counter", "paused_by_restore": False}], "the actors")
            await_count(target, 40)
            check_equal(len(target.records("order-counts")), 20, "the inputs that were handled again")


@cases.case
def an_interrupted_restore_continues_with_a_node_down():
    store = new_store()
    with StoreCluster(store, 3) as source:
        for name, configs in (("events", TIERED), ("prices", COMPACTED)):
            source.produce_numbers(source.add_topic(name, configs, 3), range(60))
        source.run("group", "reset-offsets", "readers", "--topic", "prices", "--to", 2)
        source.await_backup("events", "prices", OFFSETS)
        expected, hidden = (
            [source.records(name) for name in ("events", "prices")],
            next(source.folder_of("prices").glob("*.data")),
        )
    with StoreCluster(store, 3, broker_session_timeout_ms=2000, broker_heartbeat_interval_ms=200) as target:
        first = target.restore_with_late_damage(hidden)
        check_contains(first, hidden.name, "put it back", "remote.log.copy.disable=true", "delete the topic")
        target.members[2].kill()
        flip_byte(hidden, DATA_BYTE)
        process.wait_until(lambda: target.brokers() == 2, 30, "the fencing of the node", step_s=0.1)
        added = target.restore()["added"]
        check_equal(
            (added["topics"], added["offsets"], committed(target, "readers", "prices")),
            (0, 3, 2),
            "what the second run adds",
        )
        check_equal([target.records(name) for name in ("events", "prices")], expected, "the records")
        target.restore("--topic", "events", "--as", "again")
        check_equal(target.records("again"), expected[0], "a topic that is created with a node down")


@cases.case
def records_that_the_source_drops_during_the_prompt_are_named():
    turn_off = ("-o", "remote.storage.enable=false", "-o", "remote.log.delete.on.disable=true")
    turn_off += ("-o", "remote.log.copy.disable=true")  # or a backup would have the records again
    with StoreCluster(new_store()) as source:
        for topic, *command in (("cut", "delete-records", "--before", 10), ("off", "alter", *turn_off, "--yes")):
            source.add_topic(topic, TIERED)
            source.produce_numbers(topic, range(10))
            source.await_backup(topic)
            oldest = min(source.folder_of(topic).glob("*.data"))

            def drop_all(topic=topic, command=command, oldest=oldest):
                source.run("topic", command[0], topic, *command[1:])
                process.wait_until(lambda: not oldest.exists(), 30, "the source's removals", step_s=0.1)

            line = f"{node.BINARY} restore --config {source.file} --cluster={source.cluster_id()} --topic {topic}"
            text = manual.Terminal(source.folder).confirm(manual.Command(f"{line} --as {topic}-copy"), drop_all)
            check_contains(text, "while the prompt was waiting", f"offsets 0 to 9 of {topic}-copy/0")


@cases.case
def a_live_source_and_who_deletes_its_objects():
    store = new_store()
    with StoreCluster(store) as source, StoreCluster(store) as target:
        for name in ("events", "kept"):
            source.add_topic(name, TIERED)
            for first in (0, 10):
                source.produce_numbers(name, range(first, first + 10))
                source.await_backup(name)
        records, folder, kept, own = (
            source.records("events"),
            source.folder_of("events"),
            source.folder_of("kept"),
            source.cluster_id(),
        )
        source.restore(f"--cluster={own}", "--topic", "kept", "--as", "copy")
        check_equal(source.records("copy"), source.records("kept"), "the copy of a live topic")
        check_contains(source.own("--yes", "--force"), "No topic uses the objects of a source")
        copy = source.folder_of("copy")
        source.run("topic", "delete", "copy")

        oldest = min(folder.glob("*.data"))
        target.restore("--topic", "events")
        source.run("topic", "delete-records", "events", "--before", 10)
        source.await_backup("events")
        target.restore("--topic", "events", "--as", "later")
        process.wait_until(
            lambda: not oldest.exists() and not any(copy.glob("*.list")), 30, "the source's removals", step_s=0.1
        )
        check_equal(target.records("later"), records[10:], "a topic that was restored while the source deleted")
        check_equal(target.records("events"), records, "a topic that was restored before the source deleted")
        check_equal(len(source.records("kept")), 20, "the original of a deleted copy")

        source.stop()
        objects, later = sorted(folder.glob("*.data")), target.folder_of("later")
        target.run("topic", "delete", "later")
        target.restore("--topic", "kept")
        check_contains(target.own("--topic", "kept", "--yes", code=1), "may still be running")
        check_contains(target.own("--topic", "kept", "--force", "--dry-run"), kept.parent.name)
        date_snapshots(store / own, 16 * 60)
        check_contains(target.own("--topic", "kept", code=1), "add --yes")
        check_equal(
            target.configs("kept")["remote.log.delete.restored"], "false", "ownership after refusals and a dry run"
        )
        check_contains(target.own("--topic", "kept", "--yes"), "on 1 topic")
        check_contains(
            target.restore("--topic", "kept", "--as", "twin", "--skip-damaged", code=1)["problems"][0],
            "topic 'kept' owns",
        )
        (target.folder / "kept.toml").write_text(
            '[[topic]]\nname = "kept"\nremote.storage.enable = true\nretention.ms = -1\n'
        )
        target.run("apply", target.folder / "kept.toml")
        target.run("topic", "delete-records", "kept", "--before", 10)
        process.wait_until(
            lambda: not any(kept.glob("*.data")) and not any(later.glob("*.list")),
            30,
            "the removals by the owner",
            step_s=0.1,
        )
        check_equal(sorted(folder.glob("*.data")), objects, "the source's objects without an owner")
        check_equal(len(target.records("kept")), 10, "the topic that owns its objects")
        text = target.run("restore", "--from", target.url, "--topic", "kept", "--yes").out
        check_contains(text, "already restored", "also what was deleted since", "The restore is complete")


@cases.case
def mistakes_and_damage():
    store = new_store()
    with StoreCluster(store, **SECURED | {"remote_backup_users": "false"}) as source:
        for name in ("taken", "broken", "fine"):
            source.produce_numbers(source.add_topic(name, TIERED, 3 if name == "broken" else 2), range(20))
        source.run("acl", "add", "--user", "bob", "--consumer", "--topic", "fine", "--group", "g")
        source.await_backup("taken", "broken", "fine")
        source.await_backup()  # so that the snapshot before the newest is complete too
        broken, url, down = source.folder_of("broken"), source.url, source.address
    before = sorted(store.rglob("*"))
    plan = troupe("restore", "--from", url, "--dry-run", "--server", down).out
    check_contains(plan, "assumes an empty cluster", "remote_backup_users", "Nothing was changed")
    check_equal(sorted(store.rglob("*")), before, "the store after a dry run")
    for arguments, code, message in (
        (["--from", url, "--yes"], 1, "--server"),
        ([], 2, "--from is required"),
        (["--from", store], 2, "file:///DIRECTORY"),
        (["--from", f"{url}-typo", "--dry-run"], 1, "check --from"),
        (["--from", f"{url}/no/folder", "--dry-run"], 1, "check --from"),
        (["--from", url, "--as", "x"], 2, "exactly one --topic"),
        (["--from", url, "--topic", OFFSETS], 2, "internal topic"),
        (["--from", url, "--topic", "a", "--as", "a b"], 2, "'a b' is not"),
        (["--from", url, "--dry-run", "--topic", "nothing"], 1, "no topic 'nothing'"),
        (["--from", url, "--dry-run", "--cluster", "x"], 1, "only of"),
    ):
        check_contains(troupe("restore", *arguments, "--server", down, code=code).text, message)
    for other, message in ((None, "the cluster has no object store"), (new_store(), "copy the source's folder")):
        with StoreCluster(other) as wrong:
            check_contains(wrong.run("restore", "--from", url, "--yes", code=1).text, message)

    shutil.rmtree(broken.with_name("2"))
    flip_byte(max(broken.glob("heads/*.head")), 12)
    flip_byte(max(store.glob("*/cluster/*.snapshot")), -1)
    with StoreCluster(store) as target:
        target.produce_numbers(target.add_topic("taken"), [7])
        check_contains(
            target.run("restore", "--from", f"{url}-typo", code=1).text,
            f"no backup at {url}-typo: check --from; the cluster's object_store is {url}",
        )
        check_contains(target.run("restore", "--from", url, "--yes", code=1).text, "no authorizer", "--without-acls")
        check_contains(target.run("restore", "--from", url, "--without-acls", code=1).text, "--yes")
        check_equal(target.run("topic", "list").out.split(), ["taken"], "the topics without a confirmation")
        text = troupe("restore", "--config", target.file, "--yes", "--without-acls", code=1).text
        check_contains(
            text,
            "an older snapshot is used",
            "'taken' already exists",
            "broken/0 is damaged",
            "broken/2 is damaged",
            "too new",
            "no authorizer",
            "incomplete",
        )
        check("continues it" not in text, f"advice that cannot help: {text}")
        check_equal(
            (target.run("topic", "list").out.split(), len(target.records("taken"))),
            (["fine", "taken"], 1),
            "what is restored despite that",
        )
        target.run("topic", "delete", "taken")
        target.restore("--skip-damaged", "--without-acls")
        check_equal((len(target.records("taken")), {one[0] for one in target.records("broken")}), (20, {1}), "the rest")


if __name__ == "__main__":
    report.main(cases)
