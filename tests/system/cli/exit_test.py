"""Every command that connects to a cluster exits, also while it loses the leaders of many partitions.

TROUPE_SEEDS sets the number of rounds; the default is one.
"""

import concurrent.futures
import os
import pathlib
import random
import signal
import time

import cluster
import node
import process
from commands import all_commands
from report import Cases, check, check_equal, main
from up_test import Up

cases = Cases("exit")
ROUNDS = range(int(os.environ.get("TROUPE_SEEDS", "1")))
# A third of them is more than fit into the queue of CAF's clock.
PARTITIONS = 210

# Commands that are not listed run without arguments. None changes the cluster's membership or deletes `wide`.
ARGUMENTS = {
    "plan": "{file}",
    "apply": "{file}",
    "debug bundle": "--admin none --output {file}.tar.gz",
    "actor describe": "none",
    "actor pause": "none",
    "actor resume": "none",
    "actor restart": "none",
    "actor ask": "none key",
    "actor tell": "none key",
    "actor get": "none key",
    "cluster add-controller": "9",
    "cluster remove-controller": "9",
    "cluster unregister": "9",
    "cluster drain": "9",
    "cluster undrain": "9",
    "cluster pin": "wide",
    "cluster unpin": "wide",
    "cluster reassign": "--dry-run",
    "cluster upgrade": "--dry-run",
    "cluster config alter": "--config log.retention.ms=36h --yes",
    "topic create": "other",
    "topic describe": "wide",
    "topic alter": "wide --option retention.ms=36h --yes",
    "topic offsets": "wide",
    "topic delete-records": "wide --before beginning",
    "topic delete": "other",
    "produce": "wide -k =",
    "consume": "wide --from beginning --until-end",
    "trace": "wide --key 1",
    "group describe": "none",
    "group reset-offsets": "none --topic wide --to beginning --dry-run",
    "group replay": "none",
    "group delete-offsets": "none --topic wide",
    "group config": "none",
    "group delete": "none",
    "transaction describe": "none",
    "transaction abort": "none",
    "user create": "alice --password-env SECRET",
    "user alter": "alice --password-env SECRET",
    "user delete": "alice",
    "acl add": "--user bob --producer --topic wide",
    "acl remove": "--user bob --all",
    "quota set": "--user bob producer_byte_rate=1MiB",
    "quota traffic": "--interval 1s",
    "quota delete": "--user bob producer_byte_rate",
    **{f"bench {load}": "--topic wide --seconds 1 --warmup 0 --rate 100" for load in ("produce", "latency")},
    "bench consume": "--topic wide --seconds 1",
}
RECORDS = b"".join(b"%d=value\n" % key for key in range(5 * PARTITIONS))


def client_commands():
    return [
        " ".join(path)
        for path, command in all_commands().items()
        if any("--profile" in option["names"] for option in command["options"])
    ]


def exits(three, command):
    arguments = [word.format(file=three.file) for word in ARGUMENTS.get(command, "").split()]
    done = three.run(*command.split(), *arguments, code=None, deadline_s=60, input=RECORDS, env={"SECRET": "secret"})
    allowed = (0, 1) if command in ARGUMENTS else (0, 1, 2)
    check(done.returncode in allowed, f"troupe {command} exited with {done.returncode}: {done.stderr[-500:]}")


@cases.case
def every_command_exits(folder):
    commands = client_commands()
    check_equal(set(ARGUMENTS) - set(commands), set(), "commands that the help does not list")
    with cluster.Cluster(folder / "commands") as three, concurrent.futures.ThreadPoolExecutor(4) as pool:
        three.create_topic("wide", PARTITIONS, replicas=1)
        for _ in ROUNDS:
            list(pool.map(lambda command: exits(three, command), commands))
        check_equal(three.stop(), 0, "exit code of the nodes")
    return f"{len(commands)} commands"


@cases.case
def readers_exit_just_after_a_broker_has_died(folder):
    with cluster.Cluster(folder / "readers", settings={"group_initial_rebalance_delay_ms": 0}) as three:
        three.create_topic("wide", PARTITIONS, replicas=1)
        for seed in ROUNDS:
            process.wait_until(lambda: three.led_by_somebody("wide", PARTITIONS), 30, "leaders")
            exits(three, "produce")
            outputs = [folder / f"reader-{seed}-{number}" for number in range(2)]
            consume = [node.BINARY, "consume", "wide", "--from", "beginning", "--server", three.address]
            readers = [process.launch([*consume, "--group", output.name], output) for output in outputs]
            process.wait_until(lambda files=outputs: all("value" in file.read_text() for file in files), 30, "records")
            victim = three.members[seed % 3]
            victim.kill()
            for reader in readers:
                time.sleep(random.Random(seed).uniform(0, 0.4))
                reader.send_signal(signal.SIGINT)
            check_equal([reader.wait(60) for reader in readers], [0, 0], f"exit codes with seed {seed}")
            victim.start()


@cases.case
def up_exits_just_after_a_broker_has_died(folder):
    for seed in ROUNDS:
        text = "".join(
            f'[[node]]\nname = "n{number}"\nlisten = "127.0.0.1:{process.free_port()}"\nadmin_listener = "off"\n'
            f'peer_listener = "127.0.0.1:{process.free_port()}"\n'
            for number in (1, 2, 3)
        )
        with Up(folder, f"up-{seed}", text + f'[[topic]]\nname = "wide"\npartitions = {PARTITIONS}\n', "--plain") as up:
            up.wait_for("topic wide: created", 60)
            time.sleep(random.Random(seed).uniform(1, 2))
            os.kill(up.pid_of("n3"), signal.SIGKILL)
            up.wait_for("n3: killed by SIGKILL")
            up.signal()
            check(up.code(60) in (0, 1), up.text())


if __name__ == "__main__":
    os.environ.pop("TROUPE_SERVER", None)
    main(cases, pathlib.Path(process.workdir("exit")))
