// Runs one swarm simulation. The seed selects a random subset of features. Clients and admin operations then exercise
// those features on two shared topics. The simulation starts with a long outage, and then injects the random faults of
// a regular simulation.

import { isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import { findColocation, findMissingHostId } from '../checkers/host-placement.ts'
import { DiskRecovery } from '../disk-recovery.ts'
import { isHandoverSeed } from '../handover/handover-plan.ts'
import { simulateHandover } from '../handover/simulate-handover.ts'
import { Nemesis } from '../nemesis.ts'
import { Script } from '../script.ts'
import { expectSoon, findUnderReplicated, resumeAll, type SimReport, type SimulateOptions } from '../simulate.ts'
import { TRUSTED_ROLLBACK } from '../checkers/raft-safety.ts'
import { Violation, World } from '../world.ts'
import { limitAbortedTransactions } from './aborted-limit.ts'
import { RestoreRun } from './bucket/restore-run.ts'
import { CheckedCluster } from './checked-cluster.ts'
import { injectDirectedLoss } from './directed-loss.ts'
import { checkSpared, expectQueueDrained } from './exemptions.ts'
import { drawFirstPlan, isFailbackSeed } from './failback/failback-plan.ts'
import { FailbackRun } from './failback/failback-run.ts'
import { parseFeatures, type Feature } from './features.ts'
import { limitRecordIds } from './ids/id-operations.ts'
import { startIdSenders } from './ids/id-senders.ts'
import { rereadPartitions, runKafkaGroup, runDeniedClient } from './kafka-readers.ts'
import { KafkaTransactions } from './kafka-writers.ts'
import { MirrorRun } from './mirror/mirror-run.ts'
import { findDueMove, throttledMoveMs } from './move-operations.ts'
import { Operations } from './operations.ts'
import { Operator } from './operator.ts'
import { keepReplicaAway, runOutage } from './outage.ts'
import { Prober } from './prober.ts'
import { ScheduleWorkload } from './schedules.ts'
import { consumeAlone, consumeInGroup, copyExactlyOnce, produceRecords } from './sdk-programs.ts'
import { swapAddresses } from './swapped-addresses.ts'
import { CODEC_NAMES, drawSwarmPlan } from './swarm-plan.ts'
import { createSwarm, type Swarm } from './swarm.ts'
import { publishRecords } from './records/publisher.ts'
import { subscribeAlone, subscribeInGroup } from './records/subscribers.ts'
import { loadRegistryClient } from '../../../../broker/features/mirror/schemas/source-registry.ts'

// A mirror loads its registry client on first use, which would take real time.
await loadRegistryClient()

const RECOVERED_WITHIN_MS = 15_000
const MOVED_WITHIN_MS = 15_000

/** The name, required feature and entry point of each client. */
const CLIENTS: readonly (readonly [string, Feature | undefined, (swarm: Swarm) => Promise<void>])[] = [
  ['writer', undefined, produceRecords],
  ['reader', undefined, consumeAlone],
  ['rereader', undefined, rereadPartitions],
  ['oldtx', 'old transactions', (swarm) => new KafkaTransactions(swarm, 'old').run()],
  ['newtx', 'new transactions', (swarm) => new KafkaTransactions(swarm, 'new').run()],
  ['classic', 'classic group', (swarm) => runKafkaGroup(swarm, 'classic')],
  ['consumer', 'consumer group', (swarm) => runKafkaGroup(swarm, 'consumer')],
  ['members', 'SDK group', consumeInGroup],
  ['copiers', 'SDK exactly-once', copyExactlyOnce],
  ['outsider', 'ACLs', runDeniedClient],
  ['publishers', 'thin clients', publishRecords],
  ['subscriber', 'thin clients', subscribeAlone],
  ['subscribers', 'thin clients', subscribeInGroup]
]

export interface SwarmOptions extends Omit<SimulateOptions, 'plan'> {
  /** The features to force on or off; see `parseFeatures`. */
  readonly features?: string | undefined
}

/** Runs one swarm simulation. `totalMs` defaults to 30000. */
export async function simulateSwarm(seed: number, options: SwarmOptions = {}): Promise<SimReport> {
  // Load the compression libraries now, because simulated code is not allowed to read files.
  for (const name of CODEC_NAMES) codecByName(name)!.compress(new Uint8Array(1))
  const world = new World(seed, { keepTrace: options.keepTrace ?? 2_000 })
  world.trace.onEvent = options.onEvent
  const note =
    options.only &&
    ((client: string, what: string) => {
      world.note(client, what)
    })
  const script = new Script(seed, options.only, note)
  const forced = parseFeatures(options.features ?? '')
  const isFailback = isFailbackSeed(script, forced)
  if (!isFailback && isHandoverSeed(script, forced)) return simulateHandover(world, script, options.totalMs)
  const plan = (isFailback ? drawFirstPlan : drawSwarmPlan)(seed, script, options.totalMs ?? 30_000, forced)
  const swarm = createSwarm(world, plan)
  const { cluster } = swarm
  cluster.network.highWaterBytes = plan.highWaterBytes
  cluster.network.links.baseMs = plan.latencyMs
  const nemesis = new Nemesis(cluster, plan)
  const failback = isFailback ? new FailbackRun(swarm) : undefined
  let violation: Violation | undefined
  try {
    await world.run(() => failback?.run() ?? runChecked(swarm, nemesis))
  } catch (error) {
    violation = error instanceof Violation ? error : new Violation('crashed', String(error), world.nowMs, error)
  }
  return {
    seed,
    hash: world.trace.hash,
    events: world.events,
    virtualMs: world.nowMs,
    faults: (failback ?? nemesis).faults,
    acknowledged: swarm.writes.acknowledgements,
    sent: swarm.writes.size,
    reads: swarm.reads,
    errors: Object.fromEntries(swarm.errors),
    coverage: Object.fromEntries(Object.entries(world.coverage.counts).filter(([, times]) => times > 0)),
    featureUse: swarm.featureUse,
    violation: violation?.checker === TRUSTED_ROLLBACK ? undefined : violation,
    steps: plan.script.taken,
    diagram: world.trace.diagram()
  }
}

/** The final checks need complete histories, so after an exemption during them, only the jobs are still checked. */
function runChecked(swarm: Swarm, nemesis: Nemesis): Promise<void> {
  return new Promise((resolve, reject) => {
    let hasRecovered = false
    const source = new CheckedCluster(swarm, () => {
      if (!hasRecovered) return
      if (source.queue === undefined || swarm.isStopping) resolve()
      else expectQueueDrained(swarm).then(resolve, reject)
    })
    runPhases(source, nemesis, () => (hasRecovered = true)).then(resolve, reject)
  })
}

async function runPhases(source: CheckedCluster, nemesis: Nemesis, onRecovered: () => void): Promise<void> {
  const { bucket, checkers, ids, queue, schemas, swarm } = source
  const { cluster, plan, start, world } = swarm
  const { script } = plan
  world.note('swarm', 'features', [...plan.features].join(', '))
  source.observeDamage(nemesis)
  const mirror = swarm.has('mirrors') ? new MirrorRun(source) : undefined
  const first = [...cluster.controllers, ...cluster.brokers.slice(0, plan.initialBrokers)]
  for (const node of first) node.start()
  await expectSoon(
    cluster,
    'every node is serving',
    () => first.every(({ isServing }) => isServing),
    RECOVERED_WITHIN_MS
  )
  if (mirror !== undefined) await mirror.start()
  const { admin } = await cluster.connect({ name: 'operator1', timeoutMs: 5_000 })
  const operations = new Operations(swarm, admin)
  await operations.setUp()
  const prober = new Prober(swarm)
  const liftAbortedLimit = limitAbortedTransactions(swarm)
  const liftIdLimit = limitRecordIds(swarm)
  start('admin', () => operations.run())
  start('prober', () => prober.run())
  for (const [name, feature, run] of CLIENTS) {
    if (feature === undefined || swarm.has(feature)) start(name, () => run(swarm))
  }
  if (ids !== undefined) startIdSenders(ids)
  queue?.start()
  if (schemas !== undefined) start('schemas', () => schemas.run(new Operator(swarm, admin)))
  const schedules = swarm.has('schedules') ? new ScheduleWorkload(new Operator(swarm, admin)) : undefined
  if (schedules !== undefined) start('schedules', () => schedules.run())
  bucket?.start()
  await world.sleep(plan.warmupMs)
  if (script.take('outage 0')) await runOutage(swarm, prober, script.randomFor('outage'))
  if (swarm.has('absent replica')) start('absence', () => keepReplicaAway(swarm, script.randomFor('absence')))
  const { losses } = checkers.replication
  if (swarm.has('swapped addresses')) void swapAddresses(swarm, nemesis)
  await nemesis.run(losses)
  nemesis.heal()
  liftAbortedLimit()
  liftIdLimit()
  // Without checksums the damage may be permanent.
  if (losses.isUnprotected) return checkSpared(swarm, losses)
  if (cluster.hasSharedHosts) swarm.used('shared hosts')
  await expectSoon(cluster, 'every node is serving after the faults', () => cluster.isFullyUp, RECOVERED_WITHIN_MS)
  await resumeAll(cluster)
  await injectDirectedLoss(new Operator(swarm, admin), nemesis.disks)
  swarm.phase = 'draining'
  const isHealed = await new DiskRecovery(cluster, nemesis.disks, losses).run()
  if (swarm.isExempt) return checkSpared(swarm, losses, isHealed ? queue : undefined)
  onRecovered()
  swarm.writes.check()
  await source.expectOperationsFinished()
  await expectSettled(swarm)
  await operations.afterFaults()
  await expectSettled(swarm)
  await source.resendIds()
  await source.stopClients()
  if (swarm.isExempt) return
  await operations.checkAtEnd()
  await schedules?.checkAtEnd()
  await source.checkAtRest()
  if (mirror !== undefined) await mirror.finish()
  await source.checkAtEnd()
  if (bucket !== undefined) {
    const disaster = await bucket.finish()
    if (disaster !== undefined) await new RestoreRun(source, disaster).run()
  } else if (schemas !== undefined && script.take('deposal 0')) await schemas.deposeCoordinator()
}

async function expectSettled(swarm: Swarm): Promise<void> {
  const { cluster } = swarm
  if (cluster.hasSharedHosts) {
    await swarm.expectNo('every host is known', RECOVERED_WITHIN_MS, () => findMissingHostId(cluster, cluster.image!))
  }
  await swarm.expectNo(
    'every move has finished',
    Math.max(MOVED_WITHIN_MS, throttledMoveMs(cluster)),
    () =>
      findDueMove(cluster, cluster.image!) ??
      findColocation(cluster, ({ name }) => isInternalTopic(cluster.image!, name))
  )
  await swarm.expectNo('every replica is in sync', RECOVERED_WITHIN_MS, () => findUnderReplicated(cluster))
}
