# Adds the schema registry to compose.yaml, at localhost:8081 for the host and broker-1:8081 for containers:
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.schema-registry.yaml up --wait
services:
  broker-1:
    environment: { WEIR_SCHEMA_REGISTRY_LISTEN: '0.0.0.0:8081' }
    ports: ['127.0.0.1:8081:8081']
  broker-2:
    environment: { WEIR_SCHEMA_REGISTRY_LISTEN: '0.0.0.0:8081' }
    ports: ['127.0.0.1:8082:8081']
  broker-3:
    environment: { WEIR_SCHEMA_REGISTRY_LISTEN: '0.0.0.0:8081' }
    ports: ['127.0.0.1:8083:8081']
