"""Records as (partition, key, value, headers, timestamp). A key or a value may be null, but never both."""

import time

NOW_MS = int(time.time() * 1000) - 60_000


def made(count, partitions=3):
    return [
        (
            i % partitions,
            None if i % 5 == 0 else b"key %d" % i,
            None if i % 7 == 3 and i % 5 else b"value %d " % i * (i % 40),
            [("n", str(i).encode())] if i % 3 else [],
            NOW_MS + i * 10,
        )
        for i in range(count)
    ]
