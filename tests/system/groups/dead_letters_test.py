"""Dead letters of share groups as Kafka configures them (KIP-1191). Also passes against Kafka: TROUPE_PEER=kafka."""

import console_api
import linked
import node
import process
import released
import share_wire
import wire
from group_wire import GROUP_RESOURCE
from report import Cases, check, check_equal, expect, main
from share_groups_test import DEAD_LETTERS, needs_troupe, queue
from share_wire import REJECT, RELEASE, Member

cases = Cases("dead-letters")
COPY = "errors.deadletterqueue.copy.record.enable"
ENABLE = "errors.deadletterqueue.group.enable"
CREATE = "errors.deadletterqueue.auto.create.topics.enable"
PREFIX = "errors.deadletterqueue.topic.name.prefix"
IS_KAFKA = node.PEER == "kafka"
REJECTED = "Offset rejected by client."


def configure(broker: node.Broker, resource: int, name: str, key: str, value: str) -> None:
    with broker.connect() as c:
        check_equal(c.set_config(resource, name, key, value)[0], 0, key)
        process.wait_until(lambda: share_wire.described_configs(c, resource, name).get(key) == value, 30, key)


def job(broker: node.Broker, group: str, topic: str, configs: dict[str, str] | None = None) -> Member:
    member = queue(broker, group, configs={DEAD_LETTERS: topic, **(configs or {})})
    batch = wire.batch([], body=wire.record(0, b"k", b"v", [(b"own", b"h")]), count=1)
    check_equal(member.connection.produce(group, 0, batch)[0], 0, "produce")
    return member


def fail(member: Member, how: int = REJECT) -> Member:
    check_equal((member.take()[0][0], member.acknowledge((0, 0, [how]))), (0, 0), "the delivery")
    return member


def start_of(member: Member) -> int:
    return share_wire.offsets(member.connection, member.name)[1][0][0]


def letters(broker: node.Broker, topic: str) -> list[str]:
    return broker.kcat("-C", "-t", topic, "-eZq", "-X", "fetch.wait.max.ms=10", "-f", "%k %s %h\n").out.splitlines()


def check_letter(
    broker: node.Broker, topic: str, group: str, *, whole: bool, message: str = REJECTED, count: int = 1
) -> None:
    context = {"topic": group, "partition": 0, "offset": 0, "group": group, "delivery.count": count, "message": message}
    record = "NULL NULL " if not whole else "k v " if IS_KAFKA else "k v own=h,"
    with broker.connect() as c:
        process.wait_until(lambda: c.list_offset(topic, 0, -1)[-1] > 0, 60, f"a letter in {topic}")
    check_equal(letters(broker, topic), [record + ",".join(f"__dlq.errors.{k}={v}" for k, v in context.items())], topic)


def check_refused(broker: node.Broker, member: Member, topic: str, reason: str) -> None:
    """Kafka discards the record; Troupe keeps it."""
    if IS_KAFKA:
        process.wait_until(lambda: share_wire.offsets(member.connection, member.name)[1][0][1] == 0, 60, "no lag")
    else:
        process.wait_until(lambda: f"dead-letter topic {topic}: {reason}" in broker.log_text(), 30, reason)
        check_equal(start_of(member), 0, "the start offset")
    check(member.connection.list_offset(topic, 0, -1)[-1] <= 0, f"{topic} has a letter")


@cases.case
def a_letter_has_only_headers_by_default(broker: node.Broker) -> None:
    topic = broker.create_topic("dlq.bare", configs={ENABLE: "true"})
    member = fail(job(broker, "bare", topic))
    check_letter(broker, topic, "bare", whole=False)
    check_equal(share_wire.described_configs(member.connection, GROUP_RESOURCE, "bare")[COPY], "false", COPY)


@cases.case
def a_record_is_copied_at_the_delivery_limit(broker: node.Broker) -> None:
    topic = broker.create_topic("dlq.whole", configs={ENABLE: "true"})
    fail(fail(job(broker, "whole", topic, {COPY: "true", "share.delivery.count.limit": "2"}), RELEASE), RELEASE)
    check_letter(broker, topic, "whole", whole=True, message="Offset delivery count exceeded the threshold.", count=2)


@cases.case
def a_topic_without_the_config_gets_whole_records(broker: node.Broker) -> None:
    member = fail(job(broker, "plain", broker.create_topic("dlq.plain")))
    if IS_KAFKA:
        check_refused(broker, member, "dlq.plain", "")
        return
    check_letter(broker, "dlq.plain", "plain", whole=True, message="rejected")
    check_equal(share_wire.described_configs(member.connection, GROUP_RESOURCE, "plain")[COPY], "true", COPY)
    fail(job(broker, "private", broker.create_topic("pointers"), {COPY: "false"}))
    check_letter(broker, "pointers", "private", whole=False, message="rejected")


@cases.case
def refused_letters_wait_for_the_remedy(broker: node.Broker) -> None:
    broker.create_topic("dlq.off", configs={ENABLE: "false"})
    broker.create_topic("misnamed", configs={ENABLE: "true"})
    broker.create_topic("dlq.keyed", configs={ENABLE: "true", "cleanup.policy": "compact"})
    reasons = {
        "dlq.off": f"its {ENABLE} is false",
        "misnamed": "its name does not begin with 'dlq.'",
        "dlq.keyed": "it refuses the record",
        "dlq.missing": "it does not exist",
    }
    for topic, reason in reasons.items():
        check_refused(broker, fail(job(broker, f"to-{topic}", topic)), topic, reason)
    configure(broker, wire.TOPIC_RESOURCE, "dlq.off", ENABLE, "true")
    configure(broker, wire.BROKER_RESOURCE, "", PREFIX, "")
    configure(broker, GROUP_RESOURCE, "to-dlq.keyed", COPY, "true")
    configure(broker, wire.BROKER_RESOURCE, "", CREATE, "true")
    member = fail(job(broker, "later", "created"))
    check_letter(broker, "created", "later", whole=False)
    check_equal(share_wire.described_configs(member.connection, wire.TOPIC_RESOURCE, "created")[ENABLE], "true", ENABLE)
    for topic in [] if IS_KAFKA else reasons:
        check_letter(broker, topic, f"to-{topic}", whole=topic == "dlq.keyed")


@cases.case
def an_actors_topic_takes_no_letters(broker: node.Broker) -> None:
    needs_troupe()
    topic = broker.create_topic("counter-failed", configs={"actor.owner": "counter/failed"})
    check_refused(broker, fail(job(broker, "to-an-actor", topic)), topic, "it belongs to an actor")


@cases.background
def a_prefix_in_the_file_restricts_every_group(_: node.Broker) -> None:
    needs_troupe()
    with linked.single_node("prefix", **{PREFIX: "_", CREATE: "true", "log.cleanup.policy": "compact"}) as own:
        own.create_topic("existing")
        for topic in ("existing", "absent", "__reserved"):
            check_refused(own, fail(job(own, f"to-{topic}", topic)), topic, "its name")
        fail(job(own, "allowed", "_new"))
        check_letter(own, "_new", "allowed", whole=False)
        own.produce("_new", ["x" * 2_000_000])  # fails unless the created topic takes large letters
        check_equal({"absent", "__reserved"} & set(own.connect().metadata()[1]), set(), "created topics")


@cases.background
def status_shows_a_queue_that_is_held_back(_: node.Broker) -> None:
    needs_troupe()
    with linked.single_node("status", admin_listener=f"127.0.0.1:{process.free_port()}") as own:

        def shown() -> list[bool]:
            pages = [own.run("status", "--admin", own.admin).out, console_api.Console(own.admin_port)("problems")]
            return ["held-0 for held: cannot write to the dead-letter topic typo" in str(page) for page in pages]

        member = fail(job(own, "held", "typo"))
        expect(shown, [True, True], "the warning", 30)
        own.create_topic("typo")
        expect(shown, [False, False], "the warning after the remedy", 30)
        check_equal(start_of(member), 1, "the start offset")


@cases.background
def an_actor_asks_for_whole_records(_: node.Broker) -> None:
    needs_troupe()
    files = process.workdir("sink")
    with (
        linked.single_node("actor", file_directories=files, group_initial_rebalance_delay_ms=0) as own,
        own.connect() as c,
    ):
        file = own.folder / "queue.toml"
        file.write_text(f"""topic = [{{name = "in"}}, {{name = "dlq.in", {ENABLE} = true}}]
            [[actor]]
            name = "sink"
            type = "file_sink"
            mode = "queue"
            inputs = ["in"]
            dead_letter_topic = "dlq.in"
            options.path = "{files}/out"
            """)
        own.run("apply", file)
        process.wait_until(
            lambda: share_wire.described_configs(c, GROUP_RESOURCE, "sink")[DEAD_LETTERS], 60, "the configs"
        )
        check_equal(share_wire.described_configs(c, GROUP_RESOURCE, "sink")[COPY], "true", COPY)


@cases.background
def schema_validation_applies(_: node.Broker) -> None:
    needs_troupe()
    with linked.single_node("validated", schema_registry_listener=f"127.0.0.1:{process.free_port()}") as own:
        topic = own.create_topic("dlq.typed", configs={ENABLE: "true", "confluent.value.schema.validation": "true"})
        check_refused(own, fail(job(own, "untyped", topic, {COPY: "true"})), topic, "it refuses the record")
        configure(own, GROUP_RESOURCE, "untyped", COPY, "false")
        check_letter(own, topic, "untyped", whole=False)


@cases.case
def a_mirror_takes_letters_once_it_is_promoted(broker: node.Broker) -> None:
    limit = str(1000 if IS_KAFKA else 1 << 30)
    topic = broker.create_topic(
        "dlq.moved", configs={ENABLE: "true", "remote.copy.lag.ms": "5", "max.decompressed.message.bytes": limit}
    )
    with linked.single_node("mirrors") as own:
        link = linked.Link(own, "old").create(broker, topic).catch_up()
        member = fail(job(own, "moved", topic))
        process.wait_until(lambda: f"{topic}: topic {topic} is a read-only mirror" in own.log_text(), 30, "the warning")
        check_equal(start_of(member), 0, "the start offset")
        link("promote")
        check_letter(own, topic, "moved", whole=False)


@cases.background
def an_upgraded_group_keeps_whole_records(_: node.Broker) -> None:
    needs_troupe()
    old = released.deployment("single-stopped", released.unpack("single-stopped", released.THIRD), released.THIRD)
    old.binary = node.BINARY  # the fixture's actor need not run
    with old:
        member = job(old, "older", old.create_topic("dlq.older"))
        error, message = member.connection.set_config(GROUP_RESOURCE, "older", COPY, "true")
        check(error == 40 and "troupe cluster upgrade" in message, f"{COPY} at share.version 1: {message}")
        old.run("actor", "pause", "counter")
        old.command("cluster", "upgrade")
        configure(old, wire.TOPIC_RESOURCE, "dlq.older", ENABLE, "true")
        fail(member)
        check_letter(old, "dlq.older", "older", whole=True)


if __name__ == "__main__":
    settings = {
        "offsets_topic_num_partitions": 1,
        "share.coordinator.state.topic.num.partitions": 1,
        "admin_listener": "off",
    }
    with node.broker(process.workdir("dead-letters"), settings=settings) as running:
        main(cases, running)
