#!/bin/sh
# Stands in for the start scripts of Apache's and Confluent's images, which Testcontainers calls. Its modules then wait
# for one of these phrases.
export TROUPE_READY_MESSAGE='Troupe is ready (for Testcontainers: Transitioning from RECOVERY to RUNNING; Kafka Server started)'
exec troupe node /etc/troupe/troupe.toml
