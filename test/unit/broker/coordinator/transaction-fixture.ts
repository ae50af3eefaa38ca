// Runs a transaction coordinator on virtual time.

import { CoordinatorRuntime } from '../../../../broker/coordinator/runtime.ts'
import { transactionCodec } from '../../../../broker/transaction/transaction-record-codec.ts'
import type { TransactionRecord } from '../../../../broker/transaction/transaction-records.ts'
import { TransactionCoordinator } from '../../../../broker/transaction/transaction-coordinator.ts'
import { TransactionShard } from '../../../../broker/transaction/transaction-shard.ts'
import { OPEN_ACCESS } from '../../../../src/lib/access/authorizer.ts'
import { errFrom, ok, valueOf, type Result } from '../../../../src/lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../../../src/lib/base/producer-id-and-epoch.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { COORDINATOR_POLICY } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { MetadataDelta } from '../../../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../../src/lib/metadata/records.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { topic } from '../replica/replica-fixture.ts'
import { failOnInternalError, FakeLogger, noMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

export const ID = 'billing'
export const TIMEOUT_MS = 1_000
export const PARTITION = { topic: 't', partition: 0 }
export const NEXT: ProducerIdAndEpoch = { producerId: 8, producerEpoch: 0 }
export const TOPIC_ID = '1'.repeat(32)

/** Creates the coordinator of a broker that was just elected leader of the only `__transaction_state` partition. */
export function elected(append = (): Result<number> => ok(1), records: readonly MetadataRecord[] = []) {
  const time = new FakeTime()
  const delta = new MetadataDelta(EMPTY_IMAGE)
  for (const record of [...topic(TOPIC_ID, TRANSACTIONS_TOPIC, [1]), ...records]) delta.replay(record)
  delta.replay({ kind: 'config', scope: 'topic', name: TOPIC_ID, ...COORDINATOR_POLICY })
  let image = delta.apply(1)
  const commits: boolean[] = []
  const markers = { written: Promise.resolve() }
  let nextId = NEXT.producerId
  const runtime = new CoordinatorRuntime<TransactionRecord, TransactionShard>({
    topic: TRANSACTIONS_TOPIC,
    brokerId: 1,
    codec: transactionCodec,
    clock: time,
    timers: time,
    random: seededRandom(1),
    logger: new FakeLogger(),
    metrics: noMetrics,
    writeTimeoutMs: 5_000,
    image: () => image,
    onInternalError: failOnInternalError,
    newShard: (context) =>
      new TransactionShard(context, {
        settings: { timeoutMaxMs: TIMEOUT_MS, expirationMs: 2 ** 40 },
        markers: { write: ({ isCommitted }) => markers.written.then(() => void commits.push(isCommitted)) },
        limit: { admit: () => undefined, checkGrowth: () => undefined, isCrowded: () => false },
        newProducerId: () => Promise.resolve(ok(nextId++))
      })
  })
  const lead = (bytes: Uint8Array, logEndOffset: number) => {
    runtime.lead({
      index: 0,
      leaderEpoch: 0,
      logStartOffset: 0,
      logEndOffset,
      append,
      onLost: () => undefined,
      batchBytesMax: Infinity,
      read: () => Promise.resolve({ bytes, nextOffset: logEndOffset }),
      confirmLeadership: () => Promise.resolve(true),
      awaitReplicas: (_endOffset, wake) => {
        wake(0)
        return () => undefined
      }
    })
  }
  const loaded = () => valueOf(valueOf(runtime.find(ID)).call<Result<TransactionShard>>(ok, errFrom))
  const openLog = () => {
    lead(new Uint8Array(0), 0)
    return loaded()
  }
  const apply = (changes: readonly MetadataRecord[], tellsShards = true) => {
    const previous = image
    const next = new MetadataDelta(previous)
    for (const record of changes) next.replay(record)
    image = next.apply(previous.offset + 1)
    if (tellsShards) runtime.metadataChanged(next, previous, image)
  }
  return {
    time,
    apply,
    commits,
    markers,
    lead,
    loaded,
    openLog,
    coordinator: new TransactionCoordinator(runtime, OPEN_ACCESS, () => image)
  }
}
