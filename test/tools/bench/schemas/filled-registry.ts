// Starts a cluster of three brokers whose registry has a given number of distinct schemas. Registering 100,000 of them
// would take minutes, so their batches are appended to the logs of the stopped brokers, one for each registration.

import { appendFileSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { fingerprintOf } from '../../../../broker/features/schema/fingerprint.ts'
import { SchemaBody } from '../../../../broker/features/schema/schema-body.ts'
import { registryCodec } from '../../../../broker/features/schema/schema-record-codec.ts'
import type { RegistryRecord } from '../../../../broker/features/schema/schema-records.ts'
import type { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../../src/client/index.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { SCHEMAS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { lastOffset, maxTimestamp, partitionLeaderEpoch } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { batchesIn } from '../../../../src/lib/records/record.ts'
import { numberedSchema, settledCoordinator } from '../../../support/registry-cluster.ts'
import { withCluster } from '../comparison.ts'
import { startAll } from '../harness.ts'

const VERSIONS_PER_SUBJECT = 10
const FIRST_SEGMENT = `${SCHEMAS_TOPIC}-0/${'0'.repeat(20)}.log`

export interface FilledRegistry {
  readonly name: string
  readonly cluster: LocalCluster
  readonly weir: Weir
  /** The id of each `numberedSchema`. */
  readonly ids: readonly number[]
}

export function withRegistry<T>(
  dir: string,
  versions: number,
  use: (registry: FilledRegistry) => Promise<T>
): Promise<T> {
  return withCluster(dir, { brokers: 3, schemaRegistry: true }, async (cluster) => {
    const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 60_000 })
    try {
      // The first write creates the topic.
      await weir.schemas.setConfig({ compatibility: 'BACKWARD' })
      await settledCoordinator(cluster, weir)
      const ids = Array.from({ length: versions }, (_, number) => number + 1)
      await appendOffline(cluster, ids)
      await weir.schemas.getSchema(ids.at(-1)!)
      return await use({ name: `${versions.toLocaleString('en')} versions`, cluster, weir, ids })
    } finally {
      await weir.close()
    }
  })
}

/** Returns the subject of a `numberedSchema`. The subjects take turns. */
export function subjectOf(number: number, versions: number): string {
  return `orders-${number % (versions / VERSIONS_PER_SUBJECT)}`
}

async function appendOffline(cluster: LocalCluster, ids: readonly number[]): Promise<void> {
  // The controller stops first, so that the leader epoch does not change.
  for (const nodes of [cluster.controllers, cluster.brokers]) {
    for (const node of nodes) node.kill('SIGTERM')
    await Promise.all(nodes.map(({ exited }) => exited))
  }
  const files = cluster.brokers.map(({ dir }) => join(dir, FIRST_SEGMENT))
  const log = readFileSync(files[0]!)
  const last = [...batchesIn(log)].at(-1)!
  const timestamp = maxTimestamp(log, last)
  const leaderEpoch = partitionLeaderEpoch(log, last)
  const batches = ids.map((id, number) => {
    const text = numberedSchema(number)
    const fingerprint = fingerprintOf('AVRO', text, [])
    const version = 1 + Math.floor((number * VERSIONS_PER_SUBJECT) / ids.length)
    const records: RegistryRecord[] = [
      {
        kind: 'schema',
        id,
        type: 'AVRO',
        references: [],
        body: SchemaBody.of({ text, fingerprint, equivalence: fingerprint })
      },
      { kind: 'version', subject: subjectOf(number, ids.length), version, id, deleted: false, registeredMs: timestamp }
    ]
    return buildBatch(
      records.map((record) => ({ ...registryCodec.encode(record), headers: [], timestamp })),
      { baseOffset: lastOffset(log, last) + 1 + number * records.length, leaderEpoch }
    )
  })
  for (const file of files) appendFileSync(file, Buffer.concat(batches))
  // The summaries have the old size of the segment.
  for (const { dir } of cluster.brokers) rmSync(join(dir, 'log-summaries'))
  await startAll(cluster)
}
