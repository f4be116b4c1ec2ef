#!/bin/sh
# Stands in for Kafka's script, with which librdkafka's tests start their Java clients.
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$CLASSPATH:$KAFKA_HOME/libs/*" "$@"
