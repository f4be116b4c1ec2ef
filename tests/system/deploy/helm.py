"""Renders the chart with conda-forge's Helm."""

import json

import commands
import yaml
from monitored import DEPLOY
from object_stores import installed

CHART = DEPLOY / "helm/troupe"
MANIFEST = DEPLOY / "kubernetes/troupe.yaml"
# Every feature that needs no other server.
SECURE = {
    "replicas": 4,
    "racks": {"enabled": True},
    "tls": {"secretName": "server"},
    "sasl": {"secretName": "admin"},
    "external": {"host": "{name}.example.test", "type": "NodePort"},
    "schemaRegistry": {"enabled": True},
    "httpListener": {"enabled": True},
    "workers": {"replicas": 1},
    "options": {"journal.file.bytes": 2 << 20},
}


def program():
    return installed("kubernetes-helm", "4.2.0", "helm")


def run(*arguments, values, code=0):
    return commands.run(
        program(), *arguments, "--values", "-", input=json.dumps(values, ensure_ascii=False), code=code, deadline_s=300
    )


def render(values, release="troupe"):
    return run("template", release, CHART, values=values).out


def objects_of(text):
    """By KIND/NAME."""
    return {f"{one['kind']}/{one['metadata']['name']}": one for one in yaml.safe_load_all(text)}
