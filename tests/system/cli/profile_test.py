"""Profiles: their files, their secrets, and which cluster a command reaches."""

import os
import pathlib

from commands import troupe
from report import Cases, check, check_contains, check_equal, main
from secure_node import PASSWORD, USER, SecureNode

cases = Cases("profiles")
NOWHERE = "127.0.0.1:1"


def file_of(name):
    return pathlib.Path(os.environ["XDG_CONFIG_HOME"], "troupe/profiles", f"{name}.properties")


def create(broker, name, *more):
    login = ("--user", USER, "--password-file", broker.folder / "password", "--ca-file", broker.authority.file)
    troupe("profile", "create", name, "-b", f"127.0.0.1:{broker.ports['SASL_SSL']}", *login, *more)


@cases.case
def a_profile_logs_in_and_keeps_its_secret(broker):
    create(broker, "prod")
    troupe("--profile", "prod", "topic", "create", "orders")
    check_equal(troupe("completion", "candidates", "consume", "--profile", "pr").out, "prod\n", "completion")
    check_equal(file_of("prod").stat().st_mode & 0o777, 0o600, "the mode")
    for line in ("list", "list --json", "describe prod", "describe prod --json"):
        text = troupe("profile", *line.split()).text
        check(USER in text and PASSWORD not in text, text)
    check_contains(troupe("profile", "create", "prod", "-b", NOWHERE, code=1).err, "already exists")
    check_contains(troupe("topic", "list", "--profile", "prd", code=2).err, "did you mean 'prod'")
    file_of("prod").chmod(0o644)
    check_contains(troupe("topic", "list", "--profile", "prod", code=2).err, "chmod 600")
    troupe("profile", "alter", "prod", "--password-env", "NEW", env={"NEW": "other"})
    troupe("topic", "list", "--profile", "prod", code=1)
    check(PASSWORD not in file_of("prod").read_text(), "the old password is still there")


@cases.case
def an_import_ignores_what_its_protocol_does_not_use(broker):
    file = broker.folder / "plain.properties"
    file.write_text(f"bootstrap.servers={broker.address}\nsecurity.protocol=PLAINTEXT\nsasl.mechanism=PLAIN\n")
    check_contains(troupe("profile", "create", "plain", "--config", file).err, f"ignoring {file}:3")
    troupe("topic", "list", "--profile", "plain")


@cases.case
def the_current_profile_applies_only_if_nothing_names_a_cluster(broker):
    create(broker, "current", "--use")
    troupe("topic", "create", "by-default")
    anonymous = troupe("cluster", "config", "alter", "-c", "log.retention.ms=1h", "-b", broker.address, code=1)
    check_contains(anonymous.err, "needs AlterConfigs on the cluster")
    stale = {"TROUPE_SERVER": NOWHERE}
    check_contains(troupe("topic", "list", env=stale, code=1).err, NOWHERE)
    troupe("topic", "describe", "by-default", "--profile", "current", env=stale | {"TROUPE_COMMAND_CONFIG": "/none"})
    check_contains(troupe("topic", "list", env=stale | {"TROUPE_PROFILE": "current"}, code=2).err, "both set")
    check_contains(troupe("topic", "list", "-b", NOWHERE, "--profile", "current", code=1).err, NOWHERE)
    troupe("topic", "list", "--profile", "current", "--config", file_of("current"), code=2)
    other = broker.folder / "other.toml"
    other.write_text(f'[[node]]\nlisten = "{NOWHERE}"\n')
    check_contains(troupe("apply", other, "--prune", "--yes", code=1).err, NOWHERE)
    other.write_text(f'client_properties_file = "{file_of("current")}"\n' + other.read_text())
    troupe("profile", "create", "other", "--config", other)
    check_contains(troupe("profile", "describe", "other").out, USER)
    check_contains(troupe("topic", "list", env={"TROUPE_PROFILE": "other"}, code=1).err, NOWHERE)
    troupe("profile", "delete", "current")
    check_contains(troupe("profile", "describe", code=1).err, "no profile is in use")


@cases.case
def a_typed_file_is_read_leniently_and_checked_strictly(broker):
    troupe("profile", "create", "typed", "-b", NOWHERE)
    file = file_of("typed")
    file.write_text(f"\ufeff# mine\r\nBootstrap.Servers = {NOWHERE}, \\\r\n  {NOWHERE}\r\n")
    troupe("profile", "alter", "typed", "-b", broker.address)
    good = file.read_text()
    check_equal(good, f"# mine\nbootstrap.servers={broker.address}\n", "the file")
    for flags in ("-b host", "--user a", "--set x", "--set x=1", "--reset x", "--ca-file /none", "--config /none", ""):
        troupe("profile", "alter", "typed", *flags.split(), code=2)
    check_equal(file.read_text(), good, "the file after errors")
    for line, error in {
        "security.protocl=SSL": ":3: unknown setting 'security.protocl'; did you mean 'security.protocol'?",
        "sasl.username=a": "needs security.protocol",
        PASSWORD: ":3: expected NAME=VALUE",
        "bootstrap.servers=": "bootstrap.servers: not set",
    }.items():
        file.write_text(good + line)
        check_contains(troupe("topic", "list", "--profile", "typed", code=2).err, error)
    troupe("profile", "delete", "typed")


@cases.case
def a_java_client_file_is_imported(broker):
    (broker.folder / "trusted.pem").write_text(pathlib.Path(broker.authority.file).read_text())
    file = broker.folder / "java.properties"
    file.write_text(
        f"bootstrap.servers=127.0.0.1:{broker.ports['SASL_SSL']}\nsecurity.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n"
        f'acks=1\nsasl.jaas.config=Plain required \\\n  username="{USER}" password="{PASSWORD}";\n'
        "ssl.truststore.location=trusted.pem\n"
    )
    check_contains(troupe("profile", "create", "java", "--config", file).err, "java.properties:4")
    check(PASSWORD not in troupe("profile", "describe", "java").text, "the password is shown")
    troupe("topic", "create", "imported", "--profile", "java")
    troupe("profile", "alter", "java", "--password-file", broker.folder / "password")
    troupe("topic", "delete", "imported", "--profile", "java")


if __name__ == "__main__":
    with SecureNode(authorizer_enable="true", super_users=f"User:{USER}") as started:
        os.environ.update(XDG_CONFIG_HOME=str(started.folder), TROUPE_PROFILE="", TROUPE_SERVER="")
        main(cases, started)
