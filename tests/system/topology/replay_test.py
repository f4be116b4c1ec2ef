"""A replay of dead letters reaches its actor once, and no other reader of the input."""

import json
import subprocess

import console_api
import node
import process
import wire
from commands import on_terminal
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("replay")
KEYS = ["ada", "bob", "eve", "joe", "kim", "lee"]
STATELESS = "function handle(record) BUG troupe.send('@-out', record.key, record.topic) end"
COUNTING = (
    "function handle(record, state) BUG state.n = (state.n or 0) + 1 troupe.send('@-out', record.key, record.topic) end"
)


def deploy(broker, name, script, extra, is_broken, partitions=3):
    bug = "if record.value.bad then error('a bug') end" if is_broken else ""
    file = broker.folder / f"{name}.toml"
    text = f"""
        topic = [{{name = "@-in", partitions = {partitions}}}, {{name = "@-out"}}, {{name = "@-dead"}}]
        [[actor]]
        name = "@"
        type = "lua"
        inputs = ["@-in"]
        outputs = ["@-out"]
        dead_letter_topic = "@-dead"
        max_attempts = 1
        options.script = "{script.replace("BUG", bug)}"
        {extra}"""
    file.write_text(text.replace("@", name))
    broker.run("apply", file, "--yes", deadline_s=90)


def committed(broker, topic):
    return broker.values(topic, "--isolation", "read_committed")


def make_letters(broker, name, script, extra=""):
    """Each key has one record that is handled and one that fails, in a partition that is not its own."""
    deploy(broker, name, script, extra, True)
    lines = [f"{key}:{json.dumps({'user': key, 'bad': bad})}" for key in KEYS for bad in (False, True)]
    broker.produce(f"{name}-in", lines, "-k", ":", "--partition", 1)
    expect(lambda: len(committed(broker, f"{name}-dead")), len(KEYS), "the dead letters")
    deploy(broker, name, script, extra, False)


def check_replay(broker, name):
    broker.run("actor", "replay", name, deadline_s=90)
    broker.run("actor", "wait", name, deadline_s=90)
    check_equal(committed(broker, f"{name}-out"), [f"{name}-in"] * 2 * len(KEYS), "the topics that the handler saw")
    check_equal(len(broker.values(f"{name}-in")), 2 * len(KEYS), "the records of the input")


def check_counts(broker, name):
    counts = [json.loads(broker.run("actor", "get", name, key).out) for key in KEYS]
    check_equal(counts, [{"n": 2}] * len(KEYS), "the state")


@cases.case
def a_replay_asks_before_it_overwrites_the_newer_values_of_a_compacted_topic(broker):
    make_letters(broker, "latest", STATELESS)
    broker.run("topic", "alter", "latest-out", "--option", "cleanup.policy=compact", "--yes")
    check_contains(broker.refused("actor", "replay", "latest"), "topic 'latest-out'", "--yes")
    preview = console_api.Console(broker.admin_port)("letters/replay", name="latest", dry_run=True)
    check_contains(str(preview["overwrites"]), "topic 'latest-out' is compacted")
    check_contains(broker.run("actor", "replay", "latest", "--yes").out, f"sent {len(KEYS)} dead letters")


@cases.case
def an_actor_without_state_follows_its_growing_input(broker):
    make_letters(broker, "plain", STATELESS)
    check_replay(broker, "plain")
    deploy(broker, "plain", STATELESS, "", True, partitions=5)
    broker.produce("plain-in", ['{"bad": true}'], "--partition", 4)
    expect(lambda: len(committed(broker, "plain-dead")), len(KEYS) + 1, "the dead letters")
    deploy(broker, "plain", STATELESS, "", False, partitions=5)
    broker.run("actor", "replay", "plain", deadline_s=90)
    expect(lambda: len(committed(broker, "plain-out")), 2 * len(KEYS) + 1, "the outputs")


@cases.case
def a_letter_reaches_the_state_of_its_key_and_a_reset_does_not_repeat_it(broker):
    make_letters(broker, "entity", COUNTING, 'guarantee = "exactly-once"')
    check_replay(broker, "entity")
    check_counts(broker, "entity")
    broker.run("actor", "reset", "entity", "--yes", deadline_s=90)
    broker.run("actor", "replay", "entity", deadline_s=90)
    broker.run("actor", "wait", "entity", deadline_s=90)
    check_counts(broker, "entity")


@cases.case
def a_singleton_gets_the_letters_of_all_partitions(broker):
    make_letters(broker, "single", COUNTING, 'placement = "singleton"')
    check_replay(broker, "single")
    check_counts(broker, "single")


@cases.case
def letters_that_wait_during_a_rescale_follow_their_keys(broker):
    make_letters(broker, "grown", COUNTING)
    broker.run("actor", "pause", "grown")
    broker.run("actor", "replay", "grown", deadline_s=90)
    broker.run("actor", "rescale", "grown", "--partitions", 5, deadline_s=90)
    broker.run("actor", "resume", "grown")
    broker.run("actor", "wait", "grown", deadline_s=90)
    check_counts(broker, "grown")


@cases.case
def a_grant_covers_the_replay_topic(broker):
    make_letters(broker, "granted", STATELESS, 'principal = "User:granted"\ngrant_acls = true')
    check_replay(broker, "granted")


@cases.case
def an_actor_that_may_not_read_the_replay_topic_keeps_running_and_keeps_its_letters(broker):
    user = ["acl", "add", "--user", "old"]
    broker.run(*user, "--operation", "describe", "--topic", "*")
    broker.run(*user, "--operation", "read", "--topic", "old-in", "--group", "old")
    broker.run(*user, "--operation", "write", "--topic", "old-out", "--topic", "old-dead")
    make_letters(broker, "old", STATELESS, 'principal = "User:old"\nguarantee = "at-least-once"')
    check_contains(broker.refused("actor", "replay", "old", deadline_s=90), "User:old needs Read", "old-replay")
    broker.run("actor", "wait", "old", deadline_s=90)
    broker.run(*user, "--operation", "read", "--topic", "old-replay")
    check_replay(broker, "old")


@cases.case
def a_users_topic_of_that_name_is_neither_written_nor_read(broker):
    broker.create_topic("taken-replay")
    broker.produce("taken-replay", ["mine"])
    make_letters(broker, "taken", STATELESS)
    check_contains(broker.refused("actor", "replay", "taken"), "taken-replay")
    check_equal(broker.values("taken-replay"), ["mine"], "the user's records")
    check_equal(len(committed(broker, "taken-out")), len(KEYS), "the outputs")


@cases.case
def an_empty_topic_that_another_actor_names_is_not_adopted(broker):
    file = broker.folder / "neighbour.toml"
    file.write_text(
        'topic = [{name = "source"}, {name = "near-replay"}]\n'
        'actor = [{name = "neighbour", type = "copy", inputs = ["source"], outputs = ["near-replay"]}]'
    )
    broker.run("apply", file, "--yes")
    make_letters(broker, "near", STATELESS)
    check_contains(broker.refused("actor", "replay", "near"), "'near-replay' is used by actor neighbour")


@cases.case
def a_new_actor_gets_no_letter_of_a_deleted_one_of_its_name(broker):
    make_letters(broker, "again", COUNTING)
    check_replay(broker, "again")
    broker.run("actor", "delete", "again", "--delete-state", "--yes", deadline_s=90)
    deploy(broker, "again", COUNTING, "", False)
    broker.run("actor", "replay", "again", deadline_s=90)
    broker.run("actor", "wait", "again", deadline_s=90)
    check_counts(broker, "again")


@cases.case
def an_actor_that_is_defined_again_on_its_offsets_keeps_its_letters(broker):
    make_letters(broker, "twin", COUNTING)
    broker.run("actor", "delete", "twin", "--yes", deadline_s=90)
    deploy(broker, "twin", COUNTING, "", False)
    check_replay(broker, "twin")
    check_counts(broker, "twin")


@cases.case
def no_other_actor_writes_to_a_replay_topic(broker):
    def apply_writer(topic, **options):
        file = broker.folder / f"to-{topic}.toml"
        file.write_text(
            f'actor = [{{name = "to-{topic}", type = "copy", inputs = ["own-out"], outputs = ["{topic}"]}}]'
        )
        return broker.run("apply", file, **options)

    make_letters(broker, "own", STATELESS)
    check_replay(broker, "own")
    check_contains(apply_writer("own-replay", code=2).err, "replayed dead letters of actor 'own'")
    apply_writer(broker.create_topic("later-replay"))
    check_contains(broker.refused("actor", "adopt", "later", "later-replay", "--yes"), "used by actor to-later-replay")


@cases.case
def waiting_letters_follow_a_rename_and_do_not_reach_a_new_actor_of_the_old_name(broker):
    make_letters(broker, "first", COUNTING)
    broker.run("actor", "pause", "first")
    broker.run("actor", "replay", "first", deadline_s=90)
    broker.run("actor", "rename", "first", "second", deadline_s=90)
    broker.run("actor", "resume", "second")
    broker.run("topic", "delete", "first-changelog", "first-repartition", "--yes")
    deploy(broker, "first", COUNTING, "", False)
    broker.run("actor", "replay", "first", deadline_s=90)
    for name in ("first", "second"):
        broker.run("actor", "wait", name, deadline_s=90)
        check_counts(broker, name)


@cases.case
def the_output_of_a_replayed_record_is_no_replay(broker):
    make_letters(broker, "relay", "function handle(record) BUG troupe.send('@-out', record) end")
    broker.run("actor", "replay", "relay", deadline_s=90)
    expect(lambda: len(committed(broker, "relay-out")), 2 * len(KEYS), "the outputs")
    check("troupe.replay" not in broker.consume("relay-out", "--json").out, "an output has the header of a replay")


@cases.case
def a_replayed_letter_displaces_no_waiting_record_of_a_delay(broker):
    def deploy_delay(field):
        text = f"""
            topic = [{{name = "mail"}}, {{name = "mail-out"}}, {{name = "mail-dead"}}]
            [[actor]]
            name = "mailer"
            type = "delay"
            inputs = ["mail"]
            outputs = ["mail-out"]
            dead_letter_topic = "mail-dead"
            options.time = "{field}"
            """
        (broker.folder / "mailer.toml").write_text(text)
        broker.run("apply", broker.folder / "mailer.toml", deadline_s=90)

    deploy_delay("at")
    broker.produce("mail", [json.dumps({field: "2090-01-01T00:00:00Z"}) for field in ("at", "due")])
    expect(lambda: len(committed(broker, "mail-dead")), 1, "the dead letters")
    deploy_delay("due")
    broker.run("actor", "replay", "mailer", deadline_s=90)
    expect(lambda: broker.run("actor", "get", "mailer", code=None).out.count("2090"), 2, "the waiting records")
    broker.run("actor", "pause", "mailer")
    check_contains(broker.run("plan", broker.folder / "mailer.toml").err, "`troupe actor resume mailer`")


@cases.case
def a_wide_acl_shows_no_copy_of_an_input_that_it_does_not_cover(_):
    settings = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "allow_scripts": "true"}
    settings |= {"group_initial_rebalance_delay_ms": 0, "super_users": "User:native"}
    with node.Node(process.workdir("replay-wide"), settings=settings | console_api.SMALL_INTERNAL_TOPICS) as broker:
        make_letters(broker, "pay", STATELESS)
        check_replay(broker, "pay")
        reader = ["acl", "add", "--user", "ANONYMOUS", "--operation", "read"]
        broker.run(*reader, "--topic", "*")
        broker.consume("pay-replay")
        broker.run(*reader, "--deny", "--topic", "pay-in")
        check_contains(broker.consume("pay-replay", code=1).err, "copied.from")
        broker.run(*reader, "--topic", "pay-replay")
        broker.consume("pay-replay")


@cases.case
def state_is_no_more_public_than_a_former_input(_):
    settings = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "allow_scripts": "true"}
    settings |= {"group_initial_rebalance_delay_ms": 0}
    text = """
        topic = [{name = "cards", partitions = 1}, {name = "visits", partitions = 1}, {name = "rates"}]
        [[actor]]
        tables = ["rates"]
        name = "profile"
        type = "lua"
        inputs = [%s]
        options.script = "function handle(r, s) if s.card then error(s.card) end s.card = r.value.card end"
        """
    with node.Node(process.workdir("state-open"), settings=settings | console_api.SMALL_INTERNAL_TOPICS) as broker:
        file = broker.folder / "profile.toml"
        file.write_text(text % '"visits", "cards"')
        broker.run("apply", file)
        broker.produce("cards", ['ada|{"card":"4111-1111"}'], "-k", "|")
        broker.run("actor", "wait", deadline_s=90)
        file.write_text(text % '"visits"')
        broker.run("apply", file, "--yes")
        broker.produce("visits", ["ada|{}"], "-k", "|")
        expect(lambda: "4111-1111" in broker.run("actor", "describe", "profile").out, True, "the whole error")
        broker.run("acl", "add", "--user", "alice", "--operation", "all", "--topic", "cards")
        shown = broker.run("actor", "describe", "profile").out
        check("visits-0 offset 0" in shown and "4111-1111" not in shown, shown)
        check_contains(broker.consume("profile-changelog", code=1).err, "copied.from")
        broker.run("actor", "skip", "profile", deadline_s=90)
        expect(lambda: "profile-failed" in broker.run("topic", "list").out, True, "the topic of the letter")
        check_contains(broker.run("topic", "describe", "profile-failed").out, "visits,rates,cards")


@cases.case
def the_topics_of_copies_are_no_more_public_than_the_input(_):
    settings = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "allow_scripts": "true"}
    settings |= {"group_initial_rebalance_delay_ms": 0}
    with node.Node(process.workdir("replay-open"), settings=settings | console_api.SMALL_INTERNAL_TOPICS) as broker:
        make_letters(broker, "pay", STATELESS)
        broker.run("topic", "alter", "pay-in", "--option", "remote.log.copy.disable=true", "--yes")
        check_replay(broker, "pay")
        check_contains(broker.run("topic", "describe", "pay-replay").out, "remote.log.copy.disable")
        broker.consume("pay-replay")
        broker.run("acl", "add", "--user", "native", "--operation", "all", "--topic", "pay-in")
        check_contains(broker.consume("pay-replay", code=1).err, "Read")
        check_contains(broker.produce("pay-replay", ["forged"], code=1).err, "needs Write")
        file = broker.folder / "pay.toml"
        file.write_text(file.read_text().replace("pay-in", "open"))
        broker.run("apply", file, "--yes", deadline_s=90)
        check_contains(broker.consume("pay-replay", code=1).err, "copied.from")
        check_contains(broker.run("topic", "describe", "pay-replay").out, "pay-in,open")
        broker.run("acl", "add", "--user", "alice", "--operation", "all", "--topic", "pay-in")
        broker.run("acl", "remove", "--user", "native", "--operation", "all", "--topic", "pay-in")
        for count in (1, 2):  # the actor still reads its replays
            broker.produce("open", ["{}"])
            expect(lambda: committed(broker, "pay-out").count("open"), count, "the outputs of the new input")
        check("permission denied" not in broker.run("actor", "describe", "pay").out, "the actor has no error")
        broker.run("actor", "delete", "pay", "--yes")
        check_contains(broker.consume("pay-replay", code=1).err, "Read")
        broker.run("acl", "add", "--user", "ANONYMOUS", "--operation", "read", "--topic", "pay-in")
        broker.consume("pay-replay")
        broker.run("acl", "add", "--user", "alice", "--operation", "alter", "--cluster")
        check_contains(broker.consume("pay-replay", code=1).err, "Read")


@cases.case
def the_replay_of_a_queue_names_the_other_groups_and_asks(broker):
    for topic in ("jobs", "jobs-dead"):
        broker.create_topic(topic)
    broker.produce("jobs", ["1"])
    broker.run("group", "config", "workers", "-c", "errors.deadletterqueue.topic.name=jobs-dead")
    broker.run("consume", "jobs", "--queue", "-g", "workers", "--from-beginning", "-e", "--acknowledge", "reject")
    broker.run("consume", "jobs", "-g", "billing", "--from-beginning", "-e")
    expect(lambda: broker.values("jobs-dead"), ["1"], "the dead letter")
    preview = console_api.Console(broker.admin_port)("letters/replay", name="workers", queue=True, dry_run=True)
    check_equal(preview["other_groups"], ["billing"], "the groups in the console")
    code, screen = on_terminal(broker, "no", "group", "replay", "workers")
    check(code == 1 and "group 'billing'" in screen and "Type yes" in screen, screen)
    for flags in [], ["--json"]:
        check_contains(broker.refused("group", "replay", "workers", *flags), "group 'billing'", "--yes")
    check_equal(broker.values("jobs"), ["1"], "the jobs after a refusal")
    check_equal(on_terminal(broker, "", "group", "replay", "workers", "--yes")[0], 0, "the exit code with --yes")
    check_equal(broker.values("jobs"), ["1", "1"], "the jobs")


@cases.case
def a_stream_skips_the_replayed_jobs_of_a_queue_even_under_its_name(broker):
    broker.create_topic("tasks")
    broker.produce("tasks", ["k:{}"], "--key-separator", ":")
    for group in ("tally", "night shift"):
        broker.run("consume", "tasks", "--queue", "-g", group, "-e", "--acknowledge", "reject")
        expect(lambda group=group: "sent 1" in broker.run("group", "replay", group, "--yes").out, True, "the replay")
    broker.run("group", "delete", "tally", "--yes")
    file = broker.folder / "tally.toml"
    file.write_text('actor = [{name = "tally", type = "aggregate", inputs = ["tasks"]}]')
    broker.run("apply", file, "--yes", deadline_s=90)
    broker.run("actor", "wait", "tally", deadline_s=90)
    check_equal(len(broker.values("tasks")), 3, "the job and its copies")
    check_contains(broker.run("actor", "get", "tally").out, '{"count":1}')


@cases.case
def a_command_that_runs_again_ends_its_own_pause_and_not_that_of_a_user(broker):
    make_letters(broker, "halted", COUNTING)

    def is_paused():
        return "paused" in broker.run("actor", "describe", "halted").out

    rescale = ["actor", "rescale", "halted", "--partitions", "5"]
    with subprocess.Popen([node.BINARY, *rescale, "-b", broker.address]) as command:
        process.wait_until(lambda: is_paused() or command.poll() is not None, 90, "the pause")
        command.kill()
    if is_paused():  # a rescale takes over a second, so only a very busy machine misses it
        check_contains(broker.run("status", code=None).text, "'halted' is paused by a rescale")
        check_contains(broker.refused("actor", "reset", "halted", "--yes"), "is paused by a rescale")
    broker.run(*rescale, deadline_s=90)
    expect(is_paused, False, "the pause after the second run")
    broker.run("actor", "pause", "halted")
    broker.run("actor", "reset", "halted", "--yes", deadline_s=90)
    expect(is_paused, True, "the pause of a user")


@cases.case
def more_partitions_before_a_delay_need_a_confirmation_but_no_rescale(broker):
    file = broker.folder / "later.toml"
    actor = '[[actor]]\nname = "later"\ntype = "delay"\ninputs = ["soon"]\noutputs = ["due"]\noptions.after = "1h"'
    for partitions in (1, 2):
        file.write_text(f'topic = [{{name = "soon", partitions = {partitions}}}, {{name = "due"}}]\n{actor}')
        broker.run("apply", file, "--yes", deadline_s=90)
        broker.produce("soon", ["{}"], "--partition", partitions - 1)
        broker.run("actor", "wait", "later", deadline_s=90)
    refusal = broker.refused("topic", "alter", "soon", "--partitions", 3)
    check_contains(refusal, "actor later can write the records of a key out of order")
    check("rescale" not in refusal, "no rescale is advised")


def store_pause(broker, actor, value):
    """Leaves what a command leaves if it is killed at that step."""
    with broker.connect() as connection:
        check_equal(connection.set_config(wire.ACTOR_RESOURCE, actor, "paused", value)[0], 0, "the pause")


@cases.case
def only_the_rename_ends_the_pause_of_an_unfinished_rename(broker):
    make_letters(broker, "former", COUNTING)
    store_pause(broker, "former", "by-command:rename:latter:1")
    for command in (
        ["resume", "former"],
        ["replay", "former"],
        ["reset", "former", "--yes"],
        ["delete", "former", "--yes"],
    ):
        check_contains(broker.refused("actor", *command), "`troupe actor rename former latter`")
    check_contains(broker.run("status", code=None).text, "`troupe actor rename former latter`")
    broker.run("actor", "pause", "former")
    check_contains(broker.run("actor", "rename", "former", "latter", deadline_s=90).err, "resume latter")
    store_pause(broker, "latter", "true:rename")  # as before its last step
    check_contains(broker.run("status", code=None).text, "'latter' is paused by a rename")
    broker.run("actor", "rename", "former", "latter", deadline_s=90)
    check("by a rename" not in broker.run("status", code=None).text, "the rename has finished")
    broker.run("actor", "resume", "latter")
    broker.run("actor", "wait", "latter", deadline_s=90)


@cases.case
def a_replayed_job_changes_no_table_and_asks_before_it_replaces_a_value(broker):
    broker.create_topic("prices", configs={"cleanup.policy": "compact"})
    broker.produce("prices", ["tea:100"], "--key-separator", ":")
    broker.run("consume", "prices", "--queue", "-g", "notify", "-e", "--acknowledge", "reject")
    broker.produce("prices", ["tea:200"], "--key-separator", ":")
    expect(lambda: "is compacted" in broker.run("group", "replay", "notify", code=None).text, True, "the question")
    preview = console_api.Console(broker.admin_port)("letters/replay", name="notify", queue=True, dry_run=True)
    check_contains(str(preview["overwrites"]), "topic 'prices' is compacted")
    broker.run("group", "replay", "notify", "--yes")
    script = "function handle(record) troupe.send('@-out', record.key, troupe.lookup('prices', 'tea')) end"
    deploy(broker, "pricing", script, 'tables = ["prices"]', is_broken=False)
    broker.produce("pricing-in", ["{}"])
    expect(lambda: committed(broker, "pricing-out"), ["200"], "the price")


@cases.case
def windows_whose_letter_topic_is_taken_are_refused(broker):
    broker.create_topic("hits-failed")
    broker.produce("hits-failed", ["of a user"])
    file = broker.folder / "hits.toml"
    file.write_text("""
        topic = [{name = "views"}, {name = "rates"}]
        actor = [{name = "hits", type = "aggregate", inputs = ["views"], outputs = ["rates"], options.window = "1s"}]""")
    check_contains(broker.run("apply", file, "--yes", code=1).text, "hits-failed, which is not its topic")


@cases.case
def a_replayed_job_that_was_an_ask_is_not_handled_again(broker):
    deploy(broker, "bank", COUNTING, "", partitions=1, is_broken=False)
    broker.run("actor", "ask", "bank", "ada", "{}", deadline_s=90)
    broker.run("consume", "bank-in", "--queue", "-g", "audit", "-e", "--acknowledge", "reject")
    expect(lambda: "sent 1" in broker.run("group", "replay", "audit").out, True, "the replay")
    broker.run("actor", "wait", "bank", deadline_s=90)
    check_contains(broker.run("actor", "get", "bank", "ada").out, '{"n":1}')


@cases.case
def a_queue_asks_before_it_takes_the_group_of_its_instances(broker):
    broker.create_topic("news")
    broker.produce("news", ["1"])
    broker.run("consume", "news", "-g", "m-instances", "--from-beginning", "-e")
    file = broker.folder / "m.toml"
    file.write_text('actor = [{name = "m", type = "copy", mode = "queue", inputs = ["news"], outputs = ["jobs"]}]')
    check_contains(broker.run("apply", file, code=1).text, "takes over the existing group m-instances")


@cases.case
def a_new_actor_gets_no_replays_of_a_former_one_with_other_inputs(broker):
    make_letters(broker, "cards", STATELESS)
    broker.run("actor", "pause", "cards")
    broker.run("actor", "replay", "cards", deadline_s=90)
    broker.run("actor", "delete", "cards", "--yes")
    file = broker.folder / "cards.toml"
    file.write_text(file.read_text().replace("cards-in", "public"))
    check_contains(broker.run("apply", file, "--yes", code=None).err, "'cards-replay' has records of a former actor")
    check("cards" not in broker.run("actor", "list").out, "no actor was created")


@cases.case
def a_table_takes_a_replayed_job_whose_original_is_gone(broker):
    broker.create_topic("fees")
    broker.produce("fees", ["tea:100"], "--key-separator", ":")
    broker.run("consume", "fees", "--queue", "-g", "review", "-e", "--acknowledge", "reject")
    expect(lambda: "sent 1" in broker.run("group", "replay", "review").out, True, "the replay")
    broker.run("topic", "delete-records", "fees", "--before", 1, "--yes")
    broker.run("topic", "alter", "fees", "--option", "cleanup.policy=compact", "--yes")
    script = "function handle(record) troupe.send('@-out', record.key, troupe.lookup('fees', 'tea')) end"
    deploy(broker, "charging", script, 'tables = ["fees"]', is_broken=False)
    broker.produce("charging-in", ["{}"])
    expect(lambda: committed(broker, "charging-out"), ["100"], "the fee")


@cases.case
def a_replayed_job_brings_no_deleted_row_back(broker):
    broker.create_topic("roles")
    broker.produce("roles", ["ada:1"], "--key-separator", ":")
    broker.run("consume", "roles", "--queue", "-g", "grant", "-e", "--acknowledge", "reject")
    broker.produce("roles", ["ada:"], "--key-separator", ":", "--empty-is-null")
    expect(lambda: "sent 1" in broker.run("group", "replay", "grant").out, True, "the replay")
    script = "function handle(record) troupe.send('@-out', record.key, troupe.lookup('roles', 'ada') or 0) end"
    deploy(broker, "guard", script, 'tables = ["roles"]', is_broken=False)
    broker.produce("guard-in", ["{}"])
    expect(lambda: committed(broker, "guard-out"), ["0"], "the role")


@cases.case
def a_reset_abandons_no_letter_whose_record_it_does_not_read_again(broker):
    make_letters(broker, "trimmed", STATELESS)
    broker.run("topic", "delete-records", "trimmed-in", "--partition", 1, "--before", 2, "--yes")
    check_contains(broker.refused("actor", "reset", "trimmed", "--yes"), "troupe actor replay trimmed", "--force")
    broker.run("actor", "pause", "trimmed")
    check_contains(broker.run("actor", "replay", "trimmed").out, f"sent {len(KEYS)} dead letters")
    check_contains(broker.refused("actor", "reset", "trimmed", "--yes"), "troupe actor wait trimmed", "--force")
    broker.run("actor", "resume", "trimmed")
    broker.run("actor", "wait", "trimmed", deadline_s=90)
    broker.run("actor", "reset", "trimmed", "--yes", deadline_s=90)


@cases.case
def a_reset_abandons_no_letter_of_an_input_that_was_created_again(broker):
    make_letters(broker, "renewed", STATELESS)
    broker.run("topic", "delete", "renewed-in", "--yes")
    deploy(broker, "renewed", STATELESS, "", is_broken=False)
    check_contains(broker.refused("actor", "reset", "renewed", "--yes"), "troupe actor replay renewed", "--force")
    broker.produce("renewed-in", ["{}"] * 2 * len(KEYS), "--partition", 1)  # these get the offsets of the letters
    check_contains(broker.refused("actor", "reset", "renewed", "--yes"), "troupe actor replay renewed", "--force")


@cases.case
def a_replay_asks_before_it_overwrites_the_row_of_a_table(broker):
    make_letters(broker, "rates", STATELESS)
    deploy(broker, "prices", STATELESS, 'tables = ["rates-out"]', is_broken=False)
    check_contains(broker.refused("actor", "replay", "rates"), "reads topic 'rates-out' as a table", "--yes")
    check_contains(broker.refused("topic", "alter", "rates-out", "--partitions", 9), "as a table", "--yes")


@cases.case
def an_actor_gets_no_replays_of_its_namesake_in_the_source_of_a_link(source):
    make_letters(source, "mirrored", STATELESS)
    source.run("actor", "pause", "mirrored")
    source.run("actor", "replay", "mirrored")
    source.create_topic("shared")
    own = {"allow_scripts": "true", "admin_listener": "off", "group_initial_rebalance_delay_ms": 0}
    with node.Node(process.workdir("namesake"), settings=own | console_api.SMALL_INTERNAL_TOPICS) as broker:
        broker.run("link", "create", "other", "--source", source.address, "--topics", "mirrored-replay|shared")
        broker.run("link", "status", "other", "--wait")
        check_equal(len(committed(broker, "mirrored-replay")), len(KEYS), "the mirrored replays")
        deploy(broker, "mirrored", STATELESS, 'tables = ["shared"]', is_broken=False)
        broker.produce("mirrored-in", ["{}"])
        broker.run("actor", "wait", "mirrored", deadline_s=90)
        check_equal(committed(broker, "mirrored-out"), ["mirrored-in"], "the outputs")
        broker.run("link", "promote", "other")
        broker.run("actor", "restart", "mirrored")
        broker.produce("mirrored-in", ["{}"])
        broker.run("actor", "wait", "mirrored", deadline_s=90)
        check_equal(committed(broker, "mirrored-out"), ["mirrored-in"] * 2, "the outputs after the promotion")
        check_contains(broker.run("status", "--admin", "none", code=None).text, "adopt mirrored mirrored-replay")
        broker.run("actor", "delete", "mirrored", "--delete-state", "--yes")
        check_equal(len(committed(broker, "mirrored-replay")), len(KEYS), "the replays of the other cluster's actor")


@cases.case
def an_actor_that_has_dropped_an_input_gets_its_waiting_replays_after_a_promotion(source):
    source.create_topic("former")
    make_letters(source, "moving", COUNTING, 'tables = ["former"]')
    deploy(source, "moving", COUNTING, "", is_broken=False)
    source.run("actor", "pause", "moving")
    source.run("actor", "replay", "moving")
    own = {"allow_scripts": "true", "admin_listener": "off", "group_initial_rebalance_delay_ms": 0}
    with node.Node(process.workdir("standby"), settings=own | console_api.SMALL_INTERNAL_TOPICS) as broker:
        broker.run("link", "create", "dr", "--source", source.address, "--topics", "moving-.*", "--groups", "moving")
        broker.run("link", "status", "dr", "--wait")
        deploy(broker, "moving", COUNTING, "", is_broken=False)
        broker.run("link", "promote", "dr")
        expect(lambda: len(committed(broker, "moving-out")), 2 * len(KEYS), "the outputs")


@cases.case
def a_forwarded_letter_of_a_former_input_is_not_sent_back(broker):
    make_letters(broker, "switched", COUNTING)
    file = broker.folder / "switched.toml"
    file.write_text(file.read_text().replace("switched-in", "switched-new"))
    broker.run("apply", file, "--yes", deadline_s=90)
    check("sent " not in broker.run("actor", "replay", "switched", "--yes", code=None).out, "no letter is sent")


if __name__ == "__main__":
    settings = {
        "authorizer_enable": "true",
        "super_users": "User:ANONYMOUS;User:native",
        "allow_scripts": "true",
        "admin_listener": f"127.0.0.1:{process.free_port()}",
        "group_initial_rebalance_delay_ms": 0,
    }
    with node.Node(process.workdir("replay"), settings=settings | console_api.SMALL_INTERNAL_TOPICS) as shared:
        main(cases, shared)
