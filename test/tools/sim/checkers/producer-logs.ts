// Incrementally reads the log of every leader, and passes its batches to the producer and transaction checkers.

import type { Partition } from '../../../../broker/replica/partition.ts'
import { transactionCodec } from '../../../../broker/transaction/transaction-record-codec.ts'
import { TRANSACTIONS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import {
  baseSequence,
  isControl,
  isTransactional,
  producerEpoch,
  producerId
} from '../../../../src/lib/records/batch.ts'
import { markerAt, recordsOf } from '../../../../src/lib/records/record.ts'
import { contentOf, PUBLISHER } from '../swarm/records.ts'
import { LogScanner, type BatchView } from './log-scanner.ts'
import type { BrokerNode, ObservedCluster } from './observed-cluster.ts'
import { isDamaged, logDir } from './partition-history.ts'
import { ProducerStateModel, type ProducerBatch } from './producer-state-model.ts'
import type { Replication } from './replication.ts'
import { TransactionDecisions } from './transaction-decisions.ts'

/** The scan state for the log of one leader in one epoch. */
interface LeaderLogScan {
  readonly leaderEpoch: number
  readonly scanner: LogScanner
  readonly fold: ProducerStateModel
  highWatermark: number
}

export class ProducerLogs {
  readonly #world: ObservedCluster['world']
  readonly #replication: Replication
  /** The coordinator logs whose latest leader could not be read, so that transaction states may be missing. */
  readonly #unreadStates = new Set<number>()
  readonly #readings = new WeakMap<Partition, LeaderLogScan>()
  readonly #decisions = new TransactionDecisions((what) => {
    this.#fail('', what)
  })

  constructor(world: ObservedCluster['world'], replication: Replication) {
    this.#world = world
    this.#replication = replication
  }

  check(node: BrokerNode, partitions: Iterable<Partition>): void {
    for (const partition of partitions) {
      const { log, role, topic } = partition
      // The producers of copied batches belong to another cluster. `CopiedLog` and the readers check such a log.
      if (role !== 'leader' || log.offline || log.copy !== undefined) continue
      // Skip trimmed, tiered and compacted logs, because their producer state includes batches that are no longer on disk.
      const isReadable =
        log.localLogStartOffset === 0 && !this.#replication.mayBeCompacted(partition) && !isDamaged(node, partition)
      if (isReadable) this.#read(node, partition)
      if (topic === TRANSACTIONS_TOPIC) this.#unreadStates[isReadable ? 'delete' : 'add'](partition.index)
    }
  }

  checkAtEnd(): void {
    if (this.#unreadStates.size === 0) this.#decisions.checkAtEnd()
  }

  #read(node: BrokerNode, partition: Partition): void {
    const { index, leaderEpoch, log, topic } = partition
    let reading = this.#readings.get(partition)
    const end = topic === TRANSACTIONS_TOPIC ? log.highWatermark : log.logEndOffset
    const isKnown = reading?.leaderEpoch === leaderEpoch
    if (isKnown && reading!.scanner.next === end && reading!.highWatermark === log.highWatermark) return
    const name = `${topic}-${index}`
    if (reading === undefined || !isKnown || reading.scanner.isStale) {
      reading = {
        leaderEpoch,
        highWatermark: -1,
        scanner: new LogScanner(node.files, logDir(node, partition)),
        fold: new ProducerStateModel((what) => {
          this.#fail(name, `${what} (${name} on ${node.name})`)
        })
      }
      this.#readings.set(partition, reading)
    }
    const { fold, scanner } = reading
    reading.highWatermark = log.highWatermark
    scanner.advance(end, (view) => {
      if (topic === TRANSACTIONS_TOPIC) this.#takeStates(view)
      if (producerId(view.bytes) < 0) return
      const batch = producerBatch(view)
      fold.add(batch)
      this.#decisions.appended(name, batch)
    })
    // Skip the comparison during a log repair, when the producer state is incomplete. Until the repair ends, the log
    // rejects batches and blocks read_committed readers.
    const { highWatermark, lastStableOffset, producers } = log
    if (scanner.next === log.logEndOffset && producers.isComplete) {
      fold.compare({
        highWatermark,
        lastStableOffset,
        aborted: producers.aborted,
        activeProducers: producers.active,
        mayHaveEvicted: (id, epoch) => producers.evictedUntilMs(id, epoch) > -Infinity
      })
    }
  }

  #takeStates({ bytes }: BatchView): void {
    for (const { key, value } of recordsOf(bytes, 0)) {
      const decoded = transactionCodec.decode(key!, value)
      if (decoded.ok && decoded.value?.value) this.#decisions.replicated(decoded.value.value)
    }
  }

  /** Reports a violation, unless `log` or a transaction coordinator's log may have lost records. */
  #fail(log: string, what: string): void {
    if ([...this.#replication.lossy].some((one) => one === log || one.startsWith(TRANSACTIONS_TOPIC))) return
    this.#world.fail('producers', what)
  }
}

function isPublished(batch: Uint8Array): boolean {
  const [first] = recordsOf(batch, 0)
  return first !== undefined && contentOf(first).id.startsWith(PUBLISHER)
}

function producerBatch({ base, bytes, next }: BatchView): ProducerBatch {
  const kind = isTransactional(bytes) ? 'transactional' : isPublished(bytes) ? 'published' : 'idempotent'
  return {
    producerId: producerId(bytes),
    epoch: producerEpoch(bytes),
    base,
    next,
    sequence: baseSequence(bytes),
    kind: isControl(bytes) ? markerAt(bytes, 0)!.type : kind
  }
}
