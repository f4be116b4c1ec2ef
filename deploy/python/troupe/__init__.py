"""Kafka-compatible brokers for tests: `with troupe.Cluster(3) as cluster:`, then use `cluster.bootstrap_servers`."""

from troupe._cluster import Cluster
from troupe._node import Node
from troupe._process import PROGRAM, TroupeError

__all__ = ["PROGRAM", "Cluster", "Node", "TroupeError"]
