"""A single node that is killed with cached records, as the command line shows it."""

import node
import process
from report import Cases, check, check_equal, main

cases = Cases("write-caching")
TOPIC = "clicks"


def consume(broker):
    done = broker.consume(TOPIC, "--group", "readers")
    return done.out.split(), done.err


@cases.case
def a_group_that_was_stopped_skips_nothing():
    """The log is refilled to below and to beyond the committed offset."""
    with node.Node(process.workdir("write-caching"), settings={"group_initial_rebalance_delay_ms": 0}) as broker:
        broker.create_topic(TOPIC, 1, {"write.caching": "true", "flush.ms": "3600000"})
        broker.produce(TOPIC, ["kept"])
        check_equal(broker.stop(), 0, "the exit code")
        broker.start()
        check("unclean" not in broker.log_text(), "a clean stop is reported as unclean")
        check_equal(consume(broker)[0], ["kept"], "records after a clean stop")
        for count in (2, 8):
            broker.produce(TOPIC, ["lost"] * 5)
            check_equal(consume(broker)[0], ["lost"] * 5, "cached records")
            broker.kill()
            broker.start()
            new = [f"new{i}" for i in range(count)]
            broker.produce(TOPIC, new)
            read, warnings = consume(broker)
            check_equal(read, new, "records after the loss")
            check("was truncated" in warnings, f"no warning: {warnings}")
            check_equal(broker.stop(), 0, "the exit code")
            broker.start()
        check(
            "acknowledged records from offset 1 on may be lost" in broker.log_text(),
            "the node does not report the loss",
        )


if __name__ == "__main__":
    main(cases)
