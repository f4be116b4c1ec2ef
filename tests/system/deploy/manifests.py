"""The manifests against their schemas, and the alert rules and dashboard queries in Prometheus."""

import json
import pathlib
import re
import shutil
import sys
import urllib.parse

import admin_http
import process
import sandbox
from commands import ROOT
from monitored import DEPLOY, MonitoredCluster, scrape
from object_stores import installed
from packages import CACHE
from report import Cases, check, check_equal, main

cases = Cases("manifests")
PYTHON_TOOLS = pathlib.Path(sys.executable).parent
RULES = DEPLOY / "monitoring/alerts.yaml"


def passes(*argv, **options):
    done = process.run(argv, 300, **options)
    check(done.returncode == 0, f"{argv}: {(done.stdout + done.stderr).decode()[-3000:]}")
    return done.stdout.decode()


def prometheus_tool(name):
    """Debian's package is only unpacked, because installing it would start a server. Debian 13 has promtool in a
    package of its own."""
    program = pathlib.Path(shutil.which(name) or CACHE / "prometheus/usr/bin" / name)
    for package in ("prometheus", "promtool"):
        if not program.exists():
            folder = pathlib.Path(process.workdir(package))
            sandbox.outside(passes, "apt-get", "download", package, cwd=folder)
            passes("dpkg-deb", "-x", *folder.glob("*.deb"), CACHE / "prometheus")
    return program


@cases.case
def the_compose_file_matches_the_specification():
    passes(
        PYTHON_TOOLS / "check-jsonschema", "--builtin-schema", "vendor.compose-spec", DEPLOY / "compose/compose.yaml"
    )


@cases.case
def the_kubernetes_objects_match_the_api_schemas():
    file = DEPLOY / "kubernetes/troupe.yaml"
    said = passes(PYTHON_TOOLS / "kubernetes-validate", "--strict", file)
    check_equal(said.count("passed"), file.read_text().count("\nkind:"), said)


@cases.case
def the_release_workflow_passes_actionlint():
    passes(installed("actionlint", "1.7.12", "actionlint"), ROOT / ".github/workflows/release.yml")


@cases.case
def every_alert_stays_quiet_and_fires_as_specified():
    tests = RULES.with_name("alerts_test.yaml")
    check_equal(
        set(re.findall(r"- alertname: (\w+)", tests.read_text())),
        set(re.findall(r"- alert: (\w+)", RULES.read_text())),
        "tested alerts",
    )
    passes(prometheus_tool("promtool"), "check", "rules", RULES)
    passes(prometheus_tool("promtool"), "test", "rules", tests)


@cases.case
def every_panel_has_data_on_a_real_cluster():
    port = process.free_port()

    def has_data(query):
        query = query.replace("$job", "troupe").replace("$group", ".*").replace("$__rate_interval", "1m")
        try:
            status, _, body = admin_http.get(port, "/api/v1/query?" + urllib.parse.urlencode({"query": query}))
        except ConnectionError:
            return False
        check(status in (200, 503), f"{query}: {body}")
        return status == 200 and json.loads(body)["data"]["result"]

    with MonitoredCluster() as brokers:
        for member in brokers.members:
            passes(prometheus_tool("promtool"), "check", "metrics", input=scrape(member).encode())
        (brokers.folder / "prometheus.yml").write_text(
            json.dumps(
                {
                    "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
                    "rule_files": [str(RULES)],
                    "scrape_configs": [
                        {
                            "job_name": "troupe",
                            "static_configs": [{"targets": [member.admin for member in brokers.members]}],
                        }
                    ],
                }
            )
        )
        process.launch(
            [
                prometheus_tool("prometheus"),
                "--config.file=prometheus.yml",
                "--storage.tsdb.path=tsdb",
                f"--web.listen-address=127.0.0.1:{port}",
            ],
            brokers.folder / "prometheus.log",
            cwd=brokers.folder,
        )
        panels = json.loads((DEPLOY / "monitoring/grafana.json").read_text())["panels"]
        queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
        for query in [*queries, 'group_topic:troupe_group_lag:max{group="billing"} == 24']:
            process.wait_until(lambda query=query: has_data(query), 60, query, step_s=0.3)
        rules = [
            rule
            for group in json.loads(admin_http.get(port, "/api/v1/rules")[2])["data"]["groups"]
            for rule in group["rules"]
        ]
        check_equal(
            [rule["name"] for rule in rules if rule["health"] == "err" or rule.get("state") == "firing"],
            [],
            "broken or firing rules",
        )
        return f"{len(queries)} queries"


if __name__ == "__main__":
    sandbox.enter()
    main(cases)
