"""Logins at the source, the link's permissions there, and ACLs."""

import json

import guide
import identity_provider
import node
from linking import Destination, check_same_records, findings, numbered, write
from report import Cases, check, check_contains, check_equal, expect

cases = Cases("security")


def permit_link(kafka, user, prefix):
    """The permissions that the manual names."""
    kafka.run(
        "acl",
        "add",
        "--user",
        user,
        "--prefixed",
        "--topic",
        prefix,
        "--operation",
        "read",
        "--operation",
        "describe-configs",
    )
    kafka.run("acl", "add", "--user", user, "--group", "*", "--cluster", "--operation", "describe")


@cases.case
def every_login_works_and_a_wrong_one_fails_at_create(kafka):
    kafka.add_user("link")
    permit_link(kafka, "link", "login-")
    oauth = {
        **kafka.login("link", "OAUTHBEARER"),
        "sasl.oauthbearer.token.endpoint.url": kafka.provider.url,
        "sasl.jaas.config": f'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="link" '
        f'clientSecret="{identity_provider.SECRET}";',
    }
    logins = {
        "scram-256": kafka.login("link", "SCRAM-SHA-256", "SASL_PLAINTEXT"),
        "scram-512": kafka.login("link"),
        "plain": kafka.login("link", "PLAIN"),
        "oauth": oauth,
        "certificate": {
            "security.protocol": "SSL",
            "ssl.ca.location": kafka.authority.file,
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": kafka.authority.issue("link"),
        },
    }
    with Destination() as target:
        links = {}
        for name, login in logins.items():
            write(kafka, kafka.create_topic(f"login-{name}"), numbered(0, 10))
            kafka.commit(f"login-{name}", f"login-{name}", 4)
            file = target.login_file(name, login)
            links[name] = target.link(
                kafka.secure[login["security.protocol"]], f"login-{name}", "--source-config", file, name=name
            )
        for name, link in links.items():  # meanwhile Kafka has demanded a new login on each connection
            write(kafka, f"login-{name}", numbered(10, 20))
            link.catch_up("--group", f"login-{name}")
            check_equal(check_same_records(kafka, target, f"login-{name}"), (20, 20), f"records with {name}")
            check_equal(
                link.differences("--source-config", target.folder / name), [], f"what `link verify` finds with {name}"
            )
        untrusting = {key: value for key, value in logins["plain"].items() if not key.startswith("ssl.")}
        for cause, login in (("uthentication", kafka.login("link", password="wrong")), ("certificate", untrusting)):
            source = ("--source", kafka.secure["SASL_SSL"], "--source-config", target.login_file("wrong", login))
            for command in (("create", "wrong"), ("check",)):
                check_contains(target.run("link", *command, *source, code=1).text, cause)


@cases.case
def check_names_missing_permissions_users_and_quotas(kafka):
    for topic in ("denied-read", "denied-configs", "denied-all"):
        kafka.create_topic(topic)
    kafka.run(
        "acl",
        "add",
        "--user",
        "weak",
        "--topic",
        "denied-read",
        "--operation",
        "describe",
        "--operation",
        "describe-configs",
    )
    kafka.run("acl", "add", "--user", "weak", "--topic", "denied-configs", "--operation", "read")
    kafka.run("quota", "set", "--user", "weak", "producer_byte_rate=1000000")
    with Destination() as target:
        source = (
            "--source",
            kafka.secure["SASL_SSL"],
            "--source-config",
            target.login_file("weak", kafka.add_user("weak")),
        )
        found = findings(target, *source, "--topics", "denied-read,denied-configs,denied-all")
        check_equal(
            sorted(subject for severity, kind, subject in found if (severity, kind) == ("error", "permission")),
            ["denied-all", "denied-configs", "denied-read"],
            f"topics that the link cannot copy, of {found}",
        )
        check(("warning", "permission", "") in found, f"the cluster cannot be described: {found}")
        found = findings(target, "--source", kafka.address, "--topics", "denied-.*")
        for kind in ("user", "quota", "acl"):
            check(any(key[:2] == ("warning", kind) and "weak" in key[2] for key in found), f"no {kind} in {found}")


@cases.case
def selected_acls_follow_the_source(kafka):
    def acls(brokers):
        listed = [json.loads(line) for line in brokers.run("acl", "list", "--json").text.splitlines()]
        return sorted(json.dumps(acl) for acl in listed if "guarded" in json.dumps(acl))

    kafka.create_topic("guarded")
    reader = ("--user", "app-reader", "--consumer", "--prefixed", "--topic", "guarded", "--group", "guarded")
    kafka.run("acl", "add", *reader)
    kafka.run("acl", "add", "--user", "app-writer", "--producer", "--topic", "guarded", "--transactional-id", "guarded")
    kafka.run("acl", "add", "--user", "*", "--deny", "--operation", "read", "--topic", "guarded", "--host", "127.0.0.9")
    selected = acls(kafka)
    kafka.run("acl", "add", "--user", "other", "--operation", "read", "--topic", "guarded")
    with Destination(**node.Node.open_authorizer, super_users='"User:ANONYMOUS"') as target:
        target.run("acl", "add", "--user", "app-reader", "--operation", "describe", "--group", "guarded-here")
        own = acls(target)
        target.link(kafka, "guarded", "--acls", "User:app-.*")
        expect(lambda: acls(target), sorted(selected + own), "the copied ACLs")
        kafka.run("acl", "remove", *reader)
        expect(
            lambda: acls(target),
            sorted([acl for acl in selected if "app-reader" not in acl] + own),
            "the ACLs after a removal at the source",
        )


@cases.case
def the_guide_moves_a_topic_and_its_group(kafka):
    guide.follow(kafka, kafka.secure["SASL_SSL"], kafka.add_user)
