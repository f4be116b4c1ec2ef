"""Tiered topics on three nodes with a file:// store."""

import pathlib
import signal

import monitored
import node
import process
import tiered
from commands import Listener, troupe
from report import Cases, check, check_contains, check_equal, main
from scenarios import SCENARIOS

cases = Cases("tiering")
for scenario in SCENARIOS:
    cases.case(scenario)


@cases.background
def brokers_that_do_not_share_the_directory_keep_their_segments(_):
    brokers = tiered.TieredCluster(process.workdir("unshared"))
    brokers.members[2].env["TROUPE_OBJECT_STORE"] = f"file://{brokers.folder}/private"
    with brokers:
        topic = brokers.create_tiered_topic("kept", 3)
        for partition in range(3):
            brokers.produce_numbers(topic, partition=partition)
        process.wait_until(
            lambda: all("has written nothing to this object store" in member.log_text() for member in brokers.members),
            30,
            "every broker to report it",
            step_s=0.2,
        )
        check_equal(monitored.values(brokers.members, "troupe_tier_store_shared"), [0, 0, 0], "the metric")
        check_equal(
            [brokers.offset(topic, tiered.EARLIEST_LOCAL, partition) for partition in range(3)],
            [0, 0, 0],
            "the local starts",
        )
        check(
            any("give every node the same object_store" in text for text in brokers.store_problems()),
            "the console does not warn",
        )
        check_equal(list(brokers.folder.glob("private/**/*.data")), [], "uploads that only one broker can read")

        brokers.members[2].stop()
        brokers.members[2].env.clear()
        brokers.members[2].start()
        for partition in range(3):
            brokers.await_offload(topic, partition=partition)
            tiered.check_records(brokers.consume_with_kcat(topic, partition=partition), tiered.ALL)


@cases.case
def up_and_plan_take_a_tiered_topic_from_the_file(_):
    folder = pathlib.Path(process.workdir("up"))
    port, file = process.free_ports(9), folder / "cluster.toml"
    nodes = f'kafka_port = {port}\npeer_port = {port + 3}\nadmin_port = {port + 6}\n[[node]]\nname = "n"\ncount = 3\n'
    topic = '[[topic]]\nname = "history"\nremote.storage.enable = true\n'
    file.write_text(nodes + topic)
    check_contains(troupe("config", "check", file, code=1).err, "line 7", "set object_store")

    file.write_text(f'object_store = "file://{folder}/store"\nremote_upload_interval_ms = "300ms"\n{nodes}{topic}')
    cluster = process.launch([node.BINARY, "up", file, "--data", folder / "data"], folder / "up.log")
    try:
        server = Listener(f"127.0.0.1:{port}")
        process.wait_until(
            lambda: server.run("topic", "describe", "history", code=None).returncode == 0, 30, "the topic", step_s=0.1
        )
        server.produce("history", ["x"])
        process.wait_until(lambda: list(folder.glob("store/*/*/0/*.data")), 30, "an upload", step_s=0.1)
        file.write_text(file.read_text() + 'local.retention.ms = "1h"\n')
        check("local.retention.ms" in server.run("plan", file).out, "the plan lacks the change")
        server.run("apply", file)
        check("local.retention.ms" not in server.run("plan", file).out, "the change was not applied")
    finally:
        cluster.send_signal(signal.SIGTERM)
        cluster.wait(30)


if __name__ == "__main__":
    with tiered.TieredCluster(process.workdir("tiering")) as running:
        main(cases, running)
