// Runs a handover seed. Members with fast and slow handlers join and leave while the brokers get planned restarts. There
// are no faults, so only a documented timeout may break the order of a key.

import type { Weir } from '../../../../src/client/types.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import { ClusterCheckers } from '../checkers/cluster-checkers.ts'
import { SimCluster } from '../cluster.ts'
import type { Script } from '../script.ts'
import type { SimNode } from '../sim-node.ts'
import { checkMemoryReleased, expectSoon, findUnderReplicated, type SimReport } from '../simulate.ts'
import { pick } from '../swarm/swarm-plan.ts'
import { Violation, type World } from '../world.ts'
import { drawHandoverPlan, MEMBERS_MAX, PARTITIONS, TOPIC, type MemberKind } from './handover-plan.ts'
import { Handover } from './handover.ts'
import { Member } from './member.ts'
import { observeConsumerIds, runConsumer, runWorker } from './sdk-members.ts'
import { runCarefulSubscriber, runSimpleSubscriber } from './subscribers.ts'

const RECOVERED_WITHIN_MS = 20_000
/** The time for closing the listeners and the logs, after drain.timeout.ms. */
const CLOSED_WITHIN_MS = 1_000
const CAUGHT_UP_WITHIN_MS = 120_000

const PROGRAMS: Readonly<Record<MemberKind, (member: Member) => Promise<void>>> = {
  careful: runCarefulSubscriber,
  paced: (member) => runSimpleSubscriber(member, { paced: true }),
  plain: (member) => runSimpleSubscriber(member, { maxRecords: pick(member.random, [1, 10, 0]) }),
  consumer: runConsumer,
  worker: runWorker
}

export async function simulateHandover(world: World, script: Script, activeMs = 180_000): Promise<SimReport> {
  const plan = drawHandoverPlan(script, activeMs)
  // One controller and rare heartbeats make minutes of virtual time affordable.
  const cluster = new SimCluster(world, {
    controllers: 1,
    controllerConfig: { 'broker.session.timeout.ms': '3500', 'leader.rebalance.delay.ms': '15000' },
    brokerConfig: {
      'broker.heartbeat.interval.ms': '500',
      'drain.timeout.ms': String(plan.drainTimeoutMs),
      'offsets.topic.num.partitions': '1'
    }
  })
  for (const { disk } of cluster.brokers) disk.openFilesMax = Infinity
  cluster.network.links.baseMs = plan.latencyMs
  const handover = new Handover(cluster, plan)
  let violation: Violation | undefined
  try {
    await world.run(() => runPhases(handover))
  } catch (error) {
    violation = error instanceof Violation ? error : new Violation('crashed', String(error), world.nowMs, error)
  }
  return {
    seed: world.seed,
    hash: world.trace.hash,
    events: world.events,
    virtualMs: world.nowMs,
    faults: handover.restarts,
    acknowledged: handover.written,
    sent: handover.written,
    reads: handover.applied,
    errors: {},
    coverage: Object.fromEntries(Object.entries(world.coverage.counts).filter(([, times]) => times > 0)),
    violation,
    steps: script.taken,
    diagram: world.trace.diagram()
  }
}

async function runPhases(handover: Handover): Promise<void> {
  const { cluster, order, plan, world } = handover
  const checkers = new ClusterCheckers(cluster)
  observeConsumerIds(handover)
  world.note('swarm', 'handovers', JSON.stringify({ ...plan, script: undefined }))
  cluster.start()
  await expectSoon(cluster, 'every node is serving', () => cluster.isFullyUp, RECOVERED_WITHIN_MS)
  const weir = await cluster.connect({ name: 'writer', timeoutMs: 30_000 })
  await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS })
  await weir.admin.waitForTopic(TOPIC, RECOVERED_WITHIN_MS)

  const endMs = world.nowMs + plan.activeMs
  const slots = Promise.all(Array.from({ length: MEMBERS_MAX }, (_, slot) => runSlot(handover, `m${slot}`, endMs)))
  await Promise.all([writeRecords(handover, weir, endMs), restartBrokers(handover, endMs)])
  handover.isActive = false
  let hasLeft = false
  void slots.then(() => (hasLeft = true))
  await expectSoon(cluster, 'every member has left', () => hasLeft, plan.timeoutMs + CAUGHT_UP_WITHIN_MS)

  const kind = plan.kinds.includes('worker') ? 'worker' : 'careful'
  const last = new Member(handover, 'last', plan.script.randomFor('last'))
  const running = runMember(last, kind)
  const backlog = () => `${order.backlog} records are left`
  const limitMs = 2 * plan.timeoutMs + CAUGHT_UP_WITHIN_MS
  await expectSoon(cluster, 'H2: every record is applied', () => order.backlog === 0, limitMs, backlog)
  last.signal()
  await running
  await weir.close()
  handover.checkAtEnd()
  await expectHealthy(cluster)
  checkers.checkAtEnd()
  await checkMemoryReleased(cluster)
}

function runMember(member: Member, kind: MemberKind): Promise<void> {
  member.trace(`starts as ${kind}`)
  // Each change of the membership may begin another rebalance.
  member.handover.delayFor(0)
  return PROGRAMS[kind](member).then(() => {
    member.trace('exits')
    member.handover.delayFor(0)
  })
}

/** Runs one member after another. */
async function runSlot(handover: Handover, slot: string, endMs: number): Promise<void> {
  const { plan, world } = handover
  for (let count = 0, atMs = world.nowMs; ; count++) {
    const step = `${slot} ${count}`
    const random = plan.script.randomFor(step)
    atMs += random.below(pick(random, [1_000, 20_000, 60_000]))
    const startMs = atMs
    atMs += random.below(pick(random, [10_000, 60_000, 180_000]))
    if (Math.max(startMs, world.nowMs) >= endMs) return
    if (!plan.script.take(step)) continue
    await world.sleep(Math.max(0, startMs - world.nowMs))
    const member = new Member(handover, `${slot}.${count}`, random)
    world.after(Math.max(0, Math.min(atMs, endMs) - world.nowMs), undefined, 'signal', () => member.signal())
    await runMember(member, pick(random, plan.kinds))
  }
}

/** Keeps a backlog, with bursts that are as large as the cost of simulating them allows. */
async function writeRecords(handover: Handover, weir: Weir, endMs: number): Promise<void> {
  const { order, plan, world } = handover
  const random = plan.script.randomFor('writer')
  const producer = weir.producer()
  const burstMax = plan.kinds.includes('worker') ? 100 : 3_000
  while (world.nowMs < endMs) {
    const count = order.backlog < burstMax / 2 ? 1 + random.below(burstMax) : 0
    const sends = Array.from({ length: count }, () => {
      const partition = random.below(PARTITIONS)
      const key = `k${partition}.${random.below(plan.keysPerPartition)}`
      return producer.send({ topic: TOPIC, partition, key, value: String(order.write(key)) })
    })
    await Promise.all(sends)
    handover.written += count
    await world.sleep(1_000 + random.below(6_000))
  }
}

/** Restarts single brokers, or all of them in turn, as the manual describes. */
async function restartBrokers(handover: Handover, endMs: number): Promise<void> {
  const { cluster, plan, world } = handover
  for (let count = 0, atMs = world.nowMs; ; count++) {
    const step = `restart ${count}`
    const random = plan.script.randomFor(step)
    atMs += 2_000 + random.below(50_000)
    await world.sleep(Math.max(0, Math.min(atMs, endMs) - world.nowMs))
    if (world.nowMs >= endMs || atMs >= endMs) return
    if (!plan.script.take(step)) continue
    const first = random.below(cluster.brokers.length)
    const brokers = [...cluster.brokers.slice(first), ...cluster.brokers.slice(0, first)]
    for (const broker of brokers.slice(0, pick(random, [1, brokers.length]))) await restart(handover, broker, random)
  }
}

async function restart(handover: Handover, broker: SimNode, random: Random): Promise<void> {
  const { cluster, plan, world } = handover
  const limitMs = plan.drainTimeoutMs + CLOSED_WITHIN_MS
  const downMs = random.below(pick(random, [500, 10_000]))
  handover.restarts++
  handover.stoppedAtMs.set(broker, world.nowMs)
  handover.delayFor(limitMs)
  broker.stop()
  if (!(await world.until(() => !broker.isUp, limitMs))) {
    handover.complain(`H6: a broker has not stopped after ${limitMs} ms: ${broker.name}`)
    await expectSoon(cluster, `${broker.name} has stopped`, () => !broker.isUp, CAUGHT_UP_WITHIN_MS)
  }
  // A member that knows only this broker cannot join or release its partitions meanwhile.
  handover.delayFor(downMs + 1_000)
  await world.sleep(downMs)
  broker.start()
  await expectHealthy(cluster)
}

function expectHealthy(cluster: SimCluster): Promise<void> {
  const isHealthy = () => cluster.isFullyUp && findUnderReplicated(cluster) === undefined
  return expectSoon(cluster, 'the cluster is healthy', isHealthy, RECOVERED_WITHIN_MS, () =>
    findUnderReplicated(cluster)
  )
}
