"""Tiered topics on three nodes with a file:// store."""
import pathlib
import signal

import monitored
import node
import process
import tiered
from report import Cases, check, check_equal, main
from scenarios import SCENARIOS

cases = Cases("tiering")
for scenario in SCENARIOS:
    cases.case(scenario)


@cases.case
def brokers_that_do_not_share_the_directory_keep_their_segments(_):
    brokers = tiered.TieredCluster(process.workdir("unshared"))
    brokers.members[2].env["TROUPE_OBJECT_STORE"] = f"file://{brokers.folder}/private"
    with brokers:
        topic = brokers.create_tiered_topic("kept", 3)
        for partition in range(3):
            brokers.produce(topic, partition=partition)
        process.wait_until(lambda: all("has written nothing to this object store" in member.log_text() for member in brokers.members), 30,
                           "every broker to report it", step_s=0.2)
        check_equal(monitored.values(brokers.members, "troupe_tier_store_shared"), [0, 0, 0], "the metric")
        check_equal([brokers.offset(topic, tiered.EARLIEST_LOCAL, partition) for partition in range(3)], [0, 0, 0], "the local starts")
        check(any("give every node the same object_store" in text for text in brokers.store_problems()), "the console does not warn")
        check_equal(list(brokers.folder.glob("private/**/*.data")), [], "uploads that only one broker can read")

        brokers.members[2].stop()
        brokers.members[2].env.clear()
        brokers.members[2].start()
        for partition in range(3):
            brokers.await_offload(topic, partition=partition)
            tiered.check_records(brokers.consume(topic, partition=partition), tiered.ALL)


@cases.case
def up_and_plan_take_a_tiered_topic_from_the_file(_):
    folder = pathlib.Path(process.workdir("up"))
    port, file = process.free_ports(9), folder / "cluster.toml"
    nodes = f'kafka_port = {port}\npeer_port = {port + 3}\nadmin_port = {port + 6}\n[[node]]\nname = "n"\ncount = 3\n'
    topic = '[[topic]]\nname = "history"\nremote.storage.enable = true\n'
    file.write_text(nodes + topic)
    refused = process.run([node.BINARY, "config", "check", file])
    check(refused.returncode == 1 and b"line 7" in refused.stderr and b"set object_store" in refused.stderr, refused.stderr)

    file.write_text(f'object_store = "file://{folder}/store"\nremote_upload_interval_ms = "300ms"\n{nodes}{topic}')
    cluster = process.launch([node.BINARY, "up", file, "--data", folder / "data"], folder / "up.log")
    try:
        def tool(*arguments, input=None):
            return process.run([node.BINARY, *arguments, "--server", f"127.0.0.1:{port}"], input=input)
        process.wait_until(lambda: tool("topic", "describe", "history").returncode == 0, 30, "the topic", step_s=0.1)
        check_equal(tool("produce", "history", input=b"x\n").returncode, 0, "produce")
        process.wait_until(lambda: list(folder.glob("store/*/*/0/*.data")), 30, "an upload", step_s=0.1)
        file.write_text(file.read_text() + 'local.retention.ms = "1h"\n')
        check(b"local.retention.ms" in tool("plan", file).stdout, "the plan lacks the change")
        check_equal(tool("apply", file).returncode, 0, "apply")
        check(b"local.retention.ms" not in tool("plan", file).stdout, "the change was not applied")
    finally:
        cluster.send_signal(signal.SIGTERM)
        cluster.wait(30)


if __name__ == "__main__":
    with tiered.TieredCluster(process.workdir("tiering")) as running:
        main(cases, running)
