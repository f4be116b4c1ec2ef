"""The runbooks of docs/runbooks.md as they are written, on three hosts. A case adds the steps that have no command."""

import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import threading
import uuid

import machines
import manual
import process
from report import Cases, check, check_contains, check_equal, main

cases = Cases("runbooks")
PAGE = "docs/runbooks.md"
TOOLS = pathlib.Path(__file__).resolve().with_name("runbook_tools.sh")
PASSWORD = "billing-password"
NODES_LOGIN = "troupe user list --command-config /etc/troupe/client.properties"
# They can be repeated, and may be right only once the cluster has caught up.
REPEATABLE = re.compile(r"curl|rsync|troupe (quota traffic|cluster status|status)")


def shapes(output):
    """The lines without what differs from run to run: figures, generated names and the widths of columns."""
    output = re.sub(r"[\w-]{22,}|(?<![\w:-])\d[\d.,]*( ?([kMG]?B|m?s)\b)?", "#", output)
    return {" ".join(line.split()) for line in output.splitlines()}


def patched(text, diff):
    for hunk in diff.split(" ...\n"):
        old, new = ("".join(f"\n{line[1:]}" for line in hunk.splitlines() if line[0] != sign) for sign in "+-")
        check_equal(text.count(old), 1, f"occurrences of {old!r} in the cluster's file")
        text = text.replace(old, new)
    return text


class Producer:
    """kcat, which writes to `orders` and fails if a record is not acknowledged within 20 s."""

    def __init__(self, site, settings, size_bytes=1000):
        self.name, self.keys, self.stopping = uuid.uuid4().hex, [], threading.Event()
        self.log = site.folder / self.name
        settings = {"client.id": "invoices", "enable.idempotence": "true", "message.timeout.ms": 20_000, **settings}
        options = [f"-X{key}={value}" for key, value in settings.items()]
        # Without -E, kcat exits instead of reconnecting when it has no connection left.
        self.process = site.launch(["kcat", "-PE", "-t", "orders", "-K:", *options], self.log, stdin=subprocess.PIPE)
        self.feeder = threading.Thread(target=self.feed, args=(size_bytes,), daemon=True)
        self.feeder.start()

    def feed(self, size_bytes):
        with contextlib.suppress(BrokenPipeError), self.process.stdin as records:
            while not self.stopping.wait(0.05):
                self.keys.append(f"{self.name}-{len(self.keys)}")
                records.write(f"{self.keys[-1]}:{'x' * size_bytes}\n".encode())
                records.flush()

    def finish(self):
        """Returns the keys of all its records."""
        more = len(self.keys) + 20
        process.wait_until(lambda: len(self.keys) > more or not self.feeder.is_alive(), 60, "further records")
        self.stopping.set()
        check_equal(self.process.wait(60), 0, f"exit code of the producer: {self.log.read_text()[-2000:]}")
        return self.keys


class Site(machines.Network):
    """The hosts, the operator's shell and the application."""

    def __init__(self, **options):
        super().__init__(**options)
        self.topology, self.application, self.written, self.output = self.files / "cluster.toml", None, [], ""
        shutil.copy(self.hosts[0].root / "etc/troupe/troupe.toml", self.topology)
        prelude = re.search(r"```sh\n(.*?)```", manual.section(PAGE, "Before you start"), re.S)[1]
        programs = pathlib.Path(machines.TROUPE).resolve().parent
        setup = f"export PATH='{programs}':$PATH HOSTS='{self.folder}' no_proxy=example.com\nsource '{TOOLS}'\n"
        self.terminal = manual.Terminal(self.folder, setup + prelude)
        for host in self.hosts:
            (host.root / "holder").write_text(str(host.holder.pid))
            (host.root / "etc/passwd").write_text("root:x:0:0:::\ntroupe:x:0:0:::\n")
        self.cleanup.callback(self.on_all_hosts, "systemctl kill troupe")

    def run(self, line):
        return self.terminal.run(manual.Command(line))

    def rows(self, line):
        return [json.loads(row) for row in self.run(f"{line} --json").splitlines()]

    def on_all_hosts(self, line):
        for host in self.hosts:
            self.run(f"ssh {host.name} '{line}'")

    def boot(self, topic_options=""):
        self.on_all_hosts("systemctl start --no-block troupe")
        self.await_health()
        self.run(f"troupe topic create orders -p 3 -r 3 {topic_options}")

    def boot_with_application(self, topic_options=""):
        self.boot(topic_options)
        self.run(f"SECRET={PASSWORD} troupe user create billing --password-env SECRET")
        self.run("troupe acl add --user billing --producer --topic orders")
        self.deploy(self.login())

    def servers(self, port=9092):
        return {"bootstrap.servers": ",".join(f"{host.name}:{port}" for host in self.hosts)}

    def login(self, user="billing", password=PASSWORD, port=9092):
        return {
            **self.servers(port),
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": self.files / "certs/ca.pem",
            "ssl.endpoint.identification.algorithm": "https",
            "sasl.mechanism": "SCRAM-SHA-256",
            "sasl.username": user,
            "sasl.password": password,
        }

    def generated_password(self):
        return re.search(r"password: (\S+)", self.output)[1]

    def deploy(self, settings):
        """Starts a new instance of the application, unless `settings` is None, and then stops the old one."""
        old, self.application = self.application, settings and Producer(self, settings)
        self.written += old.finish() if old else []

    def run_and_compare(self, command):
        """An output with a line of three dots is an excerpt."""
        self.output = self.run(command.line)
        if command.output:
            shown, printed = shapes(command.output), shapes(self.output)
            is_right = shown - printed == {"..."} or shown == printed
            check(is_right, f"`{command.line}` printed:\n{self.output}")

    def follow(self, heading, after=None):
        """`after` has an action to take after a step, by the step's number."""
        steps = re.split(r"^\*\*\d\. ", manual.section(PAGE, heading), flags=re.M)[1:]
        check(len(steps) >= max(after or [1]), f"'{heading}' has too few steps")
        for number, step in enumerate(steps, 1):
            for diff, is_for_all in re.findall(r"```diff\n(.*?)```(\s+Do the same)?", step, re.S):
                for host in self.hosts if is_for_all else self.hosts[:1]:
                    own = diff.replace(self.hosts[0].name, host.name)
                    self.topology.write_text(patched(self.topology.read_text(), own))
            for command in manual.commands_in(step):
                if REPEATABLE.search(command.line):
                    manual.repeat_until_right(self.run_and_compare, command)
                else:
                    self.run_and_compare(command)
            if after and number in after:
                after[number]()
        self.deploy(None)
        self.await_health()
        stored = self.run(r"troupe consume orders --from beginning --until-end --format '%k\n'").split()
        check(self.written and sorted(stored) == sorted(self.written), "records are missing or duplicated")


@cases.case
def rotating_a_password():
    with Site() as site:
        site.boot_with_application()
        site.follow(
            "Rotating a client's password", {3: lambda: site.deploy(site.login("billing-2", site.generated_password()))}
        )


@cases.case
def a_lost_admin_password():
    with Site() as site:
        site.boot_with_application()
        site.run('cp cluster/client.properties old; sed -i "s/$(cat cluster/admin.password)/lost/" cluster/*.*')
        site.follow("Replacing a lost admin password")
        site.run("kcat -F cluster/kcat.conf -L -m 30")
        check_contains(site.troupe("user", "list", "--command-config", site.folder / "old")[1], "uthentication failed")
        site.on_all_hosts(NODES_LOGIN)


@cases.case
def securing_an_open_cluster():
    def opened(text):
        text = re.sub(r"(?m)^(security_|tls_|ssl_|authorizer_|super_|audit_|bootstrap_|client_).*\n", "", text)
        text = text.replace(",tls", ",insecure")
        return "\nallow_insecure_peers = true\nallow_insecure_listeners = true\n" + text

    with Site(edit=opened) as site:
        site.run("rm -r cluster/certs cluster/admin.password */etc/troupe/certs; sed -i 1q cluster/client.properties")
        site.boot()
        after = {
            1: lambda: site.deploy(site.servers()),
            4: lambda: site.deploy(site.login(password=site.generated_password(), port=9093)),
        }
        site.follow("Securing an open cluster", after)
        check_equal([host.shell("ss -Hltn sport = 9092") for host in site.hosts], [""] * 3, "the open listeners")
        site.run("mv cluster/certs elsewhere")  # the hosts can see the operator's files
        site.on_all_hosts(NODES_LOGIN)


@cases.case
def adding_racks():
    with Site(edit=lambda text: text.replace("auto_balance = true", "")) as site:

        def is_spread():
            [topic] = site.rows("troupe topic describe clicks")
            return all(3 in partition["replicas"] for partition in topic["partitions"])

        site.boot_with_application()
        site.run("troupe topic create clicks -p 3 -r 2 -c min.insync.replicas=1")
        check(not is_spread(), "every partition is in both racks from the start")
        site.follow("Adding racks")
        check(is_spread(), "a partition is in one rack only")


@cases.case
def renaming_hosts():
    with Site() as site:

        def add_names():
            for host in site.hosts:
                site.publish(f"kafka{host.number}.example.com", host.address)
                (site.folder / f"kafka{host.number}.example.com").symlink_to(host.root)

        def remove_names_and_reconnect():
            for host in site.hosts:
                del site.names[host.name]
                site.publish(f"kafka{host.number}.example.com", host.address)
            site.run("roll 1 2 3")

        site.boot_with_application()
        site.follow("Renaming hosts", {1: add_names, 5: remove_names_and_reconnect})
        site.run(f"ssh kafka2.example.com {NODES_LOGIN}")


@cases.case
def moving_the_object_store():
    settings = 'remote_upload_interval_ms = "1s"\nobject_store = "file:///mnt/old/troupe"\n'
    with Site(edit=lambda text: f'{settings}log_retention_check_interval_ms = "1s"\n{text}') as site:

        def has_left_the_disks():
            [topic] = site.rows("troupe tier status orders")[0]["topics"]
            return all(partition.get("local_start") for partition in topic["partitions"])

        def continue_without_the_old_store():
            site.run("rm -r shared/old")
            site.deploy(site.login())

        site.run("mkdir -p shared/old/troupe shared/new")
        site.on_all_hosts(f"mount --bind {site.folder}/shared /mnt")
        site.boot_with_application("-c remote.storage.enable=true -c local.retention.ms=1s")
        process.wait_until(has_left_the_disks, 120, "records that only the store has", 1)
        site.follow("Moving the object store", {1: lambda: site.deploy(None), 4: continue_without_the_old_store})


@cases.case
def throttling_a_busy_client():
    with Site() as site:

        def is_throttled():
            rates = {row["client_id"]: row["rates"]["bytes_in"] for row in site.rows("troupe quota traffic")}
            return 150_000 < rates["backfill"] < 450_000

        site.boot_with_application()
        settings = {"client.id": "backfill", "batch.size": 16_384, "message.timeout.ms": 0}
        busy = Producer(site, site.login() | settings, 50_000)
        after = {
            1: lambda: check_contains(site.output.splitlines()[1], "backfill"),
            3: lambda: process.wait_until(is_throttled, 60, "a rate near the quota"),
            4: lambda: site.written.extend(busy.finish()),
        }
        site.follow("Finding and throttling a busy client", after)


if __name__ == "__main__":
    machines.enter()
    main(cases)
