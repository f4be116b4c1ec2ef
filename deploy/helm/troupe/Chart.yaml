apiVersion: v2
name: troupe
description: A cluster of Kafka-compatible brokers
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.28.0-0"
