// Writes plain, compacted and transactional records and group offsets, and checks that the cluster still has them.

import { deferred, noop } from '../../lib/base/async.ts'
import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { getOrCreate } from '../../lib/base/maps.ts'
import type { Producer, TransactionalProducer, Weir } from '../../client/types.ts'
import type { Clock, Random, Timers } from '../../lib/ports.ts'
import { waitForMarkers } from '../copiers.ts'
import { until } from '../polling.ts'
import { ExpectedLog, type LogRecord, type Violation } from './expected-log.ts'
import type { TopicKind } from './fault-matrix.ts'

const PARTITIONS = 8
const INTERNAL_PARTITIONS = 4
const TOPICS: readonly (readonly [string, TopicKind])[] = [
  ['plain', 'plain'],
  ['compacted', 'compacted'],
  ['transactional', 'transactional'],
  ['__consumer_offsets', 'internal'],
  ['__transaction_state', 'internal']
]
/** A few batches are enough to fill a segment and its indexes, and to start a compaction. */
const TOPIC_CONFIG = {
  'min.insync.replicas': '2',
  'segment.bytes': '1024',
  'index.interval.bytes': '64',
  'file.delete.delay.ms': '0',
  'min.cleanable.dirty.ratio': '0.3'
}
const COMPACTION_CONFIG = { 'cleanup.policy': 'compact', 'delete.retention.ms': '10000' }
export const WORKLOAD_BROKER_CONFIG = {
  'offsets.topic.num.partitions': String(INTERNAL_PARTITIONS),
  'transaction.state.log.num.partitions': String(INTERNAL_PARTITIONS),
  'log.cleaner.backoff.ms': '1000',
  'log.retention.check.interval.ms': '1000'
}
/** The group ids and transactional ids. Consecutive names hash to consecutive partitions of an internal topic. */
const CLIENT_IDS = Array.from({ length: INTERNAL_PARTITIONS }, (_, index) => `drill-${index}`)
const KEYS = 16
const RECORDS_PER_BATCH = 2
/** The number of offsets that trimming leaves in a log, which fill three or four segments. */
const RETAINED_OFFSETS = 45
const POLL_MS = 20
const ABORT = new Error('the drill aborts this transaction')

export interface WorkloadDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
}

type Sent = readonly (readonly [ExpectedLog, LogRecord])[]

export class MixedWorkload {
  readonly logs = TOPICS.flatMap(([topic, kind]) =>
    Array.from(
      { length: kind === 'internal' ? INTERNAL_PARTITIONS : PARTITIONS },
      (_, partition) => new ExpectedLog(topic, partition, kind)
    )
  )
  readonly counts = { acked: 0, aborted: 0 }
  readonly #deps: WorkloadDependencies
  readonly #random: Random
  readonly #producer: Producer
  readonly #transactional = new Map<string, TransactionalProducer>()
  /** The offset that every group has committed, by partition of the plain topic. */
  readonly #groupOffsets = new Map<number, number>()
  #round = 0

  constructor(deps: WorkloadDependencies, random: Random) {
    this.#deps = deps
    this.#random = random
    this.#producer = deps.weir.producer({ acks: 'all', lingerMs: 1 })
  }

  async createTopics(): Promise<void> {
    const { admin } = this.#deps.weir
    for (const [name, kind] of TOPICS) {
      const configs = { ...TOPIC_CONFIG, ...(kind === 'compacted' && COMPACTION_CONFIG) }
      if (kind !== 'internal') await admin.createTopic({ name, partitions: PARTITIONS, replicationFactor: 3, configs })
    }
    // The first write creates the internal topics.
    await this.write(1)
    for (const [name, kind] of TOPICS) {
      if (kind === 'internal') await admin.alterConfigs({ scope: 'topic', name }, { set: TOPIC_CONFIG })
    }
  }

  /** Each round appends to every partition, including those of the internal topics. */
  async write(rounds: number): Promise<void> {
    for (let left = rounds; left > 0; left--) {
      const finish = await this.beginRound()
      await finish()
    }
  }

  /** Writes a round, but leaves its transactions open. The returned function commits half of them and aborts the rest. */
  async beginRound(): Promise<() => Promise<void>> {
    const round = this.#round++
    const [sent, ...finishers] = await Promise.all([
      this.#send(this.#producer, this.#logsOf('plain', 'compacted')),
      ...CLIENT_IDS.map((_, index) => this.#beginTransaction(index, (round + index) % 2 === 0))
    ])
    this.#commit(sent)
    const { topic, partition, endOffset } = this.#logsOf('plain')[round % PARTITIONS]!
    const options = { partitions: [{ topic, partition }], execute: true }
    for (const { partitions } of await Promise.all(
      CLIENT_IDS.map((group) => this.#deps.weir.admin.resetGroup(group, endOffset, options))
    )) {
      if (partitions[0]!.error !== undefined) throw partitions[0]!.error
    }
    this.#groupOffsets.set(partition, endOffset)
    return async () => {
      await Promise.all(finishers.map((finish) => finish()))
    }
  }

  /** Advances the log start offsets, which also bounds the time that a check takes. */
  async trim(): Promise<void> {
    await Promise.all(
      this.#logsOf('plain', 'transactional').map(async (log) => {
        log.startOffset = Math.max(log.endOffset - RETAINED_OFFSETS, 1)
        await this.#deps.weir.admin.trimPartition({ topic: log.topic, partition: log.partition }, log.startOffset)
      })
    )
  }

  /** Reads everything from the current leaders. No transaction may be open. */
  async check(): Promise<readonly Violation[]> {
    await waitForMarkers(this.#deps, this.#deps.weir)
    return (await Promise.all([this.#checkLogs(this.logs), this.#checkGroups(), this.#checkTimestamps()])).flat()
  }

  /** Reads the internal topics, so that later checks require their current records. */
  checkInternalTopics(): Promise<readonly Violation[]> {
    return this.#checkLogs(this.#logsOf('internal'))
  }

  #logsOf(...kinds: readonly TopicKind[]): readonly ExpectedLog[] {
    return this.logs.filter(({ kind }) => kinds.includes(kind))
  }

  #send(sender: Pick<Producer, 'send'>, logs: readonly ExpectedLog[]): Promise<Sent> {
    const sendTo = async (log: ExpectedLog, index: number) => {
      const random = this.#random.fork(`${log.name} ${this.#round} ${index}`)
      const key = `key-${random.below(KEYS)}`
      const value = log.kind === 'compacted' && random.below(5) === 0 ? null : random.id()
      const { offset, timestamp } = await sender.send({ topic: log.topic, partition: log.partition, key, value })
      return [log, { offset, timestamp, key, value }] as const
    }
    return Promise.all(
      logs.flatMap((log) => Array.from({ length: RECORDS_PER_BATCH }, (_, index) => sendTo(log, index)))
    )
  }

  #commit(sent: Sent): void {
    for (const [log, record] of sent) log.commit(record)
    this.counts.acked += sent.length
  }

  async #beginTransaction(index: number, commits: boolean): Promise<() => Promise<void>> {
    const logs = this.#logsOf('transactional').filter(({ partition }) => partition % CLIENT_IDS.length === index)
    const written = deferred<Sent>()
    const mayFinish = deferred<void>()
    const transactionalId = CLIENT_IDS[index]!
    const producer = getOrCreate(this.#transactional, transactionalId, () =>
      this.#deps.weir.producer({ transactionalId, lingerMs: 1 })
    )
    const finished = producer.transaction(async (transaction) => {
      written.resolve(await this.#send(transaction, logs))
      await mayFinish.promise
      if (!commits) throw ABORT
    })
    finished.then(noop, written.reject)
    const sent = await written.promise
    return async () => {
      mayFinish.resolve()
      try {
        await finished
        this.#commit(sent)
      } catch (error) {
        // A producer is fenced if its coordinator fails over during the abort, so the next transaction uses a new one.
        const isFenced = error instanceof WeirError && error.code === ErrorCode.PRODUCER_FENCED
        if (commits || (error !== ABORT && !isFenced)) throw error
        this.#transactional.delete(transactionalId)
        await producer.close()
        for (const [log, { offset }] of sent) log.abort(offset)
        this.counts.aborted += sent.length
      }
    }
  }

  async #checkLogs(logs: readonly ExpectedLog[]): Promise<readonly Violation[]> {
    const partitions = logs.map(({ topic, partition }) => ({ topic, partition }))
    const consumer = this.#deps.weir.consumer({ partitions, from: 'start', until: 'end', isolation: 'read_committed' })
    const found = new Map<string, LogRecord[]>()
    try {
      await until(this.#deps, 'all partitions to be read', async () => {
        for (const { topic, partition, offset, timestamp, key, value } of await consumer.poll(POLL_MS)) {
          const record = { offset, timestamp, key: textOf(key) ?? '', value: textOf(value) }
          getOrCreate(found, `${topic}-${partition}`, () => []).push(record)
        }
        return consumer.finished
      })
    } finally {
      await consumer.close()
    }
    return logs.flatMap((log) => log.compare(found.get(log.name) ?? []))
  }

  async #checkGroups(): Promise<readonly Violation[]> {
    const groups = await Promise.all(CLIENT_IDS.map((group) => this.#deps.weir.admin.describeGroup(group)))
    return groups.flatMap(({ group, partitions }) =>
      [...this.#groupOffsets].flatMap(([partition, expected]): Violation[] => {
        const offset = partitions.find((one) => one.partition === partition)?.offset ?? -1
        const message = `group ${group} committed offset ${expected} in plain-${partition}, but is at ${offset}`
        return offset === expected ? [] : [{ kind: 'groupOffsetsLost', message }]
      })
    )
  }

  /** Searches by timestamp, because a sequential read does not use the indexes. */
  async #checkTimestamps(): Promise<readonly Violation[]> {
    const logs = this.#logsOf('plain')
    const violations: Violation[] = []
    const samples = logs[0]!.records.filter(({ offset }) => (offset + this.#round) % 10 === 0)
    for (const { timestamp } of samples) {
      for (const { partition, offset } of await this.#deps.weir.admin.offsets('plain', { timestamp })) {
        const expected = logs[partition]!.records.find((record) => record.timestamp >= timestamp)?.offset
        const message = `plain-${partition}: a search for timestamp ${timestamp} found offset ${offset}, not ${expected}`
        if (expected !== undefined && offset !== expected) violations.push({ kind: 'corrupt', message })
      }
    }
    return violations
  }
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes && Buffer.from(bytes).toString('latin1')
}
