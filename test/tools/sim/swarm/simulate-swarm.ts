// Runs one swarm simulation. The seed selects a random subset of features. Clients and admin operations then exercise
// those features on two shared topics. The simulation starts with a long outage, and then injects the random faults of
// a regular simulation.

import { isInternalTopic } from '../../../../src/metadata/coordinator-topic.ts'
import { codecByName } from '../../../../src/records/compression.ts'
import { ClusterCheckers } from '../checkers/cluster-checkers.ts'
import { findColocation, findMissingHostId, HostPlacement } from '../checkers/host-placement.ts'
import { MoveConcurrency } from '../checkers/move-concurrency.ts'
import { isDamaged } from '../checkers/partition-history.ts'
import { SimCluster } from '../cluster.ts'
import { DiskRecovery } from '../disk-recovery.ts'
import { Nemesis } from '../nemesis.ts'
import { Script } from '../script.ts'
import {
  checkMemoryReleased,
  expectSoon,
  findUnderReplicated,
  resumeAll,
  type SimReport,
  type SimulateOptions
} from '../simulate.ts'
import { TRUSTED_ROLLBACK } from '../checkers/raft-safety.ts'
import { Violation, World } from '../world.ts'
import { hasBucket } from './bucket/bucket-plan.ts'
import { BucketRun } from './bucket/bucket-run.ts'
import { parseFeatures, type Feature } from './features.ts'
import { KafkaConnections } from './kafka-connections.ts'
import { readReplicas, rereadPartitions, runKafkaGroup, runDeniedClient } from './kafka-readers.ts'
import { KafkaTransactions } from './kafka-writers.ts'
import { MirrorRun } from './mirror/mirror-run.ts'
import { findDueMove } from './move-operations.ts'
import { Operations } from './operations.ts'
import { Operator } from './operator.ts'
import { keepReplicaAway, runOutage } from './outage.ts'
import { Prober } from './prober.ts'
import { Queue } from './queue.ts'
import { SchemaWorkload } from './schemas.ts'
import { consumeAlone, consumeInGroup, copyExactlyOnce, produceRecords } from './sdk-programs.ts'
import { CODEC_NAMES, drawSwarmPlan } from './swarm-plan.ts'
import { Swarm } from './swarm.ts'
import { publishRecords } from './thin/publisher.ts'
import { subscribeAlone, subscribeInGroup } from './thin/subscribers.ts'

const RECOVERED_WITHIN_MS = 15_000
/** The time allowed for clients to catch up. It covers consecutive session, rebalance and transaction timeouts. */
const CAUGHT_UP_WITHIN_MS = 40_000
const MOVED_WITHIN_MS = 15_000
const CLOSED_WITHIN_MS = 40_000
const READABLE_WITHIN_MS = 5_000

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
  const plan = drawSwarmPlan(seed, script, options.totalMs ?? 30_000, parseFeatures(options.features ?? ''))
  const cluster = new SimCluster(world, {
    ...plan,
    brokers: plan.initialBrokers + Number(plan.features.has('added broker')),
    hasRacks: plan.features.has('follower fetch')
  })
  cluster.network.highWaterBytes = plan.highWaterBytes
  cluster.network.links.baseMs = plan.latencyMs
  // Remove the open file limit, because a low limit lets a broker accept only a few Kafka connections.
  for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
  const nemesis = new Nemesis(cluster, plan)
  const swarm = new Swarm(cluster, plan)
  let violation: Violation | undefined
  try {
    await world.run(() => runUntilExempt(swarm, nemesis))
  } catch (error) {
    violation = error instanceof Violation ? error : new Violation('crashed', String(error), world.nowMs, error)
  }
  return {
    seed,
    hash: world.trace.hash,
    events: world.events,
    virtualMs: world.nowMs,
    faults: nemesis.faults,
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

/** A loss that the fault model allows ends the run, because the recorded histories cannot be truncated. */
function runUntilExempt(swarm: Swarm, nemesis: Nemesis): Promise<void> {
  const checkers = new ClusterCheckers(swarm.cluster)
  const { losses } = checkers.replication
  nemesis.disks.onDamage = (node) => {
    losses.observe(node)
    for (const {
      identity: { partition: index, topic }
    } of swarm.recorder.liveLogs) {
      if (isDamaged(node, { topic, index })) swarm.used('disk faults', topic)
    }
  }
  return new Promise((resolve, reject) => {
    observeEvents(swarm, checkers, () => {
      swarm.isExempt = true
      resolve()
    })
    const mirror = swarm.has('mirrors') ? new MirrorRun(swarm, resolve) : undefined
    runPhases(swarm, nemesis, checkers, mirror).then(resolve, reject)
  })
}

async function runPhases(
  swarm: Swarm,
  nemesis: Nemesis,
  checkers: ClusterCheckers,
  mirror: MirrorRun | undefined
): Promise<void> {
  const { cluster, plan, running, start, world } = swarm
  const { script } = plan
  world.note('swarm', 'features', [...plan.features].join(', '))
  const bucket = hasBucket(plan.features) ? new BucketRun(swarm) : undefined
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
  start('admin', () => operations.run())
  start('prober', () => prober.run())
  for (const [name, feature, run] of CLIENTS) {
    if (feature === undefined || swarm.has(feature)) start(name, () => run(swarm))
  }
  if (swarm.has('queues')) {
    const queue = new Queue(swarm)
    start('queue-admin', () => queue.operate())
    start('queue', () => queue.consume())
  }
  const schemas = swarm.has('schemas') ? new SchemaWorkload(swarm) : undefined
  if (schemas !== undefined) start('schemas', () => schemas.run(new Operator(swarm, admin)))
  bucket?.start()
  await world.sleep(plan.warmupMs)
  if (script.take('outage 0')) await runOutage(swarm, prober, script.randomFor('outage'))
  if (swarm.has('absent replica')) start('absence', () => keepReplicaAway(swarm, script.randomFor('absence')))
  await nemesis.run()
  nemesis.heal()
  if (cluster.hasSharedHosts) swarm.used('shared hosts')
  await expectSoon(cluster, 'every node is serving after the faults', () => cluster.isFullyUp, RECOVERED_WITHIN_MS)
  await resumeAll(cluster)
  swarm.phase = 'draining'
  if (!(await new DiskRecovery(cluster, nemesis.disks, checkers.replication.losses).run())) return
  swarm.writes.check()
  await swarm.expectNo('all admin operations have finished', CAUGHT_UP_WITHIN_MS, () =>
    ['admin', 'queue-admin', 'schemas'].find((name) => running.has(name))
  )
  await expectSettled(swarm)
  await operations.afterFaults()
  await expectSettled(swarm)
  await swarm.expectNo(
    'every client has caught up',
    CAUGHT_UP_WITHIN_MS,
    () => swarm.findOpenTransaction() ?? swarm.findUnmetGoal()
  )
  swarm.phase = 'stopping'
  await swarm.expectNo('every client has closed', CLOSED_WITHIN_MS, () =>
    running.size > 0 ? [...running].join() : undefined
  )
  await swarm.expectNo('every transaction has completed', CLOSED_WITHIN_MS, () => swarm.findOpenTransaction())
  swarm.writes.check()
  await operations.checkAtEnd()
  if (schemas !== undefined) await schemas.checkAtEnd()
  await swarm.expectNo('all nodes have the same metadata', RECOVERED_WITHIN_MS, () => checkers.behind)
  // A read that overlaps with compaction may miss a tombstone, so only a persistent difference is a violation.
  const connections = new KafkaConnections(swarm, 'last')
  await swarm.expectNo('every replica has the same content', READABLE_WITHIN_MS, () => readReplicas(swarm, connections))
  if (bucket !== undefined) await bucket.checkAtRest()
  if (mirror !== undefined) await mirror.finish()
  checkers.checkAtEnd()
  await checkMemoryReleased(cluster)
  if (bucket !== undefined) await bucket.finish(schemas)
  else if (schemas !== undefined && script.take('deposal 0')) await schemas.deposeCoordinator()
}

async function expectSettled(swarm: Swarm): Promise<void> {
  const { cluster } = swarm
  if (cluster.hasSharedHosts) {
    await swarm.expectNo('every host is known', RECOVERED_WITHIN_MS, () => findMissingHostId(cluster, cluster.image!))
  }
  await swarm.expectNo(
    'every move has finished',
    MOVED_WITHIN_MS,
    () =>
      findDueMove(cluster, cluster.image!) ??
      findColocation(cluster, ({ name }) => isInternalTopic(cluster.image!, name))
  )
  await swarm.expectNo('every replica is in sync', RECOVERED_WITHIN_MS, () => findUnderReplicated(cluster))
}

function observeEvents(
  { cluster, images, plan, recorder, world }: Swarm,
  { replication }: ClusterCheckers,
  onExempt: () => void
): void {
  const check = world.onSettled
  const moves = new MoveConcurrency(cluster.observed, Number(plan.controllerConfig['move.max.concurrent']))
  const placement = new HostPlacement(cluster)
  world.onSettled = (name) => {
    check?.(name)
    if (replication.losses.exemptions.size > 0) return onExempt()
    const node = cluster.machines.get(name)
    if (node !== undefined) recorder.observe(node)
    const image = node?.controller?.controller.image
    if (image === undefined) return
    images.set(image.offset, image)
    moves.check()
    placement.check()
  }
}
