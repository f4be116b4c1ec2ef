#!/bin/bash
# `make clients`: confluent-kafka, kafka-python (2.0.2 and the newest), aiokafka, kafkajs, sarama, kafka-go, kcat, and Kafka's Java
# client and tools, against one node, three nodes, and three with one down. They come from PyPI, npm, the Go module proxy and Maven
# into build/clients and build/kafka-VERSION. Arguments: parts of the names of cases, or --sample for a short fixed choice without Java.
set -euo pipefail
cd "$(dirname "$0")/../../.."
for program in node npm go kcat; do
  command -v "$program" > /dev/null || { echo "clients: $program is missing" >&2; exit 2; }
done
export TROUPE_BIN="${TROUPE_BIN:-$PWD/${TROUPE_BUILD:-build/release}/troupe}"
exec python3 tests/system/clients/outside_clients.py "$@"
