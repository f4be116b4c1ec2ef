"""What the chart renders and refuses. containers.py runs its pods, and rollout.py installs it."""

import pathlib
import re
import shutil
import tomllib

import helm
import manual
import process
import yaml
from commands import troupe
from manifests import PYTHON_TOOLS, RULES, passes
from report import Cases, check_contains, check_equal, main

cases = Cases("chart")
CLOUD = {
    **helm.SECURE,
    "imagePullSecrets": ["registry"],
    "storage": {"size": "1Ti", "className": "fast"},
    "journal": {"size": "4Gi", "className": "quick"},
    "resources": {"limits": {"cpu": 4, "memory": "8Gi"}},
    "nodeSelector": {"disk": "nvme"},
    "tolerations": [{"key": "kafka", "operator": "Exists"}],
    "serviceAccountName": "archive",
    "affinity": {"nodeAffinity": {}},
    "podAnnotations": {"mesh": "off"},
    "serviceAnnotations": {"owner": "shop"},
    "extraEnv": [{"name": "HTTPS_PROXY", "value": "proxy:3128"}],
    "extraVolumes": [{"name": "links", "secret": {"secretName": "sources"}}],
    "extraVolumeMounts": [{"name": "links", "mountPath": "/etc/links"}],
    "ipv6": True,
    "tls": {"secretName": "server", "requireClientCertificate": True},
    "external": {"host": "{name}.example.test", "annotations": {"dns": "{name}"}, "sourceRanges": ["10.0.0.0/8"]},
    "objectStore": {"url": "s3://bucket/a", "endpoint": "https://127.0.0.1:9", "region": "here", "secretName": "keys"},
    "workers": {"replicas": 2, "image": "localhost/shop:1"},
    "topology": {
        "topics": [{"name": "orders"}],
        "users": [{"name": "billing", "secretName": "shop.users"}],
        "clientSecretName": "operator",
    },
    "monitoring": {"podMonitor": True, "rules": True, "dashboard": True, "labels": {"release": "prometheus"}},
}
ACLS = {"acls": [{"principal": "billing", "topic": "orders", "producer": True}]}
GRANT = {"actors": [{"name": "twos", "type": "copy", "inputs": ["orders"], "grant_acls": True}]}
LAKE = {"actors": [{"name": "lake", "type": "file_sink", "inputs": ["orders"], "options": {"url": "s3://lake/orders"}}]}
SCRIPT = {"actors": [{"name": "totals", "type": "lua", "inputs": ["orders"]}]}


@cases.case
def the_manifest_is_the_rendered_default():
    check_equal(
        helm.objects_of(helm.MANIFEST.read_text()), helm.objects_of(helm.render({})), "see the manifest's first lines"
    )
    chart = yaml.safe_load((helm.CHART / "Chart.yaml").read_text())
    check_equal({chart["version"], chart["appVersion"]}, {troupe("--version").out.split()[1]}, "Chart.yaml's versions")


@cases.case
def all_values_give_valid_objects():
    objects = helm.objects_of(helm.render(CLOUD, "events"))
    check_equal(objects.pop("PrometheusRule/events")["spec"], yaml.safe_load(RULES.read_text()), "the alerts")
    check_equal(objects.pop("PodMonitor/events")["metadata"]["labels"], {"release": "prometheus"}, "labels")
    check_equal(objects["Service/events-3-external"]["metadata"]["annotations"], {"dns": "events-3"}, "annotations")
    check_contains(str(objects["StatefulSet/events"]), "1Ti", "fast", "8Gi", "nvme", "Exists", "archive", "keys")
    check_contains(
        str(objects["StatefulSet/events"]), "nodeAff", "podAntiAff", "mesh", "proxy", "sources", "/etc/links"
    )
    check_contains(str(objects["StatefulSet/events"]), "4Gi", "quick", "/var/lib/troupe-journal")
    check_contains(objects["ConfigMap/events"]["data"]["troupe.toml"], 'journal_directory = "/var/lib/troupe-journal"')
    check_equal(str(objects["StatefulSet/events-worker"]).count("journal"), 0, "a worker's journal volumes")
    check_contains(str(objects["Service/events"]), "shop", "PreferDualStack")
    check_contains(str(objects["StatefulSet/events-worker"]), "localhost/shop:1", "5Gi", "events-certificates")
    check_contains(str(objects["Job/events-topology-apply"]), "events-worker-101.events-worker-nodes.", "nvme")
    file = pathlib.Path(process.workdir("chart")) / "objects.yaml"
    file.write_text(yaml.safe_dump_all(objects.values()))
    said = passes(PYTHON_TOOLS / "kubernetes-validate", "--strict", file)
    check_equal(said.count("passed"), len(objects), said)


@cases.case
def nodes_accept_each_kind_of_listener():
    file = pathlib.Path(process.workdir("chart")) / "troupe.toml"
    registry = {"schemaRegistry": {"enabled": True}, "httpListener": {"enabled": True}}
    for values in (
        CLOUD,
        {"replicas": 1, "controllers": 1, "external": {"host": "{name}.test", "insecure": True}, **registry},
        {"tls": {"secretName": "server"}, **registry},
        {"tls": CLOUD["tls"], **registry},
        {"ipv6": True, "objectStore": {"url": "s3://bucket", "deletionDelay": "7d"}, **registry},
        {"sasl": {"secretName": "admin", "acls": False}},
    ):
        file.write_text(helm.objects_of(helm.render(values))["ConfigMap/troupe"]["data"]["troupe.toml"])
        troupe("config", "check", file, env={"POD_NAMESPACE": "shop", "POD_ZONE": "a"})


@cases.case
def the_http_listener_takes_the_names_of_its_service():
    file = pathlib.Path(process.workdir("chart")) / "troupe.toml"
    for own in (["shop.example"], "shop.example"):
        values = {"httpListener": {"enabled": True}, "options": {"admin_allowed_hosts": own}}
        objects = helm.objects_of(helm.render(values))
        check_contains(str(objects["Service/troupe"]), "8080")
        file.write_text(objects["ConfigMap/troupe"]["data"]["troupe.toml"])
        shown = troupe("config", "show", file, "--name", "troupe-0", env={"POD_NAMESPACE": "shop"}).out
        check_contains(shown, "0.0.0.0:8080,insecure", "troupe.shop.svc", "shop.example")


@cases.case
def actors_get_their_passwords_and_a_bucket():
    values = {
        "actorSecrets": {"secretName": "databases"},
        "objectStore": {"endpoint": "https://127.0.0.1:9", "secretName": "keys"},
        "options": {"allowed_urls": ["postgresql://troupe@db/shop", "s3://lake/orders"], "file_directories": "/lake"},
        "workers": {"replicas": 1},
        "topology": LAKE,
    }
    objects = helm.objects_of(helm.render(values))
    for pool in ("troupe", "troupe-worker"):
        check_contains(str(objects[f"StatefulSet/{pool}"]), "databases", "/etc/troupe/secrets", "keys")
    file = pathlib.Path(process.workdir("chart")) / "troupe.toml"
    file.write_text(objects["ConfigMap/troupe"]["data"]["troupe.toml"])
    check_equal(tomllib.loads(file.read_text())["file_directories"], ["/etc/troupe/secrets", "/lake"], "directories")
    said = troupe("config", "check", file, env={"POD_NAMESPACE": "shop"}).text
    check_equal(said.count("has no effect"), 0, said)


@cases.case
def a_topology_keeps_its_values_in_toml():
    options = {"text": 'a "${B}" $${C} <\u00e4\U0001f600>\\\n\t# d\u2028', "a.b": [1, "two"], "share": 0.5, "on": True}
    topics = [{"name": "orders", "retention.ms": 2592000000}]
    actors = [{"name": "own", "type": "own", "inputs": ["orders"], "options": options}]
    objects = helm.objects_of(helm.render({"topology": {"topics": topics, "actors": actors}}))
    text = objects["ConfigMap/troupe-topology"]["data"]["topology.toml"]
    entries = {"topic": topics, "actor": actors, "topology_name": "helm-chart"}
    check_equal(tomllib.loads(text.replace("$${", "${")), entries, "the entries")
    file = pathlib.Path(process.workdir("chart")) / "topology.toml"
    file.write_text(text)
    check_contains(troupe("topology", "draw", file).out, "orders", "own")
    nodes = {name: one for name, one in objects.items() if "topology" not in name}
    check_equal(nodes, helm.objects_of(helm.render({})), "the other objects")


@cases.case
def a_secured_upgrade_revokes_even_without_entries():
    def upgrade(values):
        return helm.run("template", "troupe", helm.CHART, "--is-upgrade", values=values).out

    secured = {"sasl": {"secretName": "admin"}}
    files = helm.objects_of(upgrade(secured))["ConfigMap/troupe-topology"]["data"]
    check_equal(tomllib.loads(files["topology.toml"]), {"topology_name": "helm-chart"}, "the file")
    check_contains(files["topology.sh"], "--revoke")
    check_equal("troupe-topology" in upgrade({}) + helm.render(secured), False, "a hook with nothing to revoke")


@cases.case
def acls_and_scripts_render_once_the_nodes_allow_them():
    for values in (
        {"topology": ACLS, "sasl": {"secretName": "admin"}},
        {"topology": ACLS, "options": {"authorizer.enable": True}},
        {"topology": GRANT, "sasl": {"secretName": "admin"}},
        {"topology": SCRIPT, "options": {"allow_scripts": True}},
        {"topology": SCRIPT, "extraEnv": [{"name": "TROUPE_ALLOW_SCRIPTS", "value": "true"}]},
        {"topology": SCRIPT, "workers": {"replicas": 1, "image": "localhost/shop:1"}},
    ):
        check_contains(helm.render(values), "troupe-topology-apply")


@cases.case
def the_topology_of_the_manual_renders():
    example = re.search(r"```yaml\n(.*?)```", manual.section("docs/containers.md", "A topology"), re.S)[1]
    check_contains(helm.render(yaml.safe_load(example)), "troupe-topology-apply")


@cases.case
def it_works_as_a_subchart():
    parent = pathlib.Path(process.workdir("parent"))
    shutil.copytree(helm.CHART, parent / "charts/troupe")
    dependency = {"name": "troupe", "version": "*", "alias": "kafka", "condition": "kafka.enabled"}
    chart = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
    (parent / "Chart.yaml").write_text(yaml.safe_dump(chart))
    values = {"kafka": {**CLOUD, "enabled": True, "fullnameOverride": "events"}}
    rendered = helm.run("template", "shop", parent, values=values).out
    check_equal(helm.objects_of(rendered), helm.objects_of(helm.render(CLOUD, "events")), "the objects")


@cases.case
def mistakes_are_named():
    for values, message in (
        ({"replica": 5}, "'replica'"),
        ({"httpListener": {"enabled": True}, "sasl": {"secretName": "admin"}}, "only over TLS"),
        ({"tls": {"secretname": "server"}}, "'secretname'"),
        ({"storage": {"size": "20GB"}}, "storage/size"),
        ({"journal": {"className": "quick"}}, "needs journal.size"),
        ({"replicas": 2}, "controllers is 3"),
        ({"external": {"host": "{name}.test"}}, "external access needs tls.secretName"),
        ({"external": {"host": "kafka.test", "insecure": True}}, "must contain {name}"),
        ({"objectStore": {"region": "here"}}, "objectStore.url"),
        ({"options": {"log.dirs": "/tmp"}}, "options.log.dirs cannot be set"),
        ({"topology": {"topic": []}}, "'topic'"),
        ({"topology": {"topics": [{"name": "orders", "partitions": None}]}}, "partitions has no value"),
        ({"topology": {"users": [{"name": "a", "secretName": "a", "password": "b"}]}}, "'password'"),
        ({**helm.SECURE, "topology": {"users": [{"name": "admin", "secretName": "a"}]}}, "that is sasl.user"),
        ({"tls": CLOUD["tls"], "topology": {"topics": [{"name": "orders"}]}}, "set topology.clientSecretName"),
        ({"topology": ACLS}, "topology.acls needs an authorizer"),
        ({"topology": ACLS, "sasl": {"secretName": "admin", "acls": False}}, "topology.acls needs an authorizer"),
        ({"topology": GRANT}, "grant_acls of the actor twos needs an authorizer"),
        (
            {"topology": GRANT, "sasl": {"secretName": "admin"}, "options": {"native.principal": "User:app"}},
            "set the actor's principal",
        ),
        ({"topology": LAKE}, "list that in options.allowed_urls"),
        ({"topology": SCRIPT}, "set options.allow_scripts"),
        ({"topology": SCRIPT, "options": {"allow_scripts": False}}, "set options.allow_scripts"),
    ):
        check_contains(helm.run("template", helm.CHART, values=values, code=1).err, message)


if __name__ == "__main__":
    main(cases)
