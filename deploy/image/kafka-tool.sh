#!/bin/sh
# Runs under the name of each of Kafka's tools.
exec troupe kafka-tool "$(basename "$0" .sh)" "$@"
