// Runs a drill on a cluster of real processes. It produces records at a fixed rate, injects one fault per trial, and
// finally compares the acknowledged records with the contents of the topic.

import { retry } from '../lib/base/retry.ts'
import { seededRandom } from '../lib/base/seeded-random.ts'
import { sleep } from '../lib/base/async.ts'
import { WeirError, weirError } from '../lib/base/error-code.ts'
import type { PartitionListing, Weir } from '../client/types.ts'
import type { Clock, Disk, Random, Timers } from '../lib/ports.ts'
import { RotDrill, type RotVerdict } from './bit-rot.ts'
import { fillAndFree, type Volume } from './disk-full.ts'
import { ReplacementDrill, type ReplaceableCluster, type ReplacementVerdict } from './controller-replacement.ts'
import { Copiers } from './copiers.ts'
import { IsolationDrill, type BrokerNetwork, type IsolationVerdict } from './isolation.ts'
import { isGreen, hasNoViolations, Ledger, type LedgerVerdict } from './ledger.ts'
import type { DrillMember, GroupVerdict, StartMember } from './group-readers.ts'
import { DRILL_GROUP, GroupDrill } from './group-trials.ts'
import { QueueDrill, queueFailures, type QueueReport, type QueueVerdict } from './queue-drill.ts'
import { DRILL_QUEUE } from './queue-trials.ts'
import { removeBrokers, scaleFailures, ScaleOutDrill, type ScaleVerdict } from './scale-out.ts'
import type { DrillScript, ClusterRoles, FaultAction } from './scripts.ts'
import type { ViolationCounts } from './read-back.ts'
import { RECOVERY_MAX_MS, STEADY_MS, untilSteady } from './polling.ts'
import { UpgradeDrill, type UpgradableNode, type UpgradeVerdict } from './rolling-upgrade.ts'
import { spread, type Spread } from './statistics.ts'
import { Workload } from './workload.ts'
import { ClockDrill, clockFailures, type ClockVerdict } from './wrong-clock.ts'

const TOPIC = 'drill'
const COPY = 'drill-copy'
const PARTITIONS = 6
const PAYLOAD_BYTES = 100
const POLL_MS = 10

/** A broker or controller process that a drill can control. */
export interface DrillNode {
  readonly id: number
  /** The node's `data.dir`. */
  readonly dir: string
  kill(signal: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'): void
  /** Settles when the process has exited. */
  readonly exited: Promise<unknown>
  start(): Promise<void>
  /** Resolves when the node is ready to serve requests. */
  ready(): Promise<void>
}

export interface DrillCluster {
  readonly brokers: readonly DrillNode[]
  readonly controllers: readonly DrillNode[]
}

export interface DrillOptions {
  readonly script: DrillScript
  readonly trials: number
  readonly seed: number
  /** The produce rate, in records per second. */
  readonly rate: number
  readonly cluster: DrillCluster
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly disk: Disk
  /** The same cluster. Required by the `replace-controllers` drill. */
  readonly replaceable?: ReplaceableCluster
  /** The volume shared by all brokers. Required by the `disk-full` drill. */
  readonly volume?: Volume
  /** The network between the brokers. Required by the `isolate-leader` drill. */
  readonly network?: BrokerNetwork
  /** Required by the `wrong-clock` drill. */
  readonly setClockError?: (node: DrillNode, errorMs: number) => void
  /** The nodes, which run an older release. Required by the `rolling-upgrade` drill, which then runs one trial. */
  readonly upgradable?: readonly UpgradableNode[]
  /** Starts a process that consumes `topic` as a member of `group`. Required by the consumer group drills. */
  readonly startMember?: (topic: string, group: string, ...report: Parameters<StartMember>) => DrillMember
  /** Starts a process that works on `topic` in the queue `group`. Required by the `queue` drill. */
  readonly startWorker?: (topic: string, group: string, report: (what: QueueReport) => void) => DrillMember
  /** Called after each trial. */
  onTrial(trial: number, unavailableMs: number): void
}

interface DrillFindings extends LedgerVerdict {
  readonly group?: GroupVerdict
  readonly queue?: QueueVerdict
  /** The violations found in the transactional copy of the topic. */
  readonly copy?: ViolationCounts
  readonly replacement?: ReplacementVerdict
  readonly upgrade?: UpgradeVerdict
  readonly rot?: RotVerdict
  readonly scale?: ScaleVerdict
  readonly isolation?: IsolationVerdict
  readonly clocks?: ClockVerdict
}

export interface DrillReport extends DrillFindings {
  readonly drill: string
  readonly seed: number
  readonly trials: number
  readonly unavailableMs: Spread
  /** The time from the fault to the next committed metadata change. Only set if the drill kills a controller. */
  readonly metadataCommitMs: Spread | undefined
  readonly limitMs: number
  readonly verdict: 'green' | 'red'
  /**
   * The time from restarting the killed nodes until all of them are ready. Only set for drills that restart nodes
   * immediately (`restartFirst`).
   */
  readonly restartMs: Spread | undefined
  /** The reason why the drill failed, or undefined if it passed. */
  readonly reason: string | undefined
}

/** Runs a drill and resolves with its report. Rejects with WeirError if the cluster does not recover from a fault. */
export async function runDrill(options: DrillOptions): Promise<DrillReport> {
  const { weir, clock, timers, rate } = options
  const spare = options.cluster.brokers.slice(options.cluster.brokers.length - (options.script.spareBrokers ?? 0))
  await removeBrokers(options, spare)
  await weir.admin.createTopic({
    name: TOPIC,
    partitions: PARTITIONS,
    replicationFactor: 3,
    configs: { 'min.insync.replicas': '2' }
  })
  const ledger = new Ledger(PAYLOAD_BYTES)
  const producer = weir.producer({ acks: 'all', lingerMs: 1 })
  const workload = new Workload({ topic: TOPIC, producer, ledger, rate, clock, timers })
  const group = groupOf(options)
  const queue = queueOf(options)
  const copiers = options.script.copies === true ? await startCopiers(options) : undefined
  const replacing =
    options.replaceable && new ReplacementDrill({ ...options, cluster: options.replaceable, topic: TOPIC })
  const bitRot = options.script.flipsBits === true ? rotDrill(options) : undefined
  const scaling =
    spare.length > 0 ? new ScaleOutDrill({ ...options, spare, topic: TOPIC, ackGaps: ledger.ackGaps }) : undefined
  const { network } = options
  const isolating = network && new IsolationDrill({ ...options, network, topic: TOPIC, ackGaps: ledger.ackGaps })
  const upgrading = upgradeDrill(options, ledger)
  const shifting = clockDrill(options, ledger)
  try {
    await shifting?.start()
    await group?.start()
    await queue?.start()
    await bitRot?.start()
    const measured = await runTrials(
      options,
      ledger,
      upgrading ??
        replacing ??
        bitRot ??
        scaling ??
        isolating ??
        shifting ??
        queue ??
        (group && {
          runTrial: (random) => group.runTrial(options.script.groupTarget!, random)
        })
    )
    const rot = await bitRot?.evaluate(seededRandom(options.seed))
    await workload.stop()
    await producer.close()
    const groupVerdict = await group?.evaluate()
    const queueVerdict = await queue?.evaluate()
    const found = await ledger.evaluate(weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' }))
    await copiers?.finish()
    const copy =
      copiers &&
      (await ledger.evaluateCopy(
        weir.consumer({ topics: [COPY], from: 'start', until: 'end', isolation: 'read_committed' })
      ))
    const all = {
      ...found,
      ...(groupVerdict && { group: groupVerdict }),
      ...(queueVerdict && { queue: queueVerdict }),
      ...(copy && { copy }),
      ...(replacing && { replacement: replacing.verdict }),
      ...(upgrading && { upgrade: upgrading.verdict }),
      ...(rot && { rot }),
      ...(scaling && { scale: scaling.verdict }),
      ...(isolating && { isolation: isolating.verdict }),
      ...(shifting && { clocks: await shifting.evaluate() })
    }
    return buildReport(options, all, measured, workload.failure)
  } finally {
    group?.end()
    queue?.end()
    await copiers?.stop()
  }
}

async function startCopiers({ clock, timers, weir }: DrillOptions): Promise<Copiers> {
  await weir.admin.createTopic({
    name: COPY,
    partitions: PARTITIONS,
    replicationFactor: 3,
    configs: { 'min.insync.replicas': '2' }
  })
  return new Copiers({ weir, clock, timers, from: TOPIC, to: COPY })
}

function upgradeDrill(options: DrillOptions, { ackGaps }: Ledger): UpgradeDrill | undefined {
  const partitions = Array.from({ length: PARTITIONS }, (_, index) => index)
  return options.upgradable && new UpgradeDrill({ ...options, nodes: options.upgradable, partitions, ackGaps })
}

function clockDrill(options: DrillOptions, { ackGaps }: Ledger): ClockDrill | undefined {
  const { cluster, setClockError } = options
  if (setClockError === undefined) return undefined
  const nodes = (['broker', 'controller'] as const).flatMap((kind) =>
    cluster[`${kind}s`].map((node) => ({
      kind,
      id: node.id,
      setClockError: (errorMs: number) => setClockError(node, errorMs),
      restart: () => {
        node.kill('SIGKILL')
        return recover(node, { kind, id: node.id, signal: 'SIGKILL' })
      }
    }))
  )
  const partitions = Array.from({ length: PARTITIONS }, (_, index) => index)
  return new ClockDrill({ ...options, nodes, topic: TOPIC, partitions, ackGaps })
}

function rotDrill(options: DrillOptions): RotDrill {
  return new RotDrill({
    ...options,
    topic: TOPIC,
    brokers: options.cluster.brokers.map((node) => ({
      id: node.id,
      dir: node.dir,
      restart: async (signal, meanwhile) => {
        node.kill(signal)
        await node.exited
        await meanwhile()
        await node.start()
        await node.ready()
        await waitUntilInSync(options)
      }
    }))
  })
}

/** A drill that implements its own trials. `runTrial` resolves with the measured time in milliseconds. */
interface CustomTrials {
  runTrial(random: Random): Promise<number>
}

async function runTrials(
  options: DrillOptions,
  ledger: Ledger,
  custom: CustomTrials | undefined
): Promise<TrialMeasurements> {
  const random = seededRandom(options.seed)
  const measured: TrialMeasurements = { gaps: [], commits: [], restarts: [] }
  for (let trial = 1; trial <= options.trials; trial++) {
    await waitUntilInSync(options)
    await sleep(options.timers, STEADY_MS)
    const result = await runTrial(options, ledger, random, custom)
    measured.gaps.push(result.unavailableMs)
    if (result.metadataCommitMs !== undefined) measured.commits.push(result.metadataCommitMs)
    if (result.restartMs !== undefined) measured.restarts.push(result.restartMs)
    options.onTrial(trial, result.unavailableMs)
  }
  await waitUntilInSync(options)
  return measured
}

/** The measurements of all trials, in milliseconds. */
interface TrialMeasurements {
  readonly gaps: number[]
  readonly commits: number[]
  readonly restarts: number[]
}

function buildReport(
  { script, trials, seed }: DrillOptions,
  found: DrillFindings,
  measured: TrialMeasurements,
  failure: string | undefined
): DrillReport {
  const unavailableMs = spread(measured.gaps)
  const reasons = [
    ...(isGreen(found) ? [] : ['records were lost, duplicated, reordered or corrupted']),
    ...(found.copy === undefined || hasNoViolations(found.copy)
      ? []
      : ['records were lost, duplicated, reordered or corrupted while transactions copied them to a second topic']),
    ...((found.group?.unread ?? 0) === 0 ? [] : ['some records were never consumed']),
    ...((found.group?.crashed ?? 0) === 0 ? [] : ['group members exited unexpectedly']),
    ...((found.group?.wentBack ?? 0) === 0 ? [] : ['committed offsets moved backwards']),
    ...(found.queue === undefined ? [] : queueFailures(found.queue)),
    ...((found.replacement?.wrongVoters ?? 0) === 0 ? [] : ['the quorum did not have the expected members']),
    ...((found.replacement?.metadataLost ?? 0) === 0 ? [] : ['acknowledged metadata changes were lost']),
    ...(found.upgrade?.finalized === 0 ? ['the feature level did not rise'] : []),
    ...((found.upgrade?.finalizedEarly ?? 0) === 0
      ? []
      : ['finalization was allowed while a node ran the older release']),
    ...(found.scale === undefined ? [] : scaleFailures(found.scale)),
    ...((found.rot?.served ?? 0) === 0 ? [] : ['corruption was visible to a consumer']),
    ...(found.rot?.withoutGoodCopy === '' ? ['corruption of all replicas was not reported to the consumer'] : []),
    ...((found.isolation?.unstable ?? 0) === 0
      ? []
      : ['leaders or ISRs changed again after recovery, or the isolated broker was still in an ISR']),
    ...(found.clocks === undefined ? [] : clockFailures(found.clocks)),
    ...(found.failed === 0 ? [] : [`${found.failed} sends failed (${failure})`]),
    ...(unavailableMs.p99 <= script.limitMs ? [] : [`the cluster was unavailable for longer than ${script.limitMs} ms`])
  ]
  return {
    drill: script.name,
    seed,
    trials,
    ...found,
    unavailableMs,
    metadataCommitMs: spreadOfSome(measured.commits),
    restartMs: spreadOfSome(measured.restarts),
    limitMs: script.limitMs,
    verdict: reasons.length === 0 ? 'green' : 'red',
    reason: reasons.length === 0 ? undefined : reasons.join('; ')
  }
}

function spreadOfSome(values: readonly number[]): Spread | undefined {
  return values.length === 0 ? undefined : spread(values)
}

// ---- one trial ----------------------------------------------------------------------------------------------

async function runTrial(
  options: DrillOptions,
  ledger: Ledger,
  random: Random,
  custom: CustomTrials | undefined
): Promise<{
  readonly unavailableMs: number
  readonly metadataCommitMs: number | undefined
  readonly restartMs: number | undefined
}> {
  const { script, clock } = options
  if (custom !== undefined) {
    const unavailableMs = await custom.runTrial(random)
    return { unavailableMs, metadataCommitMs: undefined, restartMs: undefined }
  }
  const partitions = await options.weir.admin.listPartitions([TOPIC])
  if (options.volume !== undefined) {
    const unavailableMs = await fillAndFree({
      ...options,
      volume: options.volume,
      ledger,
      topic: TOPIC,
      partitions: partitions.map(({ partition }) => partition)
    })
    return { unavailableMs, metadataCommitMs: undefined, restartMs: undefined }
  }
  const roles = await pickRoles(options, partitions, random)
  const faults = script.faults(roles)
  const watched = affectedPartitions(partitions, faults)
  const faultMs = clock.monotonicMs()
  ledger.ackGaps.watch(watched, faultMs)
  for (const { kind, id, signal } of faults) nodeOf(options, kind, id).kill(signal)
  const restartMs = script.restartFirst === true ? await startAll(options, faults) : undefined
  const commit = faults.some(({ kind }) => kind === 'controller') ? nextCommit(options, faultMs) : undefined
  await untilSteady(options, watched, (partition) => ledger.ackGaps.lastMs(partition), faultMs)
  const metadataCommitMs = await commit
  const unavailableMs = ledger.ackGaps.longestMs(clock.monotonicMs())
  if (restartMs === undefined) {
    for (const fault of faults) await recover(nodeOf(options, fault.kind, fault.id), fault)
  }
  return { unavailableMs, metadataCommitMs, restartMs }
}

function groupOf(options: DrillOptions): GroupDrill | undefined {
  const { clock, script, startMember, timers, weir } = options
  if (script.groupTarget === undefined) return undefined
  if (startMember === undefined) throw new Error(`${script.name} needs startMember`)
  return new GroupDrill({
    weir,
    clock,
    timers,
    topic: TOPIC,
    partitions: Array.from({ length: PARTITIONS }, (_, index) => index),
    startMember: (report) => startMember(TOPIC, DRILL_GROUP, report),
    killBroker: (id, whileDown) => killBroker(options, id, whileDown)
  })
}

function queueOf(options: DrillOptions): QueueDrill | undefined {
  const { clock, script, startWorker, timers, weir } = options
  if (script.usesQueue !== true) return undefined
  if (startWorker === undefined) throw new Error(`${script.name} needs startWorker`)
  return new QueueDrill({
    weir,
    clock,
    timers,
    topic: TOPIC,
    partitions: Array.from({ length: PARTITIONS }, (_, index) => index),
    startWorker: (report) => startWorker(TOPIC, DRILL_QUEUE, report),
    brokerIds: options.cluster.brokers.map(({ id }) => id),
    restartBroker: (id) => restartGracefully(nodeOf(options, 'broker', id)),
    killBroker: (id, whileDown) => killBroker(options, id, whileDown)
  })
}

async function killBroker(options: DrillOptions, id: number, whileDown: () => Promise<void>): Promise<void> {
  const node = nodeOf(options, 'broker', id)
  node.kill('SIGKILL')
  await whileDown()
  await recover(node, { kind: 'broker', id, signal: 'SIGKILL' })
}

async function restartGracefully(node: DrillNode): Promise<void> {
  node.kill('SIGTERM')
  await restart(node)
  await node.ready()
}

/** Restarts all killed nodes, and resolves with the milliseconds until all of them are ready. */
async function startAll(options: DrillOptions, faults: readonly FaultAction[]): Promise<number> {
  const fromMs = options.clock.monotonicMs()
  const nodes = faults.map(({ kind, id }) => nodeOf(options, kind, id))
  await Promise.all(nodes.map((node) => restart(node)))
  await Promise.all(nodes.map((node) => node.ready()))
  return options.clock.monotonicMs() - fromMs
}

async function pickRoles(
  { weir, cluster }: DrillOptions,
  partitions: readonly PartitionListing[],
  random: Random
): Promise<ClusterRoles> {
  const chosen = partitions[random.below(partitions.length)]!
  const followers = chosen.replicas.filter((id) => id !== chosen.leader)
  const { leaderId } = await weir.admin.describeQuorum()
  const ids = (nodes: readonly DrillNode[]) => nodes.map(({ id }) => id)
  return {
    leader: chosen.leader,
    follower: followers[random.below(followers.length)]!,
    controller: leaderId,
    brokers: ids(cluster.brokers),
    controllers: ids(cluster.controllers)
  }
}

/** Returns the partitions with a replica on a targeted broker, or all partitions if only controllers are targeted. */
function affectedPartitions(
  partitions: readonly PartitionListing[],
  faults: readonly FaultAction[]
): readonly number[] {
  const brokers = faults.filter(({ kind }) => kind === 'broker').map(({ id }) => id)
  return partitions
    .filter(({ replicas }) => brokers.length === 0 || replicas.some((id) => brokers.includes(id)))
    .map(({ partition }) => partition)
}

function nodeOf({ cluster }: DrillOptions, kind: FaultAction['kind'], id: number): DrillNode {
  const nodes = kind === 'broker' ? cluster.brokers : cluster.controllers
  const node = nodes.find((one) => one.id === id)
  if (node === undefined) throw weirError('BROKER_ID_NOT_REGISTERED', `${kind} ${id} does not exist`)
  return node
}

async function recover(node: DrillNode, { signal }: FaultAction): Promise<void> {
  if (signal === 'SIGSTOP') node.kill('SIGCONT')
  else await restart(node)
  await node.ready()
}

async function restart(node: DrillNode): Promise<void> {
  await node.exited
  await node.start()
}

/** Waits until a metadata change can be committed. Resolves with the time since the fault, in milliseconds. */
async function nextCommit({ weir, clock, timers }: DrillOptions, faultMs: number): Promise<number> {
  await retry({
    run: () => {
      const value = String(100_000 + Math.floor(clock.monotonicMs()))
      return weir.admin.alterConfigs({ scope: 'topic', name: TOPIC }, { set: { 'file.delete.delay.ms': value } })
    },
    isRetriable: (error) => error instanceof WeirError && clock.monotonicMs() - faultMs <= RECOVERY_MAX_MS,
    pause: () => sleep(timers, POLL_MS)
  })
  return clock.monotonicMs() - faultMs
}

/** Resolves when every partition has all its replicas in sync. */
async function waitUntilInSync({ weir, clock, timers }: DrillOptions): Promise<void> {
  const deadlineMs = clock.monotonicMs() + RECOVERY_MAX_MS
  for (;;) {
    try {
      const unhealthy = await weir.admin.listPartitions([TOPIC], true)
      if (unhealthy.length === 0) return
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
    }
    if (clock.monotonicMs() > deadlineMs) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        `partitions are still under-replicated after ${RECOVERY_MAX_MS} ms`,
        'check `weir partition list --unhealthy` and the node logs'
      )
    }
    await sleep(timers, POLL_MS)
  }
}
