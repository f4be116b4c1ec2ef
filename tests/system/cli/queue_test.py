"""Share groups through `troupe consume --queue`, `group` and `actor`. Also passes against Kafka: TROUPE_PEER=kafka."""

from cli import cases, exit_code_of
import node
import process
from commands import troupe
from report import check, check_equal, main


def filled(broker, topic, count=5, partitions=1):
    broker.create_topic(topic, partitions)
    broker.run("produce", topic, "-k:", input="".join(f"{i}:{i}\n" for i in range(count)).encode())
    return topic


def take(broker, topic, *args):
    """The group has the topic's name."""
    return sorted(map(int, broker.run("consume", topic, "--queue", "-g", topic, *args).out.split()))


def described(broker, group):
    return broker.run("group", "describe", group, "--json").rows[0]


@cases.case
def each_record_is_taken_once(broker):
    topic = filled(broker, "many", 3000, 3)
    first = take(broker, topic, "--from-beginning", "-c", 700)
    check_equal(len(first), 700, "records")
    check_equal(sorted(first + take(broker, topic, "--from-beginning", "-e")), list(range(3000)), "all records")


@cases.case
def unwritable_output_is_reported_and_the_member_leaves(broker):
    topic = filled(broker, "unwritable", 30_000)
    command = f"TROUPE consume {topic} --queue -g {topic} --from-beginning -e -b {broker.address}"
    errors = broker.folder / "errors"
    check_equal(exit_code_of(f"{command} > /dev/full 2> {errors}"), 1, "exit code")
    check("cannot write to standard output" in errors.read_text(), errors.read_text())
    exit_code_of(f"{command} | head -n 1 > /dev/null")
    check_equal(described(broker, topic)["members"], [], "members")


@cases.case
def released_records_return_and_offsets_are_managed(broker):
    topic = filled(broker, "jobs")
    broker.run("group", "reset-offsets", topic, "--queue", "-t", topic, "--to", 1)
    check_equal(take(broker, topic, "-c", 2, "--acknowledge", "release"), [1, 2], "released")
    check_equal(take(broker, topic, "-c", 1, "--acknowledge", "reject"), [1], "rejected")
    process.wait_until(lambda: described(broker, topic)["partitions"][0]["lag"] == 3, 30, "the dead letter")
    group = described(broker, topic)
    start = 1 if node.PEER == "kafka" else 2  # Kafka stores a new start offset only with its next write
    check_equal(
        (group["type"], group["partitions"]),
        ("share", [{"topic": topic, "partition": 0, "start_offset": start, "end_offset": 5, "lag": 3}]),
        "the group",
    )
    check(
        [topic, "Empty", "0", "3", "1", "share"] in map(str.split, broker.run("group", "list", "-l").out.splitlines()),
        "the list",
    )
    (moved,) = broker.run("group", "reset-offsets", topic, "--to=-1", "--json").rows
    check_equal((moved["before"], moved["offset"], take(broker, topic, "-e")), (start, 4, [4]), "after a reset")
    broker.run("group", "delete-offsets", topic, "-t", topic)
    check_equal(described(broker, topic)["partitions"], [], "deleted offsets")
    broker.run("group", "delete", topic)
    check("no such group" in broker.refused("group", "describe", topic), "a deleted group")


@cases.case
def members_share_a_partition(broker):
    topic = filled(broker, "shared")
    broker.run(
        "group", "config", topic, "-c", "share.auto.offset.reset=earliest", "-c", "share_record_lock_duration_ms=20s"
    )
    process.wait_until(
        lambda: (
            {c["value"] for c in broker.run("group", "config", topic, "--json").rows if c["source"] == "group"}
            == {"earliest", "20000"}
        ),
        20,
        "the configs",
        0.1,
    )
    logs = [broker.folder / f"member-{i}.log" for i in range(2)]
    members = [
        process.launch([node.BINARY, "consume", topic, "--queue", "-g", topic, "-b", broker.address], log)
        for log in logs
    ]

    def printed():
        lines = [line for log in logs for line in log.read_text().splitlines()]
        return sorted(line for line in lines if "is new" not in line and "starting at the first job" not in line)

    process.wait_until(lambda: printed() == list("01234"), 30, "each record once")
    process.wait_until(
        lambda: len(described(broker, topic)["partitions"][0].get("members", [])) == 2, 30, "both members", 0.1
    )
    check("has 2 members" in broker.refused("group", "reset-offsets", topic, "--to=0"), "a reset with members")
    for member in members:
        member.terminate()
        check_equal(member.wait(30), 0, "exit code")
    check_equal(described(broker, topic)["state"], "Empty", "the state")


def work(broker, topic, *args, **options):
    return broker.run("consume", topic, "--queue", "-g", topic, "--from-beginning", "-e", *args, **options)


@cases.case
def a_command_gets_its_words_and_the_value_unchanged(broker):
    broker.create_topic("words")
    value = b"$(exit 1); \0\xff\n" * 20_000
    broker.run("produce", "words", "--input-format", "whole", input=value)
    words = ["", "[a,b]", "--json", "--", "a b", "*"]
    script = 'printf "%s|" "$@" $TROUPE_JOB_TOPIC $TROUPE_JOB_PARTITION $TROUPE_JOB_OFFSET; cat'
    printed = work(broker, "words", "--exec", "--", "sh", "-c", script, "sh", *words).stdout
    check(printed == "|".join([*words, "words|0|0|"]).encode() + value, printed[:200])


@cases.case
def a_command_that_cannot_start_fails_no_job(broker):
    topic = filled(broker, "unstarted")
    script = broker.folder / "no-interpreter"
    script.write_text("#!/missing\n")
    script.chmod(0o755)
    for command in ("no-such-program", script):
        check("cannot run" in work(broker, topic, "--exec", "--", command, code=1).err, command)
    check("interpreter" in work(broker, topic, "--exec", "--", script, code=1).err, "the cause")
    check("--exec --" in work(broker, topic, "--exec", "cat", code=2).err, "a command without --")
    check_equal(take(broker, topic, "-e"), list(range(5)), "the jobs")


@cases.case
def parallel_jobs_end_before_the_worker_and_survive_its_death(broker):
    topic = filled(broker, "parallel")
    gate = broker.folder / "gate"
    script = f'echo "job $(cat)"; until [ -e {gate} ]; do sleep 0.1; done'
    options = ["--queue", "-g", topic, "--from-beginning", "-b", broker.address, "--parallel", 3]

    def start(log):
        worker = process.launch([node.BINARY, "consume", topic, *options, "--exec", "--", "sh", "-c", script], log)
        process.wait_until(lambda: log.read_text().count("job ") == 3, 60, "three jobs at once")
        return worker

    start(broker.folder / "killed.log").kill()
    worker = start(log := broker.folder / "stopped.log")
    worker.terminate()
    check_equal(described(broker, topic)["partitions"][0]["lag"], 5, "unfinished jobs")
    gate.touch()
    check_equal(worker.wait(30), 0, "exit code")
    done = [int(line[4:]) for line in log.read_text().splitlines() if line.startswith("job ")]
    check_equal((len(done), sorted(done + take(broker, topic, "-e"))), (3, list(range(5))), "the jobs")


@cases.case
def failed_jobs_are_retried_and_sent_back_once(broker):
    if node.PEER == "kafka":
        return
    script = "n=$(cat); echo $n.$TROUPE_JOB_DELIVERY; case $n in 1) exit 1;; 2) exit 65;; 3) kill -9 $$;; esac"
    broker.create_topic("failed")
    broker.create_topic("dlq.bare", configs={"errors.deadletterqueue.group.enable": "true"})
    for topic, letters in (("first", "failed"), ("second", "failed"), ("bare", "dlq.bare")):
        filled(broker, topic, 4)
        check("no dead-letter topic" in broker.refused("group", "replay", topic), "a replay without one")
        configs = ["-c", f"errors.deadletterqueue.topic.name={letters}", "-c", "share.delivery.count.limit=2"]
        broker.run("group", "config", topic, *configs)
        runs = work(broker, topic, "--exec", "--", "sh", "-c", script).out.split()
        check_equal(sorted(runs), ["0.1", "1.1", "1.2", "2.1", "3.1", "3.2"], "the deliveries")
        sent = [broker.command("group", "replay", topic, *flags) for flags in (["--dry-run"], [], [])]
        check_equal([[row["records"] for row in rows] for rows in sent], [[3], [3], []], "letters sent back")
        again = work(broker, topic, "-f", "%k=%s ", "--exec", "--", "cat").out.split()
        check_equal(sorted(again), ["1=1", "2=2", "3=3"], "the repeated jobs")


@cases.case
def bad_input_is_refused(broker):
    topic = filled(broker, "plain")
    broker.run("group", "reset-offsets", topic, "-t", topic, "--to", 1)
    check("not a share group" in broker.refused("consume", topic, "--queue", "-g", topic), "a consumer group")
    check("not a share group" in broker.refused("group", "reset-offsets", topic, "--queue", "--to=0"), "its reset")
    check("typo" in broker.refused("consume", "typo", "--queue"), "a missing topic")
    check("colour" in broker.refused("group", "config", topic, "-c", "colour=red"), "an unknown config")
    for flags in (
        ["--queue", "-p", 0],
        ["--queue", "--until", 1],
        ["--queue", "--isolation=committed"],
        ["--acknowledge=reject"],
        ["--exec", "--", "cat"],
    ):
        check("--queue" in broker.refused("consume", topic, *flags, code=2), flags)
    broker.run("group", "delete-offsets", topic, "-t", topic)
    check(
        "no committed offsets" in broker.refused("group", "reset-offsets", topic, "--to=0"),
        "a consumer group's deleted offsets",
    )


@cases.case
def a_queue_actor_is_applied_scaled_and_pruned(broker):
    if node.PEER == "kafka":
        return
    with node.Node(broker.folder / "actors", settings={**broker.settings, "file_directories": broker.folder}) as site:
        file, sink = site.folder / "queue.toml", site.folder / "sink.txt"
        topics = f'[[topic]]\nname = "{filled(site, "in")}"\n'
        actor = f'[[actor]]\nname = "a"\ntype = "file_sink"\ninputs = ["in"]\noptions.path = "{sink}"\n'

        def status():
            (found,) = site.command("actor", "describe", "a")
            return found["state"], found["lag"], len(found["instances"])

        for count in (3, 2):
            file.write_text(f'{topics}{actor}mode = "Queue"\ninstances = {count}\n')
            site.run("apply", file)
            process.wait_until(lambda count=count: status() == ("running", 0, count), 30, f"{count} instances", 0.1)
        check_equal(sorted(sink.read_text().split()), list("01234"), "the lines")
        check(
            f"actor a (file_sink to {sink}, queue, 2 instances)" in troupe("topology", "draw", file).out, "the drawing"
        )
        site.run("actor", "pause", "a")
        process.wait_until(lambda: status()[0] == "paused", 30, "the pause", 0.1)
        site.run("produce", "in", input=b"5\n6\n")
        check_equal(status()[1], 2, "the lag")
        for keys, error in (
            ("", "cannot change its mode"),
            ("instances = 2", "instances requires mode"),
            ('guarantee = "exactly-once"\nmode = "queue"', "guarantee must be"),
            ('placement = "singleton"\nmode = "queue"', "placement must be"),
            ('max_attempts = 1\nmode = "queue"', "max_attempts must be"),
        ):
            file.write_text(topics + actor + keys)
            said = site.run("plan", file, code=None).err
            check(error in said and f"line {8 if keys else 3}" in said and file.name in said, said)
        file.write_text(topics)
        site.run("apply", file, "--prune", "--yes")
        check_equal(site.command("group", "list"), [], "the groups")


if __name__ == "__main__":
    SETTINGS = {"group_initial_rebalance_delay_ms": 0, "offsets_topic_num_partitions": 1, "admin_listener": "off"}
    with node.broker(process.workdir("cli-queue"), settings=SETTINGS) as started:
        main(cases, started)
