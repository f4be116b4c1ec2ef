"""The Debian package and the manual under real systemd, as the user `troupe`. The cases run in order in one guest."""

import json
import os
import pathlib
import platform
import re
import shlex
import sys

import commands
import manual
import process
import sandbox
from guest import Guest
from report import Cases, check, check_contains, check_equal, main

cases = Cases("systemd")
CONFIG = "/etc/troupe/troupe.toml"
RECORDS = "troupe consume orders --from beginning --until-end --timeout 2m"
# An emulated machine is slow.
SETTINGS = 'journal_file_bytes = "8MiB"\nslow_disk_ms = "30s"\n'
# The guest is both the operator's machine and the only host.
OPERATOR = """export TROUPE_COMMAND_CONFIG=$PWD/cluster/client.properties
ssh() { env -u TROUPE_COMMAND_CONFIG bash -ec "${*:2}"; }
"""


def configure(guest, settings="", base="packaged.toml"):
    guest.run(f"echo {shlex.quote(SETTINGS + settings)} | cat - {base} > {CONFIG}")


def unit(guest, name):
    return guest.run(f"systemctl show --value -p {name} troupe")


def await_journal(guest, priority, text):
    line = f"journalctl -u troupe -o cat -p {priority}..{priority}"
    process.wait_until(lambda: text in guest.run(line), 120, f"{text!r} with the priority {priority}", 2)


def check_records(guest, count):
    check_equal(guest.run(RECORDS).split(), [str(number + 1) for number in range(count)], "the records")


@cases.case
def the_package_starts_a_node_as_its_user(guest):
    guest.run(f"tar -xf /dev/vdb; dpkg -i troupe.deb; cp {CONFIG} packaged.toml")
    check_equal(
        guest.run(f"stat -c %U /proc/{unit(guest, 'MainPID')} /var/lib/troupe/meta"), "troupe\ntroupe", "owners"
    )
    check(guest.run("id -u troupe") != "0", "the node runs as root")
    await_journal(guest, "info", "node: ready")


@cases.case
def a_store_that_the_service_deletes_is_refused(guest):
    configure(guest, 'object_store = "file:///var/tmp/troupe-store"')
    guest.run("systemctl restart troupe", code=1)
    await_journal(guest, "err", "/var/tmp/troupe-store is deleted whenever a service with PrivateTmp stops")
    check_equal(unit(guest, "ActiveState"), "failed", "the state of a service that is not retried")


@cases.case
def the_manuals_store_survives_a_restart(guest):
    introduction = manual.section("docs/tiered-storage.md", "Tiered storage")
    steps = [step.line.replace("=1h", "=1s") for step in manual.commands_in(introduction)]
    guest.run("\n".join(line for line in steps if not line.startswith("troupe")))
    quick = 'remote_upload_interval_ms = "2s"\nlog_retention_check_interval_ms = "2s"\nfile_directories = "/var/log"\n'
    configure(guest, quick + re.search(r"```toml\n(.*?)```", introduction, re.S)[1])
    guest.run("systemctl restart troupe")
    guest.run("\n".join(line for line in steps if line.startswith("troupe")))
    guest.run("seq 1000 | troupe produce orders")

    def has_left_the_disk():
        [topic] = json.loads(guest.run("troupe tier status orders --json"))["topics"]
        return topic["partitions"][0].get("local_start")

    process.wait_until(has_left_the_disk, 180, "records that only the store has", 5)
    guest.run("systemctl restart troupe")
    check_records(guest, 1000)


@cases.case
def the_node_returns_after_a_crash_and_a_power_cut(guest):
    guest.run("sync; systemctl kill --kill-who=main -s KILL troupe")
    process.wait_until(lambda: unit(guest, "NRestarts") == "1", 120, "a restart", 2)
    guest.run("seq 1001 2000 | troupe produce orders --wait 2m")
    guest.cut_power()
    guest.boot()
    process.wait_until(lambda: unit(guest, "ActiveState") == "active", 300, "a start at boot", 3)
    check_records(guest, 2000)


@cases.case
def a_sink_outside_the_sandbox_names_the_remedy(guest):
    sink = 'actor = [{name = "out", type = "file_sink", inputs = ["orders"], options = {path = "sink/orders"}}]'
    guest.run(f"install -d -o troupe /var/log/sink; echo '{sink}' > sink.toml")
    guest.run("troupe apply sink.toml --server 127.0.0.1:9092")
    process.wait_until(lambda: "ReadWritePaths" in guest.run("journalctl -u troupe -p warning"), 180, "the hint", 3)
    guest.run(r"""mkdir /etc/systemd/system/troupe.service.d
        printf '[Service]\nReadWritePaths=/var/log/sink\n' > /etc/systemd/system/troupe.service.d/override.conf
        systemctl daemon-reload; systemctl restart troupe""")
    process.wait_until(lambda: guest.run("tail -1 /var/log/sink/orders", None) == "2000", 180, "the sink's file", 3)


@cases.case
def the_first_start_of_a_secure_cluster(guest):
    init, *steps = [step.line for step in manual.commands("docs/operating.md", "First start")]
    guest.run(init.split(",")[0])
    for setting in (line for line in steps if " = " in line):
        guest.run(f"sed -i 's|^{setting.split()[0]} = .*|{setting}|' cluster/cluster.toml")
    configure(guest, base="cluster/cluster.toml")
    guest.run("cd cluster; cp -p --parents admin.password client.properties certs/{ca.pem,node-1.*} /etc/troupe")
    guest.run("chown -R troupe /etc/troupe/*")
    restart, *status = [line for line in steps if " = " not in line]
    guest.run(restart)
    guest.run("systemctl start troupe")  # waits for the restart
    check_contains(guest.run("\n".join(status)), "n1.example.com:9092  active")


@cases.case
def a_reload_takes_a_renewed_certificate(guest):
    pid = unit(guest, "MainPID")
    guest.run(manual.commands("docs/operating.md", "Certificates")[0].line)
    guest.run("install -m 600 cluster/certs/node-1.* /etc/troupe/certs; systemctl reload troupe")
    await_journal(guest, "err", "cannot reload a certificate or secret")  # the files belong to root
    guest.run("chown troupe /etc/troupe/certs/*; systemctl reload troupe")
    await_journal(guest, "info", "reloaded the certificates and secrets")
    renewed = guest.run("cat cluster/certs/node-1.pem")
    handshake = "openssl s_client -connect n1.example.com:9092"
    process.wait_until(lambda: renewed in guest.run(handshake, None), 60, "the new certificate", 2)
    check_equal(unit(guest, "MainPID"), pid, "the process")


@cases.case
def a_lost_admin_password(guest):
    guest.run('sed -i "s/$(cat cluster/admin.password)/lost/" cluster/*.*')
    guest.run(OPERATOR + "troupe user list", code=1)
    reset = f"troupe user reset-password admin {CONFIG} --generate"
    check_contains(guest.run(f"sudo -u nobody {reset}", code=1), "as root or as the node's user")
    guest.run(f"sudo -u troupe {reset}")
    for step in manual.commands("docs/runbooks.md", "Replacing a lost admin password"):
        output = guest.run(OPERATOR + step.line)
        check_contains(output, (step.output or "").strip())
    events = map(json.loads, guest.run("grep password_reset /var/lib/troupe/audit/n1.log").splitlines())
    callers = [f"Local:uid={guest.run('id -u troupe')}", "Local:uid=0"]
    check_equal([event["principal"] for event in events], callers, "the audited callers")


@cases.case
def a_purge_stops_the_node_and_deletes_its_data(guest):
    pid = unit(guest, "MainPID")
    guest.run(f"dpkg --purge troupe; test ! -e /proc/{pid}; test ! -e /var/lib/troupe")


if __name__ == "__main__":
    if os.geteuid() or platform.machine() != "x86_64":
        print("SKIPPED systemd: building the guest needs root on x86-64")
        sys.exit(0)
    [package], image = (manual.ROOT / "build/deb").glob("troupe_*.deb"), manual.ROOT / "build/guest"
    commands.run(pathlib.Path(__file__).with_name("build_guest.sh"), image, package, deadline_s=1800)
    sandbox.enter()
    main(cases, Guest(image, package))
