// `make bench-tiering`: measures tiered storage. The table is printed and saved in .cache/bench-tiering.txt.
//
// ONLY=idle,manifests,cold,distant,produce,replica,restore selects parts. `idle` compares with the built checkout in
// BASELINE, `distant` needs MinIO, and RESTORE_GB sizes `restore`. SMOKE=1 only checks that the benchmark works.

import { runParts, selectParts, type Row } from '../comparison.ts'
import { compareIdle } from '../idle-cluster.ts'
import { classpathOf, KAFKA_POM } from '../peers/kafka/classpath.ts'
import { KafkaClients } from '../peers/kafka/clients.ts'
import { largeManifests } from './manifests.ts'
import { coldReads, distantReads } from './reads.ts'
import { restoreFromBackup } from './restore.ts'
import { DIR } from './sides.ts'
import { newReplica, produceWithUploads } from './writes.ts'

const PARTS: Readonly<Record<string, (clients: KafkaClients) => Promise<Row[]>>> = {
  idle: () => compareIdle(DIR, { 'no bucket': {} }, '≤ 1.05'),
  manifests: largeManifests,
  cold: coldReads,
  distant: distantReads,
  produce: produceWithUploads,
  replica: newReplica,
  restore: restoreFromBackup
}

const selected = selectParts(Object.keys(PARTS))
const clients = KafkaClients.compile(await classpathOf(KAFKA_POM))
process.on('exit', () => clients.close())
await runParts(DIR, selected, (name) =>
  PARTS[name]!(clients).catch((error: unknown) => {
    clients.close()
    throw error
  })
)
clients.close()
