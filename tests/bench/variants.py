"""The columns of `make compare`: each system in each of its modes."""

import dataclasses
from typing import Any


@dataclasses.dataclass(frozen=True)
class Variant:
    system: str
    title: str
    topic_configs: dict[str, str] = dataclasses.field(default_factory=dict)
    syncs: bool = False  # before it acknowledges


VARIANTS = {
    "kafka-synced": Variant("kafka", "Kafka, synced", {"flush.messages": "1"}, syncs=True),
    "troupe": Variant("troupe", "Troupe, default", syncs=True),
    "baseline": Variant("baseline", "Baseline, default", syncs=True),
    "kafka": Variant("kafka", "Kafka, default"),
    "troupe-cached": Variant("troupe", "Troupe, cached", {"write.caching": "true", "read.verification": "false"}),
    "null": Variant("null", "Null broker"),
}
PAIRS = ("kafka-synced", "troupe", "kafka", "troupe-cached")
DEFAULTS = ("kafka", "troupe")
RATIOS = {
    ("troupe", "kafka"): "Troupe ÷ Kafka",
    ("troupe-cached", "kafka"): "Troupe ÷ Kafka if neither syncs nor verifies",
    ("troupe", "kafka-synced"): "Troupe ÷ Kafka if both sync",
}
AGAINST_BASELINE = ("troupe", "baseline")


class Configured:
    """A broker whose new topics have a variant's configs."""

    def __init__(self, broker: Any, variant: Variant) -> None:
        self.broker, self.variant = broker, variant
        self.topics: set[str] = set()
        self.backlogs: dict[str, tuple[str, int]] = {}  # The topics that replays read, with their numbers of records.

    def __getattr__(self, name: str) -> Any:
        return getattr(self.broker, name)

    def create_topic(self, name: str, partitions: int = 1, configs: dict[str, str] | None = None) -> str:
        """Successive runs may share a topic."""
        if name not in self.topics:
            self.topics.add(self.broker.create_topic(name, partitions, self.variant.topic_configs | (configs or {})))
        return name
