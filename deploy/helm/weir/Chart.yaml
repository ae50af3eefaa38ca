apiVersion: v2
name: weir
description: A Kafka-compatible distributed log, with Raft controllers and fsync before acknowledgement
type: application
version: 0.6.0
appVersion: 0.6.0
# Node ids come from the pod-index label, which Kubernetes sets since 1.28.
kubeVersion: '>=1.28.0-0'
