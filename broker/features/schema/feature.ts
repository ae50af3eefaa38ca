// Creates the schema registry: its internal topic, the coordinator of that topic, and its gRPC service.

import { assert } from '../../../src/lib/base/assert.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { MIB } from '../../../src/lib/config/key.ts'
import { coordinatorTopic, internalPolicy } from '../../../src/lib/metadata/coordinator-topic.ts'
import { SCHEMAS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { MetadataBarrier } from '../../cluster/metadata-barrier.ts'
import type { MissingTopic } from '../../cluster/topic-creation.ts'
import { CoordinatorRuntime } from '../../coordinator/runtime.ts'
import { RegistryRouter } from './registry-router.ts'
import { RegistryShard } from './registry-shard.ts'
import { registryCodec } from './schema-record-codec.ts'
import type { RegistryRecord } from './schema-records.ts'
import { schemaService } from './schema-service.ts'
import { RegistryStandby } from './standby.ts'
import type { BrokerCore, Feature } from '../../core.ts'

export interface Schemas extends Feature {
  readonly router: RegistryRouter
}

export function createSchemas(core: BrokerCore): Schemas {
  const { brokerId, config, image, replicas } = core
  const opened = core.openSchemaParser?.(() => ({
    timeoutMs: config['schema.registry.parse.timeout.ms'],
    heapMb: config['schema.registry.parse.heap.mb']
  }))
  const parser = () => {
    assert(opened !== undefined, 'the schema registry needs the port openSchemaParser')
    return opened
  }
  const deps = { ...core, parser }
  let isClosed = false
  const topic = () => (isClosed ? undefined : coordinatorTopic(image(), SCHEMAS_TOPIC))
  const standby = new RegistryStandby({
    ...deps,
    log: () => replicas.partition(topic()?.id ?? '', 0)?.log,
    warmParser: () => opened?.warm()
  })
  const runtime = new CoordinatorRuntime<RegistryRecord, RegistryShard>({
    ...core,
    topic: SCHEMAS_TOPIC,
    codec: registryCodec,
    hasFewOverwrites: true,
    get writeTimeoutMs() {
      return config['offsets.commit.timeout.ms']
    },
    newShard: (context) => new RegistryShard(context, deps, standby)
  })
  const barrier = new MetadataBarrier({ ...core, calls: core.adminCalls })
  const router = new RegistryRouter({
    ...deps,
    runtime,
    catchUp: () => barrier.catchUp(NODE),
    createTopic: () => core.internalTopics.ensure(SCHEMAS_TOPIC)
  })
  core.metrics.onScrape((samples) => {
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
  return {
    router,
    forClients: schemaService(router, image),
    internalTopics: [{ topic: schemasTopic(config), runtime }],
    metadataChanged: () => {
      router.metadataChanged()
      const partition = topic()?.partitions[0]
      if (partition?.replicas.includes(brokerId) !== true) standby.setRole('none')
      else standby.setRole(partition.leader === brokerId ? 'leader' : 'follower')
    },
    close: () => {
      isClosed = true
      standby.setRole('none')
      opened?.close()
    }
  }
}

function schemasTopic(config: BrokerConfig): MissingTopic {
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
