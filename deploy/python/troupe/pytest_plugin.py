"""The fixtures troupe_node and troupe_cluster. pytest loads this module by itself."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from troupe import Cluster, Node


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "troupe(**arguments): arguments of troupe.Cluster for the Troupe fixtures")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
    """Adds the nodes' logs to the report of a failed test."""
    report = (yield).get_result()
    if report.failed:
        for name, value in (getattr(item, "funcargs", None) or {}).items():
            for node in value.nodes if isinstance(value, Cluster) else [value]:
                if isinstance(node, Node):
                    report.sections.append((f"{name}: log of node {node.id}", node.log_tail()))


def _arguments(request: pytest.FixtureRequest) -> dict[str, Any]:
    """A test's marker overrides those of its class and module, option by option."""
    arguments: dict[str, Any] = {"options": {}}
    markers = [one for scope in request.node.listchain() for one in scope.own_markers if one.name == "troupe"]
    for marker in markers:
        if marker.args:
            raise TypeError("pytest.mark.troupe takes only keyword arguments, such as size=5")
        options = {**arguments["options"], **(marker.kwargs.get("options") or {})}
        arguments.update(marker.kwargs, options=options)
    return arguments


@pytest.fixture
def troupe_node(request: pytest.FixtureRequest) -> Iterator[Node]:
    """A new, empty Kafka-compatible broker. Connect to its bootstrap_servers."""
    arguments = _arguments(request)
    if arguments.pop("size", 1) != 1 and "troupe_cluster" not in request.fixturenames:
        raise ValueError("troupe_node is one node: use troupe_cluster with pytest.mark.troupe(size=...)")
    with Cluster(1, **arguments) as cluster:
        yield cluster.nodes[0]


@pytest.fixture
def troupe_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new, empty cluster of three Kafka-compatible brokers. Connect to its bootstrap_servers."""
    arguments = _arguments(request)
    with Cluster(arguments.pop("size", 3), **arguments) as cluster:
        yield cluster
