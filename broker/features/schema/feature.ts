// Creates the schema registry's coordinator runtime, its router, and the definition of its internal topic.

import { assert } from '../../../src/lib/base/assert.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { MIB } from '../../../src/lib/config/key.ts'
import { coordinatorTopic, internalPolicy } from '../../../src/lib/metadata/coordinator-topic.ts'
import { SCHEMAS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import type { Ports } from '../../../src/lib/ports.ts'
import type { MissingTopic } from '../../cluster/topic-creation.ts'
import { CoordinatorRuntime } from '../../coordinator/runtime.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'
import { RegistryRouter, type RegistryRouterDependencies } from './registry-router.ts'
import { RegistryShard } from './registry-shard.ts'
import { registryCodec } from './schema-record-codec.ts'
import type { RegistryRecord } from './schema-records.ts'
import { RegistryStandby } from './standby.ts'
import type { ClusterMembership } from '../../wiring/membership.ts'

export interface SchemaRegistryParts {
  readonly runtime: CoordinatorRuntime<RegistryRecord, RegistryShard>
  readonly router: RegistryRouter
  /** Stops the standby and the parser process. */
  close(): void
}

export function createSchemaRegistry(
  config: BrokerConfig,
  ports: Ports,
  { brokerCalls, brokerId, image, metadata }: ClusterMembership,
  replicas: ReplicaManager,
  parts: Pick<RegistryRouterDependencies, 'access' | 'catchUp' | 'createTopic'>
): SchemaRegistryParts {
  const { clock, logger, metrics, onInternalError, random, timers } = ports
  const opened = ports.openSchemaParser?.(() => ({
    timeoutMs: config['schema.registry.parse.timeout.ms'],
    heapMb: config['schema.registry.parse.heap.mb']
  }))
  const parser = () => {
    assert(opened !== undefined, 'the schema registry needs the port openSchemaParser')
    return opened
  }
  const deps = { access: parts.access, clock, timers, logger, onInternalError, config, image, parser }
  let isClosed = false
  const topic = () => (isClosed ? undefined : coordinatorTopic(image(), SCHEMAS_TOPIC))
  const standby = new RegistryStandby({
    ...deps,
    log: () => replicas.partition(topic()?.id ?? '', 0)?.log,
    warmParser: () => opened?.warm()
  })
  const runtime: SchemaRegistryParts['runtime'] = new CoordinatorRuntime({
    topic: SCHEMAS_TOPIC,
    brokerId,
    codec: registryCodec,
    hasFewOverwrites: true,
    clock,
    timers,
    random,
    logger,
    metrics,
    image,
    onInternalError,
    get writeTimeoutMs() {
      return config['offsets.commit.timeout.ms']
    },
    newShard: (context) => new RegistryShard(context, deps, standby)
  })
  const router = new RegistryRouter({ ...deps, ...parts, brokerId, random, brokerCalls, runtime })
  metadata.subscribe(() => {
    router.metadataChanged()
    const partition = topic()?.partitions[0]
    if (partition?.replicas.includes(brokerId) === true)
      standby.setRole(partition.leader === brokerId ? 'leader' : 'follower')
    else standby.setRole('none')
    return Promise.resolve()
  })
  metrics.onScrape((samples) => {
    samples.add(
      'weir_schema_subjects',
      runtime.sum(({ state }) => state.subjectCount)
    )
    samples.add(
      'weir_schema_versions',
      runtime.sum(({ state }) => state.versionCount)
    )
    samples.add(
      'weir_schema_bytes',
      runtime.sum(({ state }) => state.bytes)
    )
  })
  const close = () => {
    isClosed = true
    standby.setRole('none')
    opened?.close()
  }
  return { runtime, router, close }
}

export function schemasTopic(config: BrokerConfig): MissingTopic {
  return {
    name: SCHEMAS_TOPIC,
    partitions: 1,
    replicationFactor: config['offsets.topic.replication.factor'],
    configs: [
      internalPolicy(SCHEMAS_TOPIC),
      { key: 'compression.type', value: 'producer' },
      // The active segment is never compacted, and a failover has to read it.
      { key: 'segment.bytes', value: String(8 * MIB) },
      { key: 'max.message.bytes', value: String(2 * MIB) }
    ]
  }
}
