// The `disk-fault` drill. Each trial writes records, stops all nodes with transactions open, changes files of one
// broker, and restarts the nodes in random order. It then reads everything twice: from the leaders that the cluster
// elected, and from the faulty broker. The drill ends at the first trial that fails.

import { sleep, withTimeout } from '../../lib/base/async.ts'
import { WeirError, weirError } from '../../lib/base/error-code.ts'
import { seededRandom } from '../../lib/base/seeded-random.ts'
import type { PartitionListing } from '../../client/types.ts'
import type { Random } from '../../lib/ports.ts'
import type { DrillCluster, DrillNode } from '../drill-runner.ts'
import { RECOVERY_MAX_MS } from '../polling.ts'
import { spread, type Spread } from '../statistics.ts'
import type { Violation } from './expected-log.ts'
import { FaultMatrix, isTrimmed, STOPS, type FaultyReplica, type MatrixCell, type Stop } from './fault-matrix.ts'
import { stillFlipped, type DiskChange, type DiskImage } from './file-faults.ts'
import { MixedWorkload, WORKLOAD_BROKER_CONFIG, type WorkloadDependencies } from './mixed-workload.ts'
import { shuffled } from './shuffle.ts'

export const DISK_FAULT_BROKER_CONFIG = {
  ...WORKLOAD_BROKER_CONFIG,
  // Reads must come from the files.
  'log.tail.cache.bytes': '0',
  'log.checkpoint.interval.ms': '1000',
  'drain.timeout.ms': '50'
}
/** The drill chooses the leaders. */
export const DISK_FAULT_CONTROLLER_CONFIG = { 'leader.rebalance.delay.ms': '0' }

/** Enough rounds of writes to seal a segment in every partition. */
const INITIAL_ROUNDS = 8
/** The number of earlier disk images that are kept for rollbacks. Each trial adds two. */
const IMAGES_MAX = 8
/** Scrubs all logs immediately, instead of within a day. */
const FAST_SCRUB = { 'log.scrub.bytes.per.second': String(2 ** 30), 'log.scrub.interval.ms': '1000' }
/** The files in this directory belong to no replica, so they are not repaired. */
const QUARANTINE = 'quarantine/'
const VIOLATIONS_SHOWN = 5
const RETRY_MS = 100

export interface DiskFaultOptions extends WorkloadDependencies {
  /** Three brokers and one controller, with the settings above. */
  readonly cluster: DrillCluster
  readonly seed: number
  /** The maximum number of trials. The drill ends earlier if no untested cell is applicable. */
  readonly trials: number
  readonly limitMs: number
  readDisk(broker: DrillNode): DiskImage
  /** Returns undefined if the file does not exist. */
  readFile(broker: DrillNode, path: string): Uint8Array | undefined
  changeDisk(broker: DrillNode, change: DiskChange): void
  onTrial(trial: number, cells: readonly MatrixCell[]): void
}

export interface TrialRecord {
  readonly stop: Stop
  /** The broker that was stopped before the last writes, if any. */
  readonly laggingBroker: number | undefined
  readonly faults: readonly string[]
  readonly restartOrder: readonly string[]
}

export interface DiskFaultReport extends Readonly<Record<Violation['kind'], number>> {
  readonly drill: 'disk-fault'
  readonly seed: number
  readonly trials: number
  readonly faultyBroker: number
  readonly acked: number
  readonly aborted: number
  /** The time from the restart until the cluster is healthy and the faulty broker has served every record. */
  readonly healedMs: Spread
  readonly limitMs: number
  /** True if the drill ran until no untested cell was applicable, apart from those of temporary files. */
  readonly complete: boolean
  readonly cells: readonly MatrixCell[]
  readonly history: readonly TrialRecord[]
  readonly verdict: 'green' | 'red'
  readonly reason: string | undefined
}

export class DiskFaultDrill {
  readonly #options: DiskFaultOptions
  readonly #random: Random
  readonly #workload: MixedWorkload
  readonly #matrix = new FaultMatrix()
  /** Before a stop, `faulty` and `peer` each lead half of the partitions, and `third` leads none. */
  readonly #brokers: Readonly<Record<'faulty' | 'peer' | 'third', DrillNode>>
  readonly #history: TrialRecord[] = []
  readonly #healedMs: number[] = []
  /** The kinds of stop that may have untested cells, in the order in which they take turns. */
  readonly #stops: Stop[] = [...STOPS]
  #images: readonly DiskImage[] = []
  #violations: readonly Violation[] = []

  constructor(options: DiskFaultOptions) {
    this.#options = options
    this.#random = seededRandom(options.seed)
    this.#workload = new MixedWorkload(options, this.#random.fork('workload'))
    const [faulty, peer, third] = shuffled(options.cluster.brokers, this.#random)
    this.#brokers = { faulty: faulty!, peer: peer!, third: third! }
  }

  async run(): Promise<DiskFaultReport> {
    await this.#workload.createTopics()
    await this.#workload.write(INITIAL_ROUNDS)
    try {
      for (let trial = 1; trial <= this.#options.trials && this.#stops.length > 0; trial++) {
        await this.#runTrial(trial, this.#random.fork(`trial ${trial}`))
        this.#options.onTrial(trial, this.#matrix.cells)
      }
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return this.#report(`after the faults of trial ${this.#history.length}: ${error.message}`)
    }
    const { limitMs } = this.#options
    return this.#report(spread(this.#healedMs).p99 > limitMs ? `healing took longer than ${limitMs} ms` : undefined)
  }

  async #runTrial(trial: number, random: Random): Promise<void> {
    const { clock, cluster } = this.#options
    const { faulty, peer, third } = this.#brokers
    const stop = this.#stops.shift()!
    await this.#workload.write(1)
    this.#keepImage(this.#readRunningDisk())
    await this.#assignLeaders((partition) => (partition % 2 === 0 ? faulty : peer))
    await this.#workload.trim()
    // Without the third broker, the last records have only one healthy copy.
    const laggingBroker = random.below(2) === 0 ? third.id : undefined
    if (laggingBroker !== undefined) await this.#stop([third], stop)
    await this.#workload.write(1)
    const finishTransactions = await this.#workload.beginRound()
    await this.#verify(() => this.#workload.checkInternalTopics())
    const replicas = await this.#faultyReplicas()
    // The controller stops first, because it would otherwise change the roles during the shutdown.
    if (stop === 'clean') await this.#stop(cluster.controllers, stop)
    const nodes = [...cluster.controllers, ...cluster.brokers]
    await this.#stop(nodes, stop)

    const current = this.#options.readDisk(faulty)
    const changes = this.#matrix.plan({ trial, stop, replicas, current, earlier: this.#images }, random.fork('faults'))
    for (const change of changes) this.#options.changeDisk(faulty, change)
    this.#keepImage(current)
    if (this.#matrix.hasAdvanced(trial)) this.#stops.push(stop)
    const order = shuffled(nodes, random)
    this.#history.push({
      stop,
      laggingBroker,
      faults: changes.map(({ description }) => description).sort(),
      restartOrder: order.map((node) => this.#nameOf(node))
    })

    const startMs = clock.monotonicMs()
    await this.#restart(order, random)
    await finishTransactions()
    await this.#verify(() => this.#workload.check())
    await this.#verifyFaultyBroker()
    await this.#verifyFiles(changes, replicas)
    await this.#retry(() => this.#healthProblems())
    this.#healedMs.push(clock.monotonicMs() - startMs)
  }

  #nameOf(node: DrillNode): string {
    return `${this.#options.cluster.brokers.includes(node) ? 'broker' : 'controller'} ${node.id}`
  }

  /** Suspends the faulty broker, so that the image is a state that its disk really had. */
  #readRunningDisk(): DiskImage {
    const { faulty } = this.#brokers
    faulty.kill('SIGSTOP')
    try {
      return this.#options.readDisk(faulty)
    } finally {
      faulty.kill('SIGCONT')
    }
  }

  #keepImage(image: DiskImage): void {
    this.#images = [...this.#images, image].slice(-IMAGES_MAX)
  }

  async #stop(nodes: readonly DrillNode[], stop: Stop): Promise<void> {
    for (const node of nodes) node.kill(stop === 'clean' ? 'SIGTERM' : 'SIGKILL')
    for (const node of nodes) {
      const name = this.#nameOf(node)
      const status = await withTimeout(this.#options.timers, node.exited, RECOVERY_MAX_MS, () =>
        weirError('REQUEST_TIMED_OUT', `${name} did not stop within ${RECOVERY_MAX_MS} ms`)
      )
      if (status !== (stop === 'clean' ? 0 : 'SIGKILL')) {
        throw weirError('BROKER_NOT_AVAILABLE', `${name} exited with status ${String(status)}`)
      }
    }
  }

  /** Starts the nodes in two groups. The first one includes the controller, and is ready before the second starts. */
  async #restart(order: readonly DrillNode[], random: Random): Promise<void> {
    const split = Math.max(order.indexOf(this.#options.cluster.controllers[0]!), random.below(order.length)) + 1
    for (const group of [order.slice(0, split), order.slice(split)]) {
      for (const node of group) await node.start()
      for (const node of group) await node.ready()
    }
  }

  #partitions(): Promise<readonly PartitionListing[]> {
    return this.#options.weir.admin.listPartitions([...new Set(this.#workload.logs.map(({ topic }) => topic))])
  }

  async #faultyReplicas(): Promise<readonly FaultyReplica[]> {
    const leaders = new Map((await this.#partitions()).map((one) => [`${one.topic}-${one.partition}`, one.leader]))
    return this.#workload.logs.map(({ name, kind, startOffset }) => ({
      dir: name,
      topic: kind,
      role: leaders.get(name) === this.#brokers.faulty.id ? 'leader' : 'follower',
      logStartOffset: startOffset
    }))
  }

  /** Reorders the replica lists, which copies no data, and elects the preferred leaders. */
  #assignLeaders(leaderOf: (partition: number) => DrillNode): Promise<void> {
    const { admin } = this.#options.weir
    const ids = Object.values(this.#brokers).map(({ id }) => id)
    const misplaced = async () => (await this.#partitions()).filter((one) => one.leader !== leaderOf(one.partition).id)
    return this.#retry(async () => {
      const partitions = (await misplaced()).map(({ topic, partition }) => ({ topic, partition }))
      if (partitions.length === 0) return undefined
      await admin.movePartitions(
        partitions.map((one) => ({ ...one, replicas: [...new Set([leaderOf(one.partition).id, ...ids])] }))
      )
      await admin.electLeaders(partitions)
      const [left] = await misplaced()
      return left && `broker ${leaderOf(left.partition).id} does not lead ${left.topic}-${left.partition}`
    })
  }

  /** A read may find corruption and move the leadership, so it is repeated until the faulty broker served all of it. */
  async #verifyFaultyBroker(): Promise<void> {
    const { faulty } = this.#brokers
    await this.#retry(() => this.#healthProblems())
    await this.#retry(async () => {
      await this.#assignLeaders(() => faulty)
      await this.#verify(() => this.#workload.check())
      const moved = (await this.#partitions()).find(({ leader }) => leader !== faulty.id)
      return moved && `broker ${faulty.id} loses the leadership of ${moved.topic}-${moved.partition} when it is read`
    })
  }

  /** Waits until the flipped bits are gone. Only the scrubber finds those in files that no read uses. */
  async #verifyFiles(changes: readonly DiskChange[], replicas: readonly FaultyReplica[]): Promise<void> {
    const { admin } = this.#options.weir
    const { faulty } = this.#brokers
    // If all other copies of the random directory id are corrupt too, a flipped id simply becomes the new one.
    const mayChangeId = changes.some(({ path }) => path === '')
    const needsRepair = (path: string) =>
      !(mayChangeId && path === 'meta.properties') &&
      !path.startsWith(QUARANTINE) &&
      !replicas.some((one) => isTrimmed(path, one))
    const problem = () => {
      const paths = stillFlipped(changes, (path) => this.#options.readFile(faulty, path)).filter(needsRepair)
      return paths.length === 0 ? undefined : `a flipped bit remains in ${paths.slice(0, VIOLATIONS_SHOWN).join(', ')}`
    }
    if (problem() === undefined) return
    const broker = { scope: 'broker', name: String(faulty.id) } as const
    await admin.alterConfigs(broker, { set: FAST_SCRUB })
    await this.#retry(() => Promise.resolve(problem()))
    await admin.alterConfigs(broker, { unset: Object.keys(FAST_SCRUB) })
  }

  /** Health also fails if a replica is out of sync or corrupt, or if the cluster has recorded a data loss. */
  async #healthProblems(): Promise<string | undefined> {
    const { healthy, problems } = await this.#options.weir.admin.describeHealth()
    return healthy ? undefined : problems.map(({ message }) => message).join('; ')
  }

  /** A check is repeated after an error response, but never after a wrong result. */
  async #verify(check: () => Promise<readonly Violation[]>): Promise<void> {
    await this.#retry(async () => {
      this.#violations = await check()
      return undefined
    })
    const messages = this.#violations.slice(0, VIOLATIONS_SHOWN).map(({ message }) => message)
    if (messages.length > 0) throw weirError('CORRUPT_MESSAGE', messages.join('; '))
  }

  /** Repeats `attempt` until it reports no problem. Rejects with WeirError after RECOVERY_MAX_MS. */
  async #retry(attempt: () => Promise<string | undefined>): Promise<void> {
    const { clock, timers } = this.#options
    const deadlineMs = clock.monotonicMs() + RECOVERY_MAX_MS
    for (;;) {
      const problem = await attempt().catch((error: unknown) => {
        if (error instanceof WeirError && this.#violations.length === 0) return error.message
        throw error
      })
      if (problem === undefined) return
      if (clock.monotonicMs() > deadlineMs) {
        throw weirError('REQUEST_TIMED_OUT', `not healed within ${RECOVERY_MAX_MS} ms: ${problem}`)
      }
      await sleep(timers, RETRY_MS)
    }
  }

  #report(reason: string | undefined): DiskFaultReport {
    const violations = { ackedLost: 0, abortedVisible: 0, corrupt: 0, groupOffsetsLost: 0 }
    for (const { kind } of this.#violations) violations[kind]++
    return {
      drill: 'disk-fault',
      seed: this.#options.seed,
      trials: this.#history.length,
      faultyBroker: this.#brokers.faulty.id,
      ...this.#workload.counts,
      ...violations,
      healedMs: spread(this.#healedMs),
      limitMs: this.#options.limitMs,
      complete: this.#stops.length === 0 && reason === undefined,
      cells: this.#matrix.cells,
      history: this.#history,
      verdict: reason === undefined ? 'green' : 'red',
      reason
    }
  }
}
