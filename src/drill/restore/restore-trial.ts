// The two halves of a trial of the `restore` drill: destroying a cluster under load, and restoring it into another one.

import { noop, sleep } from '../../lib/base/async.ts'
import { weirError } from '../../lib/base/error-code.ts'
import type { Weir } from '../../client/types.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import { Copiers, waitForMarkers } from '../copiers.ts'
import type { DrillCluster, DrillNode } from '../drill-runner.ts'
import { Ledger } from '../ledger.ts'
import { RECOVERY_MAX_MS, until } from '../polling.ts'
import { Workload } from '../workload.ts'
import { checkTransactions, countDifferences, type WrittenTransaction } from './restore-checks.ts'
import type { RestoreTrialResult } from './restore-report.ts'
import { LOG_TOPICS, PARTITIONS, TransactionWriters, WRITERS } from './transaction-writers.ts'

const INTERVAL_MS = 500
export const RESTORE_BROKER_CONFIG = {
  'remote.upload.interval.ms': String(INTERVAL_MS),
  'log.retention.check.interval.ms': String(INTERVAL_MS),
  'log.cleaner.backoff.ms': String(INTERVAL_MS),
  // Old restore points are swept during the trial.
  'remote.backup.retention.ms': '2000'
}
const TOPICS = {
  tiered: { 'remote.storage.enable': 'true', 'local.retention.ms': '1', 'segment.ms': '1000' },
  plain: {},
  compacted: { 'cleanup.policy': 'compact', 'segment.ms': '1000' },
  input: {},
  output: {}
}
const COPY = { from: 'input', to: 'output' }
const PAYLOAD_BYTES = 100
const COMMITS_MIN = 30

export interface TrialContext {
  readonly cluster: DrillCluster
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  /** Returns a random integer below `count`. */
  readonly choose: (count: number) => number
  /** Fails the pending calls of `weir`. */
  readonly disconnect: () => void
}

/** What the destroyed cluster has promised. */
export interface DestroyedCluster {
  readonly written: readonly WrittenTransaction[]
  readonly archiveId: string
  readonly pointMs: number
  /** The records that the topic `input` had before that time, by partition. */
  readonly input: readonly (readonly string[])[]
}

export async function loadAndDestroy(context: TrialContext, rate: number): Promise<DestroyedCluster> {
  const { choose, clock, cluster, timers, weir } = context
  await waitForPoint(context, 0)
  for (const [name, settings] of Object.entries(TOPICS)) {
    const configs = { 'min.insync.replicas': '2', ...settings }
    await weir.admin.createTopic({ name, partitions: PARTITIONS.length, replicationFactor: 3, configs })
  }
  const writers = new TransactionWriters(context, weir)
  const copiers = new Copiers({ ...context, ...COPY })
  const producer = weir.producer({ acks: 'all', lingerMs: 20 })
  const workload = new Workload({ ...context, topic: COPY.from, rate, producer, ledger: new Ledger(PAYLOAD_BYTES) })
  const commits = () => writers.written.filter(({ outcome }) => outcome === 'committed').length
  try {
    // Each commit has its own deadline, because their rate depends on the machine.
    for (let count = 1; count <= COMMITS_MIN; count++)
      await until(context, 'a transaction to commit', () => commits() >= count)
    await killAndRestart(cluster.brokers[choose(cluster.brokers.length)]!)
    await until(context, 'tiered segments to leave the disks', async () => (await countColdOffsets(weir)) > 0)
    const input = await readValues(weir, COPY.from)
    await waitForPoint(context, clock.wallMs())
    await sleep(timers, choose(2 * INTERVAL_MS))
    const point = await waitForPoint(context, 0)
    await kill([...cluster.controllers, ...cluster.brokers])
    return { written: writers.written, ...point, input }
  } finally {
    const stopped = Promise.all([writers.stop(), workload.stop(), copiers.stop().catch(noop)])
    context.disconnect()
    await stopped
  }
}

export async function restoreAndCheck(
  context: TrialContext,
  from: string,
  old: DestroyedCluster
): Promise<Omit<RestoreTrialResult, 'changedObjects'>> {
  const { choose, clock, cluster, weir } = context
  const nodes = [...cluster.controllers, ...cluster.brokers]
  const startMs = clock.monotonicMs()
  await weir.admin.restoreCluster({ from })
  await killAndRestart(nodes[choose(nodes.length)]!)
  await weir.admin.waitForRestore({ timeoutMs: 2 * RECOVERY_MAX_MS })
  const unavailableMs = clock.monotonicMs() - startMs
  const coldOffsets = await countColdOffsets(weir)
  const input = await readValues(weir, COPY.from)
  const lostRecords = sum(old.input.map((values, at) => countDifferences(values, input[at]!.slice(0, values.length))))
  const { partitions } = await weir.admin.describeGroup('copiers')
  const groupsAhead = partitions.filter(({ offset, partition }) => offset > input[partition]!.length).length
  // Reading after the new commits also reveals an old transaction that they would have committed.
  await writeAgain(context)
  const { logs, wrongWrites } = await readLogs(weir)
  const latest = new Map((await read(weir, 'compacted')).flat().map(({ key, value }) => [key, value]))
  const found = checkTransactions({ ...old, logs, latest })
  const wrongCopies = groupsAhead > 0 ? 0 : await finishCopy(context)
  // Neither a purge nor the new cluster's own backup may affect the old objects.
  await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] })
  await weir.admin.deleteTopic('tiered', { purge: true })
  await waitForPoint(context, clock.wallMs())
  return { ...found, unavailableMs, coldOffsets, lostRecords, groupsAhead, wrongWrites, wrongCopies }
}

/** Resolves with the newest restore point once the backup has everything up to `timeMs`. */
export async function waitForPoint(context: TrialContext, timeMs: number) {
  const { clock, timers, weir } = context
  const deadlineMs = clock.monotonicMs() + RECOVERY_MAX_MS
  for (;;) {
    const askedMs = clock.wallMs()
    const { ageMeasured, ageMs, archiveId, newest, problems } = await weir.admin.describeBackup()
    if (newest !== undefined && ageMeasured && askedMs - ageMs > timeMs) return { archiveId, pointMs: newest.timeMs }
    if (clock.monotonicMs() > deadlineMs) {
      const message = `timed out after ${RECOVERY_MAX_MS} ms waiting for a restore point`
      throw weirError('REQUEST_TIMED_OUT', message, problems[0]?.message)
    }
    await sleep(timers, INTERVAL_MS / 5)
  }
}

async function countColdOffsets({ admin }: Weir): Promise<number> {
  return sum((await admin.describeTier('tiered')).map((one) => one.localStartOffset - one.logStartOffset))
}

/** Each of the old transactional ids writes its name to every partition. */
async function writeAgain(context: TrialContext): Promise<void> {
  for (const value of WRITERS) {
    const producer = context.weir.producer({ transactionalId: value })
    await producer.transaction((transaction) => {
      for (const topic of LOG_TOPICS)
        for (const partition of PARTITIONS) void transaction.send({ topic, partition, value })
    })
    await producer.close()
  }
  await waitForMarkers(context, context.weir)
}

async function readLogs(weir: Weir) {
  const logs = new Map<string, readonly TextRecord[]>()
  let wrongWrites = 0
  for (const topic of LOG_TOPICS) {
    for (const [partition, records] of (await read(weir, topic)).entries()) {
      logs.set(
        `${topic}:${partition}`,
        records.filter(({ value }) => !WRITERS.includes(value))
      )
      wrongWrites += countDifferences(
        WRITERS,
        records.map(({ value }) => value).filter((value) => WRITERS.includes(value))
      )
    }
  }
  return { logs, wrongWrites }
}

/** The copy is exact only if the group's offsets and its output were restored to the same transaction. */
async function finishCopy(context: TrialContext): Promise<number> {
  const { weir } = context
  const producer = weir.producer({ acks: 'all' })
  await Promise.all(PARTITIONS.map((partition) => producer.send({ topic: COPY.from, partition, value: 'new' })))
  await new Copiers({ ...context, ...COPY }).finish()
  const [input, output] = await Promise.all([readValues(weir, COPY.from), readValues(weir, COPY.to)])
  return sum(PARTITIONS.map((at) => countDifferences(input[at]!, output[at]!)))
}

interface TextRecord {
  readonly offset: number
  readonly key: string
  readonly value: string
}

async function read(weir: Weir, topic: string): Promise<TextRecord[][]> {
  const logs = PARTITIONS.map((): TextRecord[] => [])
  const text = (bytes: Uint8Array | null) => Buffer.from(bytes ?? []).toString('latin1')
  const consumer = weir.consumer({ topics: [topic], from: 'start', until: 'end', isolation: 'read_committed' })
  for await (const { key, offset, partition, value } of consumer)
    logs[partition]!.push({ offset, key: text(key), value: text(value) })
  return logs
}

async function readValues(weir: Weir, topic: string): Promise<string[][]> {
  return (await read(weir, topic)).map((records) => records.map(({ value }) => value))
}

async function kill(nodes: readonly DrillNode[]): Promise<void> {
  for (const node of nodes) node.kill('SIGKILL')
  await Promise.all(nodes.map(({ exited }) => exited))
}

async function killAndRestart(node: DrillNode): Promise<void> {
  await kill([node])
  await node.start()
  await node.ready()
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0)
}
