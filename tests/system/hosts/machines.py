"""Three hosts in network, mount and host name namespaces, with a name server, clocks, a firewall and delay.

The test's own namespace is the switch, the name server and the clients' machine. Nothing leads out of it.
"""

import contextlib
import fcntl
import glob
import http.client
import os
import pathlib
import queue
import re
import signal
import ssl
import struct
import sys
import threading
import time

import manual
import process
import sandbox
from report import check

TROUPE = os.environ["TROUPE_BIN"]
TUNSETIFF, IFF_TAP_NO_PI = 0x400454CA, 0x1002


def enter():
    """Restarts this script in namespaces that end with it."""
    if os.environ.get("TROUPE_TEST_ISOLATED"):
        sandbox.start_loopback()
        return
    unshare = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
    if process.run([*unshare, "nft", "add table inet probe"]).returncode != 0:
        print("SKIPPED hosts: they need root, namespaces and nftables")
        sys.exit(0)
    os.execvpe("unshare", [*unshare, sys.executable, "-B", *sys.argv], {**os.environ, "TROUPE_TEST_ISOLATED": "1"})


def shell(script, prefix=()):
    done = process.run([*prefix, "bash", "-ec", script])
    check(done.returncode == 0, f"`{script}`: {(done.stdout + done.stderr).decode()}")
    return done.stdout.decode()


def open_tap(name):
    tap = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP_NO_PI))
    return tap


def forward_late(source, target, delay_s):
    """Copies frames until the source is deleted. Not every kernel has netem."""
    frames = queue.SimpleQueue()

    def read():
        with contextlib.suppress(OSError):
            while frame := os.read(source, 65536):
                frames.put((time.monotonic() + delay_s, frame))
        frames.put(None)

    def write():
        for due, frame in iter(frames.get, None):
            time.sleep(max(0, due - time.monotonic()))
            with contextlib.suppress(OSError):  # the interface is down
                os.write(target, frame)

    for work in (read, write):
        threading.Thread(target=work, daemon=True).start()


class Host:
    def __init__(self, network, number, delay_s):
        self.network, self.number, self.name = network, number, f"n{number}.example.com"
        self.root = network.folder / self.name
        self.log, self.node = self.root / "log", None
        (self.root / "etc/troupe/certs").mkdir(parents=True)
        (self.root / "lib").mkdir()
        shell(f"cd /etc; cp nsswitch.conf resolv.conf passwd protocols ld.so.cache {self.root}/etc")
        # As Debian's installer writes it.
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 {self.name} n{number}\n")
        self.holder = network.launch(["unshare", "-nmu", "sh", "-c", "echo booted; exec sleep infinity"], self.log)
        process.wait_until(lambda: "booted" in self.log.read_text(), 30, "a new host")
        self.prefix = ["nsenter", "-n", "-m", "-u", "-t", self.holder.pid]
        if delay_s:
            ends = open_tap(f"port{number}"), open_tap("eth0")
            forward_late(*ends, delay_s)
            forward_late(*reversed(ends), delay_s)
        else:
            shell(f"ip link add port{number} type veth peer name eth0")
        network.cleanup.callback(shell, f"ip link delete port{number}")
        shell(f"ip link set port{number} up master lan; ip link set eth0 netns {self.holder.pid}")
        self.shell(f"hostname {self.name}; ip link set lo up; ip link set eth0 up")
        self.shell(f"mount --bind {self.root}/lib /var/lib; mount --bind {self.root}/etc /etc")
        self.set_address(number)

    def shell(self, script):
        return shell(script, self.prefix)

    def set_address(self, last):
        self.address = self.network.address(last)
        self.shell(f"ip address flush dev eth0 scope global; {self.network.assignment(last)} dev eth0")
        self.network.publish(self.name, self.address)

    def hide_behind_nat(self):
        """The name resolves to an address of the router, also on the host itself."""
        public = self.network.address(100 + self.number)
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        shell(f"{self.network.assignment(100 + self.number)} dev lan; echo 1 > /proc/sys/net/ipv4/ip_forward")
        translate = f"priority -100; ip daddr {public} dnat to {self.address}"
        chains = {
            "prerouting": translate,
            "output": translate,
            "postrouting": "priority 100; ct status dnat masquerade",
        }
        rules = " ".join(f"chain {hook} {{ type nat hook {hook} {rule}; }};" for hook, rule in chains.items())
        shell(f"nft 'table ip nat{self.number} {{ {rules} }}'")
        self.network.cleanup.callback(shell, f"nft delete table ip nat{self.number}")
        self.network.publish(self.name, public)

    def discard(self, *matches):
        """Replaces the firewall with one that drops the incoming packets that match."""
        rules = "".join(f"iifname eth0 {match} drop; " for match in matches)
        self.shell(
            f"nft 'flush ruleset; table inet wall {{ chain in {{ type filter hook input priority 0; {rules}}}; }}'"
        )

    def set_clock(self, days_ahead):
        (self.root / "clock.new").write_text(f"{days_ahead:+}d\n")
        (self.root / "clock.new").rename(self.root / "clock")

    def start(self, days_ahead=None):
        """With `days_ahead`, set_clock() takes effect within a second."""
        clock = []
        if days_ahead is not None:
            self.set_clock(days_ahead)
            [library] = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
            clock = [f"LD_PRELOAD={library}", f"FAKETIME_TIMESTAMP_FILE={self.root}/clock"]
            clock += ["FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1"]
        command = [self.network.program, "node", "/etc/troupe/troupe.toml"]
        self.node = self.network.launch([*self.prefix, "env", *clock, *command], self.log)

    def readiness(self):
        trust = ssl.create_default_context(cafile=self.network.files / "certs/ca.pem")
        with contextlib.closing(http.client.HTTPSConnection(self.name, 9644, timeout=30, context=trust)) as admin:
            admin.request("GET", "/health/ready")
            return admin.getresponse().status

    def kill(self):
        self.node.kill()
        self.node.wait()

    def troupe(self, *words):
        return outcome(process.run([*self.prefix, TROUPE, *words], 90))


def outcome(done):
    return done.returncode, (done.stdout + done.stderr).decode()


class Network:
    """Hosts with the files of "First start" in docs/operating.md. `edit` changes the text of the topology."""

    def __init__(self, ipv6=False, delay_s=0, edit=lambda text: text, program=TROUPE):
        self.program = program
        self.folder, self.ipv6, self.names = pathlib.Path(process.workdir("hosts")), ipv6, {}
        self.files = self.folder / "cluster"
        with contextlib.ExitStack() as self.cleanup:
            shell("ip link add lan address 02:00:00:00:02:00 up type bridge")
            self.cleanup.callback(shell, "ip link delete lan")
            shell(f"{self.assignment(200)} dev lan")
            self.start_name_server()
            self.hosts = [Host(self, number, delay_s) for number in (1, 2, 3)]
            self.install(edit)
            self.cleanup = self.cleanup.pop_all()

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for host in self.hosts if failure else []:
            print(f"--- {host.name}\n{host.log.read_text()[-2500:]}", file=sys.stderr)
        self.cleanup.close()

    def address(self, last):
        return f"fd00:7::{last}" if self.ipv6 else f"10.7.0.{last}"

    def assignment(self, last):
        return f"ip address add {self.address(last)}/" + ("64 nodad" if self.ipv6 else "24")

    def launch(self, argv, log, **options):
        child = process.launch(argv, log, **options)
        self.cleanup.callback(child.wait)
        self.cleanup.callback(child.kill)
        return child

    def start_name_server(self):
        (self.folder / "resolv.conf").write_text(f"nameserver {self.address(200)}\n")
        shell(f"mount --bind {self.folder}/resolv.conf /etc/resolv.conf")
        self.cleanup.callback(shell, "umount /etc/resolv.conf")
        options = ["--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/example.com/"]
        log = self.folder / "names.log"
        self.name_server = self.launch(["dnsmasq", *options, f"--addn-hosts={self.folder}/names"], log)
        process.wait_until(lambda: "started" in log.read_text(), 30, "the name server")

    def publish(self, name, address):
        self.names[name] = address
        (self.folder / "names").write_text("".join(f"{ip} {host}\n" for host, ip in self.names.items()))
        self.name_server.send_signal(signal.SIGHUP)

    def install(self, edit):
        init, *steps = manual.commands("docs/operating.md", "First start")
        manual.Terminal(self.folder, f'troupe() {{ {TROUPE} "$@"; }}').run(init)
        topology = (self.files / "cluster.toml").read_text()
        for setting in (step.line for step in steps if " = " in step.line):
            topology, count = re.subn(rf"(?m)^{setting.split()[0]} = .*", setting, topology)
            check(count == 1, f"the generated file has no line for {setting}")
        for host in self.hosts:
            etc = host.root / "etc/troupe"
            (etc / "troupe.toml").write_text(edit('journal_file_bytes = "16MiB"\n' + topology))
            shell(f"cd {self.files}; cp -p --parents admin.password client.properties certs/ca.pem {etc}")
            shell(f"cp -p {self.files}/certs/node-{host.number}.* {etc}/certs")

    def troupe(self, *words, stdin=None):
        login = {"TROUPE_COMMAND_CONFIG": str(self.files / "client.properties")}
        return outcome(process.run([TROUPE, *words], 120, stdin, login))

    def await_status(self, is_wanted, what):
        """`is_wanted` gets the exit code and the output."""
        seen = []
        with contextlib.suppress(process.DeadlineExceeded):
            process.wait_until(lambda: seen.append(self.troupe("status")) or is_wanted(*seen[-1]), 120, what, 0.5)
        check(is_wanted(*seen[-1]), f"{what}: {seen[-1][1]}")
        return seen[-1][1]

    def await_health(self):
        return self.await_status(lambda code, text: code == 0 and text.count("of records in") == 3, "a good status")

    def start(self, **options):
        for host in self.hosts:
            host.start(**options)
        return self.await_health()
